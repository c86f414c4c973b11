package io.quorate.agent.feature.upgrade;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Lets the standbys of an upgrade with {@code --keep-standbys} catch up before ANALYZE begins. ANALYZE sets hint bits, and
 * so can write every sampled page to the WAL. A standby would have to receive all of that before it became synchronous.
 */
final class KeptStandbys {
    /** Limits the wait, because clients are running queries without planner statistics. */
    static final Duration WAIT_LIMIT = Duration.ofMinutes(1);

    private static final Duration REACHABLE_WITHIN = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(100);

    private final ClusterLog log;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;

    KeptStandbys(ClusterLog log, Supplier<Map<NodeId, SeenStatus>> statuses) {
        this.log = log;
        this.statuses = statuses;
    }

    /** Waits until {@link #areReady} or until the time is up. */
    void await(Duration limit) {
        Deadline deadline = Deadline.in(limit);
        try {
            while (!deadline.hasPassed()
                    && !areReady(new ClusterView(log.applied().state(), statuses.get(), REACHABLE_WITHIN))) {
                Thread.sleep(POLL.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Returns true if the standbys stream the new data, and one is synchronous unless the durability is {@code async}. A
     * standby that is unreachable, is being cloned or is in maintenance mode may need hours, and is ignored.
     */
    static boolean areReady(ClusterView view) {
        ClusterState state = view.state();
        List<NodeStatus> kept = view.dataMembersExcept(view.holder()).stream()
                .filter(member -> !member.isMaintenanceRequested())
                .flatMap(member -> view.fresh(member.id()).stream())
                .filter(status -> status.remarks().notes().stream()
                        .noneMatch(note -> note.code() == ProblemCode.STANDBY_NOT_KEPT))
                .toList();
        boolean areStreaming = kept.stream()
                .allMatch(status -> status.state() == NodeState.STREAMING
                        && status.systemIdentifier().equals(state.systemIdentifier()));
        boolean isDurable = state.settings().durability() == Durability.ASYNC
                || state.established().filter(sync -> !sync.isAlone()).isPresent();
        return kept.isEmpty() || (areStreaming && isDurable);
    }
}
