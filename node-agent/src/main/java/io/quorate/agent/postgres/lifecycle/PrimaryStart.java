package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.StartKeys;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.slots.SlotTakeover;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Starts a cleanly stopped primary without recovery; see {@link io.quorate.agent.core.server.RestartSteps#startAsPrimary}.
 * The order of the steps is that of a promotion: the guards know the process, then the fence is removed, then the lease
 * is checked, and only then can the server become writable. A guard that acts after the check therefore kills the
 * process, and the check notices a deadline that passed earlier.
 */
final class PrimaryStart {
    private static final Duration POLL = Duration.ofMillis(2);
    private static final Duration PROCESS_TIMEOUT = Duration.ofSeconds(30);

    private final ServerContext context;
    private final Preparation preparation;
    private final BooleanSupplier isLeaseSafe;
    private final StartLocking locking;
    private final StartKeys keys;
    private final FencePassage passage;

    /** A step that runs behind the start lock while no server is running. */
    @FunctionalInterface
    interface Preparation {
        /** Prepares the data, and returns a position that its shutdown checkpoint must have reached on the same timeline. */
        WalPosition apply() throws IOException, OperationFailed, InterruptedException;

        /** Reverts the step after a failed start. It may have been applied only in part, or not at all. */
        default void undo() throws IOException {}
    }

    PrimaryStart(ServerContext context, Preparation preparation, BooleanSupplier isLeaseSafe) {
        this.context = context;
        this.preparation = preparation;
        this.isLeaseSafe = isLeaseSafe;
        this.locking = new StartLocking(context);
        this.keys = new StartKeys(context.files());
        this.passage = new FencePassage(context);
    }

    void run(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        boolean isStarted = false;
        try (SlotTakeover slots = new SlotTakeover(context)) {
            locking.lock(deadline);
            WalPosition served = preparation.apply();
            new ServerStart(context)
                    .runAsPrimary((isLogPlain, libraries) -> launch(served, isLogPlain, libraries, deadline), deadline);
            unlock();
            slots.run(EpochSetting.lastIn(context.files().epoch()), deadline);
            isStarted = true;
        } finally {
            if (!isStarted) {
                giveUp();
            }
        }
    }

    /** Makes one attempt. If this method returns, the fence is missing until the caller restores it. */
    private Process launch(WalPosition served, boolean isLogPlain, Optional<String> libraries, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        requireCleanShutdown(served, deadline);
        keys.createForStart(context.writer());
        Process server = context.programs().startServerHeld(isLogPlain, libraries);
        // Closing the pipe without a line makes the process exit.
        try (OutputStream release = server.getOutputStream()) {
            deadline.atMost(PROCESS_TIMEOUT).await("for the process of the new server", POLL, () -> isFound(server));
            passage.requireGuarded();
            context.fence().removeBehindStartLock();
            if (!isLeaseSafe.getAsBoolean()) {
                throw new OperationFailed("the lease is no longer safe");
            }
            release.write('\n');
        }
        return server;
    }

    /** Returns true once the process counts as the postmaster, which also records it for the guards. */
    private boolean isFound(Process server) throws OperationFailed {
        if (!server.isAlive()) {
            throw new OperationFailed("the process of the new server exited before it could start PostgreSQL");
        }
        return context.processes().postmaster().equals(Optional.of(server.pid()));
    }

    /** Fails unless the data is as the primary's own shutdown left it. */
    private void requireCleanShutdown(WalPosition served, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        if (!control.isShutDownAsPrimary()) {
            throw new OperationFailed("PostgreSQL did not shut down cleanly, or has been started since: its state is '"
                    + control.state() + "'");
        }
        WalPosition shutdown = control.checkpoint();
        if (!shutdown.timeline().equals(served.timeline()) || served.lsn().isAfter(shutdown.lsn())) {
            throw new OperationFailed(
                    "the data was shut down at " + shutdown + ", but the primary had reached " + served);
        }
        if (DataDirectoryProbe.exists(context.files().data().resolve("backup_label"))) {
            throw new OperationFailed("the data directory has a backup_label file, so the start would run recovery");
        }
    }

    private void unlock() throws IOException {
        locking.unlock();
        keys.removeForStart();
    }

    /** Kills the server even if the fence cannot be restored. The lock then stays. */
    private void giveUp() throws IOException {
        try {
            context.fence().restore();
        } finally {
            passage.killServer();
        }
        preparation.undo();
        unlock();
    }
}
