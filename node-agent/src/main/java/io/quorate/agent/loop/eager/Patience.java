package io.quorate.agent.loop.eager;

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
final class Patience {
    static final Duration SHORTEST = Duration.ofSeconds(1);

    /** After more consecutive false alarms than this, only the expiry of the lease can start a failover. */
    private static final int MOST_DOUBLINGS = 2;

    private static final Duration FORGIVEN = Duration.ofMinutes(5);
    private static final Duration AFTER_GRANT = Duration.ofSeconds(30);

    private Optional<Lease> doubted = Optional.empty();
    private int falseAlarms;
    private long lastAlarm;

    /**
     * Returns the current timeout, or empty if this lease must expire normally. Must be called in every loop iteration.
     */
    Optional<Duration> of(ClusterState state, long now) {
        Optional<Lease> held = state.lease();
        boolean isRenewed = doubted.flatMap(before -> held.filter(
                        lease -> lease.epoch().equals(before.epoch()) && lease.renewals() > before.renewals()))
                .isPresent();
        doubted = held.filter(Lease::isDoubted);
        if (isRenewed) {
            falseAlarms++;
            lastAlarm = now;
        } else if (now - lastAlarm > FORGIVEN.toNanos()) {
            falseAlarms = 0;
        }
        return held.filter(lease -> falseAlarms <= MOST_DOUBLINGS && !isYoung(lease, state.settings()))
                .map(lease -> SHORTEST.multipliedBy(1L << falseAlarms));
    }

    /**
     * Returns true if the lease was granted recently, after its predecessor was suspected. The age is measured in
     * renewals, which every coordinator knows.
     */
    static boolean isYoung(Lease lease, ClusterSettings settings) {
        return lease.predecessor().filter(Vacancy::wasDoubted).isPresent()
                && settings.renewalInterval().multipliedBy(lease.renewals()).compareTo(AFTER_GRANT) < 0;
    }
}
