package io.quorate.agent.service;

import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Maintains a symbolic link to PostgreSQL's socket in the directory where the system's {@code psql} expects it, for a
 * server that has no socket of its own there. This grants no additional access, because the socket stays in its private directory. The link remains when the agent
 * exits, because PostgreSQL may keep running. A server that needs the name later replaces the link itself.
 */
public final class SocketLink implements AutoCloseable {
    private static final String VARIABLE = "QUORATE_AGENT_SOCKET_LINK_DIRECTORY";

    private final Path socket;
    private final Path link;
    final TaskRunner task = TaskRunner.of(Task.SOCKET_LINK, this::ensureLink);

    SocketLink(Path socket, Path directory) {
        this.socket = socket;
        this.link = directory.resolve(socket.getFileName());
    }

    /** Starts maintaining the link, or returns empty if the environment specifies no directory for it. */
    public static Optional<SocketLink> start(Path socket, Map<String, String> environment) {
        String directory = environment.getOrDefault(VARIABLE, "");
        if (directory.isEmpty()) {
            return Optional.empty();
        }
        SocketLink started = new SocketLink(socket, Path.of(directory));
        started.task.start();
        return Optional.of(started);
    }

    /** Runs periodically, because a server that is to be adopted occupies the name until its owner stops it. */
    private void ensureLink() throws IOException {
        // A server creates the lock file before its socket, so the link never takes the place of a socket.
        if (Files.exists(link) || Files.exists(Path.of(link + ".lock")) || !Files.exists(socket)) {
            return;
        }
        try {
            // Remove a dangling link, such as one into a previous state directory.
            if (Files.isSymbolicLink(link)) {
                Files.delete(link);
            }
            Files.createSymbolicLink(link, socket);
        } catch (IOException e) {
            throw new IOException(link + " (" + e + "): run psql with -h " + socket.getParent(), e);
        }
    }

    @Override
    public void close() {
        task.close();
    }
}
