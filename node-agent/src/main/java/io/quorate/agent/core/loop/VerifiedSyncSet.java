package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.Map;
import java.util.TreeMap;

/**
 * A set of synchronous standbys that is verified to be in effect in PostgreSQL.
 *
 * @param from the WAL position before which commits may have been acknowledged under an older set
 * @param incarnations the data directory incarnations of the listed standbys, as far as they were reported before the
 *     verification
 */
record VerifiedSyncSet(SyncSet set, Lsn from, Map<NodeId, Incarnation> incarnations) {
    VerifiedSyncSet {
        incarnations = Map.copyOf(incarnations);
    }

    /**
     * Returns the verification of the given set.
     *
     * @param before the statuses of the other nodes from before the verification
     */
    static VerifiedSyncSet of(SyncSet set, Lsn from, Map<NodeId, SeenStatus> before) {
        Map<NodeId, Incarnation> incarnations = new TreeMap<>();
        set.standbys()
                .forEach(node -> StandbyStatuses.incarnation(node, before)
                        .ifPresent(incarnation -> incarnations.put(node, incarnation)));
        return new VerifiedSyncSet(set, from, incarnations);
    }

    VerifiedSyncSet startingAt(Lsn end) {
        return new VerifiedSyncSet(set, end, incarnations);
    }

    /**
     * Returns true if every listed standby still reports the data directory incarnation that it had before the
     * verification. A standby that had reported none by then cannot match.
     */
    boolean hasSameIncarnations(Map<NodeId, SeenStatus> others) {
        return set.standbys().stream()
                .allMatch(node -> StandbyStatuses.incarnation(node, others)
                        .map(incarnation -> incarnation.equals(incarnations.get(node)))
                        .orElse(true));
    }
}
