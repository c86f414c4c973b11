package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Cascade;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actions of a standby towards its primary: following it, querying it, and replacing data that can no longer follow
 * it. Confined to the loop thread.
 */
final class StandbyActions {
    private static final Logger LOG = LoggerFactory.getLogger(StandbyActions.class);
    private static final Duration SHORT = Duration.ofSeconds(10);
    /**
     * The timeout of a query to the primary. The query must not delay an election promise for longer than it takes to
     * detect a failed primary.
     */
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration STOP = Duration.ofSeconds(30);

    static final Operation CLONING = OperationCode.CLONE.named(LegacyText.CLONING);
    private static final Operation REWINDING = OperationCode.REWIND.named(LegacyText.REWINDING);

    /** How often the primary must repeat that streaming should work before the standby is restarted. */
    private static final int READY_REPEATS_BEFORE_RESTART = 1;

    /** How long a step of a rewind may go without progress. A broken connection or missing WAL is detected within seconds. */
    private static final Duration REWIND_STALL = Duration.ofMinutes(5);

    /** How long a clone may copy nothing. It begins with a checkpoint of the primary, whose progress cannot be seen from here. */
    private static final Duration CLONE_STALL = Duration.ofMinutes(30);

    private final NodeParts parts;
    private final NodeId self;
    private final PostgresServer server;
    private final LoopMemory memory;
    private final ServerRequests requests;
    private final Operations operations;
    private final LoopExecutor wake;
    private final Runner runner;
    private String lastReason = "";
    private Optional<UpstreamAnswer> lastAnswer = Optional.empty();
    private int readyInARow;
    private Optional<Epoch> restartedIn = Optional.empty();

    StandbyActions(
            NodeParts parts,
            LoopMemory memory,
            ServerRequests requests,
            Operations operations,
            LoopExecutor wake,
            Runner runner) {
        this.parts = parts;
        this.self = parts.self();
        this.server = parts.server();
        this.memory = memory;
        this.requests = requests;
        this.operations = operations;
        this.wake = wake;
        this.runner = runner;
    }

    /** Runs an operation and passes its result to a callback. */
    @FunctionalInterface
    interface Runner {
        <T> boolean run(
                Operation name,
                boolean isNonDisruptive,
                Supplier<ActionResult<T>> operation,
                Consumer<ActionResult<T>> onResult);
    }

    /**
     * Points the standby at the primary or its upstream. After a failure, the promise for this epoch is made again, and
     * the server decides whether it may replace an unreadable one. A WAL receiver that has not
     * been stopped is left running, because commits may be waiting for it and it can continue without a stop.
     */
    boolean follow(NodeView view) {
        Upstream upstream = Cascade.receiverTarget(view)
                .map(node -> Upstream.of(node, view.state(), view.others()).asStandby())
                .orElseGet(() -> Upstream.of(view.state(), view.others()));
        if (!upstream.isStandby()
                && view.server()
                        .receiver()
                        .upstream()
                        .filter(node -> !node.equals(upstream.node()))
                        .isPresent()) {
            memory.upstreamFailed();
        }
        boolean isReceiverStopped = view.server().receiver().isStopped();
        Supplier<ActionResult<Void>> following = () -> {
            ActionResult<Void> result = server.follow(upstream, SHORT);
            if (!isReceiverStopped || !(result instanceof ActionResult.Failed<Void>)) {
                return result;
            }
            return server.stopReceiver(upstream.epoch(), SHORT) instanceof ActionResult.Done<WalPosition>
                    ? server.follow(upstream, SHORT)
                    : result;
        };
        return runner.run(
                OperationCode.FOLLOW.named("following"),
                false,
                operations.yielding(memory.fitness().judgingBefore(afterWalCheck(view, following))),
                result -> {
                    if (upstream.isStandby() && result instanceof ActionResult.Failed<Void>) {
                        memory.upstreamFailed();
                    }
                });
    }

    /** Prevents the operation on a server that has lost flushed WAL, which only a clone repairs. */
    private Supplier<ActionResult<Void>> afterWalCheck(NodeView view, Supplier<ActionResult<Void>> operation) {
        return view.server().process() == ServerProcess.IN_RECOVERY
                ? () -> new WalCheck(parts, view)
                        .beforeRejoin()
                        .map(ActionResult::<Void>failedBeforeStart)
                        .orElseGet(operation)
                : operation;
    }

