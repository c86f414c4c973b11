package io.quorate.agent.loop;

import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.agent.postgres.Upstream;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks an operator's request for this node's server, one request at a time. The node's rule table decides when the
 * request starts, and this class completes the caller's future. Confined to the loop thread.
 */
final class ServerRequests {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);
    /**
     * How long a reinit request may wait to start. The primary removes a synchronous standby in several steps, each of
     * which may have to be retried.
     */
    private static final Duration LONGEST_LEAVING = Duration.ofMinutes(1);

    /**
     * How long a restarted server may take to serve clients. This normally takes seconds, unless a repair is needed
     * that takes longer than any caller waits.
     */
    private static final Duration LONGEST_RETURN = Duration.ofMinutes(1);

    /**
     * How long the checkpoint may go without progress. The limit for the stop also counts only time without progress.
     */
    private static final Duration CHECKPOINT = Duration.ofMinutes(1);

    private static final Duration STOP = Duration.ofMinutes(1);
    private static final Duration END = Duration.ofSeconds(5);

    private static final Set<OperationCode> HAVE_OWN_LIMIT = Set.of(OperationCode.START, OperationCode.PROMOTE);

    private final LoopMemory memory;
    private final Stopwatch waiting;
    private final Stopwatch returning;
    private Optional<CompletableFuture<ActionResult<List<PendingRestart>>>> answer = Optional.empty();
    private Optional<Lsn> replayed = Optional.empty();
    private boolean isComingBack;
    private boolean isToBeCloned;
    private Runnable whileDown = () -> {};
    private Epoch epoch = Epoch.NONE;

    ServerRequests(LoopMemory memory, LongSupplier nanoTime) {
        this.memory = memory;
        this.waiting = new Stopwatch(nanoTime);
        this.returning = new Stopwatch(nanoTime);
    }

    void ask(ServerRequest order, CompletableFuture<ActionResult<List<PendingRestart>>> asked) {
        if (answer.isPresent()) {
            asked.complete(ActionResult.failed("a previous request for this server is still in progress"));
            return;
        }
        answer = Optional.of(asked);
        memory.asked(order);
        waiting.restart();
    }

    /** Requests a restart with a task that runs on the operation thread between the stop and the start. */
    void askRestart(Runnable meanwhile, CompletableFuture<ActionResult<List<PendingRestart>>> asked) {
        boolean isFree = answer.isEmpty();
        ask(ServerRequest.RESTART, asked);
        whileDown = isFree ? meanwhile : whileDown;
    }

    /** Records that the rule table has started the request. */
    void begun() {
        memory.asked(ServerRequest.NONE);
        waiting.stop();
    }

    /** Returns the operation that stops the server for a restart. It must run on the operation thread. */
    Supplier<ActionResult<Void>> stopping(PostgresServer server) {
        Runnable meanwhile = whileDown;
        whileDown = () -> {};
        return () -> {
            ActionResult<Void> stopped = stop(server);
            if (stopped instanceof ActionResult.Done<Void>) {
                meanwhile.run();
            }
            return stopped;
        };
    }

    /**
     * Runs a checkpoint and stops the server. A server that does not shut down cleanly is killed, because it will be
     * restarted anyway.
     */
    private static ActionResult<Void> stop(PostgresServer server) {
        if (server.checkpoint(CHECKPOINT) instanceof ActionResult.Failed<Void> failed) {
            return failed;
        }
        return server.stopFast(STOP) instanceof ActionResult.Failed<WalPosition> failed && !server.endAtOnce(END)
                ? ActionResult.failed(failed.reason())
                : ActionResult.done();
    }

    /**
     * Returns the operation that clones the primary. For a reinit request, the requester is notified as soon as nothing
     * prevents the clone. An unresponsive server is killed at that point, because it cannot be stopped and its data is
     * no longer needed.
     */
    Supplier<ActionResult<Void>> cloning(
            PostgresServer server, Upstream upstream, ServerObservation seen, LoopExecutor wake, Duration limit) {
        if (memory.view().order() != ServerRequest.REINIT) {
            return () -> server.cloneFrom(upstream, limit);
        }
        begun();
        isToBeCloned = true;
        boolean answers = seen.process() == ServerProcess.IN_RECOVERY || seen.process() == ServerProcess.DOWN;
        Runnable begins = () -> {
            boolean unused = answers || server.endAtOnce(END);
            wake.post(() -> cloned(ActionResult.done()));
        };
        return () -> server.cloneFrom(upstream, limit, begins);
    }

    /** Completes a reinit request when the clone has started, or has failed before it could start. */
    void cloned(ActionResult<Void> result) {
        if (isToBeCloned) {
            isToBeCloned = false;
            end(
                    result instanceof ActionResult.Failed<Void> failed
                            ? ActionResult.failed(failed.reason())
                            : ActionResult.done(List.of()));
        }
    }

    /**
     * Records the result of the stop. After a successful stop, the request completes when the server is running again.
     */
    void stopped(ActionResult<Void> result) {
        if (result instanceof ActionResult.Failed<Void> failed) {
            end(ActionResult.failed("could not stop PostgreSQL: " + failed.reason()));
        } else {
            isComingBack = true;
        }
    }

    /**
     * Completes the pending request if it has succeeded, failed or timed out. A request was checked for safety under
     * one primary, so it is not started after the primary has changed.
     *
     * @param seen an observation taken after the last finished operation
     * @param last the latest epoch
     */
    void look(ServerObservation seen, Epoch last) {
        boolean isStale =
                !last.equals(epoch) && waiting.isRunning() && memory.view().order() != ServerRequest.RELOAD;
        epoch = last;
        if (isStale) {
            end(ActionResult.failed("the primary changed before the request could start"));
            return;
        }
        trackReturn(seen);
        Duration limit = memory.view().order() == ServerRequest.REINIT ? LONGEST_LEAVING : LONGEST_WAIT;
        if (waiting.elapsed().compareTo(limit) > 0) {
            end(ActionResult.failed("the request could not start within " + limit.toSeconds() + " s" + underWay()));
        } else if (isComingBack && isBack(seen)) {
            end(ActionResult.done(List.of()));
        } else if (isComingBack && memory.failure().isPresent()) {
            end(ActionResult.failed("it was stopped, and has not come back: "
                    + memory.failure().orElseThrow().text()));
        } else if (returning.elapsed().compareTo(LONGEST_RETURN) > 0) {
            end(ActionResult.failed(missing(seen) + " after " + LONGEST_RETURN.toSeconds() + " s" + underWay()));
        }
    }

    /**
     * Tracks how long the restarted server has failed to come back. Starts and promotions are excluded because they
     * have their own limits, and so is WAL replay, because a standby streams only after it.
     */
    private void trackReturn(ServerObservation seen) {
        Optional<OperationCode> operation = memory.view().operation().map(Operation::code);
        boolean isStarting = (seen.process() == ServerProcess.DOWN && operation.isPresent())
                || operation.filter(HAVE_OWN_LIMIT::contains).isPresent();
        boolean isReplaying = !seen.receiver().isStreaming()
                && seen.replayLsn().isPresent()
                && !seen.replayLsn().equals(replayed);
        replayed = seen.replayLsn().or(() -> replayed);
        returning.track(isComingBack && !isStarting && !isReplaying);
    }

    private String underWay() {
        return memory.view().operation().map(other -> ": " + other.text()).orElse("");
    }

    private static String missing(ServerObservation seen) {
        return switch (seen.process()) {
            case PRIMARY -> "PostgreSQL was restarted, but still does not accept connections";
            case IN_RECOVERY -> "PostgreSQL was restarted, but is still not streaming";
            case SLOW_PRIMARY, SLOW_STANDBY -> "PostgreSQL was restarted, but still responds slowly";
            case REFUSING, REFUSING_PRIMARY -> "PostgreSQL was restarted, but still refuses the agent's connections";
            case DOWN, STARTING, UNRESPONSIVE, DISPLACED, FOREIGN -> "PostgreSQL was stopped, and is still not running";
        };
    }

    private static boolean isBack(ServerObservation seen) {
        boolean serves =
                seen.process() == ServerProcess.PRIMARY || seen.receiver().isStreaming();
        return serves && seen.admitsClients();
    }

    void end(ActionResult<List<PendingRestart>> result) {
        begun();
        whileDown = () -> {};
        isComingBack = false;
        returning.stop();
        answer.ifPresent(asked -> asked.complete(result));
        answer = Optional.empty();
    }
}
