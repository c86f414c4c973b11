package io.quorate.chaos.check.append;

import io.quorate.chaos.check.append.Dependency.Kind;
import io.quorate.chaos.history.Attempt;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Adds real-time edges from each transaction to those that began after it ended, omitting edges that other edges imply
 * (transitive reduction). Transactions that may have read a stale snapshot get no such edges. The cost is the number of
 * transactions times the number of concurrent clients.
 */
final class RealTime {
    /** The start or the end of a transaction. */
    private record Moment(long index, int transaction, boolean isEnd) {}

    private RealTime() {}

    static void addTo(DependencyGraph graph) {
        Set<Integer> latest = new LinkedHashSet<>();
        Map<Integer, List<Integer>> earlier = new HashMap<>();
        for (Moment moment : moments(graph)) {
            int transaction = moment.transaction();
            if (moment.isEnd()) {
                earlier.getOrDefault(transaction, List.of()).forEach(latest::remove);
                latest.add(transaction);
                earlier.remove(transaction);
            } else {
                earlier.put(transaction, List.copyOf(latest));
                latest.forEach(ended -> graph.add(dependency(ended, transaction)));
            }
        }
    }

    static Dependency dependency(int ended, int begun) {
        return new Dependency(ended, begun, Kind.REAL_TIME, "%1$s had ended when %2$s began");
    }

    private static List<Moment> moments(DependencyGraph graph) {
        List<Moment> moments = new ArrayList<>();
        for (int i = 0; i < graph.size(); i++) {
            Attempt transaction = graph.transaction(i);
            if (!graph.hasTime(i)) {
                continue;
            }
            moments.add(new Moment(transaction.invocation().index(), i, false));
            if (transaction.isOk()) {
                moments.add(new Moment(transaction.last().index(), i, true));
            }
        }
        moments.sort(Comparator.comparingLong(Moment::index));
        return moments;
    }
}
