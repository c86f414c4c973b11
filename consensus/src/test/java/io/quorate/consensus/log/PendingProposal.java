package io.quorate.consensus.log;

import io.quorate.consensus.command.ClusterCommand;
import java.util.concurrent.CompletableFuture;

/**
 * A command that a leader has accepted, and that will be either applied or discarded. Guarded by the lock of its
 * {@link InMemoryLogs}.
 */
final class PendingProposal {
    private final InMemoryPeer peer;
    private final long term;
    private final ClusterCommand command;
    private final CompletableFuture<ProposalOutcome> outcome = new CompletableFuture<>();
    private boolean hasArrived;

    PendingProposal(InMemoryPeer peer, long term, ClusterCommand command) {
        this.peer = peer;
        this.term = term;
        this.command = command;
    }

    InMemoryPeer peer() {
        return peer;
    }

    long term() {
        return term;
    }

    ClusterCommand command() {
        return command;
    }

    CompletableFuture<ProposalOutcome> outcome() {
        return outcome;
    }

    /** Records that the proposal's delay has passed. */
    void arrive() {
        hasArrived = true;
    }

    boolean hasArrived() {
        return hasArrived;
    }

    /** Completes the outcome, unless it is already complete. Never called with a lock held. */
    void answer(ProposalOutcome answer) {
        outcome.complete(answer);
    }
}
