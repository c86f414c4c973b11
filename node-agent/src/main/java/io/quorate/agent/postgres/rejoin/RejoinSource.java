package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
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
    private static final Duration RECONNECT = Duration.ofSeconds(4);

    private final ServerContext context;
    private final Upstream upstream;
    private final Deadline deadline;

    RejoinSource(ServerContext context, Upstream upstream, Deadline deadline) {
        this.context = context;
        this.upstream = upstream;
        this.deadline = deadline;
    }

    /** A query that runs in one session on the source. */
    @FunctionalInterface
    interface Query<T> {
        T run(ServerSession session) throws SQLException, OperationFailed;
    }

    /**
     * Checks that the source is a primary, and accepts the connections that the copy needs.
     *
     * @param connections the number of simultaneous replication connections
     * @throws OperationNotStarted if a requirement is not met
     */
    void requireReady(int connections) throws OperationFailed {
        boolean isStandby = run(session -> session.isTrue("SELECT pg_is_in_recovery()"));
        if (isStandby) {
            throw new OperationNotStarted("node " + upstream.node() + " is not a primary");
        }
        requireConnections(connections);
    }

    /** Checks that the source is a standby with a WAL receiver, and has the primary's database system and tablespaces. */
    void requireStandbyOf(RejoinSource primary, int connections) throws OperationFailed {
        if (!run(this::awaitReceiver)) {
            throw new OperationNotStarted("node " + upstream.node() + " is not a streaming standby");
        }
        Query<String> identity = session -> session.text(
                "SELECT system_identifier || ' ' || array(SELECT oid FROM pg_tablespace ORDER BY 1)::text FROM pg_control_system()");
        if (!run(identity).equals(primary.run(identity))) {
            throw new OperationNotStarted("node " + upstream.node()
                    + " does not have the same system identifier and tablespaces as the primary");
        }
        requireConnections(connections);
    }

    /** Waits briefly for a WAL receiver, because the primary restarts all WAL senders just before a rebuild. */
    private boolean awaitReceiver(ServerSession session) throws SQLException {
        Deadline reconnect = deadline.atMost(RECONNECT);
        while (!session.isTrue("SELECT EXISTS (SELECT FROM pg_stat_wal_receiver)")) {
            if (reconnect.hasPassed()) {
                return false;
            }
            session.execute("SELECT pg_sleep(0.05)");
        }
        return true;
    }

    private void requireConnections(int connections) throws OperationFailed {
        List<ServerSession> opened = new ArrayList<>();
        try {
            while (opened.size() < connections) {
                opened.add(context.sessions()
                        .openUpstreamReplication(
                                upstream, context.secrets().replicationPassword(), deadline.atMost(CONNECT)));
            }
        } catch (SQLException e) {
            throw new OperationNotStarted(
                    "could not open a replication connection: " + UpstreamRefusal.describe(upstream, e));
        } finally {
            opened.forEach(ServerSession::close);
        }
    }

    /**
     * Checks that the source has the same system identifier as this node's data.
     *
     * @throws OperationNotStarted if it does not, which means that the address leads to another cluster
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

    /** Returns the programs of the source's major version, and fails if they are not installed. */
    PostgresPrograms programs() throws OperationFailed, InterruptedException {
        int version = Integer.parseInt(run(session -> session.text("SHOW server_version_num"))) / 10_000;
        return context.programs().forMajorVersion(version, deadline);
    }

    private Optional<String> ownSystem() {
        return DataDirectoryProbe.systemIdentifier(context.files()).map(Long::toUnsignedString);
    }

    private void requireSameSystem(Optional<String> ours) throws OperationFailed {
        String theirs = run(session -> session.text("SELECT system_identifier FROM pg_control_system()"));
        if (!ours.equals(Optional.of(theirs))) {
            throw new OperationNotStarted(
                    "the data directory has system identifier " + ours.orElse("unknown") + ", but node "
                            + upstream.node() + " has " + theirs + ": they do not belong to the same database system");
        }
    }

    /**
     * Runs a query on the source.
     *
     * @throws OperationNotStarted with the source's error, if the connection or the query fails
     */
    <T> T run(Query<T> query) throws OperationFailed {
        try (ServerSession session = open()) {
            return query.run(session);
        } catch (SQLException e) {
            throw new OperationNotStarted(UpstreamRefusal.describe(upstream, e));
        }
    }

    /** Opens a session on the source, and fails like {@link #run}. */
    ServerSession open() throws OperationFailed {
        try {
            return context.sessions()
                    .openUpstream(upstream, context.secrets().replicationPassword(), deadline.atMost(CONNECT));
        } catch (SQLException e) {
            throw new OperationNotStarted(UpstreamRefusal.describe(upstream, e));
        }
    }
}
