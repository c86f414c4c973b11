package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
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
    static final Duration LONGEST_GOODBYE = Duration.ofSeconds(2);

    private static final Duration POLL = Duration.ofMillis(5);

    /**
     * Terminates every session except those of the other nodes and the agents, which are identified by role and
     * application name. An operator who can become the server's operating system user may also be connected over the
     * private socket. Since PostgreSQL 18 the view also shows logins in progress, without role or name; pg_hba.conf and
     * {@link LoginsInProgress} handle those.
     */
    private static final String TELL_CLIENTS = "SELECT pg_terminate_backend(pid), " + SessionText.COLUMNS
            + " FROM pg_stat_activity WHERE backend_type = 'client backend'"
            + " AND " + LoginsInProgress.IS_SESSION
            + " AND usename IS DISTINCT FROM '" + UpstreamConfig.REPLICATION_ROLE + "'"
            + " AND (client_addr IS NOT NULL OR application_name IS DISTINCT FROM '"
            + ServerSessions.APPLICATION_NAME + "')";

    private final ServerContext on;

    public ClientAdmission(ServerContext on) {
        this.on = on;
    }

    public void admit(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        new ForeignSettings(on).raise(session);
        on.userFiles().makeMissing();
        on.live().writeAdmission(true);
        on.live().reload(session, deadline);
        requireReadable(session, deadline);
    }

    /**
     * Writes the pg_hba.conf that accepts clients. Returns true if a reload is needed, after which the caller must call
     * {@link #requireReadable}.
     */
    boolean write(SessionLook look) throws IOException, OperationFailed {
        on.userFiles().makeMissing();
        return on.live().writeAdmission(true) || !look.admitsClients();
    }

    /**
     * Checks that the server can parse the pg_hba.conf rules for clients. If it cannot, clients are rejected again and
     * the operation fails.
     */
    void requireReadable(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try {
            on.live().requireReadableHba(session);
        } catch (OperationFailed unreadable) {
            on.live().writeAdmission(false);
            on.live().reload(session, deadline);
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
        on.live().writeAdmission(false);
        on.live().reload(session, deadline);
        // Terminate established sessions first, so that a hung login does not delay them.
        tellClients(session);
        List<String> logins = new LoginsInProgress(on).awaitOrEnd(session, deadline);
        return logins.isEmpty() ? end(session, deadline) : logins;
    }

    private static List<String> end(ServerSession session, Deadline deadline)
            throws SQLException, InterruptedException {
        Deadline patience = deadline.atMost(LONGEST_GOODBYE);
        int fewest = Integer.MAX_VALUE;
        int looksWithoutAny = 0;
        while (true) {
            List<String> told = tellClients(session);
            looksWithoutAny = told.isEmpty() ? looksWithoutAny + 1 : 0;
            if (looksWithoutAny == 2 || (patience.hasPassed() && !told.isEmpty())) {
                return told;
            }
            if (told.size() < fewest) {
                fewest = told.size();
                patience = deadline.atMost(LONGEST_GOODBYE);
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    private static List<String> tellClients(ServerSession session) throws SQLException {
        List<String> told = new ArrayList<>();
        for (List<Optional<String>> row : session.rows(TELL_CLIENTS)) {
            told.add(SessionText.of(row.subList(1, row.size())));
        }
        return told;
    }
}
