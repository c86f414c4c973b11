package io.quorate.agent.observation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import java.time.Duration;
import java.util.Optional;

/**
 * Records the events that decide whether a crashed primary is restarted in place. It is immutable, and covers one epoch. It is kept in memory
 * only: a restarted agent knows of no earlier crash or failover.
 *
 * <p>All times are readings of the agent's monotonic clock.
 *
 * @param now the time for which the questions of this record are answered
 * @param failoverAt when this node was promoted by a failover; empty if it became primary in another way
 * @param firstRestartAt when the first of the current series of restarts began; empty once the server has run for {@link #STABLE_UPTIME}
 * @param primarySince when the server was first seen as a primary after its last restart in place
 * @param isRestarting a restart in place has been chosen over a failover, and the server has not been promoted yet
 * @param wasKilled the server was killed by the agent or lost its lease since its last promotion, so its exit is not a crash
 */
public record CrashHistory(
        CrashPolicy policy,
        Epoch epoch,
        Duration now,
        Optional<Duration> failoverAt,
        Optional<Duration> firstRestartAt,
        Optional<Duration> primarySince,
        boolean isRestarting,
        boolean wasKilled) {

    /** A restart has succeeded when the server has run for this long. Otherwise a server that crashes after every start would never be replaced. */
    public static final Duration STABLE_UPTIME = Duration.ofSeconds(10);

    /** Returns the history of an agent that has just started. */
    public static CrashHistory empty(CrashPolicy policy) {
        return begin(policy, Epoch.NONE, Duration.ZERO, Optional.empty());
    }

    private static CrashHistory begin(CrashPolicy policy, Epoch epoch, Duration now, Optional<Duration> failoverAt) {
        return new CrashHistory(policy, epoch, now, failoverAt, Optional.empty(), Optional.empty(), false, false);
    }

    /** Returns the same events as seen at a later time. */
    public CrashHistory at(Duration time) {
        return new CrashHistory(policy, epoch, time, failoverAt, firstRestartAt, primarySince, isRestarting, wasKilled);
    }

    /** Forgets the events of earlier epochs. */
    public CrashHistory in(Epoch current) {
        return current.equals(epoch) ? this : begin(policy, current, now, Optional.empty());
    }

    /**
     * Records that the server is being promoted.
     *
     * @param isFirst no promotion is recorded for this lease yet
     */
    public CrashHistory promoting(Lease lease, boolean isFirst) {
        boolean isFailover = isFirst
                && lease.predecessor()
                        .filter(previous -> !previous.lastHolder().equals(lease.holder()))
                        .filter(previous -> !previous.successor().equals(Optional.of(lease.holder())))
                        .isPresent();
        Optional<Duration> failover = isFailover ? Optional.of(now) : failoverAt;
        return new CrashHistory(policy, epoch, now, failover, firstRestartAt, primarySince, isRestarting, false);
    }

    /** Records that the server runs as a primary now. */
    public CrashHistory runningAsPrimary() {
        Duration since = primarySince.orElse(now);
        Optional<Duration> first = hasPassed(since, STABLE_UPTIME) ? Optional.empty() : firstRestartAt;
        return new CrashHistory(policy, epoch, now, failoverAt, first, Optional.of(since), false, wasKilled);
    }

    /** Records that a restart in place was chosen although a standby could have taken over. */
    public CrashHistory restarting() {
        Optional<Duration> first = firstRestartAt.or(() -> Optional.of(now));
        return new CrashHistory(policy, epoch, now, failoverAt, first, Optional.empty(), true, wasKilled);
    }

    /** Records that the agent or a guard kills the server. */
    public CrashHistory killed() {
        return new CrashHistory(policy, epoch, now, failoverAt, firstRestartAt, primarySince, isRestarting, true);
    }

    /** Returns whether the failover to this node was less than {@code primary_crash.min_failover_interval} ago. */
    public boolean isFailoverRecent() {
        return failoverAt
                .filter(time -> !hasPassed(time, policy.minFailoverInterval()))
                .isPresent();
    }

    /** Returns whether restarts in place have not produced a stable primary within {@code primary_crash.restart_timeout}. */
    public boolean isRestartOverdue() {
        return firstRestartAt
                .filter(time -> hasPassed(time, policy.restartTimeout()))
                .isPresent();
    }

    private boolean hasPassed(Duration start, Duration length) {
        return now.minus(start).compareTo(length) >= 0;
    }
}
