package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements the restart without recovery for the server on this machine. */
public final class LocalRestartSteps implements RestartSteps {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRestartSteps.class);

    private final ServerContext context;
    private final Ownership ownership;

    /** Checks that the data directory may be changed. */
    @FunctionalInterface
    public interface Ownership {
        void require() throws IOException, OperationFailed;
    }

    public LocalRestartSteps(ServerContext context, Ownership ownership) {
        this.context = context;
        this.ownership = ownership;
    }

    @Override
    public ActionResult<WalPosition> stopForRestart(Duration deadline) {
        return Attempts.runAndCatch("stop", deadline, limit -> {
            try {
                ownership.require();
                new StartLocking(context).lock(limit);
            } catch (IOException | UncheckedIOException | OperationFailed e) {
                // The fence is in place, so the stop is safe without the lock. The start tries to set it again.
                LOG.atWarn()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("reason", e.toString())
                        .log("could not set the start lock before the restart");
            }
            ServerStop stop = new ServerStop(context);
            stop.run(limit);
            return ActionResult.done(stop.endOfWal(limit));
        });
    }

    @Override
    public ActionResult<Void> startAsPrimary(WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline) {
        return Attempts.runAndCatch("start", deadline, limit -> {
            ownership.require();
            try {
                new PrimaryStart(context, served, isLeaseSafe).run(limit);
            } catch (UncheckedIOException e) {
                throw new OperationFailed("could not examine the processes of this host", e);
            }
            return ActionResult.done();
        });
    }
}
