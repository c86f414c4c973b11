package io.quorate.agent.http.ui;

import io.quorate.agent.api.StatusAnswer;
import io.quorate.agent.decision.operator.AnswerSource;
import io.quorate.agent.observation.ClusterView;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterStatus;
import java.util.List;
import java.util.function.Function;

/**
 * What one node knows at one moment, as {@code clusterctl status} gets it. But strangers must not make the log work, so no majority is asked
 * to confirm it: it counts as confirmed while this node hears one.
 */
public record Sight(ClusterView view, AnswerSource source) {
    /** @param vantage where the view is taken from, given whether it is confirmed */
    public static Sight of(ClusterView view, Function<Boolean, AnswerSource> vantage) {
        Sight unconfirmed = new Sight(view, vantage.apply(false));
        return unconfirmed.hearsMajority() ? new Sight(view, vantage.apply(true)) : unconfirmed;
    }

    ClusterState state() {
        return view.state();
    }

    /** Converts this view to the message that the shared summaries in {@code io.quorate.common.status} read. */
    ClusterStatus statusWithoutProblems() {
        return new StatusAnswer(state().cluster())
                .statusWithoutProblems(view, source)
                .build();
    }

    /** Returns the message that {@code clusterctl status} would receive. */
    ClusterStatus status() {
        return new StatusAnswer(state().cluster()).status(view, source);
    }

    NodeId self() {
        return source.node();
    }

    /** The other members that do not report here. */
    List<NodeId> unheard() {
        return state().members().keySet().stream()
                .filter(node -> !node.equals(self()) && !view.isReachable(node))
                .toList();
    }

    boolean hearsMajority() {
        return 2 * unheard().size() < state().members().size();
    }

    /** What this node has applied of the log is not old. */
    boolean isInTouch() {
        return hearsMajority() && source.leader().isPresent();
    }
}
