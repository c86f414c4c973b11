package io.quorate.agent.core.fencing;

import io.quorate.consensus.model.LeaseArithmetic;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The measured time that the guard needs on this machine, from a deadline until the last process has exited.
 *
 * @param floor the minimum stop time to assume, however fast the measurements were
 * @param runs the durations of the most recent test runs, oldest first; empty until the first measurement has finished
 * @param failure why the last measurement failed; empty if it succeeded
 * @param serverEstimate the estimate for the running server, see {@link ServerStopTime}; the measurements use dummy processes
 */
public record GuardStopTime(Duration floor, List<Duration> runs, Optional<String> failure, Duration serverEstimate) {
    /**
     * Keeps the last three measurements of three runs each, so that a brief load peak does not affect the result
     * permanently.
     */
    static final int KEPT_RUNS = 9;

    public GuardStopTime {
        runs = List.copyOf(runs);
    }

    /** Creates a result from measurements only, without an estimate for a running server. */
    public GuardStopTime(Duration floor, List<Duration> runs, Optional<String> failure) {
        this(floor, runs, failure, Duration.ZERO);
    }

    /** Returns the initial value, before any measurement. */
    public static GuardStopTime unmeasured(Duration floor) {
        return new GuardStopTime(floor, List.of(), Optional.empty());
    }

    GuardStopTime afterMeasurement(List<Duration> newRuns) {
        List<Duration> all = Stream.concat(runs.stream(), newRuns.stream()).toList();
        List<Duration> kept = all.subList(Math.max(0, all.size() - KEPT_RUNS), all.size());
        return new GuardStopTime(floor, kept, Optional.empty(), serverEstimate);
    }

    GuardStopTime afterFailure(String reason) {
        return new GuardStopTime(floor, runs, Optional.of(reason), serverEstimate);
    }

    /** Returns a copy with the given estimate for the running server. */
    public GuardStopTime withServer(Duration estimate) {
        return new GuardStopTime(floor, runs, failure, estimate);
    }

    public boolean isMeasured() {
        return !runs.isEmpty();
    }

    /** Returns the duration of the slowest run. */
    public Optional<Duration> worst() {
        return runs.isEmpty() ? Optional.empty() : Optional.of(Collections.max(runs));
    }

    /** Returns the stop time that the lease calculation assumes: twice the slowest run, and at least the floor. */
    public Duration assumed() {
        return LeaseArithmetic.assumedStopTime(floor, worst());
    }
}
