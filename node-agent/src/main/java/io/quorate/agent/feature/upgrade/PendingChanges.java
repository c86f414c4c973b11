package io.quorate.agent.feature.upgrade;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.repair.OutputPlugins;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances the logical slots of the stopped primary past WAL that has nothing for their consumers. pg_upgrade refuses a
 * slot that is followed by any transaction in its database, even by an automatic ANALYZE or by the agent's write probe.
 * A consumer cannot confirm those once it has disconnected.
 */
final class PendingChanges {
    private static final Logger LOG = LoggerFactory.getLogger(PendingChanges.class);
    private static final Duration STATEMENT = Duration.ofMinutes(2);

    /** A copy of a two-phase slot would not show a pending COMMIT PREPARED, so pg_upgrade alone judges such a slot. */
    private static final String BEHIND =
            "SELECT slot_name, database FROM pg_replication_slots WHERE slot_type = 'logical'"
                    + " AND invalidation_reason IS NULL AND NOT two_phase AND confirmed_flush_lsn < ?::pg_lsn ORDER BY 1";

    /** Decodes a part of the WAL, and tests whether there was any output, and any besides the agent's own messages. */
    private static final String DECODE = "SELECT count(*) > 0, count(*) FILTER (WHERE data NOT IN ('BEGIN', 'COMMIT')"
            + " AND data NOT LIKE 'message: transactional: _ prefix: quorate, sz: %') > 0"
            + " FROM pg_logical_slot_get_changes('quorate_pending', NULL, 1000, 'include-xids', '0')";

    private final ServerContext context;
    private final UpgradeServer server;

    /**
     * Creates the step.
     *
     * @param old the old data, which has been moved away from the data directory's path and has no fence
     */
    PendingChanges(ServerContext context, Path old) {
        this.context = context;
        this.server = UpgradeServer.ofOldData(context, old);
    }

    /**
     * Advances the slots on a server that listens only on a private socket. The caller kills that server after a failure.
     *
     * @param shutdown the location of the primary's shutdown checkpoint, which a connected consumer has confirmed
     * @throws OperationFailed if a consumer has not confirmed a change
     */
    void skipOrRefuse(Lsn shutdown, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        List<String> behind = new ArrayList<>();
        server.run("check the logical slots", deadline, sessions -> {
            try (ServerSession session = sessions.openNew(deadline.atMost(STATEMENT))) {
                for (List<Optional<String>> row : session.rows(BEHIND, shutdown.toString())) {
                    String slot = row.get(0).orElseThrow();
                    try (ServerSession database = sessions.open(row.get(1).orElseThrow(), deadline.atMost(STATEMENT))) {
                        if (!advanceUnlessChanged(database, slot)) {
                            behind.add(slot);
                        }
                    } catch (SQLException e) {
                        LOG.atWarn()
                                .addKeyValue("node", context.settings().node())
                                .addKeyValue("slot", slot)
                                .addKeyValue("reason", e.getMessage())
                                .log("could not decode the unconfirmed WAL of a slot, so pg_upgrade may refuse it");
                    }
                }
            }
        });
        if (!behind.isEmpty()) {
            throw new OperationFailed("the consumers of these logical slots have not confirmed all changes: "
                    + String.join(", ", behind) + ". Connect them, and repeat the upgrade when they have caught up."
                    + " If a consumer confirms only at intervals, first stop the application's writes");
        }
    }

    private static boolean advanceUnlessChanged(ServerSession session, String slot) throws SQLException {
        String end = session.text("SELECT pg_current_wal_flush_lsn()::text");
        session.rows(
                "SELECT set_config(name, 'test_decoding', false) FROM pg_settings WHERE name = ?",
                OutputPlugins.ALLOWED);
        session.rows("SELECT pg_copy_logical_replication_slot(?, 'quorate_pending', true, 'test_decoding')", slot);
        Optional<String> yes = Optional.of("t");
        List<Optional<String>> output;
        do {
            output = session.row(DECODE);
        } while (output.get(0).equals(yes) && !output.get(1).equals(yes));
        session.execute("SELECT pg_drop_replication_slot('quorate_pending')");
        if (output.get(1).equals(yes)) {
            return false;
        }
        session.rows("SELECT pg_replication_slot_advance(?, ?::pg_lsn)", slot, end);
        return true;
    }
}
