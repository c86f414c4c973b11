package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.CatchUpTime;
import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.SitePolicy;
import java.util.Optional;

/** Chooses the standby in the preferred site to which the primary returns after an automatic failover. */
public final class Failback {

    private Failback() {}

    /** Returns the target if this node is the primary, and the switchover would neither wait nor lose a slot. */
    public static Optional<NodeId> target(ClusterView view, NodeId self) {
        SitePolicy policy = view.state().settings().sites();
        if (policy.failbackAfter().isZero()
                || !view.primary().equals(Optional.of(self))
                || view.state().pause().blocksLeaseChanges()
                || wasMovedOnRequest(view.state())
                || !SlotProtection.warnings(view).isEmpty()
                || !(SwitchoverPreflight.checkSite(view, policy.preferredSite()) instanceof Preflight.Ready ready)) {
            return Optional.empty();
        }
        return Optional.of(ready.to())
                .filter(node -> DiskSwitchover.isSound(view, node) && !Degradation.isLikely(view, node))
                .filter(node -> CatchUpTime.obstacle(view, node)
                        .or(() -> SlotProtection.obstacle(view, node))
                        .isEmpty());
    }

    /** Returns true if an operator has chosen a primary outside the preferred site since that site last had the primary. */
    private static boolean wasMovedOnRequest(ClusterState state) {
        boolean wasRequested = false;
        for (Promotion promotion : state.history()) {
            wasRequested = !state.layout()
                            .isInSite(
                                    promotion.holder(), state.settings().sites().preferredSite())
                    && (wasRequested || promotion.fields().has(Flag.REQUESTED));
        }
        return wasRequested;
    }
}
