package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains on a standby the WAL that the primary has not archived yet, with a physical replication slot at the
 * {@link ArchiveMark}. After a promotion, {@link ArchiveTakeover} archives that WAL. The slot never retains more WAL than
 * the volume has free space, so it uses at most about half of what is available.
 */
public final class ArchiveSlot {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveSlot.class);

    /** No node's slot has this name, because a node name begins with a letter. */
    public static final String NAME = UpstreamConfig.SLOT_PREFIX + "_archive";

    private static final Duration WARNING_INTERVAL = Duration.ofHours(1);

    private static final String QUERY = "SELECT pg_is_in_recovery(), " + ArchiveTakeover.IS_ARCHIVING + ","
            + " (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END)::text,"
            + " (SELECT restart_lsn::text FROM pg_replication_slots WHERE slot_name = '" + NAME + "'"
            + " AND wal_status <> 'lost')";
    private static final String CREATE = "SELECT pg_create_physical_replication_slot('" + NAME + "', true)::text"
            + " WHERE (SELECT count(*) FROM pg_replication_slots) < current_setting('max_replication_slots')::int";
    private static final String ADVANCE = "SELECT pg_replication_slot_advance('" + NAME + "', ?::pg_lsn)::text";
    private static final String DROP = "SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots"
            + " WHERE slot_name = '" + NAME + "'";

    private final ServerContext context;
    private Deadline nextWarning = Deadline.in(Duration.ZERO);

    ArchiveSlot(ServerContext context) {
        this.context = context;
    }

    /** Returns true if the server has the slot. This needs no session. */
    boolean exists() {
        return Files.exists(context.files().data().resolve("pg_replslot").resolve(NAME));
    }

    /** Drops the slot if it exists. */
    public static void drop(ServerSession session) throws SQLException {
        session.rows(DROP);
    }

    /** Drops the slot unless {@code max_slot_wal_keep_size} alone keeps it from filling the volume. */
    void dropUnlessLimited(ServerSession session) throws IOException, SQLException {
        session.rows(
                DROP + " AND pg_size_bytes(current_setting('max_slot_wal_keep_size')) NOT BETWEEN 0 AND ?::bigint",
                Long.toString(Volume.of(context.files().wal()).freeBytes()));
    }

    /**
     * Advances the slot, and creates it on a standby that would archive after a promotion. A new slot begins at the last
     * restartpoint.
     *
     * @param mark the archive mark; while it is unknown, the slot moves only for lack of disk space
     */
    void hold(ServerSession session, Optional<WalPosition> mark) throws IOException, SQLException {
        List<Optional<String>> row = session.row(QUERY);
        boolean isStandby = row.get(0).equals(Optional.of("t"));
        boolean wouldArchive = row.get(1).equals(Optional.of("t"));
        Optional<Lsn> start = row.get(3).map(Lsn::parse);
        if (wouldArchive && start.isPresent()) {
            Lsn end = Lsn.parse(row.get(2).orElseThrow());
            Lsn needed = mark.map(WalPosition::lsn)
                    .filter(lsn -> lsn.isAfter(start.get()))
                    .orElse(start.get());
            Lsn target = withinSpace(needed, end, Volume.of(context.files().wal()));
            if (target.isAfter(start.get()) && end.isAfter(start.get())) {
                session.rows(ADVANCE, target.toString());
            }
            logShortage(target.isAfter(needed));
            return;
        }
        if (exists()) {
            drop(session);
        }
        if (wouldArchive && isStandby && mark.isPresent()) {
            session.rows(CREATE);
        }
    }

    /** Returns the oldest position from {@code needed} on whose WAL the volume can retain. */
    static Lsn withinSpace(Lsn needed, Lsn end, Volume volume) {
        long allowed = volume.isLow() ? 0 : volume.freeBytes();
        return end.isAfter(needed) && end.bytesSince(needed) > allowed ? new Lsn(end.value() - allowed) : needed;
    }

    private void logShortage(boolean isShort) {
        if (isShort && nextWarning.hasPassed()) {
            nextWarning = Deadline.in(WARNING_INTERVAL);
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .log("this node lacks the disk space to retain all WAL that has not been archived yet: if it is"
                            + " promoted during an outage of the archive, the archive can have a gap");
        }
    }
}
