package io.quorate.agent.core.server;

import java.nio.file.Path;

/**
 * The location of the Unix socket on which a node's server accepts local connections.
 *
 * @param state the directory with all files that the agent writes for PostgreSQL
 */
public record LocalSocket(Path state) {
    public Path directory() {
        return state.resolve("socket");
    }

    public Path file(int port) {
        return directory().resolve(".s.PGSQL." + port);
    }
}
