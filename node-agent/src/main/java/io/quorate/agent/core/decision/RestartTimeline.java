package io.quorate.agent.core.decision;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.util.Optional;

/** Determines whether the Raft log allows a restart in place to keep the timeline. Rule N38 and dry runs use it. */
public final class RestartTimeline {
    private RestartTimeline() {}

    /** Returns the timeline that the node may continue, or empty unless it is the primary of an established epoch. */
    public static Optional<Timeline> of(ClusterState state, NodeId node) {
        boolean isEstablished =
                state.established().isPresent() || state.activeSettings().isAsync();
        return state.primary()
                .filter(primary -> isEstablished && primary.holder().equals(node))
                .map(Promotion::timeline);
    }
}
