package io.quorate.agent.loop;

import io.quorate.agent.loop.eager.SuspicionMonitor;
import io.quorate.agent.observation.GuardView;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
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

    private final Stopwatch sinceRenewal;
    private final Stopwatch sincePlanned;
    private Optional<Lease> lease = Optional.empty();
    private Duration planned = Duration.ZERO;

    LoopPace(LongSupplier nanoTime) {
        sinceRenewal = new Stopwatch(nanoTime);
        sincePlanned = new Stopwatch(nanoTime);
    }

    /** Plans the next iteration after one tick, unless {@link #plan} replaces that. */
    void reset() {
        planned = TICK;
        sincePlanned.restart();
    }

    /**
     * Plans the next iteration from the view at the end of this one.
     *
     * @param holderTimers the times until the duties of a lease holder are due; other nodes ignore them
     */
    void plan(NodeView view, List<Duration> holderTimers) {
        reset();
        if (!view.state().lease().equals(lease)) {
            lease = view.state().lease();
            sinceRenewal.restart();
        }
        if (!isSteady(view)) {
            return;
        }
        Duration untilDue = isHolder(view)
                ? Collections.min(holderTimers)
                : view.state().isFollowing()
                        ? LONGEST_WAIT
                        : view.state()
                                .settings()
                                .renewalInterval()
                                .plus(SuspicionMonitor.OVERDUE)
                                .minus(sinceRenewal.elapsed());
        // A timer that stays due must not make the loop spin.
        if (untilDue.compareTo(Duration.ZERO) > 0) {
            planned = Collections.min(List.of(untilDue, LONGEST_WAIT));
        }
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
                        && view.guard() == GuardView.ARMED
                : server.process() == ServerProcess.IN_RECOVERY
                        && server.receiver().isStreaming()
                        && view.guard() == GuardView.IDLE;
    }
}
