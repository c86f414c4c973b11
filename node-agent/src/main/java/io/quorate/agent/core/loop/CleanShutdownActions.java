package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.LostWal;
import io.quorate.agent.core.decision.RecoverySkip;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.loop.StandbyActions.Runner;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.ServerError;
import io.quorate.common.EventCode;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the unlogged tables of a primary that was shut down cleanly, by leaving its server down until the election has
 * ended; see {@link RecoverySkip}. Confined to the loop thread, except for the operations that it returns.
 */
final class CleanShutdownActions {
    private static final Logger LOG = LoggerFactory.getLogger(CleanShutdownActions.class);
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** How often a promotion without recovery is tried. A single failure may be caused by load, and must not cost the rows. */
    private static final int MAX_ATTEMPTS = 3;

    private final NodeParts parts;
    private final LoopMemory memory;
    private final Runner runner;

    /** The failed attempts since the last fenced start or promotion, and the reason for the last one. */
    private int failures;

    private String reason = "";

    CleanShutdownActions(NodeParts parts, LoopMemory memory, Runner runner) {
        this.parts = parts;
        this.memory = memory;
        this.runner = runner;
    }

    /**
     * Returns the operation that starts the server fenced, unless its unlogged tables can be kept. It then leaves the
     * server down, and returns the end of the WAL for {@link #started}.
     */
    Supplier<ActionResult<Optional<WalPosition>>> starting(NodeView view, Supplier<ActionResult<WalPosition>> fenced) {
        Optional<RestartSteps> steps = parts.server()
                .restartSteps()
                .filter(_ -> failures < MAX_ATTEMPTS
                        && RecoverySkip.isAllowed(view.state(), view.self())
                        && !LostWal.isDamaged(view));
        return () -> {
            ActionResult<Optional<WalPosition>> needsRecovery = ActionResult.done(Optional.empty());
            ActionResult<Optional<WalPosition>> held =
                    steps.map(present -> present.holdCleanShutdown(LIMIT)).orElse(needsRecovery);
            if (!held.equals(needsRecovery)) {
                return held;
            }
            return switch (fenced.get()) {
                case ActionResult.Done<WalPosition> _ -> needsRecovery;
                case ActionResult.Failed<WalPosition>(String why, ActionResult.Extent extent) ->
                    new ActionResult.Failed<>(why, extent);
            };
        };
    }

    /** Records the result of {@link #starting}. After a failed start, the data may still be intact for another attempt. */
    void started(ActionResult<Optional<WalPosition>> result) {
        if (result instanceof ActionResult.Done<Optional<WalPosition>>(Optional<WalPosition> end)) {
            memory.recordCleanShutdown(end);
            boolean isElection = parts.log().applied().state().lease().isEmpty();
            memory.fitness().recordHeldDown(end.isPresent() && isElection);
            if (end.isPresent()) {
                LOG.atInfo()
                        .addKeyValue("node", parts.self())
                        .addKeyValue("lsn", end.get())
                        .log("did not start PostgreSQL in recovery, which would empty its unlogged tables");
                return;
            }
            if (failures > 0) {
                note(
                        EventCode.TIMELINE_NOT_KEPT,
                        "could not skip recovery, which has emptied the unlogged tables: " + ServerError.brief(reason));
            }
        }
        failures = 0;
    }

    /** Makes the promise for an election with the position in the files of the stopped server. */
    boolean promise(NodeView view) {
        Epoch after = view.state().lastEpoch();
        WalPosition end = view.memory().cleanShutdown().orElseThrow();
        Supplier<ActionResult<Optional<String>>> promising = () -> {
            if (parts.server().restartSteps().orElseThrow().promiseWhileDown(after.next(), end, LIMIT)
                    instanceof ActionResult.Failed<Void> failed) {
                return ActionResult.failed(failed.reason());
            }
            return ActionResult.done(new WalCheck(parts, view).beforeSkippingRecovery(end));
        };
        return runner.run(OperationCode.STOP_WAL_RECEIVER.operation(), false, promising, result -> {
            switch (result) {
                case ActionResult.Failed<Optional<String>> failed -> attemptFailed(failed.reason());
                case ActionResult.Done<Optional<String>>(Optional<String> doubt)
                when doubt.isPresent() -> attemptFailed(doubt.get());
                case ActionResult.Done<Optional<String>> _ -> {
                    memory.recordCleanShutdown(Optional.of(end));
                    // The check of the WAL fails if the incarnation is unknown.
                    memory.recordReceiverStop(new ElectionPromise(
                            after, end, view.server().incarnation().orElseThrow()));
                }
            }
        });
    }

    /** Records a failed promise or promotion that has left the server down. */
    void attemptFailed(String why) {
        failures++;
        reason = why;
        LOG.atWarn()
                .addKeyValue("node", parts.self())
                .addKeyValue("attempt", failures)
                .addKeyValue("reason", why)
                .log("could not skip recovery after a clean shutdown");
    }

    void promoted() {
        failures = 0;
        note(EventCode.UNLOGGED_TABLES_KEPT, "promoted PostgreSQL without recovery; its unlogged tables are kept");
    }

    private void note(EventCode code, String what) {
        parts.journal().note(Note.of(parts.log().applied().state().lastEpoch(), code, what));
    }
}
