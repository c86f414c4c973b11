package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamRefusal;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks the primary from which a clone or a rewind takes its data, before anything is stopped. */
final class RejoinSource {
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private final ServerContext on;
    private final Upstream upstream;
    private final Deadline deadline;

    RejoinSource(ServerContext on, Upstream upstream, Deadline deadline) {
        this.on = on;
        this.upstream = upstream;
        this.deadline = deadline;
    }

    /** A query that runs in one session on the source. */
    @FunctionalInterface
    interface Question<T> {
        T ask(ServerSession session) throws SQLException, OperationFailed;
    }

    /**
     * Checks that the source is a primary, and accepts the connections that the copy needs.
     *
     * @param connections the number of simultaneous replication connections
     * @throws NotBegun if a requirement is not met
     */
    void requireReady(int connections) throws OperationFailed {
        boolean isStandby = ask(session -> session.isTrue("SELECT pg_is_in_recovery()"));
        if (isStandby) {
            throw new NotBegun("node " + upstream.node() + " is not a primary");
        }
        List<ServerSession> taken = new ArrayList<>();
        try {
            while (taken.size() < connections) {
                taken.add(on.sessions()
                        .openUpstreamReplication(
                                upstream, on.secrets().replicationPassword(), deadline.atMost(CONNECT)));
            }
        } catch (SQLException e) {
            throw new NotBegun("could not open a replication connection: " + UpstreamRefusal.words(upstream, e));
        } finally {
            taken.forEach(ServerSession::close);
        }
    }

    /**
     * Checks that the source has the same system identifier as this node's data.
     *
     * @throws NotBegun if it does not, which means that the address leads to another cluster
     */
    void requireSameSystem() throws OperationFailed {
        requireSameSystem(ownSystem());
    }

    /**
     * Checks the source's system identifier for local data that may be damaged. The check is skipped if the local
     * identifier cannot be read.
     *
     * @param expected the cluster's system identifier, which differs from that of the current data after an upgrade;
     *     empty while it is unknown
     */
    void requireNoOtherSystem(Optional<Long> expected) throws OperationFailed {
        if (ownSystem().isPresent()) {
            requireSameSystem(expected.map(Long::toUnsignedString).or(this::ownSystem));
        }
    }

    /** Returns the source's PostgreSQL major version. */
    int release() throws OperationFailed {
        return Integer.parseInt(ask(session -> session.text("SHOW server_version_num"))) / 10_000;
    }

    private Optional<String> ownSystem() {
        return DataDirectoryLook.systemIdentifier(on.files()).map(Long::toUnsignedString);
    }

    private void requireSameSystem(Optional<String> ours) throws OperationFailed {
        String theirs = ask(session -> session.text("SELECT system_identifier FROM pg_control_system()"));
        if (!ours.equals(Optional.of(theirs))) {
            throw new NotBegun("the data directory has system identifier " + ours.orElse("unknown") + ", but node " + upstream.node() + " has " + theirs + ": they do not belong to the same database system");
        }
    }

    /**
     * Runs a query on the source.
     *
     * @throws NotBegun with the source's error, if the connection or the query fails
     */
    <T> T ask(Question<T> question) throws OperationFailed {
        try (ServerSession session =
                on.sessions().openUpstream(upstream, on.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            return question.ask(session);
        } catch (SQLException e) {
            throw new NotBegun(UpstreamRefusal.words(upstream, e));
        }
    }
}
