package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.archive.ArchiveSlot;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Manages the physical replication slots with which this server retains WAL for the standbys. Slots with other names do
 * not belong to Quorate. A slot that PostgreSQL has invalidated is re-created, because no standby can reuse it in
 * version 18 and later, and it retains no WAL for a standby that reuses it in versions 16 and 17.
 */
public final class StandbySlots {
    private static final Duration POLL = Duration.ofMillis(50);

    /**
     * Lists the physical slots and whether each is invalidated. An invalidated slot normally has the status
     * {@code lost}. In versions 16 and 17, it has the status {@code unreserved} while a standby uses it. A valid slot
     * that needs only the current WAL segment never has that status (slotfuncs.c, pg_get_replication_slots).
     */
    private static final String QUERY = "SELECT slot_name, active, CASE WHEN wal_status = 'lost' THEN true"
            + " WHEN active AND wal_status = 'unreserved' AND NOT pg_is_in_recovery()"
            + " THEN floor((restart_lsn - '0/0') / segment.bytes) = floor((pg_current_wal_lsn() - '0/0') / segment.bytes)"
            + " ELSE false END FROM pg_replication_slots,"
            + " (SELECT pg_size_bytes(current_setting('wal_segment_size')) AS bytes) AS segment"
            + " WHERE slot_type = 'physical'";

    private static final String IS_ENDANGERED = "slot_type = 'physical' AND NOT active AND wal_status = 'unreserved'";
    private static final String ENDANGERED = "SELECT slot_name, restart_lsn::text FROM pg_replication_slots WHERE "
            + IS_ENDANGERED + " AND NOT pg_is_in_recovery()";
    private static final String ADVANCE =
            "SELECT pg_replication_slot_advance(slot_name, greatest(restart_lsn, ?::pg_lsn))::text"
                    + " FROM pg_replication_slots WHERE slot_name = ? AND " + IS_ENDANGERED;

    private static final String COPY = "SELECT pg_copy_physical_replication_slot(slot_name, ?::name)::text"
            + " FROM pg_replication_slots WHERE slot_name = ? AND restart_lsn IS NOT NULL"
            + " AND (SELECT count(*) FROM pg_replication_slots) < current_setting('max_replication_slots')::int";

    private static final String DROP_WITH_FEEDBACK =
            "SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots"
                    + " WHERE slot_name = ? AND NOT active AND COALESCE(xmin, catalog_xmin) IS NOT NULL"
                    + " AND (SELECT redo_lsn FROM pg_control_checkpoint()) <= ?::pg_lsn";
    private static final String ADVANCE_UNUSED =
            "SELECT pg_replication_slot_advance(slot_name, ?::pg_lsn)::text FROM pg_replication_slots"
                    + " WHERE slot_name = ? AND NOT active AND restart_lsn < ?::pg_lsn";

    private StandbySlots() {}

    /**
     * The state of a physical slot.
     *
     * @param isLost true if PostgreSQL has invalidated the slot
     */
    private record Slot(boolean isActive, boolean isLost) {}

    public static void reconcile(ServerSession session, Set<NodeId> standbys, MoveCounts moves, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        copyMoved(session, standbys, moves);
        Set<String> wanted = standbys.stream()
                .map(node -> UpstreamConfig.slotOf(node, moves))
                .collect(Collectors.toSet());
        for (Map.Entry<String, Slot> slot : present(session).entrySet()) {
            if (!wanted.contains(slot.getKey()) || slot.getValue().isLost()) {
                drop(session, slot.getKey(), deadline);
            }
        }
        createMissing(session, standbys, moves);
        advanceEndangered(session);
    }

    /** Creates the slots that do not exist. On a standby a new slot holds the WAL from the last restartpoint on. */
    public static void createMissing(ServerSession session, Set<NodeId> standbys, MoveCounts moves)
            throws SQLException {
        copyMoved(session, standbys, moves);
        Set<String> present = present(session).keySet();
        for (NodeId standby : standbys) {
            String slot = UpstreamConfig.slotOf(standby, moves);
            if (!present.contains(slot)) {
                ReplicationSlot.createPhysical(session, slot, true);
            }
        }
    }

