package io.quorate.agent.postgres.datadir;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.StandbyCluster;
import java.util.Optional;

/** Holds the cluster state that this node last applied from the Raft log. This class is thread-safe. */
public final class LatestClusterState {
    private volatile Optional<ClusterState> state = Optional.empty();

    public void set(ClusterState applied) {
        state = Optional.of(applied);
    }

    /** Returns the state, or empty before the control loop has started. */
    public Optional<ClusterState> get() {
        return state;
    }

    /** Returns how often the members have moved. A state in which this agent is an old copy is never stored here. */
    public MoveCounts moves() {
        return state.map(MoveCounts::in).orElse(MoveCounts.NONE);
    }

    /** Returns true if this node is known to belong to a standby cluster. */
    public boolean isFollowing() {
        return state.filter(ClusterState::isFollowing).isPresent();
    }

    /** Returns the relation to the cluster's present or former source. */
    public Optional<StandbyCluster> standby() {
        return state.flatMap(ClusterState::standby);
    }

    /** Returns true if this node's cluster is known to follow a standby of its source. */
    public boolean isFollowingStandby() {
        return state.filter(ClusterState::isFollowingStandby).isPresent();
    }
}
