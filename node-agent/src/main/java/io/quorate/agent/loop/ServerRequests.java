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
 * What an operator asks of this node's server, one thing at a time. The node's book decides when it is begun; here is who waits for the answer.
 * Owned by the loop thread.
 */
final class ServerRequests {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);
    /** The primary lets go of a standby in steps, each of which may have to be repeated. */
    private static final Duration LONGEST_LEAVING = Duration.ofMinutes(1);

    /** A server that is up serves within seconds, unless something has to be mended that takes longer than anybody waits. */
    private static final Duration LONGEST_RETURN = Duration.ofMinutes(1);

    /** These two limit the time without progress. */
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
            asked.complete(ActionResult.failed("what was asked of it before is still under way"));
            return;
        }
        answer = Optional.of(asked);
        memory.asked(order);
        waiting.restart();
    }

    /** The same for a restart that is used for something: it runs on the operation thread, between the stop and the start. */
    void askRestart(Runnable meanwhile, CompletableFuture<ActionResult<List<PendingRestart>>> asked) {
        boolean isFree = answer.isEmpty();
        ask(ServerRequest.RESTART, asked);
        whileDown = isFree ? meanwhile : whileDown;
    }

    /** The book has come to it. */
    void begun() {
        memory.asked(ServerRequest.NONE);
        waiting.stop();
    }

    /** For the operation thread. */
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

    /** What does not stop in order is ended: it is to be started again in any case. */
    private static ActionResult<Void> stop(PostgresServer server) {
        if (server.checkpoint(CHECKPOINT) instanceof ActionResult.Failed<Void> failed) {
            return failed;
        }
        return server.stopFast(STOP) instanceof ActionResult.Failed<WalPosition> failed && !server.endAtOnce(END)
                ? ActionResult.failed(failed.reason())
                : ActionResult.done();
    }

    /**
     * Whoever asked for it is told when nothing speaks against it any more. Then a server that does not answer is ended, because it could not
     * be stopped: nobody needs its data any more.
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

    /** It has begun, or ended before it had begun. */
    void cloned(ActionResult<Void> result) {
        if (isToBeCloned) {
            isToBeCloned = false;
            end(
                    result instanceof ActionResult.Failed<Void> failed
                            ? ActionResult.failed(failed.reason())
                            : ActionResult.done(List.of()));
        }
    }

    /** The answer is due when the server is back. */
    void stopped(ActionResult<Void> result) {
        if (result instanceof ActionResult.Failed<Void> failed) {
            end(ActionResult.failed("it was not stopped: " + failed.reason()));
        } else {
            isComingBack = true;
        }
    }

    /**
     * What was asked for under one primary was found harmless under that one: under another it is not begun any more.
     *
     * @param seen after whatever operation has ended last
     * @param last epoch that was granted
     */
    void look(ServerObservation seen, Epoch last) {
        boolean isStale =
                !last.equals(epoch) && waiting.isRunning() && memory.view().order() != ServerRequest.RELOAD;
        epoch = last;
        if (isStale) {
            end(ActionResult.failed("another primary was chosen before it has come to it"));
            return;
        }
        trackReturn(seen);
        Duration limit = memory.view().order() == ServerRequest.REINIT ? LONGEST_LEAVING : LONGEST_WAIT;
        if (waiting.elapsed().compareTo(limit) > 0) {
            end(ActionResult.failed("it has not come to it within " + limit.toSeconds() + " s" + underWay()));
        } else if (isComingBack && isBack(seen)) {
            end(ActionResult.done(List.of()));
        } else if (isComingBack && memory.failure().isPresent()) {
            end(ActionResult.failed("it was stopped, and has not come back: "
                    + memory.failure().orElseThrow().text()));
        } else if (returning.elapsed().compareTo(LONGEST_RETURN) > 0) {
            end(ActionResult.failed(missing(seen) + " after " + LONGEST_RETURN.toSeconds() + " s" + underWay()));
        }
    }

    /** A start and a promotion have limits of their own. A standby that is replaying WAL streams only when it has finished. */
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
            case PRIMARY -> "it was started again, and does not let clients in";
            case IN_RECOVERY -> "it was started again, and does not stream";
            case SLOW_PRIMARY, SLOW_STANDBY -> "it was started again, and is slow to answer";
            case REFUSING, REFUSING_PRIMARY -> "it was started again, and refuses the agent";
            case DOWN, STARTING, UNRESPONSIVE, DISPLACED, FOREIGN -> "it was stopped, and is not up again";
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
