package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides how old the target's reports may be during a switchover. They arrive with gaps if the primary is leaving because
 * of its link. This class is thread-safe.
 */
final class ReportTolerance {
    private OptionalLong degradedSwitchover = OptionalLong.empty();

    /**
     * Tolerates gaps for the rest of a switchover once the primary's link has looked degraded. The target reports every new
     * WAL position meanwhile, and these many prompt reports can hide the outages of a flapping link from the measurement.
     */
    synchronized Duration maxAge(Switchover switchover, ClusterView view, NodeId primary) {
        OptionalLong current = OptionalLong.of(switchover.id());
        if (Degradation.isLikelyOnNetwork(view, primary)) {
            degradedSwitchover = current;
        }
        return degradedSwitchover.equals(current) || Degradation.isLikely(view, primary)
                ? SeenStatus.INTERMITTENT
                : SeenStatus.FRESH;
    }
}
