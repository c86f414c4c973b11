package io.quorate.agent.loop;

import io.quorate.agent.observation.SeenStatus;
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
 * @param lives the data directory incarnations of the listed standbys, as far as they were reported before the
 *     verification
 */
record SyncProof(SyncSet set, Lsn from, Map<NodeId, Incarnation> lives) {
    SyncProof {
        lives = Map.copyOf(lives);
    }

    /**
     * Returns the verification of the given set.
     *
     * @param before the statuses of the other nodes from before the verification
     */
    static SyncProof of(SyncSet set, Lsn from, Map<NodeId, SeenStatus> before) {
        Map<NodeId, Incarnation> lives = new TreeMap<>();
        set.standbys()
                .forEach(node -> HeardStandbys.incarnation(node, before).ifPresent(life -> lives.put(node, life)));
        return new SyncProof(set, from, lives);
    }

    SyncProof startingAt(Lsn end) {
        return new SyncProof(set, end, lives);
    }

    /**
     * Returns true if every listed standby still reports the data directory incarnation that it had before the
     * verification. A standby that had reported none by then cannot match.
     */
    boolean isAliveAsProven(Map<NodeId, SeenStatus> others) {
        return set.standbys().stream()
                .allMatch(node -> HeardStandbys.incarnation(node, others)
                        .map(life -> life.equals(lives.get(node)))
                        .orElse(true));
    }
}
