package io.quorate.agent.simulation;

import io.quorate.consensus.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Simulates the standbys' physical slots on one server, and {@code synchronized_standby_slots}. A slot keeps its
 * position without a connection and across restarts, and does not depend on the standby's name or incarnation.
 */
final class SimSlots {
    private final Map<NodeId, Integer> confirmed = new HashMap<>();
    private Set<NodeId> listed = Set.of();

    Set<NodeId> listed() {
        return listed;
    }

    void list(Set<NodeId> standbys) {
        listed = standbys;
    }

    void confirm(NodeId standby, int records) {
        confirmed.put(standby, records);
    }

    void drop() {
        confirmed.clear();
    }

    /** Returns how many of the flushed records all given standbys have confirmed. No standbys hold back nothing. */
    int confirmedBy(Set<NodeId> standbys, int flushed) {
        int records = flushed;
        for (NodeId standby : standbys) {
            records = Math.min(records, confirmed.getOrDefault(standby, 0));
        }
        return records;
    }
}
