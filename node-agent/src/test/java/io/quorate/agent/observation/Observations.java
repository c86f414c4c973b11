package io.quorate.agent.observation;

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

/** What nodes say and what the coordinator sees, for tests. */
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

    /** A standby that streams from node-a. */
    public static NodeStatus standby(NodeId node) {
        return status(
                node,
                NodeState.STREAMING,
                DataDirectory.PRESENT,
                Optional.of(ClusterStates.NODE_A),
                Optional.empty(),
                Optional.empty());
    }

    /** A standby that has stopped receiving after that epoch, at that position. */
    public static NodeStatus cut(NodeId node, Epoch after, WalPosition position) {
        return status(
                node,
                NodeState.FENCED,
                DataDirectory.PRESENT,
                Optional.empty(),
                Optional.of(new CutPosition(after, position, ClusterStates.incarnation(node))),
                Optional.empty());
    }

    /** A node without any data. */
    public static NodeStatus empty(NodeId node) {
        return status(
                node, NodeState.STOPPED, DataDirectory.EMPTY, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** A node that says why it must not be chosen. */
    public static NodeStatus refusing(NodeStatus status, String reason) {
        return status(
                status.node(),
                status.state(),
                status.dataDirectory(),
                status.upstream(),
                status.cut(),
                Optional.of(LegacyText.remark(reason)));
    }

    private static NodeStatus status(
            NodeId node,
            NodeState state,
            DataDirectory directory,
            Optional<NodeId> upstream,
            Optional<CutPosition> cut,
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
                cut,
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
                Remarks.NONE);
    }

    /** The coordinator node-b, long in office, that has just heard all of these. */
    public static CoordinatorView heard(ClusterState state, NodeStatus... statuses) {
        return heard(state, Duration.ofSeconds(1), statuses);
    }

    public static CoordinatorView heard(ClusterState state, Duration vacantFor, NodeStatus... statuses) {
        Map<NodeId, SeenStatus> seen = new HashMap<>();
        for (NodeStatus status : statuses) {
            seen.put(status.node(), new SeenStatus(status, Duration.ofMillis(100)));
        }
        return new CoordinatorView(
                ClusterStates.NODE_B,
                new ClusterView(state, seen, SeenStatus.FRESH),
                Duration.ofMinutes(1),
                Duration.ofMillis(500),
                vacantFor,
                Duration.ZERO,
                Duration.ofMinutes(1),
                Hearing.NONE,
                false);
    }

    public static CoordinatorView silentFor(CoordinatorView view, Duration leaseSilence) {
        return new CoordinatorView(
                view.self(),
                view.cluster(),
                view.leadingFor(),
                leaseSilence,
                view.vacantFor(),
                view.switchoverFor(),
                view.sinceTransfer(),
                Hearing.NONE,
                false);
    }

    /** The same, seen by a coordinator that has led for this long only. */
    public static CoordinatorView leadingFor(CoordinatorView view, Duration leadingFor) {
        return new CoordinatorView(
                view.self(),
                view.cluster(),
                leadingFor,
                view.leaseSilence(),
                view.vacantFor(),
                view.switchoverFor(),
                view.sinceTransfer(),
                Hearing.NONE,
                false);
    }

    public static CoordinatorView seenFrom(CoordinatorView view, NodeId self) {
        return new CoordinatorView(
                self,
                view.cluster(),
                view.leadingFor(),
                view.leaseSilence(),
                view.vacantFor(),
                view.switchoverFor(),
                view.sinceTransfer(),
                Hearing.NONE,
                false);
    }
}
