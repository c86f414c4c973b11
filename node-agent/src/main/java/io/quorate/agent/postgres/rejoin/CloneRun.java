package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.TransferProgress;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Clones the upstream's data directory into a new directory, which replaces the old one once it is complete. */
public final class CloneRun {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration SLOT_RELEASE = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(50);
    /**
     * The time limit for copying the primary's logical slots, and the WAL that their consumers have yet to read. Slots
     * that do not come with the clone arrive late.
     */
    private static final Duration SLOT_COPY_TIMEOUT = Duration.ofMinutes(5);

    private final ServerContext context;
    private final OwnershipCheck ownership;

    /** Checks that this node may replace the contents of the data directory. */
    @FunctionalInterface
    public interface OwnershipCheck {
        /**
         * Checks the ownership of the data directory.
         *
         * @throws OperationFailed if the data must not be touched
         */
        void check() throws IOException, OperationFailed;

        /**
         * Returns the system identifier that the clone must have. If empty, it must match the data that it replaces, if
         * there is any.
         */
        default Optional<Long> system() {
            return Optional.empty();
        }
    }

    public CloneRun(ServerContext context, OwnershipCheck ownership) {
        this.context = context;
        this.ownership = ownership;
    }

    /**
     * Runs the clone. The existing data directory is not changed until the copy is complete, so it can be started again
     * after any earlier failure.
     *
     * @param onStart called once all checks have passed, before the server is stopped
     * @param stallLimit how long pg_basebackup may copy nothing, which includes the wait for the checkpoint of the
     *     upstream
     */
    public void run(Upstream upstream, Runnable onStart, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Deadline deadline = Deadline.in(stallLimit);
        CloneLayout layout = new ClonePreflight(context, upstream, ownership.system(), deadline).run();
        int release = new RejoinSource(context, upstream, deadline).majorVersion();
        PostgresPrograms programs = context.programs().forMajorVersion(release, deadline);
        RewindRun.abandon(context);
        onStart.run();
        ServerSnapshot before = stopStandby(deadline);
        ReplacedDirectory replaced = new ReplacedDirectory(context);
        if (isSameSystem()) {
            replaced.describe(upstream, before, Deadline.in(stallLimit));
        } else {
            replaced.forget();
        }
        IncompleteClone incomplete = new IncompleteClone(context);
        copy(programs, upstream, layout, incomplete, stallLimit);
        context.rejoin().reached(Boundary.BEFORE_MARKER);
        context.rejoin().begin("clone from " + upstream.node());
        DataDirectorySwap swap = new DataDirectorySwap(context);
        Optional<Path> retained = swap.retainCurrent();
        replaced.storeSummary(retained);
        context.rejoin().reached(Boundary.MOVED_ASIDE);
        swap.moveIntoPlace(context.files().cloning());
        context.rejoin().reached(Boundary.MOVED_INTO_PLACE);
        context.incarnation().renew();
        context.rejoin().reached(Boundary.INCARNATION_WRITTEN);
        context.rejoin().end();
        incomplete.end();
        new SlotCopies(context).stage(upstream, Deadline.in(SLOT_COPY_TIMEOUT));
        replaced.report(upstream, retained);
    }

    /**
     * Returns true if the existing data belongs to the same database system as the clone. After a major upgrade, the
     * WAL of the old data says nothing about the new data.
     */
    private boolean isSameSystem() {
        Optional<Long> present = DataDirectoryProbe.systemIdentifier(context.files());
        return ownership.system().isEmpty() || present.isEmpty() || present.equals(ownership.system());
    }

