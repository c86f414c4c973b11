package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.Stamp;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Determines which epochs had acknowledged writes at each point of a history. */
public final class Epochs {
    private final List<Attempt> acknowledgements;
    private final NewestEpochIndex newestEpochs = new NewestEpochIndex();

    public Epochs(History history) {
        acknowledgements = history.attempts().stream()
                .filter(Attempt::isAcknowledgement)
                .sorted(Comparator.comparingLong(attempt -> attempt.last().index()))
                .toList();
        acknowledgements.forEach(newestEpochs::add);
    }

    /** Returns every acknowledged write, in the order of completion. */
    public List<Attempt> acknowledgements() {
        return acknowledgements;
    }

    /**
     * Returns true if a primary handled the attempt, and no newer epoch had acknowledged a write when the attempt
     * began.
     */
    public boolean isOfNewestPrimary(Attempt attempt) {
        return attempt.isOk()
                && attempt.stamp()
                        .filter(Stamp::isPrimary)
                        .filter(stamp -> supersededBy(attempt).isEmpty())
                        .isPresent();
    }

    /**
     * Returns an acknowledgement from a newer epoch than the attempt's that completed before the attempt began, if
     * there is one.
     */
    Optional<Attempt> supersededBy(Attempt attempt) {
        return newestEpochs.newerBefore(attempt, NewestEpochIndex.epoch(attempt));
    }

    /**
     * Marks the result as inconclusive if nothing was acknowledged, or if an acknowledgement does not identify its node
     * and epoch.
     */
    void requireStamps(Findings findings) {
        long unstamped = acknowledgements.stream()
                .filter(attempt -> attempt.stamp().isEmpty())
                .count();
        findings.recordStatistic("acknowledged", acknowledgements.size());
        if (acknowledgements.isEmpty()) {
            findings.markInconclusive("nothing was acknowledged");
        }
        if (unstamped > 0) {
            findings.markInconclusive(unstamped + " acknowledgements do not identify their node");
        }
    }
}
