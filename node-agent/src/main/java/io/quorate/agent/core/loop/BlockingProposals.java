package io.quorate.agent.core.loop;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Proposes a command on behalf of an operation, and waits until this node has applied the result, so that the loop's
 * next read of the Raft log includes it. A result that is not applied locally in time counts as unknown, even though
 * the leader knows it. Runs on the operation thread, which may block.
 */
final class BlockingProposals {
    private static final Duration LIMIT = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    private final Proposals proposals;
    private final ClusterLog log;
    private final LoopThreads threads;
    private final Duration limit;

    BlockingProposals(Proposals proposals, ClusterLog log, LoopThreads threads) {
        this(proposals, log, threads, LIMIT);
    }

    /**
     * Creates an instance with the given timeout.
     *
     * @param limit the timeout for the response, and again for this node to apply it
     */
    BlockingProposals(Proposals proposals, ClusterLog log, LoopThreads threads, Duration limit) {
        this.proposals = proposals;
        this.log = log;
        this.threads = threads;
        this.limit = limit;
    }

    ProposalOutcome propose(ClusterCommand command) {
        return propose(command, () -> {});
    }

    /** Proposes the command, and runs a step that does not depend on its outcome while the voters store it. */
    ProposalOutcome propose(ClusterCommand command, Runnable meanwhile) {
        CompletableFuture<ProposalOutcome> pending = proposals.propose(command, limit);
        meanwhile.run();
        try {
            ProposalOutcome outcome = threads.outcome(pending, limit.plusSeconds(1));
            boolean isAppliedLocally = true;
            if (outcome instanceof ProposalOutcome.Applied applied) {
                isAppliedLocally = awaitIndex(applied.index());
            } else if (outcome instanceof ProposalOutcome.Rejected refused) {
                // On a slow disk, the next renewal would overtake every release that waited for the previous one.
                isAppliedLocally = (command instanceof ClusterCommand.ReleaseLease
                                && refused.rejection().code() == Rejection.Code.RENEWED_MEANWHILE)
                        || awaitIndex(refused.index());
            }
            return isAppliedLocally
                    ? outcome
                    : new ProposalOutcome.Unknown("this node has not applied the command to its local state in time");
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return new ProposalOutcome.Unknown("interrupted");
        } catch (TimeoutException late) {
            return new ProposalOutcome.Unknown("no response within " + limit.toMillis() + " ms");
        } catch (ExecutionException bug) {
            return new ProposalOutcome.Unknown(String.valueOf(bug.getCause()));
        }
    }

    /**
     * Waits until this node has applied the given index, and returns false on timeout. The next decision would then be
     * based on stale state, while the leader still confirms the node's renewals.
     */
    private boolean awaitIndex(long index) {
        return threads.await(() -> log.applied().index() >= index, POLL_INTERVAL, limit);
    }
}
