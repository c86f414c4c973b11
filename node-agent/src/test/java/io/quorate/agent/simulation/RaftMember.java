package io.quorate.agent.simulation;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** One node's member of the {@link RaftGroup}. The applied state is on disk, so it survives a restart of the agent. */
final class RaftMember {
    private static final long SILENCE_TIMEOUT = 1200 * Dice.MS;

    private final RaftGroup group;
    private final NodeId id;
    private final BooleanSupplier isUp;
    private AppliedState applied = new AppliedState(0, ClusterState.EMPTY);
    private Leadership leadership = new Leadership(0, Optional.empty(), false);
    private long silence;
    private long flushNanos;
    private int diskOperationsPerSecond;
    private Runnable changed = () -> {};

    RaftMember(RaftGroup group, NodeId id, BooleanSupplier isUp) {
        this.group = group;
        this.id = id;
        this.isUp = isUp;
    }

    NodeId id() {
        return id;
    }

    RaftMember other(NodeId node) {
        return group.member(node);
    }

    void slowDownDisk(int millis) {
        flushNanos = millis * Dice.MS;
    }

    /** Sets the work that the kernel's counters show. With 0, the host has no such counters. */
    void loadDisk(int operationsPerSecond) {
        diskOperationsPerSecond = operationsPerSecond;
    }

    int diskOperationsPerSecond() {
        return diskOperationsPerSecond;
    }

    /** Returns the time of a flush, or 0 in a run that measures no latencies. */
    long flushNanos() {
        return flushNanos;
    }

    boolean isUp() {
        return isUp.getAsBoolean();
    }

    AppliedState applied() {
        return applied;
    }

    Leadership leadership() {
        return leadership;
    }

    /** Registers the listener of a newly started agent. The previous agent's listener is no longer called. */
    void onChange(Runnable listener) {
        leadership = new Leadership(leadership.term(), Optional.empty(), false);
        changed = listener;
    }

    void stepDown() {
        if (group.leader().equals(Optional.of(id))) {
            group.depose();
        }
        updateLeadership(new Leadership(leadership.term(), Optional.empty(), false));
    }

    boolean transferTo(NodeId to) {
        return group.transfer(id, to);
    }

    void propose(ClusterCommand command, Consumer<ProposalOutcome> answer) {
        if (leadership.isSelfReady()) {
            group.propose(id, leadership.term(), command, answer);
        } else {
            answer.accept(new ProposalOutcome.NotLeader(leadership.leader()));
        }
    }

    void onApplied(AppliedState newest) {
        if (newest.index() > applied.index()) {
            applied = newest;
            changed.run();
        }
    }

    void revertTo(AppliedState earlier) {
        applied = earlier;
    }

    void onLeaderContact(long term, Optional<NodeId> leader) {
        silence = 0;
        updateLeadership(new Leadership(term, leader, leader.equals(Optional.of(id))));
    }

    /** Records a period without messages. After a timeout, a leader steps down and a follower forgets its leader. */
    void onSilence(long nanos) {
        silence += nanos;
        if (silence >= SILENCE_TIMEOUT && isUp()) {
            updateLeadership(new Leadership(leadership.term(), Optional.empty(), false));
        }
    }

    private void updateLeadership(Leadership next) {
        if (!next.equals(leadership)) {
            leadership = next;
            changed.run();
        }
    }
}
