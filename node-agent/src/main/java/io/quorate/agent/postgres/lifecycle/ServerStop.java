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
 * Stops the server with a shutdown checkpoint. PostgreSQL waits for every session to end, shuts the data down, has the standbys receive the rest
 * and the archiver run once more, and ends last.
 */
public final class ServerStop {
    private static final Logger LOG = LoggerFactory.getLogger(ServerStop.class);
    private static final Duration POLL = Duration.ofMillis(5);
    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    private final ServerContext on;
    private final BooleanSupplier mayContinue;
    private byte[] lastControl = {};
    private Optional<ControlData> shutDownData = Optional.empty();

    /** Waits for as long as the shutdown makes progress. The deadlines of the methods limit only the time without progress. */
    public ServerStop(ServerContext on) {
        this(on, () -> true);
    }

    /** @param mayContinue false ends the wait even if the shutdown makes progress, for a time limit that the operator has set */
    public ServerStop(ServerContext on, BooleanSupplier mayContinue) {
        this.on = on;
        this.mayContinue = mayContinue;
    }

    /** Ends it in order, or else the hard way: its next start then recovers. Does nothing when it is down already. */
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
            throw new OperationFailed("these processes of the server do not end: "
                    + on.processes().all());
        }
    }

    /**
     * Returns the {@link #endOfWal} when the data are shut down, or the server is down. What archives them may go on; {@link #run} ends that.
     *
     * @throws OperationFailed naming who holds it up; the server is on its way down all the same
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
                    throw new OperationFailed("PostgreSQL does not stop" + sessions.whoStays());
                }
                Thread.sleep(POLL.toMillis());
            }
        }
    }

    /** The postmaster is cheap to find; the others count when it has gone. */
    private boolean isDown() {
        return on.processes().postmaster().isEmpty() && on.processes().all().isEmpty();
    }

    /** The file is written a few times during a stop. */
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

    /** What was read during the stop holds as long as the file is the same. */
    private ControlData control(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        boolean isKnown = shutDownData.isPresent()
                && Arrays.equals(Files.readAllBytes(on.files().control()), lastControl);
        return isKnown
                ? shutDownData.get()
                : on.programs().controlData(on.files().data(), deadline);
    }

    /**
     * Where the WAL of a server that has been shut down ends: of a primary the start of the shutdown record, so that a standby
     * whose WAL ends there lacks nothing but this record, and one that has received it ends behind it.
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
