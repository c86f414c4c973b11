package io.quorate.agent.core.loop;

import io.quorate.agent.core.loop.eager.SuspicionMonitor;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Decides how long the control loop may wait for an event. A healthy node sleeps until its next timer is due. In any
 * other situation the loop runs ten times a second, so the timeouts of the rules need not be known here. Confined to the
 * loop thread.
 */
final class LoopPace {
    static final Duration TICK = Duration.ofMillis(100);

    /** Exceeds the interval between two observations of the server, each of which wakes the loop. */
    static final Duration LONGEST_WAIT = Duration.ofMillis(600);

    /** Exceeds the default interval between two renewals, each of which wakes the loop. */
    static final Duration LONGEST_IDLE_WAIT = Duration.ofMillis(1100);

    /** Exceeds the timeouts that a change of the server can start while clients are waiting. */
    static final Duration IDLE_AFTER = Duration.ofSeconds(15);

    private final Stopwatch unchanged;
    private final Stopwatch sinceRenewal;
    private final Stopwatch sincePlanned;
    private Optional<Lease> lease = Optional.empty();
    private Optional<ServerObservation> server = Optional.empty();
    private volatile Optional<ServerObservation> idleServer = Optional.empty();
    private Duration planned = Duration.ZERO;

    LoopPace(LongSupplier nanoTime) {
        unchanged = new Stopwatch(nanoTime);
        sinceRenewal = new Stopwatch(nanoTime);
        sincePlanned = new Stopwatch(nanoTime);
    }

    /** Plans the next iteration after one tick, unless {@link #plan} replaces that. */
    void reset() {
        planned = TICK;
        idleServer = Optional.empty();
        sincePlanned.restart();
    }

    /**
     * Plans the next iteration from the view at the end of this one.
     *
     * @param untilRenewal the time until the next renewal, if this node holds the lease
     * @param isTroubled whether a port probe is failing or the agent has stalled recently
     */
    void plan(NodeView view, Duration untilRenewal, boolean isTroubled) {
        reset();
        if (!view.state().lease().equals(lease)) {
            lease = view.state().lease();
            sinceRenewal.restart();
        }
        unchanged.track(!isTroubled && server.equals(Optional.of(view.server())));
        server = Optional.of(view.server());
        if (!isSteady(view)) {
            return;
        }
        Duration untilOverdue = view.state().isFollowing()
                ? LONGEST_WAIT
                : view.state()
                        .settings()
                        .renewalInterval()
                        .plus(SuspicionMonitor.OVERDUE)
                        .minus(sinceRenewal.elapsed());
        Duration untilDue = isHolder(view) ? Collections.min(List.of(untilRenewal, untilOverdue)) : untilOverdue;
        // A timer that stays due must not make the loop spin.
        if (untilDue.compareTo(Duration.ZERO) > 0) {
            boolean isIdle = unchanged.elapsed().compareTo(IDLE_AFTER) >= 0;
            idleServer = isIdle ? server : Optional.empty();
            planned = Collections.min(List.of(untilDue, isIdle ? LONGEST_IDLE_WAIT : LONGEST_WAIT));
        }
    }

    /** Returns true if the observation only repeats that the server is idle. May be called from any thread. */
    boolean canWait(ServerObservation observation) {
        return idleServer.equals(Optional.of(observation));
    }

    /** Returns the time until the next iteration, which is negative if the iteration is overdue. */
    Duration remaining() {
        return planned.minus(sincePlanned.elapsed());
    }

    private static boolean isHolder(NodeView view) {
        return view.state()
                .lease()
                .filter(held -> held.holder().equals(view.self()))
                .isPresent();
    }

    /** Eager failover is never steady, because its heartbeats and its failure detector depend on the tick. */
    private static boolean isSteady(NodeView view) {
        ClusterState state = view.state();
        return view.isCaughtUp()
                && (state.established().isPresent() || state.isFollowing())
                && state.switchover().isEmpty()
                && !state.settings().eagerFailover()
                && view.memory().operation().isEmpty()
                && !view.memory().isBackingOff()
                && !view.memory().isStopping()
                && isServerHealthy(view);
    }

    private static boolean isServerHealthy(NodeView view) {
        if (Optional.ofNullable(view.state().members().get(view.self()))
                .filter(member -> !member.isData())
                .isPresent()) {
            return true;
        }
        ServerObservation server = view.server();
        return isHolder(view)
                ? server.process() == ServerProcess.PRIMARY
                        && server.admitsClients()
                        && !server.writesHang()
                        && reachesStandbys(view)
                        && view.guard() == GuardView.ARMED
                : server.process() == ServerProcess.IN_RECOVERY
                        && server.receiver().isStreaming()
                        && view.guard() == GuardView.IDLE;
    }

    /** Returns false if commits may be waiting for a timer that removes a synchronous standby. */
    private static boolean reachesStandbys(NodeView view) {
        return view.memory().ports().filter(report -> report.request() != 0).isEmpty();
    }
}
