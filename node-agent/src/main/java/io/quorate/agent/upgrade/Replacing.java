package io.quorate.agent.upgrade;

import io.quorate.consensus.command.ClusterCommand.ReplaceDatabase;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.DatabaseReplacement;
import java.time.Duration;
import java.util.Optional;

/**
 * Proposes the replacement of the cluster's data to the Raft log, and blocks until this node has applied the result.
 */
final class Replacing {
    private static final Duration ONE_ANSWER = Duration.ofSeconds(3);
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int TRIES = 40;

    private final ClusterLog log;
    private final Proposals proposals;

    Replacing(ClusterLog log, Proposals proposals) {
        this.log = log;
        this.proposals = proposals;
    }

    /** The outcome of the proposal. */
    sealed interface End {
        /** The replacement is committed and applied on this node, so the next server start will see it. */
        record Recorded() implements End {}

        /** The replacement was rejected, and the rejection is final. */
        record Refused(String reason) implements End {}

        /** The outcome is unknown: the replacement may have been committed, or may still be committed. */
        record NotKnown() implements End {}
    }

    /**
     * Proposes the replacement, and retries while the outcome is unknown. Retries are safe because the command is
     * applied only once.
     */
    End record(DatabaseReplacement replacement) {
        for (int i = 0; i < TRIES; i++) {
            ProposalOutcome outcome = proposals
                    .propose(new ReplaceDatabase(replacement), ONE_ANSWER)
                    .join();
            if (outcome instanceof ProposalOutcome.Rejected refused) {
                return new End.Refused(refused.rejection().detail());
            }
            if (outcome.isApplied() && isKnownHere(replacement)) {
                return new End.Recorded();
            }
            if (!rest()) {
                return new End.NotKnown();
            }
        }
        return new End.NotKnown();
    }

    private boolean isKnownHere(DatabaseReplacement replacement) {
        return log.applied().state().systemIdentifier().equals(Optional.of(replacement.after()));
    }

    private static boolean rest() {
        try {
            Thread.sleep(PAUSE.toMillis());
            return true;
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
