package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.archive.FinalArchiveMark;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.progress.ServerWork;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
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
    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    private final ServerContext on;
    private final BooleanSupplier mayContinue;
    private byte[] lastControl = {};
    private Optional<ControlData> shutDownData = Optional.empty();

    /**
     * Creates a stop that waits for as long as the shutdown makes progress. The deadlines of the methods limit only the
     * time without progress.
     */
    public ServerStop(ServerContext on) {
        this(on, () -> true);
    }

    /**
     * Creates a stop that can be cut short.
     *
     * @param mayContinue returns false to end the wait even if the shutdown makes progress, for a time limit that the
     *     operator has set
     */
    public ServerStop(ServerContext on, BooleanSupplier mayContinue) {
        this.on = on;
        this.mayContinue = mayContinue;
    }

    /**
     * Stops the server cleanly, or kills it if that fails, in which case its next start runs crash recovery. Does
     * nothing to a server that is already down.
     */
    public void run(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        if (!on.processes().all().isEmpty()) {
            stop(deadline);
        }
        FinalArchiveMark.record(on);
    }

    private void stop(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            awaitShutdown(deadline);
            new LastArchiving(on).await(mayContinue);
        } catch (OperationFailed e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("PostgreSQL did not shut down cleanly and is killed");
        }
        if (!on.processes().endAll(END_LIMIT)) {
            throw new OperationFailed("could not kill these server processes: " + on.processes().all());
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
        if (on.processes().all().isEmpty()) {
            return;
        }
        StoppingSessions sessions = StoppingSessions.of(on, deadline);
        on.programs()
                .output("pg_ctl", List.of("stop", "-D", on.files().data().toString(), "-m", "fast", "-W"), deadline);
        try (ServerWork work = ServerWork.of(on, "shutdown")) {
            Deadline stall = work.extend(deadline.extendedBy(sessions.progress()));
            while (!isDown() && !isShutDown(stall)) {
                if (sessions.areStaying() || stall.hasPassed() || !mayContinue.getAsBoolean()) {
                    throw new OperationFailed("PostgreSQL did not stop" + sessions.whoStays());
                }
                Thread.sleep(POLL.toMillis());
            }
        }
    }

    /** Returns true if no server process is left. The postmaster is checked first, because it is cheap to find. */
    private boolean isDown() {
        return on.processes().postmaster().isEmpty() && on.processes().all().isEmpty();
    }

    /**
     * Returns true if the shutdown checkpoint has been written. The control file changes several times during a stop,
     * and is parsed only when it has changed.
     */
    private boolean isShutDown(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        byte[] control = Files.readAllBytes(on.files().control());
        if (!Arrays.equals(control, lastControl)) {
            lastControl = control;
            shutDownData = Optional.empty();
            if (DataDirectoryLook.mayBeShutDown(control)) {
                shutDownData = Optional.of(on.programs().controlData(on.files().data(), deadline))
                        .filter(ControlData::isCleanlyShutDown);
            }
        }
        return shutDownData.isPresent() && StartPhase.isStopping(on.files());
    }

    /** Returns the control data, reusing what was read during the stop if the file is unchanged. */
    private ControlData control(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        boolean isKnown = shutDownData.isPresent()
                && Arrays.equals(Files.readAllBytes(on.files().control()), lastControl);
        return isKnown
                ? shutDownData.get()
                : on.programs().controlData(on.files().data(), deadline);
    }

    /**
     * Returns the end of the WAL of a server that has been shut down. For a primary this is the start of the shutdown
     * checkpoint record: a standby whose WAL ends there lacks only that record, and a standby that has received it ends
     * after that position.
     */
    public WalPosition endOfWal(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        ControlData control = control(deadline);
        if (control.isShutDownAsPrimary()) {
            return control.checkpoint();
        }
        if (control.isCleanlyShutDown()) {
            return control.recoveryEnd().orElse(control.checkpoint());
        }
        throw new OperationFailed("the server was not shut down cleanly: its state is '" + control.state() + "'");
    }
}
