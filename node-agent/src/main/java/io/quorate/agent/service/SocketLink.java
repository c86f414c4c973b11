package io.quorate.agent.service;

import io.quorate.agent.os.DaemonThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A link to PostgreSQL's socket where the system's {@code psql} looks for one. It lets nobody else in: the socket stays in its private
 * directory. It stays when the agent ends, because PostgreSQL may go on; a server that wants the name later replaces it by itself.
 */
public final class SocketLink implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SocketLink.class);
    private static final String VARIABLE = "QUORATE_AGENT_SOCKET_LINK_DIRECTORY";
    private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(2);

    private final Path socket;
    private final Path link;
    private final Thread thread = DaemonThreads.create("socket-link", this::keep);
    private boolean isFailureTold;

    SocketLink(Path socket, Path directory) {
        this.socket = socket;
        this.link = directory.resolve(socket.getFileName());
    }

    /** Empty where the environment names no directory for it. */
    public static Optional<SocketLink> start(Path socket, Map<String, String> environment) {
        String directory = environment.getOrDefault(VARIABLE, "");
        if (directory.isEmpty()) {
            return Optional.empty();
        }
        SocketLink started = new SocketLink(socket, Path.of(directory));
        started.thread.start();
        return Optional.of(started);
    }

    /** Again and again: a server that is to be adopted has the name until its owner stops it. */
    private void keep() {
        try {
            while (true) {
                look();
                Thread.sleep(BETWEEN_LOOKS.toMillis());
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    void look() {
        if (Files.exists(link) || !Files.exists(socket)) {
            return;
        }
        try {
            // One that leads nowhere, such as into a former state directory.
            if (Files.isSymbolicLink(link)) {
                Files.delete(link);
            }
            Files.createSymbolicLink(link, socket);
        } catch (IOException e) {
            if (!isFailureTold) {
                isFailureTold = true;
                LOG.atInfo().log("{} cannot be made ({}): psql needs -h {}", link, e.toString(), socket.getParent());
            }
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
