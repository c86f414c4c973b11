package io.quorate.agent.postgres.monitor;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * The last message that the connected WAL receiver has had from its upstream, whether WAL or a keepalive.
 *
 * @param time the server's text for the time of receipt, which changes with each message
 */
public record LastWalMessage(String time, Duration age) {
    /** The longest silence of a running WAL sender. The receiver requests a keepalive after half of its timeout of 60 s. */
    public static final Duration LONGEST_SILENCE = Duration.ofSeconds(35);

    private static final String QUERY = "SELECT last_msg_receipt_time::text,"
            + " extract(epoch FROM clock_timestamp() - last_msg_receipt_time)::bigint::text FROM pg_stat_wal_receiver"
            + " WHERE last_msg_receipt_time IS NOT NULL AND current_setting('" + UpstreamConfig.UPSTREAM_SETTING
            + "', true) = ?";

    /** Returns the last message, or empty if the server is not connected to that node. */
    public static Optional<LastWalMessage> read(ServerContext server, NodeId upstream, Deadline deadline)
            throws IOException {
        try (ServerSession session = server.sessions().openQuickly(deadline)) {
            return session.rows(QUERY, upstream.name()).stream()
                    .findFirst()
                    .map(row -> new LastWalMessage(
                            row.get(0).orElseThrow(),
                            Duration.ofSeconds(Long.parseLong(row.get(1).orElseThrow()))));
        } catch (SQLException e) {
            if (!mayHaveReceiver(server)) {
                return Optional.empty();
            }
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Looks for the process, because a server that is starting, overloaded or rejecting the agent can still receive WAL. */
    private static boolean mayHaveReceiver(ServerContext server) {
        try {
            return server.processes().all().stream()
                    .anyMatch(pid ->
                            String.join(" ", ProcessStatus.argumentsOf(pid)).contains(": walreceiver"));
        } catch (UncheckedIOException unknown) {
            return true;
        }
    }
}
