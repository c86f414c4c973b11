package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.GivingWay;
import io.quorate.agent.core.decision.UnreachablePrimary;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Keeps a primary from dropping all of its synchronous standbys before it knows whether its own port is at fault,
 * because no safe failover exists afterwards. Confined to the loop thread.
 */
final class StandbyLoss {
    /** The probes begin this early, so that their results normally arrive before a standby is due to be dropped. */
    private static final Duration SUSPICIOUS_STALL = Duration.ofSeconds(1);

    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private final LongSupplier nanoTime;
    private final Stopwatch waiting;
    private long request;

    StandbyLoss(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        waiting = new Stopwatch(nanoTime);
    }

    /** Requests probes while none of the recorded standbys receives WAL. */
    void update(ClusterState state, StandbyTimers timers) {
        Set<NodeId> recorded = recorded(state);
        if (recorded.isEmpty() || !recorded.stream().allMatch(node -> timers.isInterrupted(node, SUSPICIOUS_STALL))) {
            request = 0;
            waiting.stop();
        } else if (request == 0) {
            // Unlike a counter, the clock does not repeat the request of an earlier agent.
            request = nanoTime.getAsLong() | 1;
        }
    }

    long request() {
        return request;
    }

    /** Returns the work that replaces the change to the desired standbys, or empty if that change may proceed. */
    Optional<SyncWork> intercept(NodeView view, Set<NodeId> desired) {
        Set<NodeId> recorded = recorded(view.state());
        boolean isDropping = request != 0 && recorded.containsAll(desired) && !desired.containsAll(recorded);
        Optional<GiveWayCause> begun = GivingWay.cause(view);
        if (begun.isPresent() || !isDropping) {
            return begun.map(SyncWork::givingWay);
        }
        if (UnreachablePrimary.shouldGiveWay(view)) {
            return Optional.of(SyncWork.givingWay(GiveWayCause.BLOCKED_PORT));
        }
        waiting.track(true);
        return waiting.elapsed().compareTo(MAX_WAIT) < 0 && UnreachablePrimary.awaitsProbes(view, request)
                ? Optional.of(SyncWork.NONE)
                : Optional.empty();
    }

    private static Set<NodeId> recorded(ClusterState state) {
        return state.established().map(record -> record.members().keySet()).orElse(Set.of());
    }
}
