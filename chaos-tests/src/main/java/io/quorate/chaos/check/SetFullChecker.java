package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.Operation.SetAdd;
import io.quorate.chaos.history.Operation.SetRead;
import io.quorate.chaos.history.Outcome;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks every element through all reads. A read on the newest primary must contain every element that was acknowledged
 * before it. It must also contain every element that a primary returned earlier, if no failover can explain the loss:
 * that is, if the element was read in the same epoch, or in two epochs, so that it had survived a failover. Any other
 * unacknowledged element that was read may not have been replicated by a failing primary, and is only counted as seen
 * and lost if it disappears.
 */
public final class SetFullChecker implements Checker {
    @Override
    public String name() {
        return "set-full";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        Run run = new Run(history, findings);
        run.attempts.forEach(run::complete);
        run.finish();
        return findings.result(name(), run.judged + " reads on primaries contain all required elements");
    }

    /** The observations of one element. */
    private static final class Element {
        private final long id;
        private @Nullable Attempt add;
        private @Nullable Attempt seen;
        private final TreeMap<Long, Attempt> seenByPrimary = new TreeMap<>();
        private @Nullable Attempt missedBy;
        private boolean hasReappeared;
        private String violation = "";
        private @Nullable Attempt evidence;

        Element(long id) {
            this.id = id;
        }

        /** Records that a read lacks this element, and determines whether the read was required to contain it. */
        void miss(Attempt read) {
            hasReappeared = false;
            if (seen != null && seen.isBefore(read) && missedBy == null) {
                missedBy = read;
            }
            if (!violation.isEmpty()) {
                return;
            }
            Attempt inSameEpoch = seenByPrimary.get(NewestEpochIndex.epoch(read));
            if (add != null && add.isOk() && add.isBefore(read)) {
                markViolation("acknowledged", add, read);
            } else if (inSameEpoch != null && inSameEpoch.isBefore(read)) {
                markViolation("read in the same epoch", inSameEpoch, read);
            } else if (seenByPrimary.size() > 1 && seenInSecondEpoch().isBefore(read)) {
                markViolation("read in two epochs", seenInSecondEpoch(), read);
            }
        }

        private Attempt seenInSecondEpoch() {
            return seenByPrimary.higherEntry(seenByPrimary.firstKey()).getValue();
        }

        private void markViolation(String why, Attempt shownBy, Attempt read) {
            violation = why;
            evidence = shownBy;
            missedBy = read;
        }
    }

    /** One pass over a history, in the order of completion. */
    private static final class Run {
        private final List<Attempt> attempts;
        private final Epochs epochs;
        private final Findings findings;
        private final Map<Long, Element> elements = new TreeMap<>();
        private int judged;
        private long ofSuperseded;

        Run(History history, Findings findings) {
            this.attempts = history.attempts().stream()
                    .sorted(Comparator.comparingLong(attempt -> attempt.last().index()))
                    .toList();
            this.epochs = new Epochs(history);
            this.findings = findings;
            history.attempts(SetAdd.class).forEach(add -> element(((SetAdd) add.operation()).element()).add = add);
        }

        private Element element(long id) {
            return elements.computeIfAbsent(id, Element::new);
        }

        void complete(Attempt attempt) {
            if (attempt.isOk() && attempt.operation() instanceof SetRead read) {
                Set<Long> found = new HashSet<>(read.elements().orElseThrow());
                found.forEach(id -> see(attempt, id));
                if (epochs.isOfNewestPrimary(attempt)) {
                    judge(attempt, read, found);
                } else if (isOfPrimary(attempt)) {
                    ofSuperseded++;
                }
            }
        }

        private void see(Attempt read, long id) {
            Element element = element(id);
            if (element.seen == null) {
                element.seen = read;
                Attempt add = element.add;
                if (add == null || read.last().index() < add.invocation().index()) {
                    findings.reportViolation("read " + id + ", which was never written", read);
                } else if (add.outcome() == Outcome.FAIL) {
                    findings.reportViolation("read " + id + ", whose write failed", add, read);
                }
            }
            if (isOfPrimary(read)) {
                element.seenByPrimary.putIfAbsent(NewestEpochIndex.epoch(read), read);
            }
        }

        private void judge(Attempt attempt, SetRead read, Set<Long> found) {
            judged++;
            for (Element element : elements.values()) {
                if (found.contains(element.id)) {
                    element.hasReappeared = element.missedBy != null;
                } else if (read.covers(element.id)) {
                    element.miss(attempt);
                }
            }
        }

        private static boolean isOfPrimary(Attempt read) {
            return read.stamp().filter(stamp -> stamp.isPrimary()).isPresent();
        }

        void finish() {
            long lost = 0;
            for (Element element : elements.values()) {
                if (element.evidence != null && element.missedBy != null) {
                    String end = element.hasReappeared ? " is missing in a stale read" : " is missing later";
                    findings.reportViolation(
                            element.id + ", " + element.violation + "," + end, element.evidence, element.missedBy);
                } else if (element.missedBy != null && !element.hasReappeared) {
                    lost++;
                }
            }
            findings.recordStatistic("seen-and-lost", lost);
            findings.recordStatistic("reads-judged", judged);
            findings.recordStatistic("reads-of-superseded-primaries", ofSuperseded);
            if (judged == 0) {
                findings.markInconclusive("no read was answered by the newest primary");
            }
            epochs.requireStamps(findings);
        }
    }
}
