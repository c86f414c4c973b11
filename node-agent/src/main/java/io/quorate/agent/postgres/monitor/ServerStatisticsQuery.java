package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.server.ServerStatistics;
import io.quorate.agent.postgres.archive.ArchiveSlot;
import io.quorate.agent.postgres.config.AppliedSettings;
import io.quorate.agent.postgres.config.ArchivePlaceholder;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Queries this node's server for monitoring statistics. Each query uses its own session, so neither observations nor
 * operations wait for it. This class is thread-safe.
 */
public final class ServerStatisticsQuery {
    /** An SQL expression for the end of the local WAL, both in recovery and on a primary. */
    private static final String END = "CASE WHEN pg_is_in_recovery()"
            + " THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_lsn() END";

    private static final String SLOT_LIMIT = "SELECT pg_size_bytes(current_setting('max_slot_wal_keep_size'))::text";

    /** Omits the {@link ArchiveSlot}, which has no consumer and only mirrors the backlog of the primary's archiver. */
    private static final String SLOTS = "SELECT slot_name, active,"
            + " CASE WHEN restart_lsn IS NOT NULL THEN greatest(0, pg_wal_lsn_diff(" + END
            + ", restart_lsn))::bigint END,"
            + " COALESCE(wal_status = 'lost', false)"
            + " FROM pg_replication_slots WHERE slot_name <> '" + ArchiveSlot.NAME + "' ORDER BY slot_name";

    /**
     * Queries the archiver's state. A standby archives only with archive_mode "always"; otherwise its failures from
     * when it was a primary are irrelevant.
     */
    private static final String ARCHIVER = "SELECT (current_setting('archive_mode') = 'always'"
            + " OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery()) AND "
            + ArchivePlaceholder.IS_ABSENT + ","
            + " (SELECT count(*) FROM pg_ls_dir('pg_wal/archive_status') name WHERE name LIKE '%.ready'),"
            + " last_failed_time IS NOT NULL AND last_failed_time > COALESCE(last_archived_time, '-infinity'),"
            + " last_failed_wal"
            + " FROM pg_stat_archiver";

    private final ServerContext context;

    public ServerStatisticsQuery(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns the statistics. Blocks at most until the limit, rounded up to a second.
     *
     * @throws IOException if the server does not respond; the message is meant for the operator
     */
    public ServerStatistics query(Duration limit) throws IOException {
        Deadline deadline = Deadline.in(limit);
        try (ServerSession session = context.sessions().open(deadline)) {
            return new ServerStatistics(
                    slots(session),
                    Optional.of(Long.valueOf(session.text(SLOT_LIMIT))).filter(bytes -> bytes >= 0),
                    archiver(session),
                    new ServerStatistics.Configuration(
                            AppliedSettings.inForce(session),
                            AppliedSettings.refusal(context),
                            new PendingRestarts(context.programs(), context.files()).of(session, deadline)));
        } catch (SQLException e) {
            throw new IOException("could not query PostgreSQL: " + e.getMessage(), e);
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while querying PostgreSQL", e);
        }
    }

    private static List<ServerStatistics.Slot> slots(ServerSession session) throws SQLException {
        List<ServerStatistics.Slot> slots = new ArrayList<>();
        for (List<Optional<String>> row : session.rows(SLOTS)) {
            slots.add(new ServerStatistics.Slot(
                    row.get(0).orElse(""), isTrue(row.get(1)), row.get(2).map(Long::valueOf), isTrue(row.get(3))));
        }
        return slots;
    }

    private static ServerStatistics.Archiver archiver(ServerSession session) throws SQLException {
        List<Optional<String>> row = session.row(ARCHIVER);
        return new ServerStatistics.Archiver(
                isTrue(row.get(0)),
                row.get(1).map(Long::valueOf).orElse(0L),
                isTrue(row.get(2)),
                row.get(3).orElse(""));
    }

    private static boolean isTrue(Optional<String> value) {
        return value.filter("t"::equals).isPresent();
    }
}
