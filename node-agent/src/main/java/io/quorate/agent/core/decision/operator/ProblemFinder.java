package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lists the current problems, most severe first. At equal severity, a problem of the cluster comes before a problem of
 * a node. This class has no side effects.
 */
public final class ProblemFinder {
    private ProblemFinder() {}

    public static List<Finding> find(ClusterView view, AnswerSource source) {
        return ClusterStop.explain(
                        view,
                        Stream.concat(
                                Stream.concat(ClusterProblems.find(view, source), ClusterPools.find(view)),
                                MemberProblems.find(view)))
                .map(finding -> LastingStates.withWayOut(view, finding))
                .sorted(Comparator.comparing(Finding::severity))
                .toList();
    }
}