    private void copy(
            PostgresPrograms programs,
            Upstream upstream,
            CloneLayout layout,
            IncompleteClone incomplete,
            Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Path fresh = context.files().cloning();
        incomplete.begin(layout);
        try (ProgressNote note = context.problems().progressOf("clone")) {
            List<String> arguments = arguments(upstream, fresh, layout, Deadline.in(stallLimit));
            // Measure the copied bytes, not the activity of the processes: the one that streams WAL keeps writing when
            // the copy hangs.
            TransferProgress progress = new TransferProgress(note);
            Deadline deadline = Deadline.afterStall(stallLimit, () -> {
                if (progress.measure().isEmpty()) {
                    note.show("waiting for the checkpoint of " + upstream.node());
                }
                return progress.measure();
            });
            ProgramRun run = programs.run("pg_basebackup", arguments, deadline, progress::read);
            if (!run.isSuccess()) {
                throw new OperationFailed("pg_basebackup " + TransferProgress.summary(run));
            }
            new StandingFence(fresh).restore();
            new WalSegments(fresh.resolve(ServerFiles.WAL)).markArchived(context.writer());
            new ManagedFiles(context).cleanAutoConfig(fresh);
            // The copy may have taken hours, and an operator may have detached the node's data in the meantime.
            ownership.check();
        } catch (IOException | SQLException | OperationFailed e) {
            incomplete.removeAbandoned();
            throw e;
        }
    }

    /**
     * Stops the standby, which is running again by now if a rewind has failed. A server in an unfinished directory is
     * killed without being queried: one that an agent was starting when it crashed may never respond, and has no data
     * worth keeping.
     */
    private ServerSnapshot stopStandby(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (context.processes().all().isEmpty()) {
            return ServerSnapshot.NOTHING;
        }
        boolean isUnfinished = context.rejoin().isUnderWay();
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            if (!SessionObservation.of(session).isInRecovery()) {
                throw new OperationFailed(
                        "a server that accepts writes is running in the data directory; it is left untouched");
            }
        } catch (SQLException e) {
            if (!isUnfinished) {
                throw e;
            }
        }
        if (isUnfinished) {
            killUnfinished(deadline);
            return ServerSnapshot.NOTHING;
        }
        ServerSnapshot before = ServerSnapshot.of(context, deadline);
        new ServerStop(context).run(deadline.atMost(STOP_TIMEOUT));
        return before;
    }

    private void killUnfinished(Deadline deadline) throws OperationFailed {
        if (!context.processes().killAll(deadline.atMost(STOP_TIMEOUT).remaining())) {
            throw new OperationFailed("could not kill the server in the unfinished data directory: processes "
                    + context.processes().all());
        }
    }

    private List<String> arguments(Upstream upstream, Path fresh, CloneLayout layout, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        String name = StandbyName.forClone(context.settings().node());
        List<String> arguments = new ArrayList<>(List.of(
                "-D",
                fresh.toString(),
                "-d",
                UpstreamConfig.programConninfo(name, upstream, context.files().passwords()),
                "--wal-method=stream",
                "--checkpoint=fast",
                "--progress",
                // An overloaded primary may be too slow to request a reply within wal_sender_timeout.
                "--status-interval=1",
                "--no-password"));
        arguments.addAll(layout.arguments());
        if (hasFreeSlot(upstream, deadline)) {
            arguments.add("--slot=" + UpstreamConfig.slotOf(context.settings().node()));
        }
        return arguments;
    }

    /**
     * Returns true if this node's replication slot can be used for the clone. With the slot, the upstream retains the
     * WAL that follows the clone until the node streams. An invalidated slot is useless, and aborts the copy since
     * PostgreSQL 18; the upstream's agent recreates it.
     */
    private boolean hasFreeSlot(Upstream upstream, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        String password = context.secrets().replicationPassword();
        Deadline release = deadline.atMost(SLOT_RELEASE);
        try (ServerSession session = context.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            while (true) {
                List<List<Optional<String>>> slot = session.rows(
                        "SELECT active, wal_status FROM pg_replication_slots WHERE slot_name = ?",
                        UpstreamConfig.slotOf(context.settings().node()));
                boolean isTaken = !slot.isEmpty() && slot.get(0).get(0).equals(Optional.of("t"));
                if (!isTaken || release.hasPassed()) {
                    return !isTaken && !slot.isEmpty() && !slot.get(0).get(1).equals(Optional.of("lost"));
                }
                // The slot is still held by the WAL sender for the server that was just stopped.
                Thread.sleep(POLL.toMillis());
            }
        }
    }
}
