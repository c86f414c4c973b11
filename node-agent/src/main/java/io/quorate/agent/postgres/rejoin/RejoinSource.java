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

/** The primary that a clone or a rewind takes its data from, tried before anything is stopped for it. */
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

    /** What is asked of it in one session. */
    @FunctionalInterface
    interface Question<T> {
        T ask(ServerSession session) throws SQLException, OperationFailed;
    }

    /**
     * That it is a primary, and lets this node in as a copy needs it.
     *
     * @param connections for replication, all at once
     * @throws NotBegun saying what is missing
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
            throw new NotBegun("a connection for replication is missing: " + UpstreamRefusal.words(upstream, e));
        } finally {
            taken.forEach(ServerSession::close);
        }
    }

    /** @throws NotBegun when its data are no copy of this node's: its address leads to another cluster */
    void requireSameSystem() throws OperationFailed {
        requireSameSystem(ownSystem());
    }

    /**
     * The same for data that may be damaged: what cannot be told speaks against nobody.
     *
     * @param expected the cluster's: after an upgrade another one than that of the present data; empty while it is not known
     */
    void requireNoOtherSystem(Optional<Long> expected) throws OperationFailed {
        if (ownSystem().isPresent()) {
            requireSameSystem(expected.map(Long::toUnsignedString).or(this::ownSystem));
        }
    }

    /** Its major release. */
    int release() throws OperationFailed {
        return Integer.parseInt(ask(session -> session.text("SHOW server_version_num"))) / 10_000;
    }

    private Optional<String> ownSystem() {
        return DataDirectoryLook.systemIdentifier(on.files()).map(Long::toUnsignedString);
    }

    private void requireSameSystem(Optional<String> ours) throws OperationFailed {
        String theirs = ask(session -> session.text("SELECT system_identifier FROM pg_control_system()"));
        if (!ours.equals(Optional.of(theirs))) {
            throw new NotBegun("the data directory has system identifier " + ours.orElse("unknown") + ", node "
                    + upstream.node() + " has " + theirs + ": they are not copies of one database");
        }
    }

    /** @throws NotBegun with its answer, when that is no */
    <T> T ask(Question<T> question) throws OperationFailed {
        try (ServerSession session =
                on.sessions().openUpstream(upstream, on.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            return question.ask(session);
        } catch (SQLException e) {
            throw new NotBegun(UpstreamRefusal.words(upstream, e));
        }
    }
}
