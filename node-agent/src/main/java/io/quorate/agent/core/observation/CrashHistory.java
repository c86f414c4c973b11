package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import java.time.Duration;
import java.util.Optional;

/**
 * Records the events that decide whether a crashed primary is restarted in place. It is immutable, and covers one
 * epoch. It is kept in memory only: a restarted agent knows of no earlier crash or failover.
 *
 * <p>All times are readings of the agent's monotonic clock.
 *
 * @param now the time at which the methods of this record are evaluated
 * @param failoverAt when this node was promoted by a failover; empty if it became primary in another way
 * @param restarts the current series of restarts; empty once the server has run stably
 * @param servingSince when the server first accepted client connections after its last restart in place
 * @param isRestarting whether a restart in place has been chosen over a failover, and the server has not been promoted
 *     yet
 * @param wasKilled whether the server was killed by the agent or lost its lease since its last promotion, so that its
 *     exit is not a crash
 */
public record CrashHistory(
        CrashPolicy policy,
        Epoch epoch,
        Duration now,
        Optional<Duration> failoverAt,
        Optional<Restarts> restarts,
        Optional<Duration> servingSince,
        boolean isRestarting,
        boolean wasKilled) {

    /**
     * A restart has succeeded when the server has served clients for this long, and for as long as the restart took. Otherwise a server
     * that crashes after every start would never be replaced.
     */
    public static final Duration STABLE_UPTIME = Duration.ofSeconds(10);

    /** The promotion that follows crash recovery gets this long before the restart counts as stalled. */
    private static final Duration AFTER_RECOVERY = Duration.ofSeconds(10);

    /**
     * A series of restarts in place.
     *
     * @param firstAt when the first restart began
     * @param lastAt when the latest restart began
     * @param advancedAt when its crash recovery last made progress
     */
    public record Restarts(Duration firstAt, Duration lastAt, Optional<Duration> advancedAt) {}

    /** Returns the history of an agent that has just started. */
    public static CrashHistory empty(CrashPolicy policy) {
        return begin(policy, Epoch.NONE, Duration.ZERO, Optional.empty());
    }

    private static CrashHistory begin(CrashPolicy policy, Epoch epoch, Duration now, Optional<Duration> failoverAt) {
        return new CrashHistory(policy, epoch, now, failoverAt, Optional.empty(), Optional.empty(), false, false);
    }

    /** Returns the same events as seen at a later time. */
    public CrashHistory at(Duration time) {
        return new CrashHistory(policy, epoch, time, failoverAt, restarts, servingSince, isRestarting, wasKilled);
    }

    /** Returns the history for the given epoch, discarding the events of earlier epochs. */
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
        return new CrashHistory(policy, epoch, now, failover, restarts, servingSince, isRestarting, false);
    }

    /** Records that the server runs as a primary now. */
    public CrashHistory runningAsPrimary(boolean acceptsClients) {
        Optional<Duration> since = acceptsClients ? servingSince.or(() -> Optional.of(now)) : servingSince;
        Optional<Restarts> unsettled = restarts.filter(series -> since.filter(
                        time -> hasPassed(time, STABLE_UPTIME) && hasPassed(time, time.minus(series.lastAt())))
                .isEmpty());
        return new CrashHistory(policy, epoch, now, failoverAt, unsettled, since, false, wasKilled);
    }

    /** Records that a restart in place was chosen although a standby could have taken over. */
    public CrashHistory restarting() {
        Restarts series = new Restarts(restarts.map(Restarts::firstAt).orElse(now), now, Optional.empty());
        return new CrashHistory(policy, epoch, now, failoverAt, Optional.of(series), Optional.empty(), true, wasKilled);
    }

    /** Records that crash recovery makes progress now. */
    public CrashHistory recovering() {
        Optional<Restarts> advanced =
                restarts.map(series -> new Restarts(series.firstAt(), series.lastAt(), Optional.of(now)));
        return new CrashHistory(policy, epoch, now, failoverAt, advanced, servingSince, isRestarting, wasKilled);
    }

    /** Returns whether the crash recovery of the latest restart has made progress recently. */
    public boolean isRecoveryAdvancing() {
        return restarts.flatMap(Restarts::advancedAt)
                .filter(time -> !hasPassed(time, AFTER_RECOVERY))
                .isPresent();
    }

    /** Records that the agent or a guard kills the server. */
    public CrashHistory killed() {
        return new CrashHistory(policy, epoch, now, failoverAt, restarts, servingSince, isRestarting, true);
    }

    /** Returns whether the failover to this node was less than {@code primary_crash.min_failover_interval} ago. */
    public boolean isFailoverRecent() {
        return failoverAt
                .filter(time -> !hasPassed(time, policy.minFailoverInterval()))
                .isPresent();
    }

    /** Returns whether restarts in place have not produced a stable primary within {@code primary_crash.restart_timeout}. */
    public boolean isRestartOverdue() {
        return restarts.map(Restarts::firstAt)
                .filter(time -> hasPassed(time, policy.restartTimeout()))
                .isPresent();
    }

    private boolean hasPassed(Duration start, Duration length) {
        return now.minus(start).compareTo(length) >= 0;
    }

    public CrashHistory withPolicy(CrashPolicy next) {
        return new CrashHistory(next, epoch, now, failoverAt, restarts, servingSince, isRestarting, wasKilled);
    }
}
