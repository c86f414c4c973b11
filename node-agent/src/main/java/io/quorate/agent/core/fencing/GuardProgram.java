package io.quorate.agent.core.fencing;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Starts the program {@code guard.sh} and recognizes its running processes. */
final class GuardProgram {
    static final List<String> SLOTS = List.of("1", "2");

    private static final String NAME = "guard.sh";
    private static final int ARGUMENT_COUNT = 3;

    private final Path script;
    private final List<String> realTimePrefix;

    /**
     * Creates a launcher for guards without real-time priority.
     *
     * @param script the script, which must be named guard.sh because that name identifies a running guard
     */
    GuardProgram(Path script) {
        this(script, List.of());
    }

    /**
     * Creates a launcher that starts guards with the given command prefix.
     *
     * @param realTimePrefix the command prefix that gives a guard a real-time priority; empty if guards get none
     */
    GuardProgram(Path script, List<String> realTimePrefix) {
        this.realTimePrefix = List.copyOf(realTimePrefix);
        if (!script.endsWith(NAME)) {
            throw new IllegalArgumentException("invalid guard script " + script + ": the file name must be " + NAME);
        }
        this.script = script.toAbsolutePath();
    }

    boolean isRealTime() {
        return !realTimePrefix.isEmpty();
    }

    /** Starts a guard in a new session. The returned process has the pid of the guard. */
    Process start(Path dataDirectory, Path leaseDirectory, String slot) {
        List<String> command = new ArrayList<>(realTimePrefix);
        command.addAll(
                List.of("setsid", "sh", script.toString(), dataDirectory.toString(), leaseDirectory.toString(), slot));
        ProcessBuilder builder = new ProcessBuilder(command);
        Map<String, String> environment = builder.environment();
        environment.clear();
        environment.put("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
        environment.put("LC_ALL", "C");
        File guardLog = leaseDirectory.resolve("guard.log").toFile();
        try {
            return builder.directory(new File("/"))
                    .redirectInput(new File("/dev/null"))
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.appendTo(guardLog))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "could not start guard " + script + ": check that setsid and sh are installed", e);
        }
    }

    static boolean matchesArguments(List<String> arguments, Path dataDirectory, Path leaseDirectory, String slot) {
        return scriptArguments(arguments).equals(List.of(dataDirectory.toString(), leaseDirectory.toString(), slot));
    }

    /**
     * Returns the lease directory if the arguments are those of a regular guard of this data directory. Returns empty
     * for any other process, including a guard that runs for a measurement.
     */
    static Optional<Path> leaseDirectoryOf(List<String> arguments, Path dataDirectory) {
        List<String> own = scriptArguments(arguments);
        return own.size() == ARGUMENT_COUNT && own.get(0).equals(dataDirectory.toString()) && SLOTS.contains(own.get(2))
                ? Optional.of(Path.of(own.get(1)))
                : Optional.empty();
    }

    /**
     * Returns the arguments of the script: data directory, lease directory and slot. The script is found by name,
     * because the shell precedes it and an earlier version may have installed it elsewhere.
     */
    private static List<String> scriptArguments(List<String> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            if (arguments.get(i).endsWith(NAME) && Path.of(arguments.get(i)).endsWith(NAME)) {
                return arguments.subList(i + 1, Math.min(arguments.size(), i + 1 + ARGUMENT_COUNT));
            }
        }
        return List.of();
    }
}
