package io.quorate.agent.api.grpc;

import io.quorate.agent.core.fencing.LoadReport;
import io.quorate.agent.core.server.ServerStatistics;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The sources of monitoring data on a node that runs PostgreSQL, apart from disk usage. {@code workingGuards} and
 * {@code figures} may block.
 *
 * @param workingGuards returns how many of the two guards are working
 * @param load returns how the server's load can affect fencing; does not block
 */
public record WatchedServer(IntSupplier workingGuards, StatisticsQuery figures, Supplier<Optional<LoadReport>> load) {
    /** Queries PostgreSQL for its statistics. */
    @FunctionalInterface
    public interface StatisticsQuery {
        /**
         * Returns the server's statistics.
         *
         * @throws IOException if the server does not respond within the limit; the message is meant for the operator
         */
        ServerStatistics query(Duration limit) throws IOException;
    }
}
