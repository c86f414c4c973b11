package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Collects a checker's observations and derives its verdict. Any violation makes the result invalid, even if other
 * parts are inconclusive. Not thread-safe.
 */
public final class Findings {
    private static final int MAX_VIOLATIONS = 10;
    private static final int MAX_EVENTS = 20;

    private final List<Offence> offences = new ArrayList<>();
    private final List<String> inconclusiveReasons = new ArrayList<>();
    private final Map<String, Long> figures = new TreeMap<>();
    private long offenceCount;

    /** Records a violation that the completions of the given operations demonstrate. */
    public void reportViolation(String what, Attempt... shownBy) {
        offend(what, Stream.of(shownBy).map(Attempt::last).toList());
    }

    /**
     * Records a violation that the given events demonstrate. Only the first twenty events are kept, and the list is
     * empty if the violation is that something is missing.
     */
    public void offend(String what, List<Event> shownBy) {
        offenceCount++;
        if (offences.size() < MAX_VIOLATIONS) {
            offences.add(new Offence(what, shownBy.stream().limit(MAX_EVENTS).toList()));
        }
    }

    /** Records a reason why the history cannot be declared valid, although it shows no violation. */
    public void markInconclusive(String reason) {
        inconclusiveReasons.add(reason);
    }

    public void recordStatistic(String name, long value) {
        figures.put(name, value);
    }

    /** Records how many reads were checked, and how many of them were served by standbys. */
    void reads(List<Attempt> reads) {
        recordStatistic("reads", reads.size());
        recordStatistic(
                "reads-of-standbys", reads.stream().filter(Attempt::isOfStandby).count());
    }

    /**
     * Returns the result: INVALID if there is a violation, otherwise UNKNOWN if anything is inconclusive, and otherwise
     * VALID.
     */
    public CheckResult result(String checker, String validReason) {
        if (offenceCount > 0) {
            String more = offenceCount > 1 ? " (and " + (offenceCount - 1) + " more)" : "";
            return result(checker, Verdict.INVALID, offences.get(0).what() + more);
        }
        if (!inconclusiveReasons.isEmpty()) {
            return result(checker, Verdict.UNKNOWN, String.join("; ", inconclusiveReasons));
        }
        return result(checker, Verdict.VALID, validReason);
    }

    private CheckResult result(String checker, Verdict verdict, String reason) {
        return new CheckResult(checker, verdict, reason, offences, offenceCount, figures);
    }
}
