package io.quorate.agent.service;

import io.quorate.agent.config.AgentExit;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles external requests to stop the agent. A signal stops only the agent, and PostgreSQL keeps running for the next
 * agent. A stop request stops the whole node. This class is thread-safe.
 */
public final class AgentShutdown implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AgentShutdown.class);
    private static final Duration CLOSING = Duration.ofSeconds(10);
    /**
     * How long to wait for the agent lock. It may be held by an agent that is exiting, or by a command that is stopping
     * the processes of a killed agent.
     */
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);

    private final CompletableFuture<Void> stopRequested = new CompletableFuture<>();
    private final CountDownLatch isFinished = new CountDownLatch(1);
    private volatile AgentExit exit = AgentExit.OK;
    private volatile Optional<NodeStopRequest> order = Optional.empty();
    private volatile AgentReload reload = AgentReload.NOT_READY;
    private Optional<AgentLock> lock = Optional.empty();
    private Optional<StopListener> stopListener = Optional.empty();

    /**
     * Installs a shutdown hook, so that after a signal the process exits with the agent's exit code instead of Java's
     * 143.
     */
    public void installShutdownHook() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::endProcess, "shutdown"));
    }

    private void endProcess() {
        stopRequested.complete(null);
        try {
            Duration longest = order.map(given -> given.limit().time())
                    .orElse(Duration.ZERO)
                    .plus(CLOSING);
            boolean isWaiting = true;
            while (isWaiting) {
                Optional<Integer> before = reportsOfOpenEndedStop();
                isWaiting = !isFinished.await(longest.toMillis(), TimeUnit.MILLISECONDS)
                        && !reportsOfOpenEndedStop().equals(before);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(exit.code());
    }

    /**
     * Returns the number of progress reports of a node stop that has no fixed time limit. A signal does not interrupt
     * such a stop while it keeps reporting progress.
     */
    private Optional<Integer> reportsOfOpenEndedStop() {
        return order.filter(given -> !given.limit().isFixed()).map(NodeStopRequest::reports);
    }

    /**
     * Acquires the agent lock and starts listening for requests to stop the node. Returns false if another agent is
     * running for this node.
     */
    public boolean begin(Path stateDirectory) throws IOException, InterruptedException {
        lock = AgentLock.acquire(stateDirectory, LOCK_TIMEOUT);
        if (lock.isEmpty()) {
            return false;
        }
        try {
            stopListener = Optional.of(StopListener.open(
                    stateDirectory, this::stop, () -> (stopRequested.isDone() ? AgentReload.NOT_READY : reload).run()));
        } catch (IOException e) {
            LOG.atWarn()
                    .log(
                            "could not listen for stop requests, so 'quorate-agent stop' will not reach this agent: {}",
                            e.toString());
        }
        return true;
    }

    /** Sets the action for reload requests, which arrive on the same socket as stop requests. */
    public void onReload(AgentReload action) {
        reload = action;
    }

    /** Sets the check that precedes a stop of the node. */
    public void onSlotWait(SlotWait.Check check) {
        stopListener.ifPresent(listener -> listener.checkSlotsWith(check));
    }

    private void stop(NodeStopRequest given) {
        order = Optional.of(given);
        stopRequested.complete(null);
    }

    /** Returns a future that completes when the agent is asked to stop. */
    public CompletableFuture<Void> stopRequested() {
        return stopRequested;
    }

    /** Returns the request to stop the whole node, or empty if there is none and at most the agent is to stop. */
    public Optional<NodeStopRequest> order() {
        return order;
    }

    /**
     * Sleeps for the given time.
     *
     * @throws InterruptedException if the agent is asked to stop
     */
    public void sleep(Duration pause) throws InterruptedException {
        try {
            stopRequested.get(pause.toNanos(), TimeUnit.NANOSECONDS);
            throw new InterruptedException("the agent was asked to stop");
        } catch (TimeoutException notStopped) {
            LOG.atTrace().log("no stop was requested during the wait");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Records that the agent has stopped, so that the shutdown hook can exit with the given code. */
    public void finished(AgentExit code) {
        exit = code;
        isFinished.countDown();
    }

    @Override
    public void close() throws IOException {
        if (stopListener.isPresent()) {
            stopListener.get().close();
        }
        if (lock.isPresent()) {
            lock.get().close();
        }
    }
}
