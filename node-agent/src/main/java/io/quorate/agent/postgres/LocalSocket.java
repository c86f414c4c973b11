package io.quorate.agent.postgres;

import java.nio.file.Path;

/**
 * Where a node's server takes local sessions.
 *
 * @param state the directory with all that the agent writes for PostgreSQL
 */
public record LocalSocket(Path state) {
    public Path directory() {
        return state.resolve("socket");
    }

    public Path file(int port) {
        return directory().resolve(".s.PGSQL." + port);
    }
}
