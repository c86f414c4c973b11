package io.quorate.agent.network.peer;

import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.Group;
import io.quorate.proto.v1.ReportReply;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Distinguishes the Raft groups of one cluster. Each quorum recovery creates a new group, and a node that was left
 * behind learns of it from the response to its own status report. This class is thread-safe.
 */
public final class GroupWatch {
    private final Group own;
    private final IntConsumer whenLeftBehind;
    private final Consumer<String> whenSplit;
    private final int raftIncarnation;
    private final Consumer<String> whenMoved;

    /**
     * Creates the monitor for this node's group.
     *
     * @param recovery the number of quorum recoveries that led to this node's group
     * @param order the name of the recovery order that created the group; empty for the original group
     * @param whenLeftBehind called with the number of a later recovery each time one is seen; must not block for long
     * @param whenSplit called with the name of a different order with the same number, which means that two orders have
     *     each created a group
     */
    public GroupWatch(
            String cluster, int recovery, String order, IntConsumer whenLeftBehind, Consumer<String> whenSplit) {
        this(
                Group.newBuilder()
                        .setCluster(cluster)
                        .setRecovery(recovery)
                        .setOrder(order)
                        .build(),
                whenLeftBehind,
                whenSplit,
                Member.FIRST_INCARNATION,
                address -> {});
    }

    private GroupWatch(
            Group own,
            IntConsumer whenLeftBehind,
            Consumer<String> whenSplit,
            int raftIncarnation,
            Consumer<String> whenMoved) {
        this.own = own;
        this.raftIncarnation = raftIncarnation;
        this.whenMoved = whenMoved;
        this.whenLeftBehind = whenLeftBehind;
        this.whenSplit = whenSplit;
    }

    /**
     * Returns a monitor for an agent that has the given Raft incarnation in this group.
     *
     * @param onMove called with the node's new API address whenever a peer responds that this agent is an old copy
     */
    public GroupWatch withIncarnation(int incarnation, Consumer<String> onMove) {
        return new GroupWatch(own, whenLeftBehind, whenSplit, incarnation, onMove);
    }

    int raftIncarnation() {
        return raftIncarnation;
    }

    /** Handles the response to this node's status report. */
    void observeReply(ReportReply reply) {
        observe(reply.getGroup());
        if (isOwn(reply.getGroup()) && !reply.getMovedTo().isEmpty()) {
            whenMoved.accept(reply.getMovedTo());
        }
    }

    /** Returns the group identity that this node sends in every request and response. */
    Group own() {
        return own;
    }

    boolean isOwn(Group other) {
        return other.equals(own);
    }

    /** Returns true if the group belongs to this cluster. Messages from other clusters are ignored. */
    boolean isOfCluster(Group other) {
        return other.getCluster().equals(own.getCluster());
    }

    /** Handles a report from a member of this node's group that it belongs to the given group. */
    void observe(Group other) {
        if (!isOfCluster(other)) {
            return;
        }
        if (other.getRecovery() > own.getRecovery()) {
            whenLeftBehind.accept(other.getRecovery());
        } else if (other.getRecovery() == own.getRecovery() && !isOwn(other)) {
            whenSplit.accept(other.getOrder());
        }
    }
}
