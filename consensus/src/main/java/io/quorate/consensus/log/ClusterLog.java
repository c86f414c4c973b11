package io.quorate.consensus.log;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One node's view of the Raft log. Implementations are thread-safe.
 *
 * <p>Only the outcome of a proposal is authoritative. {@link #applied} and {@link #leadership} return what this node
 * has seen so far, which may be stale.
 */
public interface ClusterLog extends AutoCloseable {

    /**
     * Proposes a command on this node, which must be the Raft leader.
     *
     * <p>The future never completes exceptionally. After {@code deadline} the outcome is
     * {@link ProposalOutcome.Unknown}, and the command may still be applied later. Proposing the same command twice is
     * safe, because every command carries its preconditions.
     */
    CompletableFuture<ProposalOutcome> propose(ClusterCommand command, Duration deadline);

    /** Returns the latest state that this node has applied. The state may be stale. */
    AppliedState applied();

    /** Returns the current Raft leadership, as far as this node knows. */
    Leadership leadership();

    /**
     * Registers a listener that is called after every applied command and every leadership change. The listener runs on
     * a thread owned by the log and must not block. Several changes in quick succession may be reported in one call,
     * with the newest state. If the listener throws, the exception is logged and the listener stays registered.
     */
    void subscribe(Consumer<AppliedState> listener);

    /**
     * Transfers Raft leadership to another voter. The future completes with true once that voter has taken over, and
     * with false if it has not or if this node is not the leader. It never completes exceptionally.
     */
    CompletableFuture<Boolean> transferLeadership(NodeId to, Duration deadline);

    /** Gives up Raft leadership without blocking. Unlike a transfer, this needs no round trip to another voter. */
    void stepDown();

    /** Returns true if the member is a Raft voter under its recorded Raft identity, as far as this node knows. */
    boolean isVoter(Member member);

    /** Returns whether the Raft log on this node still works. This method is cheap and can be called at any time. */
    LogHealth health();

    /** Stops this node's participation in the Raft group. This method is idempotent and waits at most a few seconds. */
    @Override
    void close();
}
