package io.quorate.agent.feature.upgrade.model;

import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of the check that precedes an upgrade, a restore or the return to retained data on one node.
 *
 * @param obstacles reasons to refuse, each with its remedy
 * @param returnsTo the data that the primary returns to; empty for other operations
 * @param recoveryPlan how the primary reaches the target of a restore; empty for other operations
 * @param recovered where the recovery has ended, once the restore is done
 */
public record Findings(
        List<String> obstacles,
        List<Warning> warnings,
        Optional<Retained> returnsTo,
        Optional<RecoveryPlan> recoveryPlan,
        Optional<RecoveryResult> recovered) {
    public static final Findings NONE = of(List.of());

    public Findings {
        obstacles = List.copyOf(obstacles);
        warnings = List.copyOf(warnings);
    }

    public Findings(List<String> obstacles, List<Warning> warnings, Optional<Retained> returnsTo) {
        this(obstacles, warnings, returnsTo, Optional.empty(), Optional.empty());
    }

    public static Findings of(RecoveryPlan plan) {
        return new Findings(List.of(), mild(plan.warnings()), Optional.empty(), Optional.of(plan), Optional.empty());
    }

    /** Adds the result of a restore, whose warnings include those of its plan. */
    public Findings with(RecoveryResult result) {
        return new Findings(obstacles, mild(result.warnings()), returnsTo, recoveryPlan, Optional.of(result));
    }

    /** Adds warnings that arose after the check. */
    public Findings withWarnings(List<String> texts) {
        return new Findings(
                obstacles,
                Stream.concat(mild(texts).stream(), warnings.stream()).toList(),
                returnsTo,
                recoveryPlan,
                recovered);
    }

    private static List<Warning> mild(List<String> texts) {
        return texts.stream().map(text -> new Warning(text, false)).toList();
    }

    public static Findings of(List<String> obstacles) {
        return new Findings(obstacles, List.of(), Optional.empty());
    }

    /**
     * Something that will not work as before, with its remedy.
     *
     * @param isSevere changes are lost, or queries return wrong results, unless the operator applies the remedy
     */
    public record Warning(String text, boolean isSevere) {}

    /**
     * A retained data directory.
     *
     * @param system its system identifier, unsigned
     * @param version its major version of PostgreSQL
     * @param presentVersion the major version of the data that it would replace
     * @param stoppedAt the time of its last checkpoint
     */
    public record Retained(Path path, long system, int version, int presentVersion, Instant stoppedAt) {}
}
