package io.quorate.chaos.nemesis;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A fault that has been injected and is still active.
 *
 * @param targets the names of the affected hosts; empty for all
 * @param evidence called just before healing; returns evidence that the fault took effect, or empty
 * @param heal ends the fault; afterwards every host is running, and nothing of the fault remains
 * @param violations called after healing; returns a message for each violation that the fault observed in the cluster's
 *     behaviour
 */
public record Injection(
        List<String> targets, Supplier<Optional<String>> evidence, Runnable heal, Supplier<List<String>> violations) {
    public Injection {
        targets = List.copyOf(targets);
    }

    Injection(List<String> targets, Supplier<Optional<String>> evidence, Runnable heal) {
        this(targets, evidence, heal, List::of);
    }

    /** Returns an injection whose evidence was collected when the fault started. */
    static Injection withEvidence(List<String> targets, String evidence, Runnable heal) {
        return new Injection(targets, () -> Optional.of(evidence), heal);
    }
}
