package io.quorate.chaos.check.append;

import io.quorate.chaos.check.Epochs;
import io.quorate.chaos.check.Findings;
import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.Isolation;
import io.quorate.chaos.history.Operation.Transaction;
import io.quorate.chaos.history.Stamp;
import io.quorate.chaos.history.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Indexes transactions by their appends and reads, and reports a violation for each transaction that contradicts
 * itself.
 */
final class Transactions {
    private final Epochs epochs;
    private final List<Attempt> all;
    private final Map<Element, Write> writes = new LinkedHashMap<>();
    private final Map<Long, List<ListRead>> reads = new LinkedHashMap<>();

    Transactions(History history, Findings findings) {
        epochs = new Epochs(history);
        all = history.attempts(Transaction.class);
        all.forEach(attempt -> indexWrites(attempt, findings));
        all.stream().filter(Attempt::isOk).forEach(attempt -> indexReads(attempt, findings));
    }

    static List<Step> steps(Attempt attempt) {
        return ((Transaction) attempt.operation()).steps();
    }

    static Stream<Element> appends(Attempt attempt) {
        return steps(attempt).stream()
                .filter(Step.Append.class::isInstance)
                .map(step -> new Element(step.key(), ((Step.Append) step).element()));
    }

    static boolean appendsTo(Attempt attempt, long key) {
        return appends(attempt).anyMatch(element -> element.key() == key);
    }

    List<Attempt> all() {
        return all;
    }

    /**
     * Returns true if the transaction was read-only and ran on a primary after a later primary had acknowledged a
     * write. A machine that resumes from suspension may serve old data until its guard runs. Acknowledging a write in
     * that state would be a violation.
     */
    boolean isReadOfSupersededPrimary(Attempt attempt) {
        return attempt.isOk()
                && !attempt.operation().isWrite()
                && attempt.stamp().map(Stamp::isPrimary).orElse(false)
                && !epochs.isOfNewestPrimary(attempt);
    }

    /** Returns true if the transaction may have read a snapshot that was already stale when it began. */
    boolean mayReadPast(Attempt attempt) {
        return attempt.isOfStandby() || isReadOfSupersededPrimary(attempt);
    }

    /**
     * Returns true if the transaction is part of the serial order that SERIALIZABLE guarantees. Clients request that
     * level for every write, so it is assumed if there was no response.
     */
    boolean isSerial(Attempt attempt) {
        return !mayReadPast(attempt)
                && attempt.stamp().map(Stamp::isolation).orElse(Isolation.SERIALIZABLE) == Isolation.SERIALIZABLE;
    }

    /** Returns all appends, in the order of their invocation. */
    Map<Element, Write> writes() {
        return writes;
    }

    Optional<Write> write(long key, long value) {
        return Optional.ofNullable(writes.get(new Element(key, value)));
    }

    boolean isAcknowledged(long key, long value) {
        return write(key, value).filter(write -> write.by().isOk()).isPresent();
    }

    /** Returns the reads of successful, internally consistent transactions, by list. */
    Map<Long, List<ListRead>> reads() {
        return reads;
    }

    private void indexWrites(Attempt attempt, Findings findings) {
        Map<Long, Element> last = new HashMap<>();
        appends(attempt).forEach(element -> {
            last.put(element.key(), element);
            if (writes.put(element, new Write(attempt, false)) != null) {
                findings.markInconclusive("the workload has appended " + element + " twice");
            }
        });
        last.values().forEach(element -> writes.put(element, new Write(attempt, true)));
    }

    private void indexReads(Attempt attempt, Findings findings) {
        Map<Long, OwnView> views = new LinkedHashMap<>();
        for (Step step : steps(attempt)) {
            OwnView view = views.computeIfAbsent(step.key(), key -> new OwnView());
            if (step instanceof Step.Append append) {
                view.append(append.element());
            } else {
                view.read(((Step.Read) step).elements().orElseThrow());
            }
        }
        views.forEach((key, view) -> {
            if (view.isContradiction) {
                findings.reportViolation(
                        Anomaly.INTERNAL.label() + ": list " + key
                                + " contradicts the transaction's own earlier operations",
                        attempt);
            } else if (view.before != null) {
                reads.computeIfAbsent(key, k -> new ArrayList<>())
                        .add(new ListRead(attempt, key, view.before, List.copyOf(view.whole)));
            }
        });
    }
}
