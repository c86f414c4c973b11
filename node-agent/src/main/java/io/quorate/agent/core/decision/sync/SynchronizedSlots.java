package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.Set;

/**
 * Chooses the standbys whose slots a primary lists in {@code synchronized_standby_slots}. PostgreSQL sends a change to
 * the consumer of a failover slot only when <i>all</i> listed standbys have it.
 *
 * <p>An election has the promises of q of the recorded members V, so it finds everything that {@code |V| - q + 1} of
 * them have. {@link SyncPlan} keeps every set within V, with at least that many acknowledgements. The list is therefore
 * safe if it changes together with the set, and has at least as many standbys as a commit needs.
 */
public final class SynchronizedSlots {
    private SynchronizedSlots() {}

    /**
     * Returns the standbys to list while the set is in effect. A set that blocks commits may have too few standbys, and
     * an empty list would hold back nothing, so consumers then wait for all other data nodes.
     */
    public static Set<NodeId> standbysFor(SyncSet set, Set<NodeId> otherDataNodes) {
        return set.isAsynchronous() || set.canAcknowledge() ? set.standbys() : otherDataNodes;
    }
}
