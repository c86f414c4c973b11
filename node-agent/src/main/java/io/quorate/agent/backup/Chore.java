package io.quorate.agent.backup;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.ActionResult;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One kind of long work, on a thread of its own, one at a time. After each failure the schedule waits twice as long. Thread-safe. */
final class Chore implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Chore.class);
    /** The one under way, and those that wait for it. */
    private static final int MOST = 3;

    private final String name;
    private final Patience patience;
    private final ExecutorService thread;
    private final AtomicInteger begun = new AtomicInteger();
    private final LongSupplier nanoTime;
    private final Runnable whenEnded;
    private int failures;
    private long failedAt;
    private Optional<String> failure = Optional.empty();
    private Optional<String> phase = Optional.empty();

    /**
     * @param first pause, after one failure
     * @param untold failures in a row that are no alarm yet: work that meets a change of the primary fails once
     */
    record Patience(Duration first, Duration longest, int untold) {
        Duration after(int failures) {
            Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, Short.SIZE));
            return doubled.compareTo(longest) < 0 ? doubled : longest;
        }
    }

    @FunctionalInterface
    interface Work {
        /** @return what was done, for people; empty when there was nothing to do */
        Optional<String> run(Consumer<String> phases) throws IOException, InterruptedException;
    }

    /** @param name of its thread, and of the work for people */
    Chore(String name, Patience patience, LongSupplier nanoTime, Runnable whenEnded) {
        this.name = name;
        this.patience = patience;
        this.nanoTime = nanoTime;
        this.whenEnded = whenEnded;
        this.thread = Executors.newSingleThreadExecutor(DaemonThreads.named(name));
    }

    /** For the schedule. Returns whether it is begun: not while other work is, nor soon after a failure. */
    synchronized boolean offer(Work work) {
        boolean isResting = failures > 0
                && nanoTime.getAsLong() - failedAt < patience.after(failures).toNanos();
        if (isResting || begun.get() > 0) {
            return false;
        }
        CompletableFuture<ActionResult<String>> unused = order(work, text -> {});
        return true;
    }

    /** For people: at once, or after what is under way. */
    CompletableFuture<ActionResult<String>> order(Work work, Consumer<String> phases) {
        int before = begun.getAndIncrement();
        if (before >= MOST) {
            begun.decrementAndGet();
            return CompletableFuture.completedFuture(ActionResult.failed("a " + name + " is under way, and "
                    + (MOST - 1) + " more wait for it: try again when they have ended"));
        }
        if (before > 0) {
            phases.accept("waiting for the " + name + " that is under way");
        }
        return CompletableFuture.supplyAsync(() -> run(work, phases), thread);
    }

    private ActionResult<String> run(Work work, Consumer<String> phases) {
        try {
            Optional<String> done = work.run(text -> {
                tell(Optional.of(text));
                phases.accept(text);
            });
            done.ifPresent(what -> LOG.atInfo().log(what));
            forget();
            return ActionResult.done(done.orElse("had nothing to do"));
        } catch (IOException | RuntimeException e) {
            return ActionResult.failed(fail(e));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("the agent leaves");
        } finally {
            tell(Optional.empty());
            begun.decrementAndGet();
            whenEnded.run();
        }
    }

    private synchronized void tell(Optional<String> text) {
        phase = text;
    }

    private synchronized String fail(Exception cause) {
        String words = cause instanceof FileSystemException || cause.getMessage() == null
                ? cause.toString()
                : cause.getMessage();
        if (!failure.equals(Optional.of(words))) {
            LOG.atWarn().setCause(cause).log("a {} has failed", name);
        }
        failures++;
        failedAt = nanoTime.getAsLong();
        failure = Optional.of(words);
        return words;
    }

    /** What has failed is over, or another node's business. */
    synchronized void forget() {
        failures = 0;
        failure = Optional.empty();
    }

    /** Ends the pause after a failure, because its cause may be gone. */
    synchronized void retrySoon() {
        failedAt = nanoTime.getAsLong() - patience.longest().toNanos();
    }

    /** Its last work has failed. */
    synchronized boolean hasFailed() {
        return failure.isPresent();
    }

    /** The same, not longer ago than this. */
    synchronized boolean hasFailedWithin(Duration span) {
        return failure.isPresent() && nanoTime.getAsLong() - failedAt <= span.toNanos();
    }

    /** Why it fails, if that is worth an alarm. */
    synchronized Optional<String> alarm() {
        return failure.filter(words -> failures > patience.untold());
    }

    /** How far the work under way is. */
    synchronized Optional<String> progress() {
        return phase.map(text -> name + ": " + text);
    }

    /** Ends the program that works now: a backup goes on with what the last one has copied. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
