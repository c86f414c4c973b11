package io.quorate.agent.core.decision.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.ClusterAction;
import io.quorate.agent.core.decision.ClusterRules;
import io.quorate.agent.core.decision.Fact;
import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.loop.LoopMemoryBuilder;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Simulates what happens to a {@link RandomCluster} when its primary fails or hands over in that exact state. It uses
 * the real state machine and coordinator rules, with nodes that promise the WAL they have. WAL in transit arrives only
 * at standbys that are streaming with little lag.
 */
final class PrimaryChangeSimulation {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final long SEGMENT = 16L << 20;
    private static final long SHUTDOWN_RECORD = 104;

    private final RandomCluster cluster;
    private ClusterState state;
    private boolean doServersComeUp;
    private boolean doesTheRestArrive = true;
    private String explanation = "";

    PrimaryChangeSimulation(RandomCluster cluster) {
        this.cluster = cluster;
        this.state = cluster.state();
    }

    /** Simulates a failure of the primary, which renews the lease once more and then stops responding. */
    PrimaryChangeSimulation failPrimary() {
        ClusterView now = cluster.view();
        Optional<WalPosition> end = now.primary().flatMap(now::positionOf);
        assertThat(apply(new RenewLease(RandomCluster.HOLDER, RandomCluster.EPOCH, end, Optional.empty())))
                .as(explanation)
                .isTrue();
        ClusterView last = cluster.view(state);
        if (apply(new ExpireLease(RandomCluster.EPOCH, renewals()))) {
            promise(last);
        }
        return this;
    }

    /**
     * Simulates a crash of the primary's server. Returns true if its rules release the lease because a standby can take
     * over, and false if they restart the server.
     */
    boolean releasesLeaseAfterCrash() {
        ClusterView now = cluster.view();
        Map<NodeId, SeenStatus> others = new HashMap<>(now.statuses());
        others.remove(RandomCluster.HOLDER);
        NodeView view = new NodeView(
                RandomCluster.HOLDER,
                state,
                false,
                true,
                Observations.server(ServerProcess.DOWN).build(),
                new LeaseView(true, true),
                GuardView.ARMED,
                RenewalView.NOT_DUE,
                new LoopMemoryBuilder().served(RandomCluster.EPOCH).remembered(),
                others);
        if (state.pause().blocksLeaseChanges()
                || !NodeFactsReader.read(view, SyncWork.NONE).is(Fact.CAN_HAND_OVER)) {
            return false;
        }
        release(Optional.empty(), Optional.empty());
        promise(now);
        return true;
    }

    /** Makes all WAL that the standbys have not yet received get lost with the primary. */
    PrimaryChangeSimulation whereNothingMoreArrives() {
        doesTheRestArrive = false;
        return this;
    }

    /** Makes the servers that are down start before the election. */
    PrimaryChangeSimulation afterAllServersCameUp() {
        doServersComeUp = true;
        return this;
    }

    /** Starts a switchover or failover, and returns false if the state machine rejects it. */
    boolean begin(Switchover.Kind kind, NodeId to) {
        Optional<NodeId> holder = state.lease().map(Lease::holder);
        return apply(new BeginSwitchover(state.lastSwitchoverId() + 1, kind, holder, to, "anna"));
    }

    /**
     * Simulates a switchover: the primary shuts down cleanly, the target receives all WAL, and the lease is released to
     * the target.
     */
    PrimaryChangeSimulation handOverTo(NodeId to) {
        WalPosition end = new WalPosition(RandomCluster.TIMELINE, new Lsn(RandomCluster.END + SHUTDOWN_RECORD));
        release(Optional.of(end), Optional.of(to));
        Objects.requireNonNull(cluster.reports().get(to))
                .cut(new ElectionPromise(RandomCluster.EPOCH, end, StatusBuilder.INCARNATION));
        return this;
    }

