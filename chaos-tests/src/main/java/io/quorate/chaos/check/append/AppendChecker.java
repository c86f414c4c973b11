package io.quorate.chaos.check.append;

import io.quorate.chaos.check.CheckResult;
import io.quorate.chaos.check.Checker;
import io.quorate.chaos.check.Epochs;
import io.quorate.chaos.check.Findings;
import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that list-append transactions are equivalent to a serial order that agrees with real time, to the extent that
 * their isolation level guarantees this. Reads on standbys and on superseded primaries may be stale, but must be
 * consistent snapshots: they must see a prefix of each list, and everything that preceded anything that they saw.
 */
public final class AppendChecker implements Checker {
    @Override
    public String name() {
        return "append";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        Transactions transactions = new Transactions(history, findings);
        new ReadChecks(transactions, findings).check();
        Map<Long, VersionOrder> orders = new LinkedHashMap<>();
        int lost = 0;
        for (Map.Entry<Long, List<ListRead>> list : transactions.reads().entrySet()) {
            VersionOrder order = new VersionOrder(transactions, list.getValue(), findings);
            orders.put(list.getKey(), order);
            lost += order.seenAndLost();
        }
        DependencyGraph graph = GraphBuilder.graph(transactions, orders);
        new CycleAnomalies(graph, findings).find();
        requireFinalReads(new Epochs(history), transactions, findings);
        findings.recordStatistic("transactions", transactions.all().size());
        findings.recordStatistic("in-effect", graph.size());
        findings.recordStatistic("seen-and-lost", lost);
        findings.recordStatistic(
                "reads-of-standbys",
                transactions.all().stream().filter(Attempt::isOfStandby).count());
        findings.recordStatistic(
                "reads-of-superseded-primaries",
                transactions.all().stream()
                        .filter(transactions::isReadOfSupersededPrimary)
                        .count());
        return findings.result(name(), graph.size() + " transactions without an anomaly");
    }

    /**
     * Marks the result as inconclusive if a list was not read after its last acknowledged append, because that append
     * could have been lost unnoticed.
     */
    private static void requireFinalReads(Epochs epochs, Transactions transactions, Findings findings) {
        Map<Long, Long> lastAppend = new HashMap<>();
        transactions.writes().forEach((element, write) -> {
            if (write.by().isOk()) {
                lastAppend.merge(element.key(), write.by().last().index(), Math::max);
            }
        });
        if (lastAppend.isEmpty()) {
            findings.markInconclusive("no append was acknowledged");
        }
        Map<Long, Long> lastRead = new HashMap<>();
        transactions
                .reads()
                .forEach((key, reads) -> reads.stream()
                        .map(ListRead::by)
                        .filter(epochs::isOfNewestPrimary)
                        .map(Attempt::invocation)
                        .forEach(invocation -> lastRead.merge(key, invocation.index(), Math::max)));
        long unread = lastAppend.entrySet().stream()
                .filter(append -> lastRead.getOrDefault(append.getKey(), -1L) < append.getValue())
                .count();
        if (unread > 0) {
            findings.markInconclusive(unread + " lists were not read after their last acknowledged append");
        }
    }
}
