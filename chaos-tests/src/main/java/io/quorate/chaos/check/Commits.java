package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.Operation.LocalCommit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lists every commit that a client saw succeed, whether or not it waited for a standby. */
public final class Commits {
    private final List<Attempt> byCompletion;

    public Commits(History history) {
        byCompletion = history.attempts().stream()
                .filter(attempt -> attempt.isAcknowledgement() || isLocal(attempt))
                .filter(attempt -> attempt.stamp().isPresent())
                .sorted(Comparator.comparingLong(attempt -> attempt.last().index()))
                .toList();
    }

    /** Returns the commits with {@code synchronous_commit=local}, in the order of their completion. */
    List<Attempt> local() {
        return byCompletion.stream().filter(Commits::isLocal).toList();
    }

    /** Returns the commit that completed first among those of all later epochs. */
    public Optional<Attempt> firstAfter(long epoch) {
        return byCompletion.stream()
                .filter(commit -> NewestEpochIndex.epoch(commit) > epoch)
                .findFirst();
    }

    private static boolean isLocal(Attempt attempt) {
        return attempt.isOk() && attempt.operation() instanceof LocalCommit;
    }
}
