package io.quorate.chaos.check;

import io.quorate.chaos.history.History;
import java.time.Duration;
import java.util.List;

/**
 * Measures how long each fault prevented clients from writing. The bound is generous, because the measurements are
 * meant for tracking trends and not for the verdict.
 *
 * @param bound the longest allowed time without acknowledgements
 */
public record RecoveryTimeChecker(Duration bound) implements Checker {
    @Override
    public String name() {
        return "recovery-time";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        List<RecoveryTime> times = RecoveryTime.of(history);
        if (times.isEmpty()) {
            findings.markInconclusive("there was no fault");
        }
        times.forEach(time -> judge(time, findings));
        return findings.result(name(), times.size() + " faults, writes resumed within " + bound);
    }

    private void judge(RecoveryTime time, Findings findings) {
        String fault = "fault-" + time.fault().id() + "-" + time.fault().name().replace(' ', '-');
        time.gap().ifPresent(gap -> findings.recordStatistic(fault + "-gap-ms", gap.toMillis()));
        time.afterHeal().ifPresent(after -> findings.recordStatistic(fault + "-after-heal-ms", after.toMillis()));
        if (time.judged().isEmpty()) {
            findings.offend("no write was acknowledged after " + fault, List.of());
        } else if (time.judged().get().compareTo(bound) > 0) {
            findings.offend(
                    fault + " kept clients from writing for " + time.judged().get() + ", more than " + bound,
                    List.of());
        }
    }
}
