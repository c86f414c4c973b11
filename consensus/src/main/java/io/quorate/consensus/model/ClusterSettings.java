package io.quorate.consensus.model;

import java.time.Duration;

/**
 * The lease and durability settings of the cluster. The constructor rejects lease timings that are unsafe (see
 * {@link LeaseArithmetic}).
 *
 * @param leaseDuration how long a lease lasts without a renewal
 * @param leaseMargin how long before the end of the lease the holder stops accepting writes
 * @param acknowledgements how many standbys must acknowledge a write, at least 1. The number is reduced if fewer
 *     standbys are available, unless the durability is {@link Durability#STRICT}. It has no effect with
 *     {@link Durability#ASYNC}.
 * @param maxLagOnFailoverBytes the maximum known amount of WAL that an automatic failover may lose with
 *     {@link Durability#ASYNC}
 * @param eagerFailover true if a lease holder may be suspected of having failed, and the next lease granted before the
 *     current one expires
 * @param degradedSwitchover true if a primary that stays much slower than a standby requests a switchover
 */
public record ClusterSettings(
        Duration leaseDuration,
        Duration leaseMargin,
        Duration renewalInterval,
        Durability durability,
        int acknowledgements,
        long maxLagOnFailoverBytes,
        boolean eagerFailover,
        SitePolicy sites,
        boolean degradedSwitchover) {
    public static final int MAX_ACKNOWLEDGEMENTS = 6;

    public static final ClusterSettings DEFAULT = new ClusterSettings(
            Duration.ofSeconds(6), Duration.ofSeconds(1), Duration.ofSeconds(1), Durability.QUORUM, 1, 16L << 20);

    public ClusterSettings {
        LeaseArithmetic.check(leaseDuration, leaseMargin, renewalInterval);
        if (acknowledgements < 1 || acknowledgements > MAX_ACKNOWLEDGEMENTS) {
            throw new IllegalArgumentException("invalid value \"" + acknowledgements
                    + "\" for acknowledgements: expected an integer from 1 to " + MAX_ACKNOWLEDGEMENTS);
        }
        if (maxLagOnFailoverBytes < 0) {
            throw new IllegalArgumentException("invalid value \"" + maxLagOnFailoverBytes
                    + "\" for max_lag_on_failover: expected 0 or more bytes");
        }
        if (sites.requiresRemote() && durability != Durability.STRICT) {
            throw new IllegalArgumentException(
                    "synchronous_site=require_remote lets commits wait, which requires durability=strict: change both settings together");
        }
    }

    /** Creates settings with the default policy for sites, and without switchovers away from a degraded primary. */
    public ClusterSettings(
            Duration leaseDuration,
            Duration leaseMargin,
            Duration renewalInterval,
            Durability durability,
            int acknowledgements,
            long maxLagOnFailoverBytes,
            boolean eagerFailover) {
        this(
                leaseDuration,
                leaseMargin,
                renewalInterval,
                durability,
                acknowledgements,
                maxLagOnFailoverBytes,
                eagerFailover,
                SitePolicy.DEFAULT,
                false);
    }

    /** Creates settings with eager failover disabled. */
    public ClusterSettings(
            Duration leaseDuration,
            Duration leaseMargin,
            Duration renewalInterval,
            Durability durability,
            int acknowledgements,
            long maxLagOnFailoverBytes) {
        this(leaseDuration, leaseMargin, renewalInterval, durability, acknowledgements, maxLagOnFailoverBytes, false);
    }

    public ClusterSettings withEagerFailover(boolean isOn) {
        return new ClusterSettings(
                leaseDuration,
                leaseMargin,
                renewalInterval,
                durability,
                acknowledgements,
                maxLagOnFailoverBytes,
                isOn,
                sites,
                degradedSwitchover);
    }

    public ClusterSettings withSites(SitePolicy policy) {
        return new ClusterSettings(
                leaseDuration,
                leaseMargin,
                renewalInterval,
                durability,
                acknowledgements,
                maxLagOnFailoverBytes,
                eagerFailover,
                policy,
                degradedSwitchover);
    }

    public ClusterSettings withMaxLagOnFailover(long bytes) {
        return new ClusterSettings(
                leaseDuration,
                leaseMargin,
                renewalInterval,
                durability,
                acknowledgements,
                bytes,
                eagerFailover,
                sites,
                degradedSwitchover);
    }

    public ClusterSettings withDegradedSwitchover(boolean isOn) {
        return new ClusterSettings(
                leaseDuration,
                leaseMargin,
                renewalInterval,
                durability,
                acknowledgements,
                maxLagOnFailoverBytes,
                eagerFailover,
                sites,
                isOn);
    }

    public boolean isAsync() {
        return durability == Durability.ASYNC;
    }

    /** Returns how many standbys every commit needs even if fewer are available, which is 0 unless the mode is strict. */
    public int requiredStandbys() {
        return durability == Durability.STRICT ? acknowledgements : 0;
    }
}
