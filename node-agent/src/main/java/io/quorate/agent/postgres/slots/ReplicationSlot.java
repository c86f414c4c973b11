package io.quorate.agent.postgres.slots;

import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.postgres.archive.ArchiveSlot;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.PermanentSlot;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * A replication slot as reported by {@code pg_replication_slots}.
 *
 * @param database the database of a logical slot; empty for a physical slot
 * @param start the oldest WAL position that the slot needs; empty until the slot is first used
 * @param position the position that the consumer has confirmed; for a physical slot, the oldest WAL position that it
 *     needs
 * @param catalogXmin the oldest transaction whose catalog rows the slot needs
 * @param isLost true if PostgreSQL has invalidated the slot; its consumer can never resume from it, even if it still
 *     has a position
 * @param isFailover true if standbys of version 17 and later synchronize the slot
 * @param isSynced true for a copy that PostgreSQL synchronizes, which cannot be advanced or dropped on a standby
 * @param isTemporary true for a temporary slot, and for a synchronized copy that is not usable yet
 */
record ReplicationSlot(
        String name,
        String database,
        String plugin,
        Optional<Lsn> start,
        Optional<Lsn> position,
        Optional<Integer> catalogXmin,
        boolean isLost,
        boolean isFailover,
        boolean isSynced,
        boolean isTemporary,
        boolean isActive) {
    /** Reads the columns of version 17 through JSON, so that the query works on every version. */
    private static final String QUERY = "SELECT slot_name, database, plugin, restart_lsn::text,"
            + " COALESCE(confirmed_flush_lsn, restart_lsn)::text, catalog_xmin::text,"
            + " wal_status = 'lost', (to_jsonb(s) ->> 'failover')::boolean, (to_jsonb(s) ->> 'synced')::boolean,"
            + " temporary, active FROM pg_replication_slots s";

    private static final String CONFIGURATION_LIMIT_EXCEEDED = "53400";

    /** Returns the server's replication slots by name. */
    static Map<String, ReplicationSlot> readAll(ServerSession session) throws SQLException {
        Map<String, ReplicationSlot> slots = new TreeMap<>();
        for (List<Optional<String>> row : session.rows(QUERY)) {
            slots.put(
                    row.get(0).orElse(""),
                    new ReplicationSlot(
                            row.get(0).orElse(""),
                            row.get(1).orElse(""),
                            row.get(2).orElse(""),
                            row.get(3).map(Lsn::parse),
                            row.get(4).map(Lsn::parse),
                            row.get(5).map(Integer::parseUnsignedInt),
                            isTrue(row.get(6)),
                            isTrue(row.get(7)),
                            isTrue(row.get(8)),
                            isTrue(row.get(9)),
                            isTrue(row.get(10))));
        }
        return slots;
    }

    private static boolean isTrue(Optional<String> value) {
        return value.equals(Optional.of("t"));
    }

    /**
     * Returns the reason why another slot cannot be created, or empty if it can. Enough slots must stay free for the
     * nodes, which need slots for each other after every failover; otherwise writes would block.
     */
    static Optional<String> capacityProblem(ServerSession session) throws SQLException {
        int maximum = maximum(session);
        int required =
                SettingsRules.OWN_SLOTS + 1 + countForeign(readAll(session).keySet());
        return maximum < required
                ? Optional.of("max_replication_slots is " + maximum + ", but must be at least " + required)
                : Optional.empty();
    }

    static int maximum(ServerSession session) throws SQLException {
        return Integer.parseInt(session.text("SELECT current_setting('max_replication_slots')"));
    }

    /** Returns how many of these slots are not Quorate's slots for its own nodes. */
    static int countForeign(Collection<String> names) {
        return (int)
                names.stream().filter(name -> !UpstreamConfig.isOurSlot(name)).count();
    }

    /**
     * Returns the database to connect to for this slot. A logical slot can be created and advanced only in its own
     * database.
     */
    static String databaseOf(PermanentSlot slot) {
        return slot.isLogical() ? slot.database() : UpstreamConfig.DATABASE;
    }

    boolean matches(PermanentSlot slot) {
        return database.equals(slot.database()) && plugin.equals(slot.plugin());
    }

    /** Returns true for a logical slot that outlasts its session. */
    boolean isLogical() {
        return !plugin.isEmpty() && !isTemporary;
    }

    /** Returns true for a physical slot without a position. Under the name of a logical slot, it is a placeholder. */
    boolean isEmpty() {
        return plugin.isEmpty() && start.isEmpty() && !isLost;
    }

    /** Returns true if a consumer can continue from this failover slot, or from this copy after a promotion. */
    boolean isUsableFailoverSlot() {
        return isFailover && isLogical() && !isLost;
    }

    SlotReport.Slot describe(SlotReport.Status status, String detail) {
        return new SlotReport.Slot(name, database, plugin, status, detail);
    }

    /**
     * Occupies the name of a lost logical slot with an empty physical slot, which retains no WAL. The consumer then
     * fails. Without a placeholder, it could create the slot again and continue as if it had missed nothing.
     * Users can create more slots than {@link #capacityProblem} allows, so only the present nodes' slots stay free.
     */
    static void createPlaceholder(ServerContext context, ServerSession session, String name) throws SQLException {
        if (!readAll(session).containsKey(name) && fitsPlaceholder(context, session)) {
            createPhysical(session, name, false);
        }
    }

    /**
     * Creates a physical slot. If none is free, the {@link ArchiveSlot} gives way, so that it needs no slot beyond those that
     * are reserved for the nodes.
     */
    static void createPhysical(ServerSession session, String name, boolean reservesWal) throws SQLException {
        String create = "SELECT slot_name FROM pg_create_physical_replication_slot(?, " + reservesWal + ")";
        try {
            session.rows(create, name);
        } catch (SQLException e) {
            if (!CONFIGURATION_LIMIT_EXCEEDED.equals(e.getSQLState())) {
                throw e;
            }
            ArchiveSlot.drop(session);
            session.rows(create, name);
        }
    }

    static boolean fitsPlaceholder(ServerContext context, ServerSession session) throws SQLException {
        Set<String> present = readAll(session).keySet();
        present.remove(ArchiveSlot.NAME);
        return maximum(session) > Math.max(present.size(), countForeign(present) + standbys(context));
    }

    static long standbys(ServerContext context) {
        return context.cluster()
                .get()
                .map(state ->
                        state.members().values().stream().filter(Member::isData).count() - 1)
                .orElse((long) SettingsRules.OWN_SLOTS);
    }

    /** Returns true if the slot's position is not beyond the given end of the WAL. */
    boolean isWithin(Lsn end) {
        return position.filter(start -> start.isAfter(end)).isEmpty();
    }

    /**
     * Returns true if {@code xid} precedes {@code other}. Transaction IDs wrap around, so the later ID is at most half
     * of the range ahead.
     */
    static boolean isBefore(int xid, int other) {
        return xid - other < 0;
    }

    /** Drops the slot unless it is in use. */
    static void drop(ServerSession session, String name) throws SQLException {
        session.rows(
                "SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots"
                        + " WHERE slot_name = ? AND NOT active",
                name);
    }

    /** Terminates the process that is using the slot, and waits briefly for it to exit. */
    static void terminateConsumer(ServerSession session, String name) throws SQLException {
        session.rows(
                "SELECT pg_terminate_backend(active_pid), pg_sleep(0.1) FROM pg_replication_slots"
                        + " WHERE slot_name = ? AND active_pid IS NOT NULL",
                name);
    }
}
