package io.quorate.agent.app.node;

import io.quorate.agent.api.http.NodeSnapshot;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Builds a snapshot of this node's current state for the HTTP interface. It only reads state and never blocks. Each
 * instance is used by a single thread.
 */
public final class NodeSnapshots implements Supplier<NodeSnapshot> {
    private final ApiIdentity identity;
    private final StatusExchange exchange;
    private final LeaseClock clock;
    private final ClusterLog log;
    private final ClusterViews views;
    private final BooleanSupplier isLoadBalanced;
    private Optional<Instant> leaderSeen = Optional.empty();

    public NodeSnapshots(
            ApiIdentity identity,
            StatusExchange exchange,
            LeaseClock clock,
            ClusterLog log,
            ClusterViews views,
            BooleanSupplier isLoadBalanced) {
        this.isLoadBalanced = isLoadBalanced;
        this.views = views;
        this.identity = identity;
        this.exchange = exchange;
        this.clock = clock;
        this.log = log;
    }

    @Override
    public NodeSnapshot get() {
        Leadership leadership = log.leadership();
        if (leadership.leader().isPresent()) {
            leaderSeen = Optional.of(Instant.now());
        }
        // Read the loop's status first and the lease clock second, because the clock is more current.
        var own = exchange.own();
        Optional<Duration> remaining = clock.remaining();
        boolean hasDeadline = remaining.isPresent() || clock.deadline().isPresent();
        return new NodeSnapshot(
                identity,
                own,
                new LeaseView(hasDeadline, remaining.isPresent()),
                remaining,
                log.applied().state().visibleTo(identity.node()),
                leadership,
                leaderSeen,
                exchange.others(),
                views.answerSource(false).switchoverPendingFor(),
                isLoadBalanced.getAsBoolean());
    }
}
