package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.ProblemCode;
import io.quorate.common.TimeText;
import io.quorate.consensus.model.ScheduledOperation;
import java.util.stream.Stream;

/**
 * Reports unfinished scheduled operations as notes, and failed ones as warnings. The web page shows these texts without a
 * login, so they omit the reason for a failure, which can quote the server log.
 */
final class ScheduleProblems {
    private ScheduleProblems() {}

    static Stream<Finding> find(ClusterView view, AnswerSource source) {
        return view.state().schedule().operations().stream()
                .filter(each -> !each.isFinished() || each.needsAttention())
                .map(ScheduleProblems::finding);
    }

    private static Finding finding(ScheduledOperation operation) {
        String time = TimeText.utc(operation.request().atMs());
        if (operation.needsAttention()) {
            return Finding.ofCluster(
                    ProblemCode.SCHEDULED_OPERATION_FAILED,
                    operation.describe() + " was due at " + time + " and failed");
        }
        String state = operation.isRunning()
                ? " is running; current step: " + operation.step().describe()
                : " is due at " + time;
        String wait = operation.detail().isEmpty() ? "" : "; it is waiting: see 'clusterctl schedule list'";
        return Finding.ofCluster(ProblemCode.OPERATION_SCHEDULED, operation.describe() + state + wait);
    }
}
