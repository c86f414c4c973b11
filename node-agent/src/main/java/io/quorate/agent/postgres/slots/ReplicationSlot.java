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
 * A slot as a server shows it.
 *
 * @param database empty for a physical one
 * @param start from where on it needs WAL; empty until it is used
 * @param position up to where its consumer has confirmed; of a physical one from where it needs WAL
 * @param catalogXmin the eldest transaction whose catalog rows it needs
 * @param isLost PostgreSQL has invalidated it: its consumer can never go on with it, even if it still has a position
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

    /** By name. */
    static Map<String, ReplicationSlot> in(ServerSession session) throws SQLException {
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

    /** Why one more cannot be made; empty when it can. The nodes need slots for each other after every failover, or nobody could write. */
    static Optional<String> lackOfRoom(ServerSession session) throws SQLException {
        int most = Integer.parseInt(session.text("SELECT current_setting('max_replication_slots')"));
        int least = SettingsRules.OWN_SLOTS + 1 + others(in(session).keySet());
        return most < least
                ? Optional.of("max_replication_slots is " + most + ", and has to be " + least + " or more")
                : Optional.empty();
    }

    /** How many of these are not the nodes' own. */
    static int others(Collection<String> names) {
        return (int)
                names.stream().filter(name -> !UpstreamConfig.isOurSlot(name)).count();
    }

    /** Only in its own database a logical slot can be made, and moved. */
    static String databaseOf(PermanentSlot slot) {
        return slot.isLogical() ? slot.database() : UpstreamConfig.DATABASE;
    }

    boolean isLike(PermanentSlot slot) {
        return database.equals(slot.database()) && plugin.equals(slot.plugin());
    }

    /** It needs nothing to come after this. */
    boolean isWithin(Lsn end) {
        return position.filter(start -> start.isAfter(end)).isEmpty();
    }

    /** Transactions' numbers go round: the later one of two is at most half a circle ahead. */
    static boolean isBefore(int xid, int other) {
        return xid - other < 0;
    }

    /** Unless somebody uses it. */
    static void drop(ServerSession session, String name) throws SQLException {
        session.rows(
                "SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots"
                        + " WHERE slot_name = ? AND NOT active",
                name);
    }

    /** It has a moment to go. */
    static void endConsumer(ServerSession session, String name) throws SQLException {
        session.rows(
                "SELECT pg_terminate_backend(active_pid), pg_sleep(0.1) FROM pg_replication_slots"
                        + " WHERE slot_name = ? AND active_pid IS NOT NULL",
                name);
    }
}
