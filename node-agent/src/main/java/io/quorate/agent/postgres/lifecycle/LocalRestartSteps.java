package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements the restart without recovery for the server on this machine. */
public final class LocalRestartSteps implements RestartSteps {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRestartSteps.class);

    private final ServerContext context;
    private final Ownership ownership;
    private final StartPreparation preparation;

    /** Checks that the data directory may be changed. */
    @FunctionalInterface
    public interface Ownership {
        void require() throws IOException, OperationFailed;
    }

    /** Claims and selects the data directory, as every start does first. */
    @FunctionalInterface
    public interface StartPreparation {
        void run() throws IOException, OperationFailed, InterruptedException;
    }

    public LocalRestartSteps(ServerContext context, Ownership ownership, StartPreparation preparation) {
        this.preparation = preparation;
        this.context = context;
        this.ownership = ownership;
    }

    @Override
    public ActionResult<WalPosition> stopForRestart(Duration deadline) {
        return Attempts.runAndCatch("stop", deadline, limit -> {
            tryLock(limit);
            ServerStop stop = new ServerStop(context);
            stop.run(limit);
            return ActionResult.done(stop.endOfWal(limit));
        });
    }

    /** Sets the start lock if possible. The fence is in place, so the data is safe without it, and the start tries again. */
    private void tryLock(Deadline deadline) throws InterruptedException {
        try {
            ownership.require();
            new StartLocking(context).lock(deadline);
        } catch (IOException | UncheckedIOException | OperationFailed e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.toString())
                    .log("could not set the start lock, so a start by hand would empty the unlogged tables");
        }
    }

    @Override
    public ActionResult<Void> startAsPrimary(WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline) {
        return attempt("start", deadline, limit -> {
            new PrimaryStart(context, () -> served, isLeaseSafe).run(limit);
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Optional<WalPosition>> lockCleanShutdown(Duration deadline) {
        return attempt("examine the shutdown", deadline, limit -> {
            Optional<WalPosition> end = CleanShutdown.find(context)
                    .filter(_ -> UnloggedFiles.obstacle(context.files().data()).isPresent())
                    .map(CleanShutdown::end);
            if (end.isPresent()) {
                tryLock(limit);
            }
            return ActionResult.done(end);
        });
    }

    @Override
    public ActionResult<Optional<WalPosition>> holdCleanShutdown(Duration deadline) {
        return Attempts.runAndCatch("start", deadline, _ -> {
            preparation.run();
            ActionResult<Optional<WalPosition>> result = lockCleanShutdown(deadline);
            if (result instanceof ActionResult.Failed<?> failed
                    && !Thread.currentThread().isInterrupted()) {
                LOG.atWarn()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("reason", failed.reason())
                        .log("could not determine whether PostgreSQL was shut down cleanly, so it starts in recovery");
                return ActionResult.done(Optional.empty());
            }
            return result;
        });
    }

    @Override
    public ActionResult<Void> promiseWhileDown(Epoch promised, WalPosition end, Duration deadline) {
        return attempt("make a promise", deadline, _ -> {
            context.live().promise().raise(promised);
            // A server that is started by hand must find no upstream.
            new ManagedFiles(context).cleanAutoConfig(context.files().data());
            context.live().clearUpstream();
            CleanShutdown _ = CleanShutdown.require(context, end);
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Promoted> promoteWithoutRecovery(
            WalPosition end, Timeline timeline, Epoch epoch, BooleanSupplier isLeaseSafe, Duration deadline) {
        return attempt("promote", deadline, limit -> {
            TimelineSwitch change = new TimelineSwitch(context, end, timeline, epoch);
            new PrimaryStart(context, change, isLeaseSafe).run(limit);
            change.finish();
            return ActionResult.done(new Promoted(timeline, end.timeline(), end.lsn()));
        });
    }

    private <T> ActionResult<T> attempt(String operation, Duration deadline, Attempts.Step<ActionResult<T>> step) {
        return Attempts.runAndCatch(operation, deadline, limit -> {
            ownership.require();
            try {
                return step.run(limit);
            } catch (UncheckedIOException e) {
                throw new OperationFailed("could not examine the processes of this host", e);
            }
        });
    }
}
