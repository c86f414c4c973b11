package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Occupies all replication connections of a primary, as ten pg_receivewal processes would. */
public final class TakenSenders implements AutoCloseable {
    private static final String ALL_TAKEN = "53300";
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int MOST = 100;

    private final List<ServerSession> sessions = new ArrayList<>();

    private TakenSenders() {}

    /**
     * Occupies all replication connections of the primary.
     *
     * @param node the node whose replication role and password are used
     */
    public static TakenSenders of(TestServer node, TestServer primary) throws SQLException {
        return of(node, primary, MOST);
    }

    /** Occupies at most {@code most} replication connections of the primary. */
    public static TakenSenders of(TestServer node, TestServer primary, int most) throws SQLException {
        ServerContext context = ServerContext.of(node.settings(), node.account(), node.processes());
        TakenSenders taken = new TakenSenders();
        try {
            while (taken.sessions.size() < most) {
                taken.sessions.add(context.sessions()
                        .openUpstreamReplication(
                                primary.asUpstream(), context.secrets().replicationPassword(), Deadline.in(LIMIT)));
            }
        } catch (OperationFailed e) {
            throw new AssertionError(e);
        } catch (SQLException e) {
            if (!ALL_TAKEN.equals(e.getSQLState())) {
                throw e;
            }
        }
        return taken;
    }

    public int count() {
        return sessions.size();
    }

    @Override
    public void close() {
        sessions.forEach(ServerSession::close);
    }
}
