package io.quorate.agent.core.loop.eager;

import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.Optional;

/**
 * Computes how long the lease holder may be silent before it is suspected. The timeout backs off, so that a flapping
 * network does not start a new epoch each time or stop the standbys' WAL receivers every second.
 */
final class SuspicionTimeout {
    static final Duration MINIMUM = Duration.ofSeconds(1);

    /** After more consecutive false alarms than this, only the expiry of the lease can start a failover. */
    private static final int MAX_DOUBLINGS = 2;

    private static final Duration FALSE_ALARM_RESET_TIME = Duration.ofMinutes(5);
    private static final Duration AFTER_GRANT = Duration.ofSeconds(30);

    private Optional<Lease> suspected = Optional.empty();
    private int falseAlarms;
    private long lastAlarm;

    /**
     * Returns the current timeout, or empty if this lease must expire normally. Must be called in every loop iteration.
     */
    Optional<Duration> currentTimeout(ClusterState state, long now) {
        Optional<Lease> held = state.lease();
        boolean isRenewed = suspected
                .flatMap(before -> held.filter(
                        lease -> lease.epoch().equals(before.epoch()) && lease.renewals() > before.renewals()))
                .isPresent();
        suspected = held.filter(Lease::isSuspected);
        if (isRenewed) {
            falseAlarms++;
            lastAlarm = now;
        } else if (now - lastAlarm > FALSE_ALARM_RESET_TIME.toNanos()) {
            falseAlarms = 0;
        }
        return held.filter(lease -> falseAlarms <= MAX_DOUBLINGS && !isRecentlyGranted(lease, state.settings()))
                .map(lease -> MINIMUM.multipliedBy(1L << falseAlarms));
    }

    /**
     * Returns true if the lease was granted recently, after its predecessor was suspected. The age is measured in
     * renewals, which every coordinator knows.
     */
    static boolean isRecentlyGranted(Lease lease, ClusterSettings settings) {
        return lease.predecessor().filter(Vacancy::wasSuspected).isPresent()
                && settings.renewalInterval().multipliedBy(lease.renewals()).compareTo(AFTER_GRANT) < 0;
    }
}
