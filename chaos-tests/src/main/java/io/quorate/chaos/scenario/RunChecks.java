package io.quorate.chaos.scenario;

import io.quorate.chaos.check.CheckResult;
import io.quorate.chaos.check.Checker;
import io.quorate.chaos.check.ConvergenceChecker;
import io.quorate.chaos.check.CounterChecker;
import io.quorate.chaos.check.EpochHolderChecker;
import io.quorate.chaos.check.EpochOrderChecker;
import io.quorate.chaos.check.EvidenceChecker;
import io.quorate.chaos.check.FencingChecker;
import io.quorate.chaos.check.LivenessChecker;
import io.quorate.chaos.check.ObjectionChecker;
import io.quorate.chaos.check.RecoveryTimeChecker;
import io.quorate.chaos.check.SetChecker;
import io.quorate.chaos.check.SetFullChecker;
import io.quorate.chaos.check.append.AppendChecker;
import io.quorate.chaos.history.History;
import io.quorate.chaos.nemesis.Nemesis;
import io.quorate.chaos.workload.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Runs the checkers that every run must pass. The time bounds allow for busy machines; the measured values are
 * exported, not asserted.
 */
public final class RunChecks {
    private static final Duration MAX_GAP = Duration.ofSeconds(5);

    /** The default of {@code lease.duration}, which the labs use. */
    private static final Duration LEASE = Duration.ofSeconds(6);

    private RunChecks() {}

    public static List<CheckResult> of(ScenarioRun.RunData run, Set<String> nodes) {
        History history = run.history();
        List<Checker> checkers = List.of(
                new SetChecker(),
                new SetFullChecker(),
                new EpochOrderChecker(),
                new EpochHolderChecker(),
                fencing(run.plan()),
                new AppendChecker(),
                Workload.bank(),
                new CounterChecker(),
                new ConvergenceChecker(nodes, run.reports()),
                new LivenessChecker(run.calm(), MAX_GAP),
                new RecoveryTimeChecker(run.plan().longestOutage()),
                new EvidenceChecker(),
                new ObjectionChecker(run.objections()));
        return checkers.stream().map(checker -> checker.check(history)).toList();
    }

    /**
     * Returns the fencing checker for the plan. With eager failover, the old lease was last renewed before the
     * successor's first commit, so it expires within one lease duration after that.
     */
    static FencingChecker fencing(Plan plan) {
        Set<String> suspending = plan.strikes().stream()
                .map(PlannedFault::nemesis)
                .filter(Nemesis::suspendsFencing)
                .map(Nemesis::name)
                .collect(Collectors.toSet());
        return new FencingChecker(plan.shape().isEager() ? LEASE : Duration.ZERO, suspending);
    }
}
