package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthCondition.Effect;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * Chooses the standby to which a primary that is out of disk space switches over. Standbys usually fill up together
 * with the primary, so only a standby without any disk warning qualifies. This also keeps the primary role from moving
 * back and forth. This class has no side effects.
 */
public final class DiskSwitchover {
    private DiskSwitchover() {}

    /**
     * Returns the switchover target. The result is empty unless this node is the primary, is out of disk space, and an
     * operator's switchover to the target would be accepted. An unfit standby is chosen only if no fit one qualifies.
     */
    public static Optional<NodeId> target(ClusterView view, NodeId self) {
        boolean isNeeded = view.primary().equals(Optional.of(self))
                && health(view, self).filter(HealthReport::isOutOfSpace).isPresent();
        if (!isNeeded) {
            return Optional.empty();
        }
        return view.dataMembersExcept(Optional.of(self)).stream()
                .sorted(SwitchoverPreflight.byRank(view))
                .map(Member::id)
                // Require a health report. An agent of an earlier version sends none, and its data volume may be just
                // as full.
                .filter(node -> isSound(view, node))
                .filter(node -> SwitchoverPreflight.checkAutomatic(view, Optional.of(node)) instanceof Preflight.Ready)
                .findFirst();
    }

    static boolean isSound(ClusterView view, NodeId node) {
        return health(view, node).filter(DiskSwitchover::isSound).isPresent();
    }

    private static boolean isSound(HealthReport health) {
        return health.isCurrent()
                && !health.has(HealthCondition.DATA_DAMAGED)
                && !health.has(HealthCondition.VOLUME_FULL)
                && health.first(Effect.DISK_SPACE).isEmpty()
                && health.first(Effect.NOT_REPLAYING).isEmpty();
    }

    private static Optional<HealthReport> health(ClusterView view, NodeId node) {
        return view.fresh(node).map(NodeStatus::remarks).flatMap(remarks -> remarks.health());
    }
}
