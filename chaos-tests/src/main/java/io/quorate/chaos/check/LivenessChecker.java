package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks that a write is acknowledged at least once per {@code limit} during fault-free periods. A gap in which no
 * write was attempted is inconclusive.
 *
 * @param calm the fault-free periods; those shorter than the limit are not checked
 */
public record LivenessChecker(List<TimeInterval> calm, Duration limit) implements Checker {
    public LivenessChecker {
        calm = List.copyOf(calm);
    }

    @Override
    public String name() {
        return "liveness";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        List<Event> acknowledged = new Epochs(history)
                .acknowledgements().stream().map(Attempt::last).toList();
        List<Attempt> writes = history.attempts().stream()
                .filter(attempt -> attempt.operation().isWrite())
                .toList();
        List<TimeInterval> judged = calm.stream()
                .filter(stretch -> stretch.length() >= limit.toNanos())
                .toList();
        if (judged.isEmpty()) {
            findings.markInconclusive("no fault-free period is as long as " + limit);
        }
        long worst = 0;
        for (TimeInterval stretch : judged) {
            List<Event> inside = acknowledged.stream()
                    .filter(event -> stretch.from() <= event.time() && event.time() <= stretch.until())
                    .toList();
            for (TimeInterval gap : gaps(stretch, inside)) {
                worst = Math.max(worst, gap.length());
                judge(gap, inside, writes, findings);
            }
        }
        findings.recordStatistic("stretches-judged", judged.size());
        findings.recordStatistic("longest-gap-ms", worst / 1_000_000);
        return findings.result(
                name(), "acknowledgements were never more than " + limit + " apart in fault-free periods");
    }

    private static List<TimeInterval> gaps(TimeInterval stretch, List<Event> inside) {
        List<TimeInterval> gaps = new ArrayList<>();
        long from = stretch.from();
        for (Event event : inside) {
            gaps.add(new TimeInterval(from, event.time()));
            from = event.time();
        }
        gaps.add(new TimeInterval(from, stretch.until()));
        return gaps;
    }

    private void judge(TimeInterval gap, List<Event> inside, List<Attempt> writes, Findings findings) {
        if (gap.length() <= limit.toNanos()) {
            return;
        }
        String what = "nothing was acknowledged between " + Duration.ofNanos(gap.from()) + " and "
                + Duration.ofNanos(gap.until());
        if (writes.stream().anyMatch(write -> isTried(write, gap))) {
            findings.offend(what, around(gap, inside).toList());
        } else {
            findings.markInconclusive(what + ", but no write was attempted");
        }
    }

    private static boolean isTried(Attempt write, TimeInterval gap) {
        return write.invocation().time() < gap.until()
                && write.completion().map(Event::time).orElse(Long.MAX_VALUE) > gap.from();
    }

    private static Stream<Event> around(TimeInterval gap, List<Event> inside) {
        return inside.stream().filter(event -> event.time() == gap.from() || event.time() == gap.until());
    }
}
