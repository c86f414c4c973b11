package io.quorate.agent.core.observation;

import io.quorate.agent.core.observation.HealthCondition.Effect;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of a node's health checks of its PostgreSQL server and disks. The lease does not depend on it, and
 * an election uses it only to order the candidates.
 *
 * @param isServerChecked false until the running server has been checked for the first time
 * @param issues the issues found, most severe first
 * @param xidAge the age of the oldest unfrozen transaction ID in any database
 * @param multixactAge the age of the oldest multixact ID in any database
 * @param missingData what this node lacks, and its recent findings about other nodes, which then verify and remember them
 */
public record HealthReport(
        boolean isServerChecked,
        List<HealthIssue> issues,
        Optional<Long> xidAge,
        Optional<Long> multixactAge,
        List<MissingData> missingData,
        Latencies latencies,
        Fitness fitness) {
    public HealthReport(
            boolean isServerChecked,
            List<HealthIssue> issues,
            Optional<Long> xidAge,
            Optional<Long> multixactAge,
            List<MissingData> missingData) {
        this(isServerChecked, issues, xidAge, multixactAge, missingData, Latencies.UNKNOWN, Fitness.UNKNOWN);
    }

    public static final HealthReport UNCHECKED = new HealthReport(false, List.of(), Optional.empty(), Optional.empty());

    public HealthReport {
        missingData = List.copyOf(missingData);
        issues = issues.stream()
                .distinct()
                .sorted(Comparator.comparing(HealthIssue::condition))
                .toList();
    }

    public HealthReport(
            boolean isServerChecked, List<HealthIssue> issues, Optional<Long> xidAge, Optional<Long> multixactAge) {
        this(isServerChecked, issues, xidAge, multixactAge, List.of());
    }

    public HealthReport withMissingData(List<MissingData> found) {
        return new HealthReport(isServerChecked, issues, xidAge, multixactAge, found, latencies, fitness);
    }

    public HealthReport withLatencies(Latencies measured) {
        return new HealthReport(isServerChecked, issues, xidAge, multixactAge, missingData, measured, fitness);
    }

    public HealthReport withFitness(Fitness found) {
        return new HealthReport(isServerChecked, issues, xidAge, multixactAge, missingData, latencies, found);
    }

    public HealthReport and(List<HealthIssue> more) {
        return with(Stream.concat(issues.stream(), more.stream()));
    }

    HealthReport forRole(NodeRole role) {
        return with(issues.stream().filter(issue -> issue.condition().appliesTo(role)));
    }

    private HealthReport with(Stream<HealthIssue> others) {
        return new HealthReport(
                isServerChecked, others.toList(), xidAge, multixactAge, missingData, latencies, fitness);
    }

    public Optional<HealthIssue> first(Effect effect) {
        return issues.stream()
                .filter(issue -> issue.condition().effect() == effect)
                .findFirst();
    }

    public boolean has(HealthCondition condition) {
        return issues.stream().anyMatch(issue -> issue.condition() == condition);
    }

    /** Returns whether the absence of an issue means that the server does not have it. */
    public boolean isCurrent() {
        return isServerChecked && first(Effect.UNKNOWN).isEmpty();
    }

    /** Returns whether every login fails for a cause of the host, so that no step of a repair may depend on a session. */
    public boolean acceptsNoLogin() {
        return has(HealthCondition.SHARED_MEMORY_LOST)
                || has(HealthCondition.CATALOG_UNREADABLE)
                || has(HealthCondition.RESOURCES_EXHAUSTED);
    }

    /** Returns whether a volume has so little space that writes fail or are about to. */
    public boolean isOutOfSpace() {
        return has(HealthCondition.VOLUME_FULL)
                || has(HealthCondition.DISK_CRITICAL)
                || has(HealthCondition.STOPPED_FOR_DISK);
    }
}
