package io.quorate.agent.core.observation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/** Times consecutive attempts, and summarizes them as a {@link Latency}. This class is thread-safe. */
public final class LatencyMeter {
    private static final int PERIODS = 5;
    private static final long PERIOD_NANOS = Duration.ofSeconds(4).toNanos();
    private static final long RECENT_NANOS = Duration.ofSeconds(3).toNanos();

    /** Linux retransmits a lost packet after at least 200 ms. */
    private static final long LATE_MS = 190;

    /** A failure can be immediate, but counts like the timeout of a status report. */
    private static final long FAILURE_MS = 1000;

    /** No distance between two voters explains a longer round trip. */
    private static final long MAX_DISTANCE_MS = 400;

    private static final long VERY_SLOW_MS = 500;
    /** One or two slow attempts can be a frozen file system or a disk that hung for a while. */
    private static final int MIN_VERY_SLOW_ATTEMPTS = 3;

    private static final long STILL_COMPLETING_NANOS = Duration.ofSeconds(10).toNanos();

    private final long maxBaselineMs;
    private final Deque<Attempt> attempts = new ArrayDeque<>();
    private OptionalLong begunAt = OptionalLong.empty();
    private long baselineMs;
    private int verySlowAttempts;
    private long verySlowSince;

    private record Attempt(long begin, long end, long millis) {}

    private LatencyMeter(long maxBaselineMs) {
        this.maxBaselineMs = maxBaselineMs;
        this.baselineMs = maxBaselineMs;
    }

    public static LatencyMeter ofDisk() {
        return new LatencyMeter(0);
    }

    /** Returns a meter that subtracts the shortest round trip since its last reset. */
    public static LatencyMeter ofLink() {
        return new LatencyMeter(MAX_DISTANCE_MS);
    }

    public synchronized void begin(long nanos) {
        boolean hasPaused = attempts.isEmpty() || nanos - attempts.getLast().end() >= STILL_COMPLETING_NANOS;
        verySlowAttempts = hasPaused ? 0 : verySlowAttempts;
        begunAt = OptionalLong.of(nanos);
    }

    /** Ends the current attempt, if there is one. */
    public synchronized void end(long nanos, boolean succeeded) {
        begunAt.ifPresent(begin -> {
            long millis = Math.max(Duration.ofNanos(nanos - begin).toMillis(), succeeded ? 0 : baselineMs + FAILURE_MS);
            baselineMs = Math.min(baselineMs, millis);
            attempts.add(new Attempt(begin, nanos, millis));
            verySlowSince = verySlowAttempts == 0 ? begin : verySlowSince;
            verySlowAttempts = succeeded && millis >= VERY_SLOW_MS ? verySlowAttempts + 1 : 0;
        });
        begunAt = OptionalLong.empty();
        expire(nanos);
    }

    public synchronized void reset() {
        attempts.clear();
        begunAt = OptionalLong.empty();
        baselineMs = maxBaselineMs;
    }

    /** Returns true if all attempts of at least 20 s have completed, each after half a second or more, and the last one is recent. */
    public synchronized boolean completesSlowly(long nanos) {
        return !attempts.isEmpty()
                && verySlowAttempts >= MIN_VERY_SLOW_ATTEMPTS
                && attempts.getLast().end() - verySlowSince >= SampleWindow.LENGTH.toNanos()
                && nanos - attempts.getLast().end() < STILL_COMPLETING_NANOS;
    }

    /** Returns the summary, or empty without a recent attempt. An attempt counts in every period that it touches. */
    public synchronized Optional<Latency> read(long nanos) {
        expire(nanos);
        List<Attempt> all = new ArrayList<>(attempts);
        begunAt.ifPresent(begin -> {
            long age = Duration.ofNanos(nanos - begin).toMillis();
            all.add(new Attempt(
                    begin,
                    nanos,
                    Math.max(age, attempts.isEmpty() ? 0 : attempts.getLast().millis())));
        });
        int[] means = IntStream.range(0, PERIODS)
                .flatMap(period -> meanUntil(all, nanos - period * PERIOD_NANOS))
                .sorted()
                .toArray();
        if (means.length == 0) {
            return Optional.empty();
        }
        int latest = excess(all.getLast());
        return Optional.of(new Latency(
                means.length < PERIODS - 1 ? 0 : means[means.length - (PERIODS - 1)],
                means[means.length / 2],
                all.stream()
                        .filter(each -> nanos - each.end() < RECENT_NANOS)
                        .mapToInt(this::excess)
                        .reduce(latest, Math::max),
                latest,
                (int) (100
                        * all.stream().filter(each -> excess(each) >= LATE_MS).count()
                        / all.size())));
    }

    private IntStream meanUntil(List<Attempt> all, long end) {
        long sum = 0;
        int count = 0;
        for (Attempt attempt : all) {
            if (end - attempt.begin() >= 0 && end - attempt.end() < PERIOD_NANOS) {
                sum += excess(attempt);
                count++;
            }
        }
        return count == 0 ? IntStream.empty() : IntStream.of((int) (sum / count));
    }

    private int excess(Attempt attempt) {
        return (int) Math.min(Integer.MAX_VALUE, Math.max(0, attempt.millis() - baselineMs));
    }

    private void expire(long nanos) {
        attempts.removeIf(attempt -> nanos - attempt.end() >= PERIODS * PERIOD_NANOS);
    }
}
