package io.quorate.chaos.check;

import io.quorate.chaos.history.History;

/**
 * Checks that two primaries never accept writes at the same time: no write may be acknowledged in an epoch if it was
 * sent after a later epoch had acknowledged a write.
 */
public final class EpochOrderChecker implements Checker {
    @Override
    public String name() {
        return "epoch-order";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        Epochs epochs = new Epochs(history);
        epochs.requireStamps(findings);
        epochs.acknowledgements().stream()
                .filter(attempt -> attempt.stamp().isPresent())
                .forEach(attempt -> epochs.supersededBy(attempt)
                        .ifPresent(newer -> findings.reportViolation(
                                "a write was acknowledged in epoch " + NewestEpochIndex.epoch(attempt)
                                        + " although epoch " + NewestEpochIndex.epoch(newer)
                                        + " had acknowledged a write before it began",
                                newer,
                                attempt)));
        return findings.result(name(), "no epoch acknowledged a write after a later epoch had done so");
    }
}
