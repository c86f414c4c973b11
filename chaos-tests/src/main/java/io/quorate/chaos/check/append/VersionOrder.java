package io.quorate.chaos.check.append;

import io.quorate.chaos.check.Findings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Determines the order in which elements were appended to a list, from the longest trustworthy read.
 *
 * <p>A read is always trustworthy if its transaction was acknowledged as a write. Other reads may have seen data that a
 * failing primary had not replicated. Their extra trailing elements are counted as seen and lost if they were never
 * acknowledged and are missing in a later epoch.
 */
final class VersionOrder {
    private final Transactions transactions;
    private final List<ListRead> reads;
    private final List<ListRead> agreeing = new ArrayList<>();
    private List<Long> order = List.of();
    private int seenAndLost;

    VersionOrder(Transactions transactions, List<ListRead> reads, Findings findings) {
        this.transactions = transactions;
        this.reads = reads;
        ListRead longest = null;
        for (ListRead read : reads) {
            if (read.isReplicated()
                    && (longest == null || read.whole().size() > longest.whole().size())) {
                longest = read;
            }
        }
        order = longest == null ? List.of() : longest.whole();
        reads.stream().filter(ListRead::isReplicated).forEach(read -> addRead(read, findings));
        // Process primaries before standbys, and the latest reads first, so that the final state decides the order.
        reads.stream()
                .filter(read -> !read.isReplicated())
                .sorted(Comparator.comparing(ListRead::isOfPrimary)
                        .thenComparingLong(read -> read.by().last().index())
                        .reversed())
                .forEach(read -> addRead(read, findings));
    }

    /** Returns the elements of the list, oldest first. */
    List<Long> order() {
        return order;
    }

    /** Returns the reads that saw a prefix of this order. */
    List<ListRead> agreeing() {
        return agreeing;
    }

    int seenAndLost() {
        return seenAndLost;
    }

    private void addRead(ListRead read, Findings findings) {
        List<Long> whole = read.whole();
        int agreed = commonLength(whole, order);
        if (agreed < whole.size() && isExcused(read, agreed)) {
            seenAndLost++;
            return;
        }
        if (agreed == order.size()) {
            order = whole;
        } else if (agreed < whole.size()) {
            ListRead other = oneThatAgrees(agreed);
            findings.reportViolation(
                    Anomaly.INCOMPATIBLE_ORDER.label() + ": list " + read.key() + " was read as " + other.whole()
                            + " and as " + whole,
                    other.by(),
                    read.by());
            return;
        }
        agreeing.add(read);
    }

    /**
     * Returns true if the elements that the read saw from the given position on may have been lost with its primary.
     */
    private boolean isExcused(ListRead read, int from) {
        if (read.isReplicated()) {
            return false;
        }
        List<Long> rest = read.whole().subList(from, read.whole().size());
        return rest.stream()
                        .noneMatch(
                                element -> transactions.isAcknowledged(read.key(), element) || order.contains(element))
                && reads.stream()
                        .filter(later -> later.isOfPrimary() && later.epoch() > read.epoch())
                        .filter(later -> read.by().isBefore(later.by()))
                        .anyMatch(later -> !later.whole().contains(rest.get(0)));
    }

    /** Returns a read that agrees with the order at the given position. */
    private ListRead oneThatAgrees(int position) {
        return reads.stream()
                .filter(read -> commonLength(read.whole(), order) > position)
                .findFirst()
                .orElseThrow();
    }

    private static int commonLength(List<Long> one, List<Long> other) {
        int length = 0;
        while (length < one.size() && length < other.size() && one.get(length).equals(other.get(length))) {
            length++;
        }
        return length;
    }
}
