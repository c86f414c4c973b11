package io.quorate.agent.loop;

import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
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
 * The holder's part of the end: its server stops in order, its fence stands, and only then the log is asked to end the cluster. The fence goes
 * after the agent, and never before the log has said yes. Runs on the operation thread; whatever is broken off is done again.
 */
public final class GiveBack {
    private static final Logger LOG = LoggerFactory.getLogger(GiveBack.class);

    /** These limit the time without progress. */
    private static final Duration CHECKPOINT = Duration.ofSeconds(30);

    private static final Duration STOP = Duration.ofSeconds(60);
    private static final Duration END = Duration.ofSeconds(5);

    private final PostgresServer server;
    private final ServerProcesses processes;
    private final Function<ClusterCommand, ProposalOutcome> proposals;
    private final BooleanSupplier isWanted;
    private final Runnable stopped;
    /** It did not stop in order, and had to be ended: known while the log has still to be asked again. */
    private boolean hadToEnd;

    /**
     * @param proposals waits until this node has applied the result itself
     * @param isWanted false as soon as this node knows that it was cancelled
     * @param stopped runs when the server has stopped: who looks at it may have seen it run a moment ago
     */
    public GiveBack(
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
     * Fails when a process of the server is left, or the log has not answered. Also where the server had died before: nobody has seen these data
     * start since, and other nodes may hold them whole.
     *
     * @param release that names this node
     * @return false when it was cancelled meanwhile: the server may come back
     */
    public ActionResult<Boolean> run(ClusterRelease release) {
        boolean isThere = !processes.all().isEmpty();
        if (isThere) {
            // One that fails makes the shutdown longer, and no less orderly. Clients write on meanwhile.
            ActionResult<Void> unused = server.checkpoint(CHECKPOINT, isWanted);
        }
        if (!isWanted.getAsBoolean()) {
            return ActionResult.done(false);
        }
        // One that is down tells where its WAL ends, if it was shut down in order.
        ActionResult<WalPosition> stop = isThere ? shutDown() : server.shutDown(STOP);
        if (!processes.all().isEmpty()) {
            return ActionResult.failed("PostgreSQL does not end: processes " + processes.all());
        }
        if (stop instanceof ActionResult.Failed<WalPosition> failed && !hadToEnd) {
            return ActionResult.failed("PostgreSQL on " + release.holder()
                    + " died before it was stopped: 'clusterctl detach --cancel' has the cluster recover, then release it again ("
                    + failed.reason() + ")");
        }
        Optional<WalPosition> end =
                stop instanceof ActionResult.Done<WalPosition> done ? Optional.of(done.value()) : Optional.empty();
        if (server.restoreFence(END) instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        ProposalOutcome outcome = proposals.apply(new FinishClusterRelease(release.holder(), release.epoch(), end));
        LOG.atInfo()
                .addKeyValue("node", release.holder())
                .addKeyValue("epoch", release.epoch())
                .addKeyValue("lsn", end.map(Object::toString).orElse("not known"))
                .addKeyValue("outcome", outcome)
                .log("PostgreSQL is down, and the log was asked to end the cluster");
        return isCancelled(outcome)
                ? ActionResult.done(false)
                : outcome.isApplied()
                        ? ActionResult.done(true)
                        : ActionResult.failed("the cluster's log has not ended the cluster: " + outcome);
    }

    private static boolean isCancelled(ProposalOutcome outcome) {
        return outcome instanceof ProposalOutcome.Rejected refused
                && refused.rejection().code() == Rejection.Code.NOT_RELEASED;
    }

    /** Standbys receive everything before. What does not stop in order is ended, and recovers by itself when its owner starts it. */
    private ActionResult<WalPosition> shutDown() {
        ActionResult<WalPosition> stop = server.shutDown(STOP);
        hadToEnd = stop instanceof ActionResult.Failed<WalPosition>
                && !processes.all().isEmpty();
        stopped.run();
        // Ends what archives, and standbys that do not answer.
        ActionResult<WalPosition> rest = server.stopFast(END);
        if (!processes.all().isEmpty()) {
            boolean isGone = server.endAtOnce(END);
            stopped.run();
            LOG.atWarn()
                    .log(
                            "PostgreSQL did not stop in order, and was ended ({}); gone: {}; its next start recovers it",
                            rest,
                            isGone);
        }
        return stop;
    }
}
