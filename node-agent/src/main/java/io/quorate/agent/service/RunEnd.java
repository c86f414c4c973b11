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
 * What ends a run of the agent from outside: a signal, after which PostgreSQL goes on for the next agent, or an order to stop the whole node.
 * Thread-safe.
 */
public final class RunEnd implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunEnd.class);
    private static final Duration CLOSING = Duration.ofSeconds(10);
    /** Of another agent that is about to end, or of somebody who stops what a killed one has left. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final CompletableFuture<Void> asked = new CompletableFuture<>();
    private final CountDownLatch isOver = new CountDownLatch(1);
    private volatile AgentExit exit = AgentExit.OK;
    private volatile Optional<StopOrder> order = Optional.empty();
    private Optional<AgentLock> lock = Optional.empty();
    private Optional<StopDoor> door = Optional.empty();

    /** From now on the process ends with the agent's exit code; Java's own after a signal would be 143. */
    public void awaitSignal() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::endProcess, "shutdown"));
    }

    private void endProcess() {
        asked.complete(null);
        try {
            Duration longest = order.map(given -> given.limit().time())
                    .orElse(Duration.ZERO)
                    .plus(CLOSING);
            boolean isWaiting = true;
            while (isWaiting) {
                Optional<Integer> before = reportsOfOpenEndedStop();
                isWaiting = !isOver.await(longest.toMillis(), TimeUnit.MILLISECONDS)
                        && !reportsOfOpenEndedStop().equals(before);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(exit.code());
    }

    /** A signal does not cut short a stop of the node that has no fixed time limit and still reports progress. */
    private Optional<Integer> reportsOfOpenEndedStop() {
        return order.filter(given -> !given.limit().isFixed()).map(StopOrder::reports);
    }

    /** False when another agent of this node runs. From then on it can be asked to stop the node. */
    public boolean begin(Path stateDirectory) throws IOException, InterruptedException {
        lock = AgentLock.take(stateDirectory, PATIENCE);
        if (lock.isEmpty()) {
            return false;
        }
        try {
            door = Optional.of(StopDoor.open(stateDirectory, this::stop));
        } catch (IOException e) {
            LOG.atWarn().log("'quorate-agent stop' will not reach this agent: {}", e.toString());
        }
        return true;
    }

    private void stop(StopOrder given) {
        order = Optional.of(given);
        asked.complete(null);
    }

    /** Completes when the run is to end. */
    public CompletableFuture<Void> asked() {
        return asked;
    }

    /** The node is to be stopped, and not the agent alone. */
    public Optional<StopOrder> order() {
        return order;
    }

    /** @throws InterruptedException when the run is to end */
    public void rest(Duration pause) throws InterruptedException {
        try {
            asked.get(pause.toNanos(), TimeUnit.NANOSECONDS);
            throw new InterruptedException("the agent is to end");
        } catch (TimeoutException goesOn) {
            LOG.atTrace().log("nobody wants the agent to end");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The agent has ended. */
    public void over(AgentExit code) {
        exit = code;
        isOver.countDown();
    }

    @Override
    public void close() throws IOException {
        if (door.isPresent()) {
            door.get().close();
        }
        if (lock.isPresent()) {
            lock.get().close();
        }
    }
}