    private void release(Optional<WalPosition> end, Optional<NodeId> to) {
        assertThat(apply(new ReleaseLease(RandomCluster.HOLDER, RandomCluster.EPOCH, renewals(), end, to, "a test")))
                .as(explanation)
                .isTrue();
    }

    private long renewals() {
        return state.lease().orElseThrow().renewals();
    }

    private void promise(ClusterView last) {
        cluster.reports().remove(RandomCluster.HOLDER);
        cluster.reports().forEach((node, report) -> {
            NodeStatus status = report.build();
            boolean isUp = status.role() == NodeRole.STANDBY || doServersComeUp;
            boolean isUsable = status.dataDirectory() == DataDirectory.PRESENT
                    && !status.replayPaused()
                    && status.systemIdentifier().equals(state.systemIdentifier());
            if (isUp && isUsable) {
                end(last, status)
                        .filter(end -> counts(node, end))
                        .ifPresent(end -> report.cut(new ElectionPromise(
                                RandomCluster.EPOCH, end, status.incarnation().orElseThrow())));
            }
        });
    }

    /** Returns the end of the node's WAL at the time of its promise. */
    private Optional<WalPosition> end(ClusterView last, NodeStatus status) {
        if (doesTheRestArrive && isClose(last, status)) {
            return Optional.of(new WalPosition(RandomCluster.TIMELINE, new Lsn(RandomCluster.END)));
        }
        return position(status)
                .or(() -> doServersComeUp
                        ? Optional.of(new WalPosition(RandomCluster.TIMELINE, new Lsn(RandomCluster.END - SEGMENT)))
                        : Optional.empty());
    }

    /**
     * Returns false for WAL on a timeline from a manual promotion, which a node does not report unless an operator has
     * chosen it.
     */
    private boolean counts(NodeId node, WalPosition end) {
        boolean isNamed = state.switchover()
                .filter(asked -> asked.kind() == Switchover.Kind.FAILOVER)
                .filter(asked -> asked.to().equals(node))
                .isPresent();
        return isNamed || !state.walHistory().isFromManualPromotion(end.timeline());
    }

    private static boolean isClose(ClusterView last, NodeStatus status) {
        long close = Math.min(SEGMENT, last.state().settings().maxLagOnFailoverBytes());
        return last.primary().equals(Optional.of(RandomCluster.HOLDER))
                && status.state() == NodeState.STREAMING
                && status.upstream().equals(last.primary())
                && position(status)
                        .filter(at -> at.timeline().equals(RandomCluster.TIMELINE))
                        .filter(at -> RandomCluster.END - at.lsn().value() <= close)
                        .isPresent();
    }

    private static Optional<WalPosition> position(NodeStatus status) {
        return status.timeline().flatMap(timeline -> status.lsn().map(lsn -> new WalPosition(timeline, lsn)));
    }

    ClusterView view() {
        return cluster.view(state);
    }

    /**
     * Returns the node to which the coordinator grants the lease after all its waits have expired, and asserts that the
     * state machine accepts the grant.
     */
    Optional<NodeId> granted() {
        ClusterAction action = ClusterRules.decide(new CoordinatorView(
                        new NodeId("node-z"),
                        view(),
                        LONG,
                        Duration.ZERO,
                        LONG,
                        Duration.ZERO,
                        Duration.ZERO,
                        DetectorResult.NONE,
                        false))
                .action();
        if (action instanceof ClusterAction.Propose proposal && proposal.command() instanceof GrantLease grant) {
            assertThat(ClusterStateMachine.apply(state, grant).rejection()).isEmpty();
            return Optional.of(grant.holder());
        }
        explanation += action;
        return Optional.empty();
    }

    /** Returns the rejections and wait reasons that explain why no lease was granted. */
    String explanation() {
        return explanation;
    }

    private boolean apply(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(state, command);
        state = transition.state();
        explanation += transition.rejection().map(Object::toString).orElse("");
        return transition.rejection().isEmpty();
    }
}
