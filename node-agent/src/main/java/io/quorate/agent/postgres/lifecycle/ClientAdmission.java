package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ClusterAuthRules;
import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.ReplicationTimeouts;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.repair.SubscriptionDurability;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Makes the server accept or reject client connections. The agent and the other nodes can always connect. */
public final class ClientAdmission {
    /**
     * How long to wait for another session to exit after the previous one did. PostgreSQL either terminates a session
     * within moments, or cannot interrupt it at all.
     */
    static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration POLL = Duration.ofMillis(5);

    /**
     * Terminates every session except those of the other nodes and the agents, which are identified by role and
     * application name. Any client of a socket can choose that name, so it counts only for the roles that the agent
     * uses; the parameter is the superuser. Since PostgreSQL 18 the view also shows logins in progress, without role or name; pg_hba.conf and
     * {@link LoginsInProgress} handle those.
     */
    private static final String TERMINATE_CLIENTS = "SELECT pg_terminate_backend(pid), " + SessionText.COLUMNS
            + " FROM pg_stat_activity"
            + " WHERE (backend_type = 'client backend' OR (backend_type = 'walsender' AND datname IS NOT NULL))"
            + " AND " + LoginsInProgress.IS_SESSION
            + " AND usename IS DISTINCT FROM '" + UpstreamConfig.REPLICATION_ROLE + "'"
            + " AND (client_addr IS NOT NULL OR usename IS NULL OR usename NOT IN (?, '" + ServerSessions.AGENT_ROLE
            + "') OR application_name IS DISTINCT FROM '"
            + ServerSessions.APPLICATION_NAME + "')";

    private final ServerContext context;

    public ClientAdmission(ServerContext context) {
        this.context = context;
    }

    public void admit(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        new ForeignSettings(context).enforceMinimums(session);
        boolean isInRecovery = session.isTrue("SELECT pg_is_in_recovery()");
        new ReplicationTimeouts(context).setInRecovery(isInRecovery);
        if (!isInRecovery) {
            new SubscriptionDurability(context).enforce(session);
        }
        context.userFiles().createIfMissing();
        var _ = new ClusterAuthRules(context).installRecorded(session);
        context.live().writeAdmission(true);
        context.live().reload(session, deadline);
        requireReadable(session, deadline);
    }

    /**
     * Writes the pg_hba.conf that accepts clients. Returns true if a reload is needed, after which the caller must call
     * {@link #requireReadable}.
     */
    boolean write(ServerSession session, SessionObservation observation)
            throws IOException, SQLException, OperationFailed {
        context.userFiles().createIfMissing();
        boolean hasInstalled = new ClusterAuthRules(context).installRecorded(session);
        return context.live().writeAdmission(true) || hasInstalled || !observation.admitsClients();
    }

    /**
     * Checks that the server can parse the pg_hba.conf rules for clients. If it cannot, clients are rejected again and
     * the operation fails.
     */
    void requireReadable(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try {
            context.live().requireReadableHba(session);
        } catch (OperationFailed unreadable) {
            context.live().writeAdmission(false);
            context.live().reload(session, deadline);
            throw unreadable;
        }
    }

    /**
     * Rejects new connections and terminates existing sessions, and does so again after logins in progress have
     * finished. Two consecutive checks must find no session.
     *
     * @return descriptions of the sessions that did not terminate; empty if none is left
     */
    List<String> refuse(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        // Always reload, because a session may have read the files later than the postmaster did.
        context.live().writeAdmission(false);
        context.live().reload(session, deadline);
        // Terminate established sessions first, so that a hung login does not delay them.
        terminateClients(session);
        List<String> logins = new LoginsInProgress(context).awaitOrTerminate(session, deadline);
        return logins.isEmpty() ? terminateAll(session, deadline) : logins;
    }

    private List<String> terminateAll(ServerSession session, Deadline deadline)
            throws SQLException, InterruptedException {
        Deadline timeout = deadline.atMost(TERMINATION_TIMEOUT);
        int fewest = Integer.MAX_VALUE;
        int emptyChecks = 0;
        while (true) {
            List<String> signaled = terminateClients(session);
            emptyChecks = signaled.isEmpty() ? emptyChecks + 1 : 0;
            boolean areSessionsStuck = !signaled.isEmpty() && timeout.hasPassed();
            if (emptyChecks == 2 || areSessionsStuck) {
                return signaled;
            }
            if (signaled.size() < fewest) {
                fewest = signaled.size();
                timeout = deadline.atMost(TERMINATION_TIMEOUT);
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    private List<String> terminateClients(ServerSession session) throws SQLException {
        List<String> signaled = new ArrayList<>();
        for (List<Optional<String>> row :
                session.rows(TERMINATE_CLIENTS, context.settings().superuser())) {
            signaled.add(SessionText.of(row.subList(1, row.size())));
        }
        return signaled;
    }
}
