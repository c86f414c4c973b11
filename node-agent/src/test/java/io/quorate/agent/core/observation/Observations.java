package io.quorate.agent.core.observation;

import io.quorate.common.LegacyText;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Builds node statuses and coordinator views for tests. */
public final class Observations {
    public static final WalPosition POSITION = at(2, "0/3000000");

    private Observations() {}

    public static WalPosition at(long timeline, String lsn) {
        return new WalPosition(new Timeline(timeline), Lsn.parse(lsn));
    }

    public static ServerBuilder server(ServerProcess process) {
        return new ServerBuilder(process);
    }

    public static ServerObservation server(ServerProcess process, Replication replication, boolean admitsClients) {
        return server(process)
                .replication(replication)
                .admitsClients(admitsClients)
                .build();
    }

    /** Returns the status of a standby that streams from node-a. */
    public static NodeStatus standby(NodeId node) {
        return status(
                node,
                NodeState.STREAMING,
                DataDirectory.PRESENT,
                Optional.of(ClusterStates.NODE_A),
                Optional.empty(),
                Optional.empty());
    }

    /** Returns the status of a standby that has stopped receiving WAL after the given epoch, at the given position. */
    public static NodeStatus promised(NodeId node, Epoch after, WalPosition position) {
        return status(
                node,
                NodeState.FENCED,
                DataDirectory.PRESENT,
                Optional.empty(),
                Optional.of(new ElectionPromise(after, position, ClusterStates.incarnation(node))),
                Optional.empty());
    }

    /** Returns the status of a node without data. */
    public static NodeStatus empty(NodeId node) {
        return status(
                node, NodeState.STOPPED, DataDirectory.EMPTY, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns a copy of the status with a reason why the node is not electable. */
    public static NodeStatus refusing(NodeStatus status, String reason) {
        return refusing(status, LegacyText.remark(reason));
    }

    public static NodeStatus refusing(NodeStatus status, Remark reason) {
        return status(
                status.node(),
                status.state(),
                status.dataDirectory(),
                status.upstream(),
                status.promise(),
                Optional.of(reason));
    }

    private static NodeStatus status(
            NodeId node,
            NodeState state,
            DataDirectory directory,
            Optional<NodeId> upstream,
            Optional<ElectionPromise> promised,
            Optional<Remark> notElectable) {
        return new NodeStatus(
                node,
                "process-1",
                1,
                NodeRole.STANDBY,
                state,
                Optional.of(POSITION.timeline()),
                Optional.of(POSITION.lsn()),
                Optional.of(POSITION.lsn()),
                upstream,
                Optional.of(ClusterStates.SYSTEM_IDENTIFIER),
                directory,
                directory == DataDirectory.PRESENT ? Optional.of(ClusterStates.incarnation(node)) : Optional.empty(),
                promised,
                Optional.empty(),
                false,
                false,
                notElectable,
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.of(true),
                true,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                "0.1.0",
                "15",
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                LogFormats.FIRST,
                true,
                Optional.empty(),
                Remarks.NONE,
                Optional.empty());
    }

    /** Returns the view of the long-running coordinator node-b, which has just received these statuses. */
    public static CoordinatorView coordinatorView(ClusterState state, NodeStatus... statuses) {
        return coordinatorView(state, Duration.ofSeconds(1), statuses);
    }

    public static CoordinatorView coordinatorView(
            ClusterState state, Duration withoutHolderFor, NodeStatus... statuses) {
        Map<NodeId, SeenStatus> seen = new HashMap<>();
        for (NodeStatus status : statuses) {
            seen.put(status.node(), new SeenStatus(status, Duration.ofMillis(100)));
        }
        return new CoordinatorView(
                ClusterStates.NODE_B,
                new ClusterView(state, seen, SeenStatus.FRESH),
                Duration.ofMinutes(1),
                Duration.ofMillis(500),
                withoutHolderFor,
                Duration.ZERO,
                Duration.ofMinutes(1),
                DetectorResult.NONE,
                false);
    }

    public static CoordinatorView silentFor(CoordinatorView view, Duration leaseSilence) {
        return new CoordinatorView(
                view.self(),
                view.cluster(),
                view.leadingFor(),
                leaseSilence,
                view.withoutHolderFor(),
                view.switchoverFor(),
                view.sinceTransfer(),
                DetectorResult.NONE,
                false);
    }

    /** Returns a copy of the view for a coordinator that has been the leader only for the given time. */
    public static CoordinatorView leadingFor(CoordinatorView view, Duration leadingFor) {
        return new CoordinatorView(
                view.self(),
                view.cluster(),
                leadingFor,
                view.leaseSilence(),
                view.withoutHolderFor(),
                view.switchoverFor(),
                view.sinceTransfer(),
                DetectorResult.NONE,
                false);
    }

    public static CoordinatorView seenFrom(CoordinatorView view, NodeId self) {
        return new CoordinatorView(
                self,
                view.cluster(),
                view.leadingFor(),
                view.leaseSilence(),
                view.withoutHolderFor(),
                view.switchoverFor(),
                view.sinceTransfer(),
                DetectorResult.NONE,
                false);
    }
}
