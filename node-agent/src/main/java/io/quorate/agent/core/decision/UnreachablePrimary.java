package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a primary gives way because a blocked port has cost it its synchronous standbys. The result is an
 * ordinary election, as after a crash, so wrong evidence can cost a failover but never an acknowledged write.
 */
public final class UnreachablePrimary {
    /** The minimum time between two such failovers in a cluster. */
    public static final Duration MIN_INTERVAL = Duration.ofMinutes(10);

    /** How long the standbys have to elect one of themselves, before the former primary takes part. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(10);

    /** A clean shutdown would only wait for the WAL senders, which cannot deliver the shutdown checkpoint. */
    static final NodeRule STOP = new NodeRule(
            "N87",
            "the other nodes cannot reach the primary's PostgreSQL port, and a synchronous standby can take over: kill PostgreSQL",
            facts -> facts.standing() == Standing.MINE_SAFE
                    && facts.server() == Server.PRIMARY
                    && facts.is(Fact.UNREACHABLE),
            NodeAction.KILL_SERVER);

    static final NodeRule RELEASE = new NodeRule(
            "N88",
            "the other nodes could not reach the primary's PostgreSQL port: release the lease, and leave the election to the standbys",
            facts -> facts.standing().renews()
                    && facts.is(Fact.GIVING_WAY)
                    && facts.isReadOnly()
                    && !facts.is(Fact.GIVEN_BACK),
            NodeAction.RELEASE);

    private UnreachablePrimary() {}

    /** Returns true if this primary, which is about to lose its synchronous standbys, should give way instead. */
    public static boolean shouldGiveWay(NodeView view) {
        ClusterView others = others(view);
        return view.memory().ports().filter(PortReport::answersLocally).isPresent()
                && PortEvidence.isBlocked(others, view.self())
                && successor(view)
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
        if (mayGiveWay(view) && PortEvidence.seemsBlocked(others(view), view.self())) {
            // The successor or the second observer may be silent for a moment.
            return true;
        }
        return successor(view)
                .filter(next -> PortEvidence.reporting(
                                        others(view),
                                        report -> report.clearedRequest() != request
                                                && !report.unreachable().containsAll(List.of(view.self(), next)))
                                .size()
                        >= PortEvidence.MIN_OBSERVERS)
                .isPresent();
    }

    /** Returns true from the decision of rule N87 until the next grant, or until the election has timed out. */
    public static boolean isGivingWay(NodeView view) {
        ClusterState state = view.state();
        return view.memory()
                        .ports()
                        .flatMap(PortReport::gaveWay)
                        .filter(last -> last.epoch().equals(state.lastEpoch())
                                && last.age().compareTo(ELECTION_TIMEOUT) < 0)
                        .isPresent()
                && state.lease()
                        .map(Lease::holder)
                        .or(() -> state.vacancy().map(Vacancy::lastHolder))
                        .equals(Optional.of(view.self()));
    }

    /** Returns the standby that the others would elect without this node's promise, if giving way is allowed. */
    private static Optional<NodeId> successor(NodeView view) {
        return mayGiveWay(view) ? FactEvaluation.successor(view) : Optional.empty();
    }

    private static boolean mayGiveWay(NodeView view) {
        ClusterState state = view.state();
        return view.memory().ports().filter(own -> own.gaveWay().isEmpty()).isPresent()
                && !state.activeSettings().isAsync()
                && !state.settings().isAsync()
                && !state.pause().blocksLeaseChanges();
    }

    private static ClusterView others(NodeView view) {
        return new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
    }
}
