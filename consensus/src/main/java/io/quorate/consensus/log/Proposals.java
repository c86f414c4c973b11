package io.quorate.consensus.log;

import io.quorate.consensus.command.ClusterCommand;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Proposes commands to the current Raft leader, whichever node that is. The returned future never completes
 * exceptionally; an unknown outcome is reported as {@link ProposalOutcome.Unknown}.
 */
public interface Proposals {
    CompletableFuture<ProposalOutcome> propose(ClusterCommand command, Duration deadline);
}
