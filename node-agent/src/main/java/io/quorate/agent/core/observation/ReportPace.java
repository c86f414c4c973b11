package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which periodic status reports may be left out. An idle node in a healthy cluster repeats its status only once
 * a second. This class is not thread-safe.
 */
public final class ReportPace {
    /** Allows for late timers, and stays below the 1.5 s after which agents of all versions close a silent stream. */
    private static final Duration LONGEST_GAP = Duration.ofMillis(1100);

    private Optional<NodeStatus> sent = Optional.empty();
    private long sentAt;

    /** Records a report to all nodes, with the round trips that it contains. */
    public void sent(NodeStatus status, long nanos) {
        sent = Optional.of(status);
        sentAt = nanos;
    }

    /** Returns true if the status can wait for the next periodic report, which is due at the given time. */
    public boolean canWait(NodeStatus status, ClusterState state, Map<NodeId, SeenStatus> statuses, long nextNanos) {
        return nextNanos - sentAt <= LONGEST_GAP.toNanos()
                && sent.filter(last -> last.differsOnlyInDetails(status)
                                && details(last).equals(details(status))
                                && staysValid(last))
                        .isPresent()
                && (state.established().isPresent() || state.isFollowing())
                && state.switchover().isEmpty()
                && !state.settings().eagerFailover()
                && statuses.values().stream()
                        .allMatch(seen -> isSettled(seen)
                                || !state.members().containsKey(seen.status().node()));
    }

    /** Returns the values that are not urgent, except for measurements and ages, which change all the time. */
    private static List<Object> details(NodeStatus status) {
        Remarks remarks = status.remarks();
        return List.of(
                status.operation(),
                status.lsn(),
                status.replayLsn(),
                status.acknowledged(),
                status.archived(),
                status.admitsClients(),
                status.holdsLease(),
                status.guardAlive(),
                status.replayPaused(),
                status.replayDelay(),
                status.acceptsTls(),
                status.formats(),
                remarks.cause(),
                remarks.problems(),
                remarks.notes(),
                remarks.isRestartPending(),
                remarks.operations(),
                remarks.slots(),
                remarks.pools(),
                remarks.backups().runningJobs());
    }

    /** Returns false if the reported lease is short, or if a slow link or host could delay the next report too much. */
    private static boolean staysValid(NodeStatus last) {
        return last.leaseRemaining()
                        .filter(left -> left.compareTo(SeenStatus.FRESH) < 0)
                        .isEmpty()
                && last.remarks()
                        .health()
                        .filter(health ->
                                health.latencies().links().values().stream().anyMatch(link -> link.latePercent() > 0))
                        .isEmpty();
    }

    private static boolean isSettled(SeenStatus seen) {
        return seen.isFresh()
                && (seen.status().state() == NodeState.RUNNING || seen.status().state() == NodeState.STREAMING);
    }
}
