package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.archive.FinalArchiveMark;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.progress.ServerWork;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the server with a shutdown checkpoint. PostgreSQL waits for every session to exit, writes the checkpoint, sends
 * the remaining WAL to the standbys, runs the archiver once more, and then exits.
 */
public final class ServerStop {
    private static final Logger LOG = LoggerFactory.getLogger(ServerStop.class);
    private static final Duration POLL = Duration.ofMillis(5);
    private static final Duration PROMPT_EXIT = Duration.ofMillis(200);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;
    private final BooleanSupplier mayContinue;
    private byte[] lastControl = {};

    /**
     * Creates a stop that waits for as long as the shutdown makes progress. The deadlines of the methods limit only the
     * time without progress.
     */
    public ServerStop(ServerContext context) {
        this(context, () -> true);
    }

    /**
     * Creates a stop that can be cut short.
     *
     * @param mayContinue returns false to end the wait even if the shutdown makes progress, for a time limit that the
     *     operator has set
     */
    public ServerStop(ServerContext context, BooleanSupplier mayContinue) {
        this.context = context;
        this.mayContinue = mayContinue;
    }

    /**
     * Stops the server cleanly, or kills it if that fails, in which case its next start runs crash recovery. Does
     * nothing to a server that is already down.
     */
    public void run(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        awaitPromptExit();
        if (!context.processes().all().isEmpty()) {
            stop(deadline);
        }
        FinalArchiveMark.record(context);
    }

    /** Waits briefly for a postmaster that is already stopping. Its successor needs the CPU time that scans of all processes take. */
    private void awaitPromptExit() throws InterruptedException {
        try {
            LockFile lock = LockFile.read(context.files().data()).orElse(null);
            if (lock != null && lock.status().equals(Optional.of("stopping"))) {
                Deadline.in(PROMPT_EXIT)
                        .poll(
                                POLL,
                                () -> lock.pid()
                                        .filter(context.processes()::isAlive)
                                        .isEmpty());
            }
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("could not read postmaster.pid; scanning for the server's processes instead");
        }
    }

    private void stop(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            if (!StartPhase.isStopping(context.files()) || !isShutDown(deadline)) {
                awaitShutdown(deadline);
            }
            new LastArchiving(context).await(mayContinue);
        } catch (OperationFailed e) {
            if (!isExitingCleanly()) {
                LOG.atWarn()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("reason", e.getMessage())
                        .log("PostgreSQL did not shut down cleanly and is killed");
            }
        }
        if (!context.processes().killAll(KILL_TIMEOUT)) {
            throw new OperationFailed("could not kill these server processes: "
                    + context.processes().all());
        }
    }

    /**
     * Stops the server, and returns the {@link #endOfWal} once the shutdown checkpoint is written or the server is
     * down. The archiver may still be running; {@link #run} stops it.
     *
     * @throws OperationFailed if the shutdown is blocked; the message names the blocking sessions, and the server
     *     continues to shut down
     */
    public WalPosition shutDown(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        awaitShutdown(deadline);
        return endOfWal(deadline);
    }

    private void awaitShutdown(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        if (context.processes().all().isEmpty()) {
            return;
        }
        StoppingSessions sessions = StoppingSessions.of(context, deadline);
        ExternalWalSenders consumers = new ExternalWalSenders(context);
        context.programs()
                .output(
                        "pg_ctl",
                        List.of("stop", "-D", context.files().data().toString(), "-m", "fast", "-W"),
                        deadline);
        try (ServerWork work = ServerWork.of(context, "shutdown")) {
            Deadline stall = work.extend(deadline.extendedBy(sessions.progress()));
            while (!isDown() && !isShutDown(stall)) {
                if (sessions.areStuck() || stall.hasPassed() || !mayContinue.getAsBoolean()) {
                    throw new OperationFailed("PostgreSQL did not stop" + sessions.describeRemaining());
                }
                if (sessions.haveExited() && !ControlFile.isWritingShutdownCheckpoint(lastControl)) {
                    consumers.terminateIfOverdue();
                }
                Thread.sleep(POLL.toMillis());
            }
        }
    }

    /** Returns true if the postmaster has removed its lock file after a clean shutdown, which makes pg_ctl fail. */
    private boolean isExitingCleanly() {
        try {
            return LockFile.read(context.files().data()).isEmpty()
                    && ControlFile.mayBeShutDown(
                            SmallFiles.readAllBytes(context.files().control()));
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Returns true if no server process is left. The postmaster is checked first, because it is cheap to find. */
    private boolean isDown() {
        return context.processes().postmaster().isEmpty()
                && context.processes().all().isEmpty();
    }

    /**
     * Returns true if the shutdown checkpoint has been written. The control file changes several times during a stop,
     * and is parsed only when it has changed.
     */
    private boolean isShutDown(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        lastControl = SmallFiles.readAllBytes(context.files().control());
        return ControlFile.mayBeShutDown(lastControl)
                && context.programs().currentControlData(deadline).isCleanlyShutDown()
                && StartPhase.isStopping(context.files());
    }

    /**
     * Returns the end of the WAL of a server that has been shut down. For a primary this is the start of the shutdown
     * checkpoint record: a standby whose WAL ends there lacks only that record, and a standby that has received it ends
     * after that position.
     */
    public WalPosition endOfWal(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        ControlData control = context.programs().currentControlData(deadline);
        if (control.isShutDownAsPrimary()) {
            return control.checkpoint();
        }
        if (control.isCleanlyShutDown()) {
            return control.recoveryEnd().orElse(control.checkpoint());
        }
        throw new OperationFailed("the server was not shut down cleanly: its state is '" + control.state() + "'");
    }
}
