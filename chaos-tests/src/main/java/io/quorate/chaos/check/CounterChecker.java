package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.Operation.Count;
import io.quorate.chaos.history.Operation.Increment;
import io.quorate.chaos.history.Outcome;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks that each increment of a counter takes effect exactly once. A read must not exceed the increments that may
 * have happened by then. A read on the newest primary must also include all increments that were acknowledged before it
 * started.
 */
public final class CounterChecker implements Checker {
    @Override
    public String name() {
        return "counter";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        Epochs epochs = new Epochs(history);
        NavigableMap<Long, Long> lowerBounds = new TreeMap<>();
        NavigableMap<Long, Long> upperBounds = new TreeMap<>();
        for (Attempt increment : history.attempts(Increment.class)) {
            long by = ((Increment) increment.operation()).by();
            if (increment.isOk()) {
                lowerBounds.merge(increment.last().index(), by, Long::sum);
            }
            if (increment.outcome() != Outcome.FAIL) {
                upperBounds.merge(increment.invocation().index(), by, Long::sum);
            }
        }
        if (lowerBounds.isEmpty()) {
            findings.markInconclusive("no increment was acknowledged");
        }
        accumulate(lowerBounds);
        accumulate(upperBounds);
        List<Attempt> reads =
                history.attempts(Count.class).stream().filter(Attempt::isOk).toList();
        for (Attempt read : reads) {
            long value = ((Count) read.operation()).value().orElseThrow();
            long lower = epochs.isOfNewestPrimary(read)
                    ? before(lowerBounds, read.invocation().index())
                    : 0;
            long upper = before(upperBounds, read.last().index());
            if (value < lower) {
                findings.reportViolation(
                        "the counter is " + value + ", below the " + lower + " acknowledged before the read", read);
            } else if (value > upper) {
                findings.reportViolation(
                        "the counter is " + value + ", above the " + upper + " requested so far", read);
            }
        }
        if (reads.stream().noneMatch(epochs::isOfNewestPrimary)) {
            findings.markInconclusive("no read was answered by the newest primary");
        }
        findings.reads(reads);
        return findings.result(name(), reads.size() + " reads within their bounds");
    }

    /** Replaces the amount at each index with the running total up to that index. */
    private static void accumulate(NavigableMap<Long, Long> amounts) {
        long sum = 0;
        for (var entry : amounts.entrySet()) {
            sum = Math.addExact(sum, entry.getValue());
            entry.setValue(sum);
        }
    }

    private static long before(NavigableMap<Long, Long> sums, long index) {
        var entry = sums.lowerEntry(index);
        return entry == null ? 0 : entry.getValue();
    }
}
