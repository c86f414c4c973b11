package io.quorate.agent.feature.upgrade;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.format.StoredCatalog;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Copies what pg_upgrade discards of the subscriptions of PostgreSQL 13 to 16: their tables, their position, and whether
 * they are enabled. A subscription without its tables would confirm every change and apply none.
 *
 * <p>Both steps run while the primary is down, and before the Raft log accepts the new data. The old data is only read, so
 * a failed or interrupted upgrade has nothing to undo. No publisher is contacted.
 */
final class SubscriptionTransfer {
    private static final Duration STATEMENT = Duration.ofMinutes(2);

    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE oid IN (SELECT subdbid FROM pg_subscription)";

    private static final String IN_THIS_DATABASE =
            "subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())";

    private static final String STATES = "SELECT subname, subenabled,"
            + " (SELECT NULLIF(remote_lsn, '0/0') FROM pg_replication_origin_status WHERE external_id = 'pg_' || s.oid),"
            + " ARRAY(SELECT srrelid FROM pg_subscription_rel WHERE srsubid = s.oid)::text,"
            + " EXISTS (SELECT FROM pg_subscription_rel WHERE srsubid = s.oid AND srsubstate <> 'r')"
            + " FROM pg_subscription s WHERE " + IN_THIS_DATABASE;

    /** ALTER SUBSCRIPTION would fire the user's event triggers, which could write to files that the old data shares. */
    private static final String SET_ENABLED = "UPDATE pg_subscription SET subenabled = ?::boolean"
            + " WHERE subname = ? AND " + IN_THIS_DATABASE + " RETURNING oid";

    /** Relies on pg_upgrade to preserve the OID of every table. It does not preserve that of a subscription. */
    private static final String ADD_TABLES =
            "WITH added AS (INSERT INTO pg_subscription_rel (srsubid, srrelid, srsubstate)"
                    + " SELECT ?::oid, unnest(?::oid[]), 'r') SELECT 1";

    private final List<State> states;

    /** The state of one subscription. The tables are an array literal of OIDs. */
    private record State(String database, String name, boolean isEnabled, Optional<String> position, String tables) {}

    private SubscriptionTransfer(List<State> states) {
        this.states = states;
    }

    /** Reads the subscriptions of the stopped primary. It starts no server if there is nothing to copy. */
    static SubscriptionTransfer read(ServerContext context, Path old, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<State> states = new ArrayList<>();
        boolean areKept = DataDirectoryProbe.majorVersion(old)
                .filter(MajorVersions::upgradeKeepsSubscriptions)
                .isPresent();
        if (!areKept && StoredCatalog.mayHaveSubscriptions(old)) {
            UpgradeServer.ofOldData(context, old).run("read the subscriptions", deadline, sessions -> {
                try (ServerSession session = sessions.openNew(deadline.atMost(STATEMENT))) {
                    for (List<Optional<String>> row : session.rows(DATABASES)) {
                        String name = row.get(0).orElseThrow();
                        try (ServerSession database = sessions.open(name, deadline.atMost(STATEMENT))) {
                            states.addAll(statesIn(database, name));
                        }
                    }
                }
            });
        }
        return new SubscriptionTransfer(states);
    }

    private static List<State> statesIn(ServerSession session, String database) throws SQLException, OperationFailed {
        List<State> states = new ArrayList<>();
        Optional<String> yes = Optional.of("t");
        for (List<Optional<String>> row : session.rows(STATES)) {
            String name = row.get(0).orElseThrow();
            if (row.get(4).equals(yes)) {
                throw new OperationFailed("subscription " + name + " in database " + database
                        + " has begun to copy a table since the check: repeat the upgrade when every srsubstate in"
                        + " pg_subscription_rel is 'r'");
            }
            states.add(new State(
                    database,
                    name,
                    row.get(1).equals(yes),
                    row.get(2),
                    row.get(3).orElseThrow()));
        }
        return states;
    }

    /** Writes the subscriptions' states to the data that pg_upgrade has created. */
    void writeTo(UpgradeServer server, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        if (states.isEmpty()) {
            return;
        }
        server.run("restore the subscriptions", deadline, sessions -> {
            for (State state : states) {
                try (ServerSession session = sessions.open(state.database(), deadline.atMost(STATEMENT))) {
                    String oid = session.text(SET_ENABLED, Boolean.toString(state.isEnabled()), state.name());
                    session.rows(ADD_TABLES, oid, state.tables());
                    if (state.position().isPresent()) {
                        session.rows(
                                "SELECT pg_replication_origin_advance(?, ?::pg_lsn)",
                                "pg_" + oid,
                                state.position().get());
                    }
                }
            }
        });
    }
}
