package io.quorate.agent.core.fencing;

import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.LeaseArithmetic;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Computes the lease margin of this node: the configured margin, or a larger one if the guard needs more time than that
 * covers. This class is thread-safe and lock-free, but only one thread may record round trips.
 */
public final class LeaseMargin {
    private static final int KEPT_ROUND_TRIPS = 100;

    /** Bounds how much longer a failover can take because of {@link #extension}. */
    private static final Duration MAX_EXTENSION = Duration.ofMinutes(1);

    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final int MILLION = 1_000_000;

    private final Supplier<GuardStopTime> stopTime;
    private final RenewalDelays delays = new RenewalDelays();

    /** The recent round-trip times of renewals, oldest first. The list is replaced as a whole. */
    private volatile List<Duration> roundTrips = List.of();

    /** Caches the last report, which is requested several times in every loop iteration. */
    private volatile Optional<CachedReport> reported = Optional.empty();

    private record CachedReport(
            ClusterSettings settings, GuardStopTime stopTime, List<Duration> roundTrips, LeaseReport report) {
        // The compared values are immutable, and comparing their contents would cost as much as the cache saves.
        @SuppressWarnings("ReferenceEquality")
        boolean matches(ClusterSettings otherSettings, GuardStopTime otherTime, List<Duration> otherTrips) {
            return roundTrips == otherTrips && stopTime.equals(otherTime) && settings.equals(otherSettings);
        }
    }

    /**
     * Creates the margin calculator.
     *
     * @param stopTime supplies the current stop time of the guard, without blocking
     */
    public LeaseMargin(Supplier<GuardStopTime> stopTime) {
        this.stopTime = stopTime;
    }

    /**
     * Returns the larger of the recorded margin and the margin that the guard needs. The floor applies until the first
     * measurement, so a renewal never waits for one, and an adopted deadline stays unchanged.
     */
    public Duration effective(Duration duration, Duration recorded) {
        Duration needed = LeaseArithmetic.minimumMargin(duration, stopTime.get().assumed());
        return needed.compareTo(recorded) > 0 ? needed : recorded;
    }

    /**
     * Returns by how much this node lengthens both its lease and its margin, because fencing its server could take longer than the margin.
     * The server may then write for as long as usual after a renewal, and the other nodes wait longer before they replace it. The result
     * is in whole seconds, so that it changes rarely.
     */
    public Duration extension(ClusterSettings settings) {
        Duration usual = settings.leaseDuration();
        Duration needed = LeaseArithmetic.minimumMargin(
                usual.plus(MAX_EXTENSION), stopTime.get().serverEstimate());
        Duration missing = needed.minus(effective(usual, settings.leaseMargin()));
        if (missing.isNegative()
                || stopTime.get().serverEstimate().compareTo(stopTime.get().assumed()) <= 0) {
            return Duration.ZERO;
        }
        Duration rounded =
                Duration.ofSeconds(missing.plusNanos(NANOS_PER_SECOND - 1).toSeconds());
        return rounded.compareTo(MAX_EXTENSION) < 0 ? rounded : MAX_EXTENSION;
    }

    /** Returns the margin for a renewal of this duration. It includes the extension as far as the duration does. */
    public Duration forRenewal(Duration duration, ClusterSettings settings) {
        Duration surplus = duration.minus(settings.leaseDuration());
        Duration extension = extension(settings);
        Duration covered = surplus.compareTo(extension) < 0 ? surplus : extension;
        return effective(duration, settings.leaseMargin()).plus(covered.isNegative() ? Duration.ZERO : covered);
    }

    /**
     * Returns the reason why this node must not become the primary, if any: its guard is too slow for the lease
     * duration, or has not been measured.
     */
    public Optional<String> notElectableReason(ClusterSettings settings) {
        GuardStopTime known = stopTime.get();
        if (!known.isMeasured()) {
            return Optional.of(known.failure()
                    .map(reason -> "the guard's stop time " + LegacyText.NOT_TESTED + reason)
                    .orElse("the guard's stop time has not been measured yet"));
        }
        Duration margin = effective(settings.leaseDuration(), settings.leaseMargin());
        Duration least = LeaseArithmetic.minimumDuration(margin, settings.renewalInterval());
        if (settings.leaseDuration().compareTo(least) >= 0) {
            return Optional.empty();
        }
        return Optional.of("the guard needs up to " + known.assumed().toMillis()
                + " ms to kill PostgreSQL, which requires a lease duration of " + least.toMillis() + " ms instead of "
                + settings.leaseDuration().toMillis() + " ms");
    }

    /** Records the time from sending a renewal until it was applied. Only one thread may call this method. */
    public void recordRoundTrip(Duration roundTrip) {
        List<Duration> before = roundTrips;
        int surplus = Math.max(0, before.size() + 1 - KEPT_ROUND_TRIPS);
        roundTrips = Stream.concat(before.stream().skip(surplus), Stream.of(roundTrip))
                .toList();
    }

    /** Records the time from when a renewal was due until one was confirmed. Only one thread may call this method. */
    public void recordDelay(long nowNanos, Duration delay) {
        delays.record(nowNanos, delay);
        reported = Optional.empty();
    }

    /** Returns the inputs and the results of the lease calculation on this node. */
    public LeaseReport report(ClusterSettings settings) {
        GuardStopTime known = stopTime.get();
        List<Duration> trips = roundTrips;
        Optional<CachedReport> last = reported.filter(before -> before.matches(settings, known, trips));
        if (last.isPresent()) {
            return last.get().report();
        }
        LeaseReport report = report(settings, known, trips);
        reported = Optional.of(new CachedReport(settings, known, trips, report));
        return report;
    }

    private LeaseReport report(ClusterSettings settings, GuardStopTime known, List<Duration> trips) {
        Duration margin = effective(settings.leaseDuration(), settings.leaseMargin());
        return new LeaseReport(
                margin.plus(extension(settings)),
                Collections.max(List.of(known.assumed(), known.serverEstimate())),
                known.floor(),
                known.worst(),
                known.runs().size(),
                LeaseArithmetic.minimumDuration(margin, settings.renewalInterval()),
                trips.isEmpty() ? Optional.empty() : Optional.of(trips.getLast()),
                trips.stream().max(Duration::compareTo),
                (int) Math.round(LeaseArithmetic.DRIFT_BOUND * MILLION),
                notElectableReason(settings),
                delays.longest());
    }
}
