package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.ConnectedPools;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.ProblemCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Combines the pools that all agents report, because a pool that cannot reach the primary often cannot reach its agent either. */
public final class ClusterPools {
    private static final int MAX_NAMED = 3;

    private ClusterPools() {}

    /**
     * Returns the connected controllers, or empty if no agent that they would connect to reports them. A state counts only
     * if it refers to the primary that accepts writes now, so that no pool is blamed for an outage of the cluster.
     */
    public static Optional<ConnectedPools> of(ClusterView view) {
        List<ConnectedPools> reports = view.state().members().values().stream()
                .flatMap(member -> view
                        .fresh(member.id())
                        .flatMap(status -> status.remarks().pools())
                        .filter(pools -> member.isData() || pools.total() > 0)
                        .stream())
                .toList();
        boolean isWritable = view.primary()
                .flatMap(view::fresh)
                .filter(NodeStatus::acceptsWrites)
                .isPresent();
        long epoch = view.state().lastEpoch().number();
        Stream<ConnectedPools.Entry> entries = reports.stream()
                .flatMap(pools -> pools.entries().stream())
                .map(pool -> isWritable && pool.epoch() == epoch ? pool : pool.withoutState());
        return reports.stream()
                .map(ConnectedPools::total)
                .max(Integer::compare)
                .map(total -> ConnectedPools.of(entries, total));
    }

    /** Returns one problem for all pools with a fault, so that many pools cannot crowd out the other problems. */
    static Stream<Finding> find(ClusterView view) {
        List<String> faults = of(view).stream()
                .flatMap(pools -> pools.entries().stream())
                .filter(pool -> pool.state().isFault())
                .map(pool -> pool.name() + " (" + pool.state().description() + ")")
                .toList();
        return view
                .primary()
                .filter(primary -> !faults.isEmpty())
                .map(primary -> Finding.ofCluster(
                        ProblemCode.POOL_CANNOT_REACH_PRIMARY,
                        (faults.size() == 1 ? "a connection pool" : "connection pools") + " cannot reach the primary "
                                + primary + ": "
                                + faults.stream().limit(MAX_NAMED).collect(Collectors.joining(", "))
                                + (faults.size() > MAX_NAMED ? ", and others" : "")))
                .stream();
    }
}
