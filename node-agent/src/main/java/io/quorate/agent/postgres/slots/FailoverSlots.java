package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Configures the failover slots of PostgreSQL 17 and later, which a worker on each standby synchronizes. That worker
 * cannot create a copy that needs older catalog rows than the standby has reserved, so it waits until the consumer has
 * passed that point. Not thread-safe.
 */
final class FailoverSlots {
    private static final Duration ALTER = Duration.ofSeconds(5);

    /** How long every check must find a slot in use before the standbys' copies of it are given up. */
    static final Duration STEADY_USE = Duration.ofSeconds(15);

    /** The worker requires the feedback, which delays vacuum. Both are therefore on only while there is such a slot. */
    private static final String SYNCHRONIZATION =
            ConfigText.setting("sync_replication_slots", "on") + ConfigText.setting(SettingsRules.FEEDBACK, "on");

    private final ServerContext context;
    private final Map<String, Optional<Lsn>> lastPositions = new HashMap<>();
    private final Map<String, Deadline> conversions = new HashMap<>();
    private Epoch observedEpoch = Epoch.NONE;

    FailoverSlots(ServerContext context) {
        this.context = context;
    }

    boolean areSupported() throws IOException {
        return DataDirectoryProbe.majorVersion(context.files().data())
                .filter(MajorVersions::hasFailoverSlots)
                .isPresent();
    }

    /**
     * Returns true if the server's WAL level allows the synchronization. Early minor versions of 17 exit if it is turned on
     * with a lower level. Version 19 raises the effective level by itself.
     */
    static boolean canDecode(ServerSession session) throws SQLException {
        return session.isTrue("SELECT COALESCE(current_setting('effective_wal_level', true),"
                + " current_setting('wal_level')) = 'logical'");
    }

    boolean isSynchronizing() throws IOException {
        Path file = context.files().slotSynchronization();
        return Files.exists(file) && Files.size(file) > 0;
    }

    /** Turns the synchronization on or off. The choice is durable, so that a restart does not interrupt the feedback. */
    void setSynchronizing(ServerSession session, boolean isOn) throws IOException, SQLException {
        if (isOn != isSynchronizing()) {
            context.writer().write(context.files().slotSynchronization(), isOn ? SYNCHRONIZATION : "");
            reload(session);
        }
    }

    /** Reloads the configuration. On a standby, that also wakes the worker and sends the feedback at once. */
    static void reload(ServerSession session) throws SQLException {
        session.execute("SELECT pg_reload_conf()");
    }

    /** Forgets the use of slots in an earlier epoch, because this node has not watched them since. */
    void observeEpoch(Epoch epoch) {
        if (!epoch.equals(observedEpoch)) {
            observedEpoch = epoch;
            conversions.clear();
        }
    }

    /**
     * Turns an existing slot into a failover slot, for which its consumer is disconnected once. This waits until the
     * consumer runs, because only then can PostgreSQL replace the standbys' present copies with its own. A consumer
     * that runs briefly does not count, because the standbys would have no copy until its next run.
     *
     * @param isNew true if the slot has just become permanent, so that no standby has a copy to lose
     */
    void convertIfInUse(ServerSession session, ReplicationSlot slot, boolean isNew) throws SQLException {
        Optional<Lsn> before = lastPositions.put(slot.name(), slot.position());
        if (!slot.isActive() && (before == null || before.equals(slot.position()))) {
            conversions.remove(slot.name());
            return;
        }
        if (!conversions
                .computeIfAbsent(slot.name(), name -> Deadline.in(isNew ? Duration.ZERO : STEADY_USE))
                .hasPassed()) {
            return;
        }
        try (ServerSession replication = context.sessions().openReplication(Deadline.in(ALTER))) {
            session.rows(
                    "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = ?",
                    slot.name());
            replication.execute("ALTER_REPLICATION_SLOT \"" + slot.name() + "\" (FAILOVER true)");
        }
    }

    /**
     * Advances the primary's idle slot to the position of a synchronized copy, which the consumer confirmed to an earlier
     * primary. The worker fails, and synchronizes no other slot, for as long as a copy is ahead.
     */
    static void catchUpWith(ServerSession primary, ReplicationSlot copy) throws SQLException {
        String position = copy.position().orElseThrow().toString();
        primary.rows(
                "SELECT pg_replication_slot_advance(slot_name, ?::pg_lsn)::text FROM pg_replication_slots"
                        + " WHERE slot_name = ? AND NOT active AND confirmed_flush_lsn < ?::pg_lsn",
                position,
                copy.name(),
                position);
    }
}
