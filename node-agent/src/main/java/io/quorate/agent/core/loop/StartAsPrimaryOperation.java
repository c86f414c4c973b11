package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the lease holder's server as primary after a planned stop, on the timeline that the Raft log already records.
 * Nothing is proposed to the Raft log. Runs on the operation thread.
 */
final class StartAsPrimaryOperation {
    private static final Logger LOG = LoggerFactory.getLogger(StartAsPrimaryOperation.class);

    /** How long the start may go without progress. */
    private static final Duration START = Duration.ofMinutes(10);

    private static final Duration APPLY = Duration.ofSeconds(30);

    private final NodeParts parts;
    private final RestartSteps steps;
    private final Epoch epoch;
    private final WalPosition served;
    private final SyncSet set;

    /**
     * Creates the operation.
     *
     * @param served the last WAL position that the server reported before it was stopped
     * @param set the synchronous standbys that the record of the epoch allows
     */
    StartAsPrimaryOperation(NodeParts parts, RestartSteps steps, Epoch epoch, WalPosition served, SyncSet set) {
        this.parts = parts;
        this.steps = steps;
        this.epoch = epoch;
        this.served = served;
        this.set = set;
    }

    /** The outcome of the attempt. Neither case is a failure of the node, so neither delays the next operation. */
    sealed interface Outcome {
        /**
         * The server runs as primary and still rejects clients.
         *
         * @param isSetInEffect whether the synchronous standbys were applied; otherwise rule N22 applies them
         */
        record Started(boolean isSetInEffect) implements Outcome {}

        /** The server is down, and must be started fenced and promoted. */
        record NeedsPromotion(String reason) implements Outcome {}
    }

    ActionResult<Outcome> run() {
        ActionResult<Void> start = steps.startAsPrimary(served, new LeaseCheck(parts, epoch)::isSafe, START);
        if (start instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.done(new Outcome.NeedsPromotion(failed.reason()));
        }
        if (parts.server().applySync(epoch, set, APPLY) instanceof ActionResult.Failed<Lsn> failed) {
            LOG.atWarn()
                    .addKeyValue("node", parts.self())
                    .addKeyValue("reason", failed.reason())
                    .log("could not apply the synchronous standbys after the restart yet");
            return ActionResult.done(new Outcome.Started(false));
        }
        return ActionResult.done(new Outcome.Started(true));
    }
}
