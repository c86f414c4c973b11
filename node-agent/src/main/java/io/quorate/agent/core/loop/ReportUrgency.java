package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which changes of a node's status cannot wait for the next periodic report. Each report also runs the control
 * loop of every other node, so an unnecessary one delays a change of primary.
 */
final class ReportUrgency {
    /** The operations that normally take milliseconds. The other nodes wait only for their results. */
    private static final Set<OperationCode> BRIEF = Set.of(
            OperationCode.STOP_WAL_RECEIVER,
            OperationCode.FOLLOW,
            OperationCode.CHANGE_SYNCHRONOUS_STANDBYS,
            OperationCode.ACCEPT_CONNECTIONS);

    private ReportUrgency() {}

    static boolean isUrgent(ClusterState state, NodeStatus before, NodeStatus now) {
        return !now.hasSameCondition(before)
                || !now.admitsClients().equals(before.admitsClients())
                // The other nodes disregard the promise of a finished election by themselves.
                || !now.promise().equals(before.promise().filter(promise -> promise.belongsTo(state)))
                || !(now.awaitedOperation().equals(before.awaitedOperation()) || isIntermediateStep(before, now))
                || (isPositionAwaited(state, now.node()) && !now.lsn().equals(before.lsn()));
    }

    /** Returns true if the lease holder needs this node's WAL position before it hands over to it. */
    static boolean isPositionAwaited(ClusterState state, NodeId self) {
        return state.switchover().filter(pending -> pending.to().equals(self)).isPresent()
                && state.lease().filter(lease -> !lease.holder().equals(self)).isPresent();
    }

    private static boolean isIntermediateStep(NodeStatus before, NodeStatus now) {
        // Commands wait while a serving primary reports a change of its synchronous standbys.
        if (now.admitsClients().orElse(true)
                && now.operation()
                        .map(Operation::code)
                        .equals(Optional.of(OperationCode.CHANGE_SYNCHRONOUS_STANDBYS))) {
            return false;
        }
        Optional<OperationCode> previous = before.awaitedOperation().map(Operation::code);
        return now.awaitedOperation()
                .map(Operation::code)
                .filter(next -> next == OperationCode.SWITCHOVER
                        ? previous.equals(Optional.of(next))
                        : BRIEF.contains(next) && previous.map(BRIEF::contains).orElse(true))
                .isPresent();
    }
}
