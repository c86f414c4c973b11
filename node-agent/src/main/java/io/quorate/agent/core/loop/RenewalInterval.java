package io.quorate.agent.core.loop;

import io.quorate.consensus.model.ClusterSettings;
import java.time.Duration;
import java.util.Optional;

/**
 * Determines the time between two renewals while the policy changes. A new interval can be longer than the rest of the
 * old lease, so it applies only after a renewal under the new policy has been confirmed. Confined to the loop thread.
 */
final class RenewalInterval {
    /** Leaves time for several attempts within the shortest lease that any policy allows. */
    private static final Duration UNTIL_CONFIRMED = Duration.ofSeconds(1);

    private Optional<ClusterSettings> lastUsed = Optional.empty();

    /** The number of the first renewal in the current series of renewals under the same policy. */
    private long firstOfSeries;

    private long lastConfirmed;

    /** Records the policy of the renewal with the given number, before that renewal can shorten the deadline. */
    void sending(long number, ClusterSettings settings) {
        if (!lastUsed.equals(Optional.of(settings))) {
            lastUsed = Optional.of(settings);
            firstOfSeries = number;
        }
    }

    /** Records that the guard and the clock have the deadline of the renewal with the given number. */
    void confirmed(long number) {
        lastConfirmed = Math.max(lastConfirmed, number);
    }

    boolean isConfirmedUnder(ClusterSettings settings) {
        return lastConfirmed >= firstOfSeries && lastUsed.equals(Optional.of(settings));
    }

    Duration under(ClusterSettings settings) {
        Duration desired = settings.renewalInterval();
        return isConfirmedUnder(settings) || desired.compareTo(UNTIL_CONFIRMED) < 0 ? desired : UNTIL_CONFIRMED;
    }
}
