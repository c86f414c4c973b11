package io.quorate.agent.decision;

import io.quorate.agent.observation.NodeStatus;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import java.util.Optional;

/**
 * What the nodes have promised in the present vacancy or doubt.
 *
 * @param state in which that election is open
 */
record GivenPromises(ClusterState state) implements PromiseSource {
    @Override
    public Optional<Promise> promise(NodeStatus status) {
        return status.cut()
                .filter(cut -> cut.isOf(state))
                .map(cut -> new Promise(
                        status.node(),
                        cut.position(),
                        cut.incarnation(),
                        state.lastEpoch().next(),
                        cut.renewals()));
    }

    @Override
    public Obstacle missing(NodeStatus status) {
        return Obstacle.firm(Eligibility.NOT_PROMISED, status.node() + " " + Eligibility.NOT_PROMISED);
    }

    @Override
    public String introduction() {
        return "there are those of ";
    }
}
