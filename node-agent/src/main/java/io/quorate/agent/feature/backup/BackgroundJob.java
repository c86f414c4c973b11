package io.quorate.agent.feature.backup;

import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.common.OperationKind;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one kind of long-running work on a dedicated thread, one run at a time. After each failure, the delay before the
 * next scheduled run doubles. This class is thread-safe.
 */
final class BackgroundJob implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundJob.class);
    /** The maximum number of runs, counting the active run and those that are queued behind it. */
    private static final int MAX_RUNS = 3;
    /** How long the schedule waits after an operator has cancelled a run that is still due. */
    private static final Duration POSTPONEMENT = Duration.ofHours(1);

    private final String name;
    private final Backoff backoff;
    private final ExecutorService thread;
    private final OperationKind kind;
    private final RunningOperations operations;
    private final LongSupplier nanoTime;
    private final Runnable whenEnded;
    private int failures;
    private long failedAt;
    private Optional<String> failure = Optional.empty();
    private long postponedUntil;
    private CompletableFuture<?> lastRun = CompletableFuture.allOf();

    /**
     * The retry policy of a job.
     *
     * @param first the delay after the first failure
     * @param toleratedFailures the number of consecutive failures that do not yet raise an alarm; a run that coincides with a
     *     change of the primary fails once
     */
    record Backoff(Duration first, Duration longest, int toleratedFailures) {
        Duration after(int failures) {
            Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, Short.SIZE));
            return doubled.compareTo(longest) < 0 ? doubled : longest;
        }
    }

    @FunctionalInterface
    interface Work {
        /**
         * Performs the work.
         *
         * @return a description of what was done, for the operator; empty if there was nothing to do
         */
        Optional<String> run(Consumer<String> phases) throws IOException, InterruptedException;
    }

    /**
     * Creates an idle job.
     *
     * @param name the name of the job's thread, which is also used in messages
     */
    BackgroundJob(
            String name,
            OperationKind kind,
            RunningOperations operations,
            Backoff backoff,
            LongSupplier nanoTime,
            Runnable whenEnded) {
        this(
                name,
                kind,
                operations,
                backoff,
                nanoTime,
                whenEnded,
                Executors.newSingleThreadExecutor(DaemonThreads.named(name)));
    }

    /** Returns a job with its own failures and delays, whose runs take turns with those of this job. */
    BackgroundJob sibling() {
        return new BackgroundJob(name, kind, operations, backoff, nanoTime, whenEnded, thread);
    }

    private BackgroundJob(
            String name,
            OperationKind kind,
            RunningOperations operations,
            Backoff backoff,
            LongSupplier nanoTime,
            Runnable whenEnded,
            ExecutorService thread) {
        this.name = name;
        this.kind = kind;
        this.operations = operations;
        this.postponedUntil = nanoTime.getAsLong();
        this.backoff = backoff;
        this.nanoTime = nanoTime;
        this.whenEnded = whenEnded;
        this.thread = thread;
    }

    /**
     * Starts a scheduled run, unless another run is active, an operation conflicts with it, or a delay has not passed.
     * Returns true if the run was started.
     */
    synchronized boolean offer(Work work) {
        boolean isBackingOff = failures > 0
                && nanoTime.getAsLong() - failedAt < backoff.after(failures).toNanos();
        // The inspections of two repositories run side by side, so that one that hangs does not delay the other.
        boolean isBusy = kind == OperationKind.INSPECTION
                ? !lastRun.isDone()
                : !operations.of(kind).isEmpty();
        if (isBackingOff
                || nanoTime.getAsLong() - postponedUntil < 0
                || isBusy
                || !operations.refusals(kind).isEmpty()) {
            return false;
        }
        CompletableFuture<ActionResult<String>> _ = submit("scheduled " + kind.id(), "", work, text -> {});
        return true;
    }

    /** Queues a run that an operator requested. It starts immediately, or after the active run. */
    synchronized CompletableFuture<ActionResult<String>> submit(
            String description, String requestedBy, Work work, Consumer<String> phases) {
        int before = operations.of(kind).size();
        if (before >= MAX_RUNS) {
            return CompletableFuture.completedFuture(ActionResult.failed("a job of type \"" + name
                    + "\" is running, and " + (MAX_RUNS - 1) + " more are queued: see 'clusterctl operations'"));
        }
        if (before > 0) {
            phases.accept("waiting for the running job of type \"" + name + "\" to finish");
        }
        CompletableFuture<ActionResult<String>> run =
                operations.run(kind, description, requestedBy, phases, thread, entry -> run(work, entry));
        lastRun = run;
        return run.whenComplete((result, never) -> whenEnded.run());
    }

    private ActionResult<String> run(Work work, OperationHandle entry) {
        try {
            Optional<String> done = work.run(entry::phase);
            done.ifPresent(what -> LOG.atInfo().log(what));
            clearFailure();
            return ActionResult.done(done.orElse("nothing to do"));
        } catch (IOException | RuntimeException e) {
            return ActionResult.failed(entry.cancellation().orElseGet(() -> fail(e)));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("the agent is shutting down");
        } finally {
            if (entry.isCancelledByOperator()) {
                postpone();
            }
        }
    }

    private synchronized void postpone() {
        postponedUntil = nanoTime.getAsLong() + POSTPONEMENT.toNanos();
    }

    private synchronized String fail(Exception cause) {
        String message = cause instanceof FileSystemException || cause.getMessage() == null
                ? cause.toString()
                : cause.getMessage();
        if (!failure.equals(Optional.of(message))) {
            LOG.atWarn().setCause(cause).log("background job \"{}\" failed", name);
        }
        failures++;
        failedAt = nanoTime.getAsLong();
        failure = Optional.of(message);
        return message;
    }

    /** Clears the failure state, because the problem is resolved or another node is now responsible for the work. */
    synchronized void clearFailure() {
        failures = 0;
        failure = Optional.empty();
    }

    /** Cancels the retry delay after a failure, because the cause of the failure may be gone. */
    synchronized void retrySoon() {
        failedAt = nanoTime.getAsLong() - backoff.longest().toNanos();
    }

    /** Returns true if the last run failed. */
    synchronized boolean hasFailed() {
        return failure.isPresent();
    }

    /** Returns true if the last run failed, and did so within the given time. */
    synchronized boolean hasFailedWithin(Duration span) {
        return failure.isPresent() && nanoTime.getAsLong() - failedAt <= span.toNanos();
    }

    /** Returns the error of the last run if there have been enough consecutive failures to raise an alarm. */
    synchronized Optional<String> alarm() {
        return failure.filter(message -> failures > backoff.toleratedFailures());
    }

    /** Returns the current phase of the active run, if there is one. */
    Optional<String> progress() {
        return operations.of(kind).stream()
                .map(entry -> entry.snapshot().progress())
                .filter(phase -> !phase.isEmpty())
                .findFirst()
                .map(phase -> name + ": " + phase);
    }

    /**
     * Interrupts the active run, which kills its external program. The next backup resumes from the files that were
     * already copied.
     */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
