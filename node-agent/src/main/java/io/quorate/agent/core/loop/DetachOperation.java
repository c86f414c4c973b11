package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FinishClusterRelease;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the lease holder's part of detaching the cluster. It stops the server cleanly, restores the fence, and only
 * then proposes the end of the cluster to the Raft log. The fence is removed after the agent exits, and never before
 * that proposal is committed. Runs on the operation thread, and is repeated if it is interrupted.
 */
public final class DetachOperation {
    private static final Logger LOG = LoggerFactory.getLogger(DetachOperation.class);

    /** The checkpoint and stop timeouts limit the time without progress, not the total time. */
    private static final Duration CHECKPOINT = Duration.ofSeconds(30);

    private static final Duration STOP = Duration.ofSeconds(60);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

    private final PostgresServer server;
    private final ServerProcesses processes;
    private final Function<ClusterCommand, ProposalOutcome> proposals;
    private final BooleanSupplier isWanted;
    private final Runnable stopped;
    /**
     * True if the server did not stop cleanly and had to be killed. This is remembered in case the proposal must be
     * retried.
     */
    private boolean wasKilled;

    /**
     * Creates the operation.
     *
     * @param proposals proposes a command and waits until this node has applied the result
     * @param isWanted returns false as soon as this node knows that the detach was cancelled
     * @param stopped is called when the server has stopped, because a recent observation may still show it as running
     */
    public DetachOperation(
            PostgresServer server,
            ServerProcesses processes,
            Function<ClusterCommand, ProposalOutcome> proposals,
            BooleanSupplier isWanted,
            Runnable stopped) {
        this.server = server;
        this.processes = processes;
        this.proposals = proposals;
        this.isWanted = isWanted;
        this.stopped = stopped;
    }

    /**
     * Stops the server and proposes the end of the cluster. Fails if a server process remains or the proposal gets no
     * result. Also fails if the server had crashed earlier, because its data has not been shown to start since, and
     * other nodes may have an intact copy.
     *
     * @param release the detach request, which names this node as the lease holder
     * @return false if the detach was cancelled in the meantime, in which case the server may be started again
     */
    public ActionResult<Boolean> run(ClusterRelease release) {
        boolean isRunning = !processes.all().isEmpty();
        if (isRunning) {
            // A failed checkpoint makes the shutdown slower, but it is still clean. Clients keep writing during the
            // checkpoint. It does not start if the programs that stop and start PostgreSQL are unavailable.
            if (server.checkpoint(CHECKPOINT, isWanted) instanceof ActionResult.Failed<Void> failed
                    && failed.isBeforeStart()) {
                return ActionResult.failed(failed.reason());
            }
        }
        if (!isWanted.getAsBoolean()) {
            return ActionResult.done(false);
        }
        // For a server that is already down, this returns the end of its WAL if it was shut down cleanly.
        ActionResult<WalPosition> stop = isRunning ? shutDown() : server.shutDown(STOP);
        if (!processes.all().isEmpty()) {
            return ActionResult.failed(
                    "could not stop PostgreSQL: processes " + processes.all() + " are still running");
        }
        if (stop instanceof ActionResult.Failed<WalPosition> failed && !wasKilled) {
            return ActionResult.failed("PostgreSQL on " + release.holder()
                    + " crashed before it could be stopped: run 'clusterctl detach --cancel' to let the cluster recover, then detach it again ("
                    + failed.reason() + ")");
        }
        Optional<WalPosition> end =
                stop instanceof ActionResult.Done<WalPosition> done ? Optional.of(done.value()) : Optional.empty();
        if (server.restoreFence(KILL_TIMEOUT) instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        ProposalOutcome outcome = proposals.apply(new FinishClusterRelease(release.holder(), release.epoch(), end));
        LOG.atInfo()
                .addKeyValue("node", release.holder())
                .addKeyValue("epoch", release.epoch())
                .addKeyValue("lsn", end.map(Object::toString).orElse("unknown"))
                .addKeyValue("outcome", outcome)
                .log("stopped PostgreSQL and proposed to finish detaching the cluster");
        return isCancelled(outcome)
                ? ActionResult.done(false)
                : outcome.isApplied()
                        ? ActionResult.done(true)
                        : ActionResult.failed(
                                "the proposal to finish detaching the cluster was not applied: " + outcome);
    }

    private static boolean isCancelled(ProposalOutcome outcome) {
        return outcome instanceof ProposalOutcome.Rejected refused
                && refused.rejection().code() == Rejection.Code.NOT_RELEASED;
    }

    /**
     * Shuts the server down after the standbys have received all WAL. A server that does not stop cleanly is killed,
     * and performs crash recovery when the operator starts it.
     */
    private ActionResult<WalPosition> shutDown() {
        ActionResult<WalPosition> stop = server.shutDown(STOP);
        wasKilled = stop instanceof ActionResult.Failed<WalPosition>
                && !processes.all().isEmpty();
        stopped.run();
        // This terminates the archiver and the connections of unresponsive standbys.
        ActionResult<WalPosition> rest = server.stopFast(KILL_TIMEOUT);
        if (!processes.all().isEmpty()) {
            boolean isGone = server.kill(KILL_TIMEOUT);
            stopped.run();
            LOG.atWarn()
                    .log(
                            "PostgreSQL did not stop cleanly and was killed ({}); all processes exited: {}; it will perform crash recovery at its next start",
                            rest,
                            isGone);
        }
        return stop;
    }
}
