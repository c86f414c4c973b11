package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import java.util.Optional;

/**
 * Provides the promises that the nodes have actually made in the current election.
 *
 * @param state the cluster state in which the election is in progress
 */
record ActualPromises(ClusterState state) implements PromiseSource {
    @Override
    public Optional<Promise> promise(NodeStatus status) {
        return status.promise()
                .filter(cut -> cut.belongsTo(state))
                .map(cut -> new Promise(
                        status.node(),
                        cut.position(),
                        cut.incarnation(),
                        state.lastEpoch().next(),
                        cut.renewals()));
    }

    @Override
    public Obstacle missing(NodeStatus status) {
        return Obstacle.blocking(Eligibility.NOT_PROMISED, status.node() + " " + Eligibility.NOT_PROMISED);
    }

    @Override
    public String introduction() {
        return "the nodes that have promised are: ";
    }
}
