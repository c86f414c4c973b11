package io.quorate.agent.fencing;

import io.quorate.agent.os.ProcessStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Where the guards of a data directory read their deadline. They keep to the directory that they were started with, and end a server whose
 * deadline nobody renews there: so an agent that was told of another one goes on with theirs.
 */
public final class GuardPlace {
    private GuardPlace() {}

    /**
     * @param configured what the agent's file says now
     * @return the place of guards that run; {@code configured} when they are there, or when there are none
     */
    public static Path inUse(Path dataDirectory, Path configured) {
        Set<String> users = new HashSet<>();
        userOf(ProcessHandle.current().pid()).ifPresent(users::add);
        ownerOf(dataDirectory).ifPresent(users::add);
        return inUse(dataDirectory, configured, users);
    }

    /** @param users numbers of those whose processes count: anybody can give one the arguments of a guard, and would choose where the deadline is */
    static Path inUse(Path dataDirectory, Path configured, Set<String> users) {
        Path data = dataDirectory.toAbsolutePath().normalize();
        Path wanted = configured.toAbsolutePath().normalize();
        Set<Path> places = ProcessHandle.allProcesses()
                .map(process -> place(process.pid(), data)
                        .filter(place ->
                                userOf(process.pid()).filter(users::contains).isPresent()))
                .flatMap(Optional::stream)
                // Otherwise they are about to leave.
                .filter(Files::isDirectory)
                .collect(Collectors.toSet());
        return places.isEmpty() || places.contains(wanted)
                ? configured
                : places.iterator().next();
    }

    /** The real one, which a set-user-ID program keeps (proc(5)); empty when the process has gone. */
    private static Optional<String> userOf(long pid) {
        try {
            return Files.readAllLines(Path.of("/proc", Long.toString(pid), "status"), StandardCharsets.ISO_8859_1)
                    .stream()
                    .filter(line -> line.startsWith("Uid:"))
                    .map(line -> line.split("\\s+", -1)[1])
                    .findFirst();
        } catch (IOException gone) {
            return Optional.empty();
        }
    }

    /** For root, who reads the agent's file, too. Empty where there are no data. */
    private static Optional<String> ownerOf(Path dataDirectory) {
        try {
            return Optional.of(Integer.toUnsignedString((Integer) Files.getAttribute(dataDirectory, "unix:uid")));
        } catch (IOException none) {
            return Optional.empty();
        }
    }

    /** Nothing for a process that cannot be read. */
    private static Optional<Path> place(long pid, Path data) {
        List<String> arguments;
        try {
            arguments = ProcessStatus.argumentsOf(pid);
        } catch (UncheckedIOException notOurs) {
            return Optional.empty();
        }
        return GuardProgram.leaseDirectoryOf(arguments, data);
    }
}
