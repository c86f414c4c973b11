package io.quorate.agent.core.fencing;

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
 * Finds the lease directory from which the guards of a data directory read their deadline. Guards keep using the
 * directory that they were started with, and kill the server if the deadline there is not renewed. An agent that is
 * configured with a different directory therefore continues to use theirs.
 */
public final class LeaseDirectoryLocator {
    private LeaseDirectoryLocator() {}

    /**
     * Returns the lease directory of the running guards, or {@code configured} if they use it or no guard is running.
     *
     * @param configured the lease directory in the agent configuration file
     */
    public static Path inUse(Path dataDirectory, Path configured) {
        Set<String> users = new HashSet<>();
        userOf(ProcessHandle.current().pid()).ifPresent(users::add);
        ownerOf(dataDirectory).ifPresent(users::add);
        return inUse(dataDirectory, configured, users);
    }

    /**
     * Returns the lease directory in use, considering only the processes of trusted users.
     *
     * @param users the IDs of the trusted users; any other user could start a process with a guard's arguments and so
     *     choose the location of the deadline
     */
    static Path inUse(Path dataDirectory, Path configured, Set<String> users) {
        Path data = dataDirectory.toAbsolutePath().normalize();
        Path wanted = configured.toAbsolutePath().normalize();
        Set<Path> directories = ProcessHandle.allProcesses()
                .map(process -> leaseDirectoryOf(process.pid(), data)
                        .filter(place ->
                                userOf(process.pid()).filter(users::contains).isPresent()))
                .flatMap(Optional::stream)
                // Guards whose directory is missing are about to exit.
                .filter(Files::isDirectory)
                .collect(Collectors.toSet());
        return directories.isEmpty() || directories.contains(wanted)
                ? configured
                : directories.iterator().next();
    }

    /**
     * Returns the real user ID of the process, which a set-user-ID program does not change (proc(5)), or empty if the
     * process has exited.
     */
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

    /**
     * Returns the user ID of the data directory's owner, which is needed when root reads the agent configuration file.
     * Returns empty if the directory does not exist.
     */
    private static Optional<String> ownerOf(Path dataDirectory) {
        try {
            return Optional.of(Integer.toUnsignedString((Integer) Files.getAttribute(dataDirectory, "unix:uid")));
        } catch (IOException none) {
            return Optional.empty();
        }
    }

    /**
     * Returns the lease directory of the process if it guards this data directory. Returns empty if the process cannot
     * be inspected.
     */
    private static Optional<Path> leaseDirectoryOf(long pid, Path data) {
        List<String> arguments;
        try {
            arguments = ProcessStatus.argumentsOf(pid);
        } catch (UncheckedIOException notOurs) {
            return Optional.empty();
        }
        return GuardProgram.leaseDirectoryOf(arguments, data);
    }
}
