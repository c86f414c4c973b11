package io.quorate.agent.loop;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.agent.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.agent.postgres.RejoinSteps;
import io.quorate.agent.postgres.Upstream;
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

/** What a standby does about its primary: follow it, ask it, and replace data that cannot be gone on with. For the loop thread. */
final class StandbyActions {
    private static final Logger LOG = LoggerFactory.getLogger(StandbyActions.class);
    private static final Duration SHORT = Duration.ofSeconds(10);
    /** A promise for an election waits no longer for it than for a primary to be missed. */
    private static final Duration QUESTION = Duration.ofSeconds(3);

    private static final Duration STOP = Duration.ofSeconds(30);

    static final Operation CLONING = OperationCode.CLONE.named(LegacyText.CLONING);
    private static final Operation REWINDING = OperationCode.REWIND.named(LegacyText.REWINDING);

    /** So often the same good answer was repeated. */
    private static final int IN_VAIN = 1;

    /** How long a step of a rewind may go without progress. A broken connection or missing WAL is detected within seconds. */
    private static final Duration REWIND_STALL = Duration.ofMinutes(5);

    /** How long a clone may copy nothing. It begins with a checkpoint of the primary, whose progress cannot be seen from here. */
    private static final Duration CLONE_STALL = Duration.ofMinutes(30);

    private final NodeId self;
    private final PostgresServer server;
    private final LoopMemory memory;
    private final ServerRequests orders;
    private final LoopExecutor wake;
    private final Runner runner;
    private String lastReason = "";
    private Optional<UpstreamAnswer> lastAnswer = Optional.empty();
    private int readyInARow;
    private Optional<Epoch> restartedIn = Optional.empty();

    StandbyActions(NodeParts parts, LoopMemory memory, ServerRequests orders, LoopExecutor wake, Runner runner) {
        this.self = parts.self();
        this.server = parts.server();
        this.memory = memory;
        this.orders = orders;
        this.wake = wake;
        this.runner = runner;
    }

    /** Runs an operation, and hands its result to who learns from it. */
    @FunctionalInterface
    interface Runner {
        <T> boolean run(
                Operation name,
                boolean onlyTends,
                Supplier<ActionResult<T>> operation,
                Consumer<ActionResult<T>> learning);
    }

    /**
     * A promise that cannot be read forbids to follow anybody new; the log says that this epoch came after whatever it was.
     * A receiver that is not cut is left alone: commits may be waiting for it, and to go on with it needs no cut.
     */
    boolean follow(NodeView view) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        boolean isCut = view.server().receiver().isCut();
        Supplier<ActionResult<Void>> following = () -> {
            ActionResult<Void> result = server.follow(upstream, SHORT);
            if (!isCut || !(result instanceof ActionResult.Failed<Void>)) {
                return result;
            }
            return server.cutReceiver(upstream.epoch(), SHORT) instanceof ActionResult.Done<WalPosition>
                    ? server.follow(upstream, SHORT)
                    : result;
        };
        return runner.run(OperationCode.FOLLOW.named("following"), false, following, result -> {});
    }

    /**
     * For the operation thread. The promise of a doubt goes further than the epoch, which leaves it as it is.
     *
     * @param doubt how often the lease of that epoch has been renewed, if it is doubted
     */
    ActionResult<WalPosition> cut(Epoch epoch, Optional<Long> doubt) {
        if (doubt.isPresent()
                && server.doubtSteps().orElseThrow().promise(epoch, doubt.get())
                        instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        return server.cutReceiver(epoch, SHORT);
    }

    boolean ask(NodeView view) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        if (view.memory().answer().isEmpty()) {
            // It has streamed since, or its server was changed: what was said before is of another time.
            lastAnswer = Optional.empty();
            readyInARow = 0;
        }
        if (view.memory()
                .answer()
                .filter(said -> said.verdict() == Verdict.INCOMPLETE_RECORD)
                .isPresent()) {
            RejoinSteps steps = server.rejoinSteps().orElseThrow();
            return runner.run(
                    OperationCode.DISCARD_INCOMPLETE_RECORD.named("discarding an incomplete WAL record"),
                    false,
                    () -> steps.discardIncompleteRecord(upstream, STOP),
                    result -> {});
        }
        if (readyInARow >= IN_VAIN && !restartedIn.equals(Optional.of(upstream.epoch()))) {
            return restart(upstream);
        }
        boolean isPointed = !view.server().receiver().isCut();
        return runner.run(
                OperationCode.CHECK_UPSTREAM.named("asking the primary"),
                true,
                () -> askedAgain(upstream, isPointed),
                result -> {
                    if (result instanceof ActionResult.Done<UpstreamAnswer> done) {
                        learn(upstream, done.value());
                    }
                });
    }

    /**
     * Where nothing speaks against it, what the receiver has been told is put right, such as a password that was changed while it streamed.
     */
    private ActionResult<UpstreamAnswer> askedAgain(Upstream upstream, boolean isPointed) {
        ActionResult<UpstreamAnswer> result = server.askUpstream(upstream, QUESTION);
        boolean fits = result instanceof ActionResult.Done<UpstreamAnswer> done
                && (done.value().verdict() == Verdict.FITS || done.value().verdict() == Verdict.READY);
        return fits && isPointed && server.follow(upstream, SHORT) instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : result;
    }

    /**
     * The primary would send what this standby lacks, and it does not ask for that: a startup process that has begun to look for a timeline which
     * came to nothing goes over to no other (rescanLatestTimeLine). It is started again, once in an epoch.
     */
    private boolean restart(Upstream upstream) {
        restartedIn = Optional.of(upstream.epoch());
        LOG.atWarn()
                .addKeyValue("node", self)
                .addKeyValue("upstream", upstream.node())
                .log("nothing speaks against this standby's streaming, and it does not: its server is started again");
        return runner.run(
                OperationCode.RESTART_STANDBY.named("restarting a standby"),
                false,
                () -> server.stopFast(STOP),
                result -> {});
    }

    /** What is asked again and again is told once. */
    private void learn(Upstream upstream, UpstreamAnswer answer) {
        memory.told(answer);
        boolean isSame = lastAnswer.equals(Optional.of(answer));
        lastAnswer = Optional.of(answer);
        readyInARow = answer.verdict() == Verdict.READY && isSame ? readyInARow + 1 : 0;
        if (!answer.reason().equals(lastReason)) {
            lastReason = answer.reason();
            LOG.atWarn()
                    .addKeyValue("node", self)
                    .addKeyValue("upstream", upstream.node())
                    .addKeyValue("verdict", answer.verdict())
                    .addKeyValue("reason", answer.reason())
                    .log("this standby does not stream");
        }
    }

    boolean rewind(NodeView view) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        Supplier<ActionResult<Void>> rewinding = view.server().dataDirectory() == DataDirectory.UNFINISHED
                        && view.memory().canResumeRewind()
                ? () -> server.rejoinSteps().orElseThrow().resumeRewind(upstream, REWIND_STALL)
                : () -> server.rewindTo(upstream, REWIND_STALL);
        return runner.run(REWINDING, false, rewinding, memory::rewound);
    }

    boolean cloneAnew(NodeView view) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        if (view.memory().order() == ServerRequest.REINIT) {
            memory.forgetFailure();
        }
        Supplier<ActionResult<Void>> cloning = orders.cloning(server, upstream, view.server(), wake, CLONE_STALL);
        return runner.run(CLONING, false, cloning, result -> {
            memory.cloned(result);
            orders.cloned(result);
        });
    }
}
