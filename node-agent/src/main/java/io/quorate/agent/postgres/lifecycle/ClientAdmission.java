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

/** Lets clients in, or keeps them out. The agent itself and the other nodes always get in. */
public final class ClientAdmission {
    /** Since the last one has left: PostgreSQL ends a session within moments, or cannot interrupt what it is doing. */
    static final Duration LONGEST_GOODBYE = Duration.ofSeconds(2);

    private static final Duration POLL = Duration.ofMillis(5);

    /**
     * Every session but the other nodes' and the agents' own, which are known by the role and by the name that they connect with; over
     * the private socket also a person gets in who may become the server's user. From version 18 on logins in progress show as well, without
     * role and name: the lines of pg_hba and {@link LoginsInProgress} deal with them.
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

    /** True when clients get in only after a reload, which the caller has to follow with {@link #requireReadable}. */
    boolean write(SessionLook look) throws IOException, OperationFailed {
        on.userFiles().makeMissing();
        return on.live().writeAdmission(true) || !look.admitsClients();
    }

    /** Keeps clients out where the server cannot read the lines for them, and fails. */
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
     * New ones first, then those that are there, and again after those on their way in: two looks in a row must find none.
     *
     * @return who was told to leave and stays, for people; empty when nobody is left
     */
    List<String> refuse(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        // Always: a session may have read the files later than the postmaster.
        on.live().writeAdmission(false);
        on.live().reload(session, deadline);
        // Those who are in need not wait for a login that hangs.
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
