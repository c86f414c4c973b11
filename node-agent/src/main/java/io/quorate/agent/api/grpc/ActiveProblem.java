package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.status.ProblemList;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One series of the metric {@code quorate_problem}.
 *
 * @param scope either "node" or "cluster"
 */
public record ActiveProblem(String scope, String code, String severity) {
    /** Returns each active code of the answering node and of the cluster once, with its highest severity. */
    public static List<ActiveProblem> all(ClusterView view, AnswerSource source) {
        ClusterStatus status = new StatusAnswer(view.state().cluster()).status(view, source);
        Map<String, ActiveProblem> byCode = new LinkedHashMap<>();
        for (Problem problem : ProblemList.all(status)) {
            if (problem.getNode().isEmpty()
                    || problem.getNode().equals(source.node().name())) {
                String scope = problem.getNode().isEmpty() ? "cluster" : "node";
                byCode.putIfAbsent(
                        problem.getCode(), new ActiveProblem(scope, problem.getCode(), problem.getSeverity()));
            }
        }
        // The list folds a cause such as clone_failed into the problem that it explains, such as not_streaming.
        view.fresh(source.node())
                .filter(own -> !own.isInMaintenance())
                .flatMap(own -> own.remarks().cause())
                .ifPresent(cause -> byCode.putIfAbsent(
                        cause.id(),
                        new ActiveProblem(
                                "node", cause.id(), cause.code().harm().severity())));
        return List.copyOf(byCode.values());
    }
}
