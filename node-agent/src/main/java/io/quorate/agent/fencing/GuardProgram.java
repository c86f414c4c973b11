package io.quorate.agent.fencing;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The program {@code guard.sh}: how it is started, and how a running one is known. */
final class GuardProgram {
    static final List<String> SEATS = List.of("1", "2");

    private static final String NAME = "guard.sh";
    private static final int OWN = 3;

    private final Path script;
    private final List<String> realTimePrefix;

    /** @param script keeps the name guard.sh, by which a running guard is known */
    GuardProgram(Path script) {
        this(script, List.of());
    }

    /** @param realTimePrefix the command prefix that gives a guard a real-time priority; empty if guards get none */
    GuardProgram(Path script, List<String> realTimePrefix) {
        this.realTimePrefix = List.copyOf(realTimePrefix);
        if (!script.endsWith(NAME)) {
            throw new IllegalArgumentException("guard script is " + script + ": its name must be " + NAME);
        }
        this.script = script.toAbsolutePath();
    }

    boolean isRealTime() {
        return !realTimePrefix.isEmpty();
    }

    /** Starts it in a session of its own; the process has the pid of the guard. */
    Process start(Path dataDirectory, Path leaseDirectory, String seat) {
        List<String> command = new ArrayList<>(realTimePrefix);
        command.addAll(
                List.of("setsid", "sh", script.toString(), dataDirectory.toString(), leaseDirectory.toString(), seat));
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
            throw new UncheckedIOException("cannot start the guard " + script + ": are setsid and sh installed?", e);
        }
    }

    static boolean isRunBy(List<String> arguments, Path dataDirectory, Path leaseDirectory, String seat) {
        return ownOf(arguments).equals(List.of(dataDirectory.toString(), leaseDirectory.toString(), seat));
    }

    /** Of a process that guards this data directory for good; empty for any other, and for a guard on trial. */
    static Optional<Path> leaseDirectoryOf(List<String> arguments, Path dataDirectory) {
        List<String> own = ownOf(arguments);
        return own.size() == OWN && own.get(0).equals(dataDirectory.toString()) && SEATS.contains(own.get(2))
                ? Optional.of(Path.of(own.get(1)))
                : Optional.empty();
    }

    /** Data directory, lease directory and seat. The shell stands before the script, which may have been installed elsewhere by an earlier version. */
    private static List<String> ownOf(List<String> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            if (arguments.get(i).endsWith(NAME) && Path.of(arguments.get(i)).endsWith(NAME)) {
                return arguments.subList(i + 1, Math.min(arguments.size(), i + 1 + OWN));
            }
        }
        return List.of();
    }
}
