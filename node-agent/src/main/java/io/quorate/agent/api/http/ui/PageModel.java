package io.quorate.agent.api.http.ui;

import io.quorate.agent.api.grpc.StatusAnswer;
import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterStatus;
import java.util.List;
import java.util.function.Function;

/**
 * One node's view of the cluster at one moment, like the one that {@code clusterctl status} receives. Unauthenticated
 * clients must not cause Raft traffic, so no majority is asked to confirm it. It counts as confirmed while this node
 * receives reports from a majority.
 */
public record PageModel(ClusterView view, AnswerSource source) {
    /**
     * Creates the model for the given view.
     *
     * @param sourceFactory returns the description of the view's source, given whether the view is confirmed
     */
    public static PageModel of(ClusterView view, Function<Boolean, AnswerSource> sourceFactory) {
        AnswerSource source = sourceFactory.apply(false);
        ClusterView visible =
                new ClusterView(view.state().visibleTo(source.node()), view.statuses(), view.reachableWithin());
        PageModel unconfirmed = new PageModel(visible, source);
        return unconfirmed.reachesMajority() ? new PageModel(visible, sourceFactory.apply(true)) : unconfirmed;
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

    /** Returns the other members from which this node has no recent report. */
    List<NodeId> unreachable() {
        return state().members().keySet().stream()
                .filter(node -> !node.equals(self()) && !view.isReachable(node))
                .toList();
    }

    boolean reachesMajority() {
        return state().layout().hasMajority(node -> node.equals(self()) || view.isReachable(node));
    }

    /** Returns true if this node reaches a majority and knows the Raft leader, so that its state is not stale. */
    boolean isConnected() {
        return reachesMajority() && source.leader().isPresent();
    }
}
