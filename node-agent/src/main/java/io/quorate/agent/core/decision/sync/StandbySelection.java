package io.quorate.agent.core.decision.sync;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Chooses which standbys should be synchronous, based on the primary's observations. This is policy only: a poor choice
 * costs time but never an acknowledged write, because {@link SyncPlan} is responsible for safety.
 */
public final class StandbySelection {
    /**
     * How long a synchronous standby may be disconnected. A WAL receiver reconnects within a second, and all commits
     * block while a required standby is absent.
     */
    public static final Duration MAX_DISCONNECTED_TIME = Duration.ofSeconds(2);

    /**
     * How long the flush position of a synchronous standby may stall. This exceeds the slowest disk flush that is worth
     * waiting for.
     */
    public static final Duration MAX_STALL_TIME = Duration.ofSeconds(5);

    /**
     * Replaces both limits while the primary itself causes the delay: its WAL senders wait for CPU time, and new
     * connections are slow. Removing the standby would only leave the commits without a second copy.
     */
    public static final Duration MAX_WAIT_FOR_SLOW_PRIMARY = Duration.ofMinutes(1);

    /**
     * How long a standby must stay caught up before it is added, so that a flapping standby does not change the set
     * each time.
     */
    public static final Duration PROBATION = Duration.ofSeconds(1);

    /**
     * How long a newly promoted or restarted primary waits for the expected standbys before it continues without them.
     */
    public static final Duration MAX_STARTUP_WAIT = Duration.ofSeconds(2);

    /**
     * The maximum lag of a standby that counts as caught up: one WAL segment. A commit waits only briefly for such a
     * standby.
     */
    public static final long CAUGHT_UP_LAG_BYTES = 16L << 20;

    /** How long a standby in another site may take to connect. That needs about ten round trips. */
    public static final Duration MAX_REMOTE_CONNECT_TIME = Duration.ofSeconds(5);

    private StandbySelection() {}

    /**
     * Returns the desired synchronous standbys for an established epoch. A synchronous standby stays until it
     * disconnects or stalls, and another standby is added after its probation period. Unfit standbys are used only if there
     * are too few fit ones, and after them the standbys on which no election could rely, because any copy is better than none. The same
     * goes for the copy in another site.
     */
    public static Map<NodeId, Incarnation> selectForEstablishedEpoch(
            Collection<ObservedStandby> standbys, int acknowledgements) {
        Predicate<ObservedStandby> counts =
                standby -> standby.isSynchronous() ? staysSynchronous(standby) : isReady(standby);
        Predicate<ObservedStandby> isElectable = counts.and(ObservedStandby::couldPromise);
        List<Predicate<ObservedStandby>> bestFirst =
                List.of(isElectable.and(standby -> !standby.isLessFit()), isElectable, counts);
        Map<NodeId, Incarnation> remote = bestFirst.stream()
                .map(group -> select(standbys, group.and(ObservedStandby::isRemote)))
                .filter(group -> !group.isEmpty())
                .findFirst()
                .orElse(Map.of());
        for (Predicate<ObservedStandby> group : bestFirst) {
            Map<NodeId, Incarnation> selected = select(standbys, group);
            selected.putAll(remote);
            if (selected.size() >= acknowledgements) {
                return selected;
            }
        }
        return select(standbys, counts);
    }

    /**
     * Returns the desired synchronous standbys for a primary that has just been promoted or restarted.
     *
     * @param expected the standbys that could confirm soon: electable nodes with a recent status that have promised for
     *     this epoch, or, after a restart, the recorded members with a recent status
     * @param waited the time since the server began to accept connections
     * @return empty if nothing is decided yet and the server stays blocked; an empty map to continue without standbys,
     *     if the durability setting allows that
     */
    public static Optional<Map<NodeId, Incarnation>> selectAtStartup(
            Collection<ObservedStandby> standbys, Set<NodeId> expected, int acknowledgements, Duration waited) {
        Map<NodeId, Incarnation> confirmed = select(standbys, StandbySelection::isConfirming);
        if (awaitsRemote(standbys, expected) && waited.compareTo(MAX_REMOTE_CONNECT_TIME) < 0) {
            return Optional.empty();
        }
        if (confirmed.size() >= acknowledgements) {
            return Optional.of(confirmed);
        }
        boolean waitsForMore = !confirmed.keySet().containsAll(staying(standbys, expected));
        if (waitsForMore && waited.compareTo(MAX_STARTUP_WAIT) < 0) {
            return Optional.empty();
        }
        if (!confirmed.isEmpty()) {
            return Optional.of(confirmed);
        }
        return Optional.of(select(standbys, standby -> isPresent(standby) && isPositive(standby.caughtUpFor())));
    }

    /**
     * Returns true if a new primary can expect this node's running server to confirm its WAL soon. PostgreSQL requests more
     * WAL only after it has replayed its local WAL.
     */
    public static boolean canConfirmSoon(NodeStatus status) {
        return status.replayDelay().isEmpty()
                && status.bytesToReplay() <= CAUGHT_UP_LAG_BYTES
                && (status.notElectable().isEmpty() || status.isExcluded())
                && !status.leavesSync();
    }

    /** Returns true if only local standbys, which are always faster, have confirmed although a remote one is expected. */
    private static boolean awaitsRemote(Collection<ObservedStandby> standbys, Set<NodeId> expected) {
        List<ObservedStandby> remote =
                standbys.stream().filter(ObservedStandby::isRemote).toList();
        return remote.stream().anyMatch(standby -> expected.contains(standby.node()))
                && remote.stream().noneMatch(StandbySelection::isConfirming);
    }

    private static Set<NodeId> staying(Collection<ObservedStandby> standbys, Set<NodeId> expected) {
        Set<NodeId> staying = new TreeSet<>(expected);
        standbys.stream()
                .filter(ObservedStandby::mustLeave)
                .map(ObservedStandby::node)
                .forEach(staying::remove);
        return staying;
    }

    private static boolean staysSynchronous(ObservedStandby standby) {
        Duration reconnection = standby.distance() == ObservedStandby.Distance.REMOTE_FOLLOWING
                ? MAX_REMOTE_CONNECT_TIME
                : MAX_DISCONNECTED_TIME;
        Duration absence = standby.waitsForSlowPrimary() ? MAX_WAIT_FOR_SLOW_PRIMARY : reconnection;
        Duration stall = standby.waitsForSlowPrimary() ? MAX_WAIT_FOR_SLOW_PRIMARY : MAX_STALL_TIME;
        return !standby.mustLeave()
                && standby.notConnectedFor().compareTo(absence) < 0
                && standby.notProgressingFor().compareTo(stall) < 0;
    }

    private static boolean isReady(ObservedStandby standby) {
        return isPresent(standby) && standby.caughtUpFor().compareTo(PROBATION) >= 0;
    }

    private static boolean isConfirming(ObservedStandby standby) {
        return isPresent(standby) && standby.hasConfirmed();
    }

    private static boolean isPresent(ObservedStandby standby) {
        return standby.isConnected() && staysSynchronous(standby);
    }

    private static boolean isPositive(Duration duration) {
        return duration.compareTo(Duration.ZERO) > 0;
    }

    private static Map<NodeId, Incarnation> select(
            Collection<ObservedStandby> standbys, Predicate<ObservedStandby> counts) {
        Map<NodeId, Incarnation> selected = new TreeMap<>();
        standbys.stream().filter(counts).forEach(standby -> selected.put(standby.node(), standby.incarnation()));
        return selected;
    }
}
