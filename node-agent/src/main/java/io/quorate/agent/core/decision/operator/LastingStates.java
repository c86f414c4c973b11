package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Names the way out of states that usually end by themselves, but now cannot. This class has no side effects. */
final class LastingStates {
    /** The problems that only an automatic action ends. */
    private static final Set<ProblemCode> FROZEN_BY_PAUSE = Set.of(
            ProblemCode.NOT_STREAMING,
            ProblemCode.WRONG_UPSTREAM,
            ProblemCode.REWIND_FAILED,
            ProblemCode.POLICY_PENDING,
            ProblemCode.DATA_REPLACED);

    private static final Set<NodeState> REJOINING =
            Set.of(NodeState.CLONING, NodeState.REWINDING, NodeState.STARTING, NodeState.CATCHING_UP);

    private static final String RESUME = "clusterctl resume";

    private LastingStates() {}

    static Finding withWayOut(ClusterView view, Finding finding) {
        ProblemCode code = ProblemCode.of(finding.code());
        if (FROZEN_BY_PAUSE.contains(code)
                && view.state().pause().kind() == PauseState.Kind.PAUSED
                && !isRejoining(view, finding)
                && !finding.remedy().isEmpty()
                && finding.hint().kind() != Hint.Kind.FOR_PAUSE) {
            String advice = "the agents do not correct this in a pause: run '" + RESUME + "'";
            return finding.withHint(
                    Hint.forPause(advice + (hasCause(view, finding) ? ", and " + finding.remedy() : ""), RESUME));
        }
        boolean hasNoAdvice =
                code == ProblemCode.NO_LEASE_HOLDER && finding.hint().equals(code.hint(""));
        return hasNoAdvice ? absentNodes(view).map(finding::withHint).orElse(finding) : finding;
    }

    /** Returns true if the advice is for a failure that the node reports, which a resume alone does not remove. */
    private static boolean hasCause(ClusterView view, Finding finding) {
        return finding.hint().kind() != Hint.Kind.WAIT
                && finding.node()
                        .flatMap(view::fresh)
                        .flatMap(status -> status.remarks().cause())
                        .isPresent();
    }

    private static boolean isRejoining(ClusterView view, Finding finding) {
        return finding.node()
                .flatMap(view::fresh)
                .filter(status -> REJOINING.contains(status.state()))
                .isPresent();
    }

    /** Returns how to bring back the data nodes without which an election may never have enough promises. */
    private static Optional<Hint> absentNodes(ClusterView view) {
        if (Candidacy.of(view).choice().obstacle().isEmpty()) {
            return Optional.empty();
        }
        List<NodeId> down = dataNodes(view, node -> !view.isReachable(node));
        if (!down.isEmpty()) {
            return Optional.of(Hint.of(
                    "start the agent on " + Wording.list(down)
                            + "; the problems of the other nodes show why they cannot be promoted",
                    Hint.SHOW_AGENT_STATUS));
        }
        return dataNodes(view, view.state()::isInMaintenance).stream()
                .findFirst()
                .map(node -> ProblemCode.MAINTENANCE.hint(node.name()));
    }

    private static List<NodeId> dataNodes(ClusterView view, Predicate<NodeId> filter) {
        return view.state().members().values().stream()
                .filter(Member::isPromotable)
                .map(Member::id)
                .filter(filter)
                .toList();
    }
}
