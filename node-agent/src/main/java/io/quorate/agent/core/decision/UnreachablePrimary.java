package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SeenStatus;
import java.util.List;

/** Decides when a primary {@linkplain GivingWay gives way} because a blocked port has cost it its synchronous standbys. */
public final class UnreachablePrimary {
    private UnreachablePrimary() {}

    /** Returns true if this primary, which is about to lose its synchronous standbys, should give way instead. */
    public static boolean shouldGiveWay(NodeView view) {
        ClusterView others = others(view);
        return view.memory().ports().filter(PortReport::answersLocally).isPresent()
                && PortEvidence.isBlocked(others, view.self())
                && GivingWay.successor(view)
                        .filter(next -> PortEvidence.isAlternative(others, next, view.self()))
                        // If the port is blocked between two sites, the clients may be on this side.
                        .filter(next -> !view.state().layout().areRemote(view.self(), next)
                                || !view.memory()
                                        .ports()
                                        .orElseThrow()
                                        .unreachable()
                                        .contains(next))
                        .isPresent();
    }

    /** Returns true if the probes for the given request could still lead to {@link #shouldGiveWay}. */
    public static boolean awaitsProbes(NodeView view, long request) {
        if (GivingWay.isAllowed(view) && PortEvidence.seemsBlocked(others(view), view.self())) {
            // The successor or the second observer may be silent for a moment.
            return true;
        }
        return GivingWay.successor(view)
                .filter(next -> PortEvidence.reporting(
                                        others(view),
                                        report -> report.clearedRequest() != request
                                                && !report.unreachable().containsAll(List.of(view.self(), next)))
                                .size()
                        >= PortEvidence.MIN_OBSERVERS)
                .isPresent();
    }

    private static ClusterView others(NodeView view) {
        return new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
    }
}