    /**
     * Stops the WAL receiver, on the operation thread. A promise for a suspicion is stricter than one for the epoch, so
     * the stop leaves it in place.
     *
     * @param suspicion the renewal count of that epoch's lease, if the lease is suspected
     */
    ActionResult<WalPosition> stopReceiver(NodeView view, Epoch epoch, Optional<Long> suspicion) {
        if (suspicion.isPresent()
                && server.suspicionSteps().orElseThrow().promise(epoch, suspicion.get())
                        instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        ActionResult<WalPosition> result = server.stopReceiver(epoch, SHORT);
        boolean isPromise = suspicion.isPresent()
                || (view.state().lease().isEmpty() && !view.state().isFollowing());
        return isPromise && result instanceof ActionResult.Done<WalPosition> done
                ? new WalCheck(parts, view)
                        .beforePromise(done.value())
                        .map(ActionResult::<WalPosition>failed)
                        .orElse(result)
                : result;
    }

    boolean queryPrimary(NodeView view) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        if (view.memory().upstreamAnswer().isEmpty()) {
            // The standby has streamed since, or its server was changed, so the previous response is obsolete.
            lastAnswer = Optional.empty();
            readyInARow = 0;
        }
        if (view.memory()
                .upstreamAnswer()
                .filter(answer -> answer.verdict() == Verdict.INCOMPLETE_RECORD)
                .isPresent()) {
            RejoinSteps steps = server.rejoinSteps().orElseThrow();
            return runner.run(
                    OperationCode.DISCARD_INCOMPLETE_RECORD.operation(),
                    false,
                    operations.yielding(() -> steps.discardIncompleteRecord(upstream, STOP)),
                    result -> {});
        }
        if (readyInARow >= READY_REPEATS_BEFORE_RESTART && !restartedIn.equals(Optional.of(upstream.epoch()))) {
            return restart(upstream);
        }
        boolean isPointed = !view.server().receiver().isStopped();
        return runner.run(
                OperationCode.CHECK_UPSTREAM.operation(),
                true,
                operations.yielding(() -> queryAndRefresh(upstream, isPointed)),
                result -> {
                    if (result instanceof ActionResult.Done<UpstreamAnswer> done) {
                        recordAnswer(upstream, done.value());
                    }
                });
    }

    /**
     * Queries the primary. If nothing prevents streaming, this also refreshes the WAL receiver's connection settings,
     * such as a password that changed while it was streaming.
     */
    private ActionResult<UpstreamAnswer> queryAndRefresh(Upstream upstream, boolean isPointed) {
        ActionResult<UpstreamAnswer> result = server.queryUpstream(upstream, QUERY_TIMEOUT);
        boolean fits = result instanceof ActionResult.Done<UpstreamAnswer> done
                && (done.value().verdict() == Verdict.FITS || done.value().verdict() == Verdict.READY);
        return fits && isPointed && server.follow(upstream, SHORT) instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : result;
    }

    /**
     * Restarts a standby that does not request WAL although the primary could send it. A startup process that has begun
     * to search for an abandoned timeline never switches to another one (rescanLatestTimeLine). The restart happens at
     * most once per epoch.
     */
    private boolean restart(Upstream upstream) {
        restartedIn = Optional.of(upstream.epoch());
        LOG.atWarn()
                .addKeyValue("node", self)
                .addKeyValue("upstream", upstream.node())
                .log("restarting the standby: it is not streaming although the primary has the required WAL");
        return runner.run(
                OperationCode.RESTART_STANDBY.named("restarting a standby"),
                false,
                () -> server.stopFast(STOP),
                result -> {});
    }

    /** Records the primary's response, and logs its reason only if that has changed. */
    private void recordAnswer(Upstream upstream, UpstreamAnswer answer) {
        memory.rejoin().recordUpstreamAnswer(answer);
        boolean isSame = lastAnswer.equals(Optional.of(answer));
        lastAnswer = Optional.of(answer);
        readyInARow = answer.verdict() == Verdict.READY && isSame ? readyInARow + 1 : 0;
        if (!answer.reason().equals(lastReason)
                && !(upstream.isSource() && answer.verdict() == Verdict.READY && !isSame)) {
            lastReason = answer.reason();
            LOG.atWarn()
                    .addKeyValue("node", self)
                    .addKeyValue("upstream", upstream.node())
                    .addKeyValue("verdict", answer.verdict())
                    .addKeyValue("reason", answer.reason())
                    .log("this standby is not streaming");
        }
    }

    boolean rewind(NodeView view) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        Supplier<ActionResult<Void>> rewinding = view.server().dataDirectory() == DataDirectory.UNFINISHED
                        && view.memory().canResumeRewind()
                ? () -> server.rejoinSteps().orElseThrow().resumeRewind(upstream, REWIND_STALL)
                : afterWalCheck(view, () -> server.rewindTo(upstream, REWIND_STALL));
        return runner.run(REWINDING, false, operations.yielding(rewinding), memory::rewound);
    }

    boolean rebuild(NodeView view) {
        boolean isRequested = view.memory().request() == ServerRequest.REINIT;
        if (isRequested) {
            memory.clearFailure();
        }
        Supplier<ActionResult<Void>> cloning =
                requests.cloning(server, view, wake, CLONE_STALL, operations::stopYielding);
        return runner.run(CLONING, false, operations.yielding(cloning), result -> {
            if (!requests.isCloneCancelled()) {
                memory.rejoin().cloned(result, isRequested);
            }
            requests.cloned(result);
        });
    }
}
