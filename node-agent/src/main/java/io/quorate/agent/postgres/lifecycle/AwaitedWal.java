package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects a WAL segment that a starting server needs but does not have. Behind the fence the server has no upstream to
 * fetch it from, and would wait forever. The title of the startup process names the segment while it is neither in the
 * archive nor in pg_wal. During normal replay, the title shows "recovering" and a changing segment instead. If the
 * segment exists but its WAL ends too early, the title shows "recovering" while the process sleeps. An instance is used
 * for one start.
 */
final class AwaitedWal {
    private static final Pattern WAITS = Pattern.compile("\\bstartup +waiting for ([0-9A-F]{24})\\b");

    /**
     * How long the server may wait for one segment. By default PostgreSQL retries after 5s
     * ({@code wal_retrieve_retry_interval}).
     */
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(12);

    /** Prevents a stall of the whole machine between two short waits from counting as one long wait. */
    private static final int MIN_SAMPLES = 10;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private static final Pattern RECOVERS = Pattern.compile("\\bstartup +recovering ([0-9A-F]{24})\\b");

    private final Supplier<Optional<String>> sampler;
    private final LongSupplier nanoTime;
    private long nextPoll;
    private long waitingSince;
    private int samples;
    private Optional<String> awaited = Optional.empty();

    AwaitedWal(ServerProcesses processes, ServerFiles files) {
        this(
                () -> processes.all().stream()
                        .flatMap(pid -> awaitedBy(pid, files).stream())
                        .findAny(),
                RunningTime::nanoTime);
    }

    AwaitedWal(Supplier<Optional<String>> sampler, LongSupplier nanoTime) {
        this.sampler = sampler;
        this.nanoTime = nanoTime;
        this.nextPoll = nanoTime.getAsLong();
    }

    /** Returns the segment that the server has been waiting for longer than the timeout, if any. */
    Optional<String> missingSegment() {
        long now = nanoTime.getAsLong();
        if (now - nextPoll < 0) {
            return Optional.empty();
        }
        nextPoll = now + POLL_INTERVAL.toNanos();
        Optional<String> segment = sampler.get();
        // The process wakes up for each retry, so a sample without a wait does not end the count.
        if (segment.isEmpty()) {
            return Optional.empty();
        }
        if (!segment.equals(awaited)) {
            awaited = segment;
            waitingSince = now;
            samples = 0;
        }
        samples++;
        return samples >= MIN_SAMPLES && now - waitingSince >= WAIT_TIMEOUT.toNanos() ? segment : Optional.empty();
    }

    private static Optional<String> awaitedBy(long pid, ServerFiles files) {
        String title = String.join(" ", ProcessStatus.argumentsOf(pid));
        Matcher recovers = RECOVERS.matcher(title);
        return recovers.find() && StartPhase.isStarting(files) && ProcessStatus.isPolling(pid)
                ? Optional.of(recovers.group(1))
                : segmentInTitle(title);
    }

    static Optional<String> segmentInTitle(String title) {
        Matcher waits = WAITS.matcher(title);
        return waits.find() ? Optional.of(waits.group(1)) : Optional.empty();
    }
}
