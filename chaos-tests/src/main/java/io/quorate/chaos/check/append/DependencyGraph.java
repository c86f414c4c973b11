package io.quorate.chaos.check.append;

import io.quorate.chaos.history.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A graph of transactions and the dependencies between them. Not thread-safe. */
final class DependencyGraph {
    private final List<Attempt> transactions;
    private final Predicate<Attempt> mayReadPast;
    private final List<List<Dependency>> from = new ArrayList<>();

    /**
     * Creates a graph without edges.
     *
     * @param mayReadPast selects the transactions that may have read a stale snapshot, which real time does not order
     */
    DependencyGraph(List<Attempt> transactions, Predicate<Attempt> mayReadPast) {
        this.transactions = List.copyOf(transactions);
        this.mayReadPast = mayReadPast;
        transactions.forEach(transaction -> from.add(new ArrayList<>()));
    }

    int size() {
        return transactions.size();
    }

    Attempt transaction(int number) {
        return transactions.get(number);
    }

    boolean hasTime(int number) {
        return !mayReadPast.test(transaction(number));
    }

    /** Returns true if the first transaction precedes the second in real time. */
    boolean isBefore(int one, int other) {
        return transaction(one).isBefore(transaction(other)) && hasTime(one) && hasTime(other);
    }

    List<Dependency> from(int number) {
        return from.get(number);
    }

    void add(Dependency dependency) {
        if (dependency.from() != dependency.to()) {
            from.get(dependency.from()).add(dependency);
        }
    }
}
