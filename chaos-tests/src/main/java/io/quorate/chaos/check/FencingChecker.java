package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.FaultWindow;
import io.quorate.chaos.history.History;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Detects a late fence: a commit on an old primary that was sent after its successor's first commit had completed.
 *
 * <p>{@link EpochOrderChecker} cannot detect that. An ordinary commit on an old primary waits for standbys that have left, so it never succeeds.
 * A commit with {@code synchronous_commit=local} succeeds for as long as the server runs.
 *
 * @param allowedOverlap zero, except with eager failover, where the old primary may run until its lease would have expired
 * @param suspendingFaults names of the faults that keep both the agent and the guards of their target from running, which the guarantees exclude
 */
public record FencingChecker(Duration allowedOverlap, Set<String> suspendingFaults) implements Checker {
    /** A guard that resumes needs some time to notice the deadline and to kill PostgreSQL. */
    static final Duration AFTER_RESUMING = Duration.ofSeconds(2);

    public FencingChecker {
        suspendingFaults = Set.copyOf(suspendingFaults);
    }

    @Override
    public String name() {
        return "fencing";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        Commits commits = new Commits(history);
        List<Attempt> local = commits.local();
        List<FaultWindow> faults = FaultWindow.of(history);
        Map<Long, Optional<Attempt>> successors = new HashMap<>();
        long allowed = 0;
        for (Attempt commit : local) {
            Optional<Attempt> successor = successors
                    .computeIfAbsent(NewestEpochIndex.epoch(commit), commits::firstAfter)
                    .filter(first -> first.isBefore(commit));
            if (successor.isEmpty()) {
                continue;
            }
            Duration delay = Duration.ofNanos(
                    commit.invocation().time() - successor.get().last().time());
            if (delay.compareTo(allowedOverlap) < 0 || faults.stream().anyMatch(fault -> excuses(fault, commit))) {
                allowed++;
            } else {
                findings.reportViolation(describe(commit, successor.get(), delay), successor.get(), commit);
            }
        }
        findings.recordStatistic("local-commits", local.size());
        findings.recordStatistic("allowed-late-commits", allowed);
        if (local.isEmpty()) {
            findings.markInconclusive("no commit with synchronous_commit=local succeeded");
        }
        return findings.result(name(), "no old primary committed later than the guarantees allow");
    }

    private boolean excuses(FaultWindow window, Attempt commit) {
        long sent = commit.invocation().time();
        return suspendingFaults.contains(window.fault().name())
                && window.fault().targets().contains(node(commit))
                && sent >= window.from()
                && sent - AFTER_RESUMING.toNanos() <= window.until();
    }

    private static String describe(Attempt commit, Attempt successor, Duration delay) {
        return "%s committed in epoch %d a transaction that was sent %d ms after the first commit of %s in epoch %d"
                .formatted(
                        node(commit),
                        NewestEpochIndex.epoch(commit),
                        delay.toMillis(),
                        node(successor),
                        NewestEpochIndex.epoch(successor));
    }

    private static String node(Attempt commit) {
        return commit.stamp().orElseThrow().node();
    }
}
