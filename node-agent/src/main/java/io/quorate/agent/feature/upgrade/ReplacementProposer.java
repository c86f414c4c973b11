package io.quorate.agent.feature.upgrade;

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
final class ReplacementProposer {
    private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int TRIES = 40;

    private final ClusterLog log;
    private final Proposals proposals;

    ReplacementProposer(ClusterLog log, Proposals proposals) {
        this.log = log;
        this.proposals = proposals;
    }

    /** The outcome of the proposal. */
    sealed interface Outcome {
        /** The replacement is committed and applied on this node, so the next server start will see it. */
        record Recorded() implements Outcome {}

        /** The replacement was rejected, and the rejection is final. */
        record Refused(String reason) implements Outcome {}

        /** The outcome is unknown: the replacement may have been committed, or may still be committed. */
        record Unknown() implements Outcome {}
    }

    /**
     * Proposes the replacement, and retries while the outcome is unknown. Retries are safe because the command is
     * applied only once.
     */
    Outcome record(DatabaseReplacement replacement) {
        return record(new ReplaceDatabase(replacement));
    }

    Outcome record(ReplaceDatabase command) {
        for (int i = 0; i < TRIES; i++) {
            ProposalOutcome outcome =
                    proposals.propose(command, PROPOSAL_TIMEOUT).join();
            if (outcome instanceof ProposalOutcome.Rejected refused) {
                return new Outcome.Refused(refused.rejection().detail());
            }
            if (outcome.isApplied() && isAppliedLocally(command.replacement())) {
                return new Outcome.Recorded();
            }
            if (!pause()) {
                return new Outcome.Unknown();
            }
        }
        return new Outcome.Unknown();
    }

    private boolean isAppliedLocally(DatabaseReplacement replacement) {
        return log.applied().state().systemIdentifier().equals(Optional.of(replacement.after()));
    }

    private static boolean pause() {
        try {
            Thread.sleep(PAUSE.toMillis());
            return true;
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
