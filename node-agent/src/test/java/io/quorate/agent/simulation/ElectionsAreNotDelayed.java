package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that the acknowledged position never forbids a grant that the promises allow, unless WAL was lost. This covers
 * every grant that a coordinator could propose, and not only the one that it chooses.
 */
final class ElectionsAreNotDelayed implements Invariant {
    private final World world;
    private final Map<NodeId, ElectionPromise> latest = new TreeMap<>();

    ElectionsAreNotDelayed(World world) {
        this.world = world;
    }

    @Override
    public void published(NodeStatus status) {
        ClusterState state = world.newest();
        if (status.promise().filter(given -> given.belongsTo(state)).isEmpty()
                || world.walLoss().hasOccurred()) {
            return;
        }
        latest.put(status.node(), status.promise().orElseThrow());
        List<Promise> promises = new ArrayList<>();
        latest.forEach((node, given) -> {
            if (given.belongsTo(state)) {
                promises.add(new Promise(
                        node,
                        given.position(),
                        given.incarnation(),
                        state.lastEpoch().next(),
                        given.renewals()));
            }
        });
        for (Promise candidate : promises) {
            if (state.acknowledgedBeyond(candidate.position()).isPresent() && wouldWin(state, candidate, promises)) {
                throw new Violation("the election of " + candidate.node() + " at " + candidate.position()
                        + " is blocked without a storage fault by " + state.acknowledgements());
            }
        }
    }

    private static boolean wouldWin(ClusterState state, Promise candidate, List<Promise> promises) {
        Evidence evidence = new Evidence.Promises(promises.stream()
                .filter(other -> state.walHistory().compare(candidate.position(), other.position()) >= 0)
                .toList());
        return ClusterStateMachine.apply(
                        state.change().acknowledgements(Acknowledgements.NONE).build(),
                        new GrantLease(candidate.node(), candidate.epoch(), evidence, "a test"))
                .rejection()
                .isEmpty();
    }
}
