package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
 */
record ReplicationSlot(
        String database,
        String plugin,
        Optional<Lsn> start,
        Optional<Lsn> position,
        Optional<Integer> catalogXmin,
        boolean isLost) {
    private static final String QUERY = "SELECT slot_name, database, plugin, restart_lsn::text,"
            + " COALESCE(confirmed_flush_lsn, restart_lsn)::text, catalog_xmin::text,"
            + " wal_status = 'lost' FROM pg_replication_slots";

    /** Returns the server's replication slots by name. */
    static Map<String, ReplicationSlot> readAll(ServerSession session) throws SQLException {
        Map<String, ReplicationSlot> slots = new HashMap<>();
        for (List<Optional<String>> row : session.rows(QUERY)) {
            slots.put(
                    row.get(0).orElse(""),
                    new ReplicationSlot(
                            row.get(1).orElse(""),
                            row.get(2).orElse(""),
                            row.get(3).map(Lsn::parse),
                            row.get(4).map(Lsn::parse),
                            row.get(5).map(Integer::parseUnsignedInt),
                            row.get(6).equals(Optional.of("t"))));
        }
        return slots;
    }

    /**
     * Returns the reason why another slot cannot be created, or empty if it can. Enough slots must stay free for the
     * nodes, which need slots for each other after every failover; otherwise writes would block.
     */
    static Optional<String> capacityProblem(ServerSession session) throws SQLException {
        int maximum = Integer.parseInt(session.text("SELECT current_setting('max_replication_slots')"));
        int required =
                SettingsRules.OWN_SLOTS + 1 + countForeign(readAll(session).keySet());
        return maximum < required
                ? Optional.of("max_replication_slots is " + maximum + ", but must be at least " + required)
                : Optional.empty();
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
