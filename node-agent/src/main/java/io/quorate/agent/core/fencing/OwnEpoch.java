package io.quorate.agent.core.fencing;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * Binds the lease clock to the epoch in which the Raft log shows this node as the lease holder, and unbinds it when the
 * node loses the lease. Confined to the loop thread.
 */
public final class OwnEpoch {
    private final NodeId self;
    private final LeaseClock clock;
    private Optional<Epoch> known = Optional.empty();
    private boolean hasChecked;

    public OwnEpoch(NodeId self, LeaseClock clock) {
        this.self = self;
        this.clock = clock;
    }

    /**
     * Updates the lease clock and returns true if the epoch that this node holds has changed. The first call always
     * returns true.
     *
     * @param state the cluster state, from a Raft log that has caught up
     */
    public boolean hasChanged(ClusterState state) {
        Optional<Epoch> own =
                state.lease().filter(lease -> lease.holder().equals(self)).map(Lease::epoch);
        if (hasChecked && own.equals(known)) {
            return false;
        }
        hasChecked = true;
        known.ifPresent(clock::end);
        known = own;
        if (state.lease().filter(Lease::isRenewed).isEmpty() || own.isEmpty()) {
            // This also clears an adopted deadline, which belongs to a lease that has ended.
            clock.end();
        }
        own.ifPresent(clock::startEpoch);
        return true;
    }

    /** Returns the epoch of this node's lease, or empty if it holds none. */
    public Optional<Epoch> known() {
        return known;
    }
}