    /**
     * Creates the slot of a moved node as a copy of its previous slot, which holds the WAL since the node was stopped. If no slot
     * is free for the copy, the previous slot must be dropped first, and that WAL is no longer reserved.
     */
    private static void copyMoved(ServerSession session, Set<NodeId> standbys, MoveCounts moves) throws SQLException {
        for (NodeId standby :
                standbys.stream().filter(node -> moves.of(node) > 0).toList()) {
            String slot = UpstreamConfig.slotOf(standby, moves);
            Map<String, Slot> present = present(session);
            Optional<String> previous = present.entrySet().stream()
                    .filter(each -> UpstreamConfig.isSlotOf(standby, each.getKey())
                            && !each.getValue().isLost())
                    .map(Map.Entry::getKey)
                    .findFirst();
            if (!present.containsKey(slot) && previous.isPresent()) {
                session.rows(COPY, slot, previous.get());
            }
        }
    }

    /**
     * Advances idle slots that the next checkpoint would invalidate to the next timeline fork. The WAL before the fork helps only a few nodes, and
     * must not shorten the time for which {@code max_slot_wal_keep_size} holds the WAL from the fork on.
     */
    private static void advanceEndangered(ServerSession session) throws SQLException {
        List<List<Optional<String>>> endangered = session.rows(ENDANGERED);
        if (endangered.isEmpty()) {
            return;
        }
        List<TimelineHistory.Fork> forks = SourceWal.historyOf(session).forks();
        for (List<Optional<String>> slot : endangered) {
            String name = slot.get(0).orElseThrow();
            Lsn restart = Lsn.parse(slot.get(1).orElseThrow());
            Optional<Lsn> fork = forks.stream()
                    .map(TimelineHistory.Fork::lsn)
                    .filter(lsn -> lsn.isAfter(restart))
                    .findFirst();
            if (UpstreamConfig.isOurSlot(name) && fork.isPresent()) {
                session.rows(ADVANCE, fork.get().toString(), name);
            }
        }
    }

    /**
     * Advances the unused slots of cascaded standbys. Such a slot keeps the last hot standby feedback, which would hold back
     * vacuum, so it is created again as soon as the standby needs no WAL from before the last checkpoint.
     */
    public static void advanceCascaded(ServerSession session, Map<NodeId, Lsn> positions, MoveCounts moves)
            throws SQLException {
        for (Map.Entry<NodeId, Lsn> standby : positions.entrySet()) {
            String slot = UpstreamConfig.slotOf(standby.getKey(), moves);
            String position = standby.getValue().toString();
            if (!session.rows(DROP_WITH_FEEDBACK, slot, position).isEmpty()) {
                createMissing(session, Set.of(standby.getKey()), moves);
            }
            session.rows(ADVANCE_UNUSED, position, slot, position);
        }
    }

    /** Runs the slot query without changing anything, so that the session's caches are warm for the other methods. */
    public static void warmUp(ServerSession session) throws SQLException {
        session.rows(QUERY);
    }

    /**
     * Drops all inactive node slots. This is meant for a standby, where the slots from its time as primary would retain
     * WAL that no node needs.
     */
    public static void dropIdle(ServerSession session) throws SQLException {
        for (String slot : present(session).keySet()) {
            dropUnlessActive(session, slot);
        }
    }

    /**
     * Drops the slot, and retries until the deadline. A client that streams from the slot, such as a removed node, is
     * disconnected first, but may reconnect immediately.
     */
    private static void drop(ServerSession session, String slot, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        dropUnlessActive(session, slot);
        while (present(session).containsKey(slot)) {
            if (deadline.hasPassed()) {
                throw new OperationFailed("could not drop slot " + slot + ": the slot is in use");
            }
            session.rows("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = ?", slot);
            Thread.sleep(POLL.toMillis());
            dropUnlessActive(session, slot);
        }
    }

    private static void dropUnlessActive(ServerSession session, String slot) throws SQLException {
        session.rows(
                "SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots"
                        + " WHERE slot_name = ? AND NOT active",
                slot);
    }

    /** Returns the slots of the nodes, by name. */
    private static Map<String, Slot> present(ServerSession session) throws SQLException {
        Map<String, Slot> present = new HashMap<>();
        for (var row : session.rows(QUERY)) {
            row.get(0)
                    .filter(name -> UpstreamConfig.isOurSlot(name) && !name.equals(ArchiveSlot.NAME))
                    .ifPresent(name -> present.put(name, new Slot(isTrue(row.get(1)), isTrue(row.get(2)))));
        }
        return present;
    }

    private static boolean isTrue(Optional<String> value) {
        return value.equals(Optional.of("t"));
    }
}
