package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the directories in which a server creates sockets for all users. PostgreSQL does not start if it cannot
 * create the lock file in any one of them, so an unusable directory is omitted.
 */
final class PublicSockets {
    /** The longest socket path, in bytes, that the operating system accepts. */
    private static final int MAX_PATH = 107;

    /** The age at which an empty lock file is a remnant of a power failure, and not that of a starting server. */
    private static final Duration EMPTY_LOCK_AGE = Duration.ofSeconds(10);

    private final ServerContext context;
    private final boolean isServerRunning;
    private final List<String> problems;
    private final String socketName;

    /**
     * Creates the selection for one start.
     *
     * @param isServerRunning false if no process of this server exists, so that its lock files are stale
     * @param problems receives a message for each directory that is omitted
     */
    PublicSockets(ServerContext context, boolean isServerRunning, List<String> problems) {
        this.context = context;
        this.isServerRunning = isServerRunning;
        this.problems = problems;
        this.socketName =
                String.valueOf(context.files().socket(context.settings().port()).getFileName());
    }

    List<String> select(List<String> wanted, String group) throws IOException {
        if (wanted.isEmpty() || !isGroupUsable(group)) {
            return List.of();
        }
        Set<Path> used = new HashSet<>(Set.of(context.files().socketDirectory().toRealPath()));
        List<String> usable = new ArrayList<>();
        for (String name : wanted) {
            try {
                // A name that begins with an at sign is in the abstract namespace, which has no files.
                if (name.startsWith("@")) {
                    usable.add(name);
                } else if (used.add(context.files().data().resolve(name).toRealPath())) {
                    obstacle(name).ifPresentOrElse(reason -> omit(name, reason), () -> usable.add(name));
                }
            } catch (NoSuchFileException e) {
                omit(name, "the directory does not exist");
            } catch (IOException | InvalidPathException e) {
                omit(name, e.toString());
            }
        }
        return List.copyOf(usable);
    }

    private void omit(String directory, String reason) {
        problems.add("PostgreSQL has no socket in " + directory + ": " + reason);
    }

    private Optional<String> obstacle(String name) throws IOException {
        Path directory = context.files().data().resolve(name);
        if (!Files.isDirectory(directory) || !Files.isWritable(directory) || !Files.isExecutable(directory)) {
            return Optional.of("it is not a directory in which the agent's user can create files");
        }
        if ((name + "/" + socketName).getBytes(StandardCharsets.UTF_8).length > MAX_PATH) {
            return Optional.of("the path of the socket is longer than " + MAX_PATH + " bytes");
        }
        Path lock = directory.resolve(socketName + ".lock");
        return Files.exists(lock) ? lockObstacle(lock) : Optional.empty();
    }

    /**
     * Examines a lock file, which has a process ID and a data directory in its first two lines. This server's stale
     * file is removed, because PostgreSQL does not start if another process has been given that ID.
     */
    private Optional<String> lockObstacle(Path lock) throws IOException {
        if (!Files.isRegularFile(lock)) {
            return Optional.of(lock + " is not a regular file");
        }
        List<String> lines = RawText.read(lock).lines().limit(2).toList();
        boolean isOwn = lines.size() == 2
                && lines.get(1).equals(RawText.of(context.files().data().toString()));
        boolean isRemnant = lines.isEmpty()
                && Files.getLastModifiedTime(lock)
                        .toInstant()
                        .isBefore(Instant.now().minus(EMPTY_LOCK_AGE));
        if (isOwn || isRemnant) {
            if (!isServerRunning) {
                Files.delete(lock);
            }
            return Optional.empty();
        }
        if (lines.isEmpty() || !lines.get(0).matches("[1-9][0-9]{0,9}")) {
            return Optional.of("the lock file " + lock + " has no process ID");
        }
        return ProcessHandle.of(Long.parseLong(lines.get(0)))
                .map(other -> "process " + other.pid() + " holds the lock file " + lock);
    }

    /**
     * Checks that the server can give a file to the group. PostgreSQL applies the group to the private socket too, and
     * does not start if that fails. Using another group instead would admit other users.
     */
    private boolean isGroupUsable(String group) throws IOException {
        if (group.isEmpty()) {
            return true;
        }
        Path probe = Files.createTempFile(context.files().socketDirectory(), "group", null);
        try {
            Files.getFileAttributeView(probe, PosixFileAttributeView.class)
                    .setGroup(probe.getFileSystem()
                            .getUserPrincipalLookupService()
                            .lookupPrincipalByGroupName(group));
            return true;
        } catch (IOException e) {
            problems.add("PostgreSQL has no socket for other users: group \"" + group + "\" in "
                    + ListenerSettings.GROUP + " does not exist, or the agent's user is not a member of it");
            return false;
        } finally {
            Files.delete(probe);
        }
    }
}
