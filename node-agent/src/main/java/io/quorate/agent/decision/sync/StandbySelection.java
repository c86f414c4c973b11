package io.quorate.agent.decision.sync;

import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Collection;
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
    public static final Duration LONGEST_ABSENCE = Duration.ofSeconds(2);

    /**
     * How long the flush position of a synchronous standby may stall. This exceeds the slowest disk flush that is worth
     * waiting for.
     */
    public static final Duration LONGEST_STALL = Duration.ofSeconds(5);

    /**
     * Replaces both limits while the primary itself causes the delay: its WAL senders wait for CPU time, and new
     * connections are slow. Removing the standby would only leave the commits without a second copy.
     */
    public static final Duration LONGEST_WAIT_FOR_SLOW_PRIMARY = Duration.ofMinutes(1);

    /**
     * How long a standby must stay caught up before it is added, so that a flapping standby does not change the set
     * each time.
     */
    public static final Duration PROBATION = Duration.ofSeconds(1);

    /**
     * How long a newly promoted or restarted primary waits for the expected standbys before it continues without them.
     */
    public static final Duration LONGEST_GATHERING = Duration.ofSeconds(2);

    /**
     * The maximum lag of a standby that counts as caught up: one WAL segment. A commit waits only briefly for such a
     * standby.
     */
    public static final long CLOSE_BYTES = 16L << 20;

    private StandbySelection() {}

    /**
     * Returns the desired synchronous standbys for an established epoch. A synchronous standby stays until it
     * disconnects or stalls, and another standby is added after its probation period. Standbys on which no election
     * could rely are used only if there are too few others, because any copy is better than none.
     */
    public static Map<NodeId, Incarnation> standing(Collection<SeenStandby> seen, int acknowledgements) {
        Predicate<SeenStandby> counts = standby -> standby.isCounted() ? holdsOn(standby) : isReady(standby);
        Map<NodeId, Incarnation> able = select(seen, counts.and(SeenStandby::couldPromise));
        return able.size() >= acknowledgements ? able : select(seen, counts);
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
    public static Optional<Map<NodeId, Incarnation>> gathering(
            Collection<SeenStandby> seen, Set<NodeId> expected, int acknowledgements, Duration waited) {
        Map<NodeId, Incarnation> confirmed = select(seen, StandbySelection::isConfirming);
        if (confirmed.size() >= acknowledgements) {
            return Optional.of(confirmed);
        }
        boolean waitsForMore = !confirmed.keySet().containsAll(staying(seen, expected));
        if (waitsForMore && waited.compareTo(LONGEST_GATHERING) < 0) {
            return Optional.empty();
        }
        if (!confirmed.isEmpty()) {
            return Optional.of(confirmed);
        }
        return Optional.of(select(seen, standby -> isPresent(standby) && isPositive(standby.caughtUpFor())));
    }

    private static Set<NodeId> staying(Collection<SeenStandby> seen, Set<NodeId> expected) {
        Set<NodeId> staying = new TreeSet<>(expected);
        seen.stream().filter(SeenStandby::mustLeave).map(SeenStandby::node).forEach(staying::remove);
        return staying;
    }

    private static boolean holdsOn(SeenStandby standby) {
        Duration absence = standby.waitsForSlowPrimary() ? LONGEST_WAIT_FOR_SLOW_PRIMARY : LONGEST_ABSENCE;
        Duration stall = standby.waitsForSlowPrimary() ? LONGEST_WAIT_FOR_SLOW_PRIMARY : LONGEST_STALL;
        return !standby.mustLeave()
                && standby.notConnectedFor().compareTo(absence) < 0
                && standby.notProgressingFor().compareTo(stall) < 0;
    }

    private static boolean isReady(SeenStandby standby) {
        return isPresent(standby) && standby.caughtUpFor().compareTo(PROBATION) >= 0;
    }

    private static boolean isConfirming(SeenStandby standby) {
        return isPresent(standby) && standby.hasConfirmed();
    }

    private static boolean isPresent(SeenStandby standby) {
        return standby.isConnected() && holdsOn(standby);
    }

    private static boolean isPositive(Duration duration) {
        return duration.compareTo(Duration.ZERO) > 0;
    }

    private static Map<NodeId, Incarnation> select(Collection<SeenStandby> seen, Predicate<SeenStandby> counts) {
        Map<NodeId, Incarnation> selected = new TreeMap<>();
        seen.stream().filter(counts).forEach(standby -> selected.put(standby.node(), standby.incarnation()));
        return selected;
    }
}
