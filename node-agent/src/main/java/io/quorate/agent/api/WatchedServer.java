package io.quorate.agent.api;

import io.quorate.agent.fencing.LoadReport;
import io.quorate.agent.postgres.ServerFigures;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * What a node with a PostgreSQL has to be watched, besides its disks. The first two may block.
 *
 * @param workingGuards how many of the two guards work
 * @param load how the server's load can affect fencing; does not block
 */
public record WatchedServer(IntSupplier workingGuards, Figures figures, Supplier<Optional<LoadReport>> load) {
    /** Asks PostgreSQL. */
    @FunctionalInterface
    public interface Figures {
        /** @throws IOException when it does not answer within the limit; the message is for people */
        ServerFigures ask(Duration limit) throws IOException;
    }
}
