package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.ProcessWork;
import io.quorate.agent.os.Progress;
import io.quorate.agent.os.RunningTime;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Limits how long an operation may continue, in {@link RunningTime}. A deadline is either fixed ({@link #in}) or is extended for as long as the
 * operation makes progress ({@link #afterStall}). Thread-safe.
 */
public final class Deadline {
    private static final Duration DEFAULT_INTERVAL = Duration.ofMillis(500);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);

    private final Duration length;
    private final Optional<Progress> progress;
    private final Consumer<ProcessHandle> onProgramStart;
    private final Optional<Deadline> parent;
    private volatile long endNanos;
    private long nextMeasurementNanos;
    private Optional<?> lastValue = Optional.empty();

    private Deadline(
            Duration length,
            Optional<Progress> progress,
            Consumer<ProcessHandle> onProgramStart,
            Optional<Deadline> parent) {
        this.parent = parent;
        this.onProgramStart = onProgramStart;
        this.length = length;
        this.progress = progress;
        this.nextMeasurementNanos = RunningTime.nanoTime();
        this.endNanos = nextMeasurementNanos + length.toNanos();
    }

    public static Deadline in(Duration duration) {
        return new Deadline(duration, Optional.empty(), started -> {}, Optional.empty());
    }

    /**
     * Returns a deadline that passes when the measured value has not changed for the given time. The value is measured, at most twice a second,
     * by whichever thread asks for the remaining time, so a caller must poll the deadline instead of sleeping for all of {@link #remaining}.
     * {@link #await}, {@link PostgresPrograms} and {@code ServerSession.executeLong} do that.
     */
    public static Deadline afterStall(Duration limit, Progress progress) {
        return new Deadline(limit, Optional.of(progress), started -> {}, Optional.empty());
    }

    /**
     * Returns a new deadline of the same length that starts now and is also extended by the given progress. That progress extends this deadline
     * too, so the steps after a long one still have their time.
     */
    public Deadline extendedBy(Progress more) {
        Progress combined = progress.map(own -> own.or(more)).orElse(more);
        return new Deadline(length, Optional.of(combined), onProgramStart, Optional.of(this));
    }

    /** Returns a fixed deadline of the same length that starts now. */
    public Deadline restarted() {
        return in(length);
    }

    /**
     * Returns a deadline for an operation that mainly runs programs. It passes when the program that {@link PostgresPrograms} runs with it, and
     * all processes that this program has started, have done no work for the given time: see {@link ProcessWork}.
     */
    public static Deadline afterIdleProgram(Duration limit) {
        return afterIdleProgram(limit, started -> {});
    }

    /** Works like {@link #afterIdleProgram(Duration)}, and passes each program to the listener when it has started. */
    public static Deadline afterIdleProgram(Duration limit, Consumer<ProcessHandle> listener) {
        AtomicReference<Optional<ProcessHandle>> program = new AtomicReference<>(Optional.empty());
        Progress work = new ProcessWork(() ->
                Objects.requireNonNull(program.get()).map(ProcessWork::treeOf).orElse(List.of()));
        return new Deadline(
                limit,
                Optional.of(work),
                listener.andThen(started -> program.set(Optional.of(started))),
                Optional.empty());
    }

    /**
     * Returns a deadline for one step that measures the same progress, but tolerates its absence for another time. Call {@link #noteProgress}
     * after the step. A fixed deadline limits the total time, and is returned unchanged.
     */
    public Deadline withStallLimit(Duration limit) {
        return isFixed() ? this : new Deadline(limit, progress, onProgramStart, Optional.empty());
    }

    /** Counts a completed step as progress. This has no effect on a fixed deadline. */
    public void noteProgress() {
        if (!isFixed()) {
            extendTo(RunningTime.nanoTime() + length.toNanos());
        }
    }

    public boolean isFixed() {
        return progress.isEmpty();
    }

    /** Returns the total time of a fixed deadline, and otherwise the time for which there may be no progress. */
    public Duration length() {
        return length;
    }

    /** Applies this deadline to a program that has just started. */
    Supplier<Duration> limit(ProcessHandle program) {
        onProgramStart.accept(program);
        return this::remaining;
    }

    /** Returns the time that is left if there is no further progress; zero when the deadline has passed. */
    public Duration remaining() {
        progress.ifPresent(this::measure);
        return Duration.ofNanos(Math.max(0, endNanos - RunningTime.nanoTime()));
    }

    private synchronized void measure(Progress measured) {
        if (RunningTime.nanoTime() - nextMeasurementNanos < 0) {
            return;
        }
        Optional<?> value = measured.measure();
        long now = RunningTime.nanoTime();
        nextMeasurementNanos = now + measurementIntervalNanos();
        if (value.isPresent() && !value.equals(lastValue)) {
            lastValue = value;
            extendTo(now + length.toNanos());
        }
    }

    private void extendTo(long end) {
        endNanos = end;
        parent.ifPresent(outer -> outer.extendTo(end));
    }

    /** A measurement may scan {@code /proc}, so long limits are measured less often. */
    private long measurementIntervalNanos() {
        long usual = Math.min(DEFAULT_INTERVAL.toNanos(), length.toNanos() / 10);
        return Math.max(usual, Math.min(MAX_INTERVAL.toNanos(), length.toNanos() / 600));
    }

    public boolean hasPassed() {
        return remaining().isZero();
    }

    /** Returns a fixed deadline that is the earlier of this one, as it is now, and the given limit from now. */
    public Deadline atMost(Duration limit) {
        Duration left = remaining();
        return in(left.compareTo(limit) <= 0 ? left : limit);
    }

    /** Describes a deadline that has passed, for the end of a message: "within 30 s" or "and made no progress for 30 s". */
    public String describe() {
        return (progress.isPresent() ? "and made no progress for " : "within ") + length.toSeconds() + " s";
    }

    /**
     * Returns the remaining time in whole seconds, rounded up and at least 1. This is the unit of pgjdbc's timeouts,
     * where 0 would mean no timeout.
     */
    public int remainingSeconds() {
        return (int) Math.max(
                1, Math.min(Integer.MAX_VALUE, remaining().plusMillis(999).toSeconds()));
    }

    /** Waits for a result. A plain timed wait would also expire during a stall of the agent. */
    public <T> T await(Future<T> result) throws InterruptedException, ExecutionException, TimeoutException {
        while (true) {
            try {
                return result.get(remaining().plusMillis(hasPassed() ? 0 : 1).toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException late) {
                if (hasPassed()) {
                    throw late;
                }
            }
        }
    }

    /** Polls the condition until it holds, and fails if the deadline passes first. */
    public <E extends Exception> void await(String what, Duration interval, Condition<E> condition)
            throws E, OperationFailed, InterruptedException {
        if (!poll(interval, condition)) {
            throw new OperationFailed("timed out while waiting " + what);
        }
    }

    /** Polls the condition until it holds. Returns false if the deadline passes first. */
    public <E extends Exception> boolean poll(Duration interval, Condition<E> condition)
            throws E, InterruptedException {
        while (!condition.holds()) {
            if (hasPassed()) {
                return false;
            }
            Thread.sleep(Math.max(1, Math.min(interval.toMillis(), remaining().toMillis())));
        }
        return true;
    }

    /** A condition that {@link #poll} checks, and the exception with which a check can fail. */
    @FunctionalInterface
    public interface Condition<E extends Exception> {
        boolean holds() throws E, InterruptedException;
    }
}
