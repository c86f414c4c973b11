package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether a failover waits for a node that replays WAL for a restore without a primary. Such a node has no
 * running server, so it can neither promise nor confirm the WAL of a new primary. This class has no side effects.
 *
 * @param requested the cluster when the operator requested the restore
 * @param idle the node's last status before the replay; empty if the replay changes the data that this status describes
 */
public record DelayedElection(NodeId self, ClusterView requested, Optional<SeenStatus> idle) {
    /** Returns the reason to cancel the restore, if there is one. */
    public Optional<String> in(ClusterView now) {
        if (isRepetition(now)) {
            return Optional.empty();
        }
        if (now.holder().isPresent()) {
            return now.state().primary().map(promotion -> promotion.holder() + " has been promoted");
        }
        return idle.filter(status -> !hasWinner(now) && hasWinner(with(status, now)))
                .map(status -> "an election can now succeed with the promise of " + self);
    }

    /**
     * Returns true if an election had already failed to produce a primary, and no node has returned since. Nodes that win
     * and fail in turn would otherwise cancel every restore.
     */
    private boolean isRepetition(ClusterView now) {
        boolean hasFailed = requested
                .state()
                .sync()
                .filter(last -> last.epoch().equals(requested.state().lastEpoch()))
                .isEmpty();
        return hasFailed
                && now.promotableExcept(Optional.of(self)).stream()
                        .noneMatch(member -> now.isReachable(member.id()) && !requested.isReachable(member.id()));
    }

    private ClusterView with(SeenStatus own, ClusterView view) {
        Map<NodeId, SeenStatus> statuses = new HashMap<>(view.statuses());
        statuses.put(self, own);
        return new ClusterView(view.state(), statuses, view.reachableWithin());
    }

    private static boolean hasWinner(ClusterView view) {
        return Candidacy.of(view).choice().chosen().isPresent();
    }
}
