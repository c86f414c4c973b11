package io.quorate.client.invocation;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.WaitListener;
import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Waits for an operation of an agent for as long as it reports progress. If {@code --timeout} was given, it limits the total time instead.
 * Progress is a message of the call, or a change of the node's progress note in the status.
 */
public final class ProgressWait {
    /** The obstacle if the deadline cuts the first request short. */
    public static final String NO_STATUS_IN_TIME = "the timeout expired before a majority of the agents responded";

    private static final Duration OPEN_ENDED = Duration.ofDays(365);
    private static final Duration POLL = Duration.ofSeconds(5);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    private final Consumer<String> output;
    private final WaitListener waits;
    private final Duration limit;
    private final boolean isFixed;
    private volatile Timeouts sinceProgress;
    private Timeouts sinceOutput = Timeouts.of(POLL);
    private String lastNote = "";
    private String reported = "";

    ProgressWait(Duration limit, boolean isFixed, Consumer<String> output, WaitListener waits) {
        this.output = output;
        this.waits = waits;
        this.limit = limit;
        this.isFixed = isFixed;
        this.sinceProgress = Timeouts.of(limit);
    }

    /** Returns a consumer that counts each message as progress before it passes it on. */
    public <P> Consumer<P> counting(Consumer<P> messages) {
        return message -> {
            advanced();
            messages.accept(message);
        };
    }

    private void advanced() {
        if (!isFixed) {
            sinceProgress = Timeouts.of(limit);
        }
    }

    /** Returns the note about the long operation that is running on the node. */
    public static Optional<String> noteOf(ClusterStatus status, String node) {
        return status.getProblemsList().stream()
                .filter(problem -> problem.getNode().equals(node))
                .filter(problem -> ProblemCode.of(problem.getCode()) == ProblemCode.OPERATION_IN_PROGRESS)
                .map(Problem::getWhat)
                .findFirst();
    }

    /** Counts a new progress note of the node as progress, and prints one every few seconds. */
    public void observe(ClusterStatus status, String node) {
        Optional<String> note = noteOf(status, node);
        if (note.isEmpty() || note.get().equals(lastNote)) {
            return;
        }
        lastNote = note.get();
        advanced();
        if (sinceOutput.left().isZero()) {
            sinceOutput = Timeouts.of(POLL);
            output.accept("clusterctl: " + node + ": " + lastNote);
        }
    }

    /** Returns the timeout for one request in a polling loop; see {@link Timeouts#requestTimeout}. */
    public Duration requestTimeout(Duration defaultTimeout) {
        return sinceProgress.requestTimeout(defaultTimeout);
    }

    /** Pauses between two requests; returns false when the time is up. */
    public boolean pauseBeforeRetry() {
        return sinceProgress.pauseBeforeRetry();
    }

    /** Polls like {@link #until(Supplier, Function, Consumer)}, for a wait that is usually too short to report. */
    public <T> T until(Supplier<T> poll, Function<T, Optional<String>> obstacle) {
        return until(poll, obstacle, reason -> {});
    }

    /**
     * Polls until there is no obstacle or the time is up, and returns the last result.
     *
     * @param obstacle returns why the wait must continue, or empty if the result is final, whether good or bad
     * @param changes receives each obstacle that differs from the previous one
     */
    public <T> T until(Supplier<T> poll, Function<T, Optional<String>> obstacle, Consumer<String> changes) {
        Runnable endWait = () -> {};
        try {
            while (true) {
                T result = poll.get();
                Optional<String> reason = obstacle.apply(result);
                // A poll that the deadline cut short may have missed responses, so its obstacle is not reported.
                if (reason.isEmpty() || (hasWaited() && sinceProgress.left().isZero())) {
                    return result;
                }
                if (!reason.get().equals(reported)) {
                    reported = reason.get();
                    changes.accept(reported);
                    endWait.run();
                    endWait = waits.begin(reported);
                }
                if (!pauseBeforeRetry()) {
                    return result;
                }
            }
        } finally {
            endWait.run();
        }
    }

    /**
     * Polls the status until a majority confirms one without an obstacle; see {@link #until(Supplier, Function,
     * Consumer)}.
     *
     * @return Done with that status, or Unknown with the last obstacle if the time is up
     */
    public Outcome<ClusterStatus> untilStatus(
            ClusterClient client, Function<ClusterStatus, Optional<String>> obstacle, Consumer<String> changes) {
        Supplier<Outcome<ClusterStatus>> poll =
                () -> status(client, STATUS_TIMEOUT).then(now -> {
                    Optional<String> reason = now.getSource() == StatusSource.STATUS_SOURCE_QUORUM
                            ? obstacle.apply(now)
                            : Optional.of("no majority of the agents is responding");
                    return reason.isPresent() ? new Outcome.Unknown<>(reason.get()) : new Outcome.Done<>(now);
                });
        return until(poll, Outcome::obstacle, changes);
    }

    /**
     * Requests the status for one poll. A request that the deadline cut short says nothing about the agents, so it
     * returns Unknown with the previous obstacle.
     */
    public Outcome<ClusterStatus> status(ClusterClient client, Duration defaultTimeout) {
        Outcome<ClusterStatus> outcome = client.status(requestTimeout(defaultTimeout));
        boolean isConfirmed = outcome instanceof Outcome.Done<ClusterStatus> done
                && done.value().getSource() == StatusSource.STATUS_SOURCE_QUORUM;
        if (!isConfirmed && sinceProgress.left().isZero()) {
            return new Outcome.Unknown<>(hasWaited() ? reported : NO_STATUS_IN_TIME);
        }
        return outcome instanceof Outcome.Done ? outcome : new Outcome.Unknown<>("no agent is responding");
    }

    /** Returns true if a poll has found an obstacle. */
    public boolean hasWaited() {
        return !reported.isEmpty();
    }

    /** Joins unmet conditions into one obstacle, which is empty if there are none. */
    public static Optional<String> anyOf(List<String> conditions) {
        return conditions.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", conditions));
    }

    /** Runs a call and passes it its timeout. The call's messages must go through {@link #counting}. */
    public <T> Outcome<T> call(Function<Duration, Outcome<T>> call) {
        return call(call, () -> {});
    }

    /** Makes a call to one node, and polls the status for that node's progress meanwhile. */
    public <T> Outcome<T> call(ClusterClient client, String node, Function<Duration, Outcome<T>> call) {
        return call(call, () -> {
            if (client.status(POLL) instanceof Outcome.Done<ClusterStatus> status) {
                observe(status.value(), node);
            }
        });
    }

    private <T> Outcome<T> call(Function<Duration, Outcome<T>> call, Runnable poll) {
        if (isFixed) {
            return call.apply(limit);
        }
        FutureTask<Outcome<T>> task = new FutureTask<>(() -> call.apply(OPEN_ENDED));
        Thread thread = new Thread(task, "long-call");
        thread.setDaemon(true);
        thread.start();
        try {
            return await(task, poll);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Outcome.Unknown<>("interrupted");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        } finally {
            task.cancel(true);
        }
    }

    private <T> Outcome<T> await(FutureTask<Outcome<T>> task, Runnable poll)
            throws InterruptedException, ExecutionException {
        while (!sinceProgress.left().isZero()) {
            try {
                return task.get(Math.min(POLL.toNanos(), sinceProgress.left().toNanos()), TimeUnit.NANOSECONDS);
            } catch (TimeoutException stillRunning) {
                poll.run();
            }
        }
        return task.isDone()
                ? task.get()
                : new Outcome.Unknown<>("no progress was reported for " + limit.toSeconds() + " s");
    }
}
