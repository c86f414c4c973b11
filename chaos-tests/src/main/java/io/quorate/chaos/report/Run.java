package io.quorate.chaos.report;

import io.quorate.chaos.check.CheckResult;
import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.history.History;
import java.util.List;

/**
 * All data that is reported about a run.
 *
 * @param seed the random seed with which the run can be repeated
 * @param hosts the hosts, in display order
 */
public record Run(String scenario, long seed, History history, List<CheckResult> results, List<HostLane> hosts) {
    public Run {
        results = List.copyOf(results);
        hosts = List.copyOf(hosts);
    }

    /** Returns the worst verdict of any checker, or UNKNOWN if no checker ran. */
    public Verdict verdict() {
        if (results.stream().anyMatch(result -> result.verdict() == Verdict.INVALID)) {
            return Verdict.INVALID;
        }
        boolean isValid = !results.isEmpty() && results.stream().allMatch(CheckResult::isValid);
        return isValid ? Verdict.VALID : Verdict.UNKNOWN;
    }
}
