package io.quorate.consensus.statemachine;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Promotion;
import java.util.List;

/** Checks the invariants of the promotion history after every command. */
final class HistoryInvariants {
    private HistoryInvariants() {}

    static void check(ClusterState before, ClusterState after, Invariants.Violations violations) {
        List<Promotion> history = after.history();
        violations.addUnless(
                history.size() <= ClusterState.MAX_HISTORY,
                "the promotion history has too many entries: " + history.size());
        if (history.equals(before.history())) {
            return;
        }
        checkAppended(before.history(), history, violations);
        checkAll(history, violations);
        if (!history.isEmpty()) {
            checkLast(after, history.getLast(), violations);
        }
    }

    static void checkAll(List<Promotion> history, Invariants.Violations violations) {
        for (int i = 1; i < history.size(); i++) {
            checkOrder(history.get(i - 1), history.get(i), violations);
        }
    }

    /**
     * Checks that exactly one entry was appended, and that the oldest entry was dropped only if the history was full.
     */
    private static void checkAppended(List<Promotion> old, List<Promotion> now, Invariants.Violations violations) {
        int dropped = old.size() + 1 - now.size();
        boolean fits = now.size() > 0
                && (dropped == 0 || (dropped == 1 && old.size() == ClusterState.MAX_HISTORY))
                && old.subList(dropped, old.size()).equals(now.subList(0, now.size() - 1));
        violations.addUnless(fits, "existing entries of the promotion history were changed");
    }

    private static void checkOrder(Promotion earlier, Promotion later, Invariants.Violations violations) {
        violations.addUnless(
                later.timeline().isAfter(earlier.timeline()),
                "timeline " + later.timeline() + " comes after timeline " + earlier.timeline()
                        + " in the promotion history");
        violations.addUnless(
                later.timeline().isAfter(later.parentTimeline()),
                "timeline " + later.timeline() + " is not newer than its parent timeline");
        if (later.epoch().equals(earlier.epoch())) {
            violations.addUnless(
                    later.holder().equals(earlier.holder()),
                    "epoch " + later.epoch() + " has promotions of both " + earlier.holder() + " and "
                            + later.holder());
            violations.addUnless(
                    later.number() == earlier.number() + 1,
                    "the promotions of epoch " + later.epoch() + " are not numbered consecutively");
        } else {
            violations.addUnless(
                    later.epoch().compareTo(earlier.epoch()) > 0,
                    "a promotion of epoch " + later.epoch() + " follows one of epoch " + earlier.epoch());
            violations.addUnless(
                    later.number() == 1,
                    "the first promotion of epoch " + later.epoch() + " has number " + later.number());
        }
    }

    private static void checkLast(ClusterState after, Promotion last, Invariants.Violations violations) {
        violations.addUnless(
                after.lease()
                        .filter(lease -> lease.isHeldBy(last.holder(), last.epoch()))
                        .isPresent(),
                last.holder() + " was promoted in epoch " + last.epoch() + " without holding its lease");
        violations.addUnless(
                after.lastTimeline()
                        .filter(reserved -> reserved.timeline().equals(last.timeline())
                                && reserved.epoch().equals(last.epoch()))
                        .isPresent(),
                "timeline " + last.timeline() + " was not reserved in epoch " + last.epoch());
        violations.addUnless(
                last.lostBytes() >= 0, "the promotion has a negative number of lost bytes: " + last.lostBytes());
    }
}
