package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.LeaseArithmetic;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The inputs and results of the lease calculation on one node, for operators to inspect.
 *
 * @param margin the margin that the node uses: the recorded one, or more if its guard needs more
 * @param stopTime the assumed time that its guard needs, from the deadline until the last process has exited
 * @param slowestMeasurement the slowest of the recent measurements of the guard; empty before the first one
 * @param measurements the number of those measurements
 * @param minDuration the minimum lease duration for that margin
 * @param lastRoundTrip the time from sending the last renewal until it was known to be applied; empty if none was sent
 * @param worstRoundTrip the longest of the last 100 round trips
 * @param driftBoundMillionths the assumed maximum difference between the rates of two clocks, in parts per million
 * @param notElectable why the node cannot safely hold the lease; empty if it can
 * @param longestRenewalDelay the longest time from when a renewal was due until one was confirmed, within a day
 */
public record LeaseReport(
        Duration margin,
        Duration stopTime,
        Duration stopTimeFloor,
        Optional<Duration> slowestMeasurement,
        int measurements,
        Duration minDuration,
        Optional<Duration> lastRoundTrip,
        Optional<Duration> worstRoundTrip,
        int driftBoundMillionths,
        Optional<String> notElectable,
        Optional<Duration> longestRenewalDelay) {
    /** Returns the shortest lease with which this node could be the primary under another policy. */
    public Duration minDurationUnder(ClusterSettings settings) {
        Duration needed = LeaseArithmetic.minimumMargin(
                settings.leaseDuration(), LeaseArithmetic.assumedStopTime(stopTimeFloor, slowestMeasurement));
        return LeaseArithmetic.minimumDuration(
                Collections.max(List.of(needed, settings.leaseMargin())), settings.renewalInterval());
    }
}
