package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Predicts from the status reports which promises the nodes would make if the lease holder failed now. Only a server in
 * recovery can promise. A standby that streams from the primary with little lag is assumed to receive the remaining
 * WAL, because reports are up to half a second old and the order among such standbys is random.
 *
 * @param now the current view, in which a node holds the lease
 */
record PredictedPromises(ClusterView now) implements PromiseSource {

    /**
     * Returns the view that would result if the holder renewed the lease once more and then failed. A pause of the
     * cluster is ignored.
     */
    static ClusterView afterHolderFailure(ClusterView now) {
        Lease lease = now.state().lease().orElseThrow();
        Optional<WalPosition> end = now.primary().flatMap(now::positionOf);
        Lease renewed = lease.renewed(end, lease.duration());
        ClusterState last = now.state()
                .change()
                .pause(PauseState.NOT_PAUSED)
                // The reported positions can be older than the last renewal.
                .acknowledgements(now.state().acknowledgements().withPosition(Optional.empty()))
                .lease(Optional.of(renewed))
                .build();
        ClusterState vacant = ClusterStateMachine.apply(last, new ExpireLease(renewed.epoch(), renewed.renewals()))
                .state();
        Map<NodeId, SeenStatus> others = new HashMap<>(now.statuses());
        others.remove(lease.holder());
        return new ClusterView(vacant, others, now.reachableWithin());
    }

    @Override
    public Optional<Promise> promise(NodeStatus status) {
        if (!isUsableStandby(status)
                || !Eligibility.serverObstacles(now, status).isEmpty()) {
            return Optional.empty();
        }
        Optional<WalPosition> held =
                position(status).filter(at -> Eligibility.mayPromise(now.state(), status.node(), at.timeline()));
        return held.flatMap(at -> status.incarnation()
                .map(incarnation -> new Promise(
                        status.node(), at, incarnation, now.state().lastEpoch().next())));
    }

    private Optional<WalPosition> position(NodeStatus status) {
        long close = Math.min(
                StandbySelection.CAUGHT_UP_LAG_BYTES, now.state().settings().maxLagOnFailoverBytes());
        boolean isClose = now.streamsFromPrimary(status.node())
                && now.lagOf(status.node()).filter(lag -> lag <= close).isPresent();
        return isClose ? now.primary().flatMap(now::positionOf) : now.positionOf(status.node());
    }

    @Override
    public Obstacle missing(NodeStatus status) {
        NodeId node = status.node();
        if (!isUsableStandby(status)) {
            String state = Wording.word(status.state()).replace('_', ' ');
            return predicted(node + " could not make an election promise now, because its state is " + state);
        }
        return now.positionOf(node)
                .map(WalPosition::timeline)
                .filter(timeline -> !Eligibility.mayPromise(now.state(), node, timeline))
                .map(timeline -> predicted("the WAL of " + node + " is on timeline " + timeline
                        + ", which no promotion of this cluster created, so the node does not count in an election"))
                .orElseGet(() -> predicted("the WAL position of " + node + " is unknown"));
    }

    @Override
    public String introduction() {
        return "the reachable standbys are: ";
    }

    private static Obstacle predicted(String message) {
        return Obstacle.blocking(Eligibility.NOT_PROMISED, message);
    }

    /** At the start of a clone, the old server still runs, but it is about to be replaced. */
    private static boolean isUsableStandby(NodeStatus status) {
        return status.role() == NodeRole.STANDBY && status.state() != NodeState.CLONING;
    }
}
