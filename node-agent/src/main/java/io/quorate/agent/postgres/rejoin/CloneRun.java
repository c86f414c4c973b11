package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ReplacedAutoConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Clones the upstream's data directory into a new directory, which replaces the old one once it is complete. */
public final class CloneRun {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);
    /**
     * The time limit for copying the primary's logical slots, and the WAL that their consumers have yet to read. Slots
     * that do not come with the clone arrive late.
     */
    static final Duration SLOT_COPY_TIMEOUT = Duration.ofMinutes(5);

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
        run(new BaseBackup(context, upstream, upstream, 0), upstream, false, onStart::run, stallLimit);
    }

    /** Is notified when all checks have passed. */
    @FunctionalInterface
    interface Start {
        void run() throws IOException;
    }

    /**
     * Runs a clone from any source. The upstream is the primary.
     *
     * @param discards true to delete the existing data before the copy, instead of retaining it
     */
    void run(CloneSource source, Upstream upstream, boolean discards, Start onStart, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Deadline deadline = Deadline.in(stallLimit);
        CloneLayout layout = new ClonePreflight(context, upstream, ownership.system(), discards, deadline)
                .run(source, Optional.empty());
        RewindRun.abandon(context);
        onStart.run();
        InPlaceRebuild.abandon(context);
        ServerSnapshot before = stopStandby(deadline);
        ReplacedDirectory replaced = new ReplacedDirectory(context);
        if (discards) {
            replaced.forget();
            new OldDataDiscard(context).run(upstream, before, isSameSystem(), ownership, Deadline.in(stallLimit));
        } else if (isSameSystem()) {
            replaced.describe(upstream, before, Deadline.in(stallLimit));
        } else {
            replaced.forget();
        }
        IncompleteClone incomplete = new IncompleteClone(context);
        incomplete.begin(layout);
        try {
            copy(source, context.files().cloning(), layout, stallLimit);
        } catch (IOException | SQLException | OperationFailed e) {
            incomplete.removeAbandoned();
            throw e;
        }
        context.rejoin().reached(Boundary.BEFORE_MARKER);
        context.rejoin().begin("clone from " + source.name());
        DataDirectorySwap swap = new DataDirectorySwap(context);
        Optional<Path> retained = replaced.retain(swap, Deadline.in(stallLimit));
        context.rejoin().reached(Boundary.MOVED_ASIDE);
        swap.moveIntoPlace(context.files().cloning());
        context.rejoin().reached(Boundary.MOVED_INTO_PLACE);
        context.writer().delete(context.files().damage());
        context.incarnation().renew();
        context.rejoin().reached(Boundary.INCARNATION_WRITTEN);
        context.rejoin().end();
        incomplete.end();
        new OldDataDiscard(context).end();
        new SlotCopies(context).stage(upstream, Deadline.in(SLOT_COPY_TIMEOUT));
        replaced.report(upstream, retained);
    }

    /**
     * Returns true if the existing data belongs to the same database system as the clone. After a major upgrade, the
     * WAL of the old data says nothing about the new data.
     */
    boolean isSameSystem() {
        Optional<Long> present = DataDirectoryProbe.systemIdentifier(context.files());
        return ownership.system().isEmpty() || present.isEmpty() || present.equals(ownership.system());
    }

    /** Copies the source into a directory, and prepares that directory for a fenced start. */
    void copy(CloneSource source, Path directory, CloneLayout layout, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        // Only a rebuild in place copies into a directory that has data.
        ReplacedAutoConfig settings = ReplacedAutoConfig.of(
                context, DataDirectoryProbe.isEmpty(directory) ? context.files().data() : directory);
        try (ProgressNote note = context.problems().progressOf("clone")) {
            source.copy(
                    directory,
                    layout,
                    new CloneProgress(source.name(), note::showPublicly, System::nanoTime),
                    stallLimit);
        }
        new StandingFence(directory).restore();
        FileCopyCheck.afterClone(directory, source.name());
        new WalSegments(directory.resolve(ServerFiles.WAL)).markArchived(context.writer());
        new ManagedFiles(context).cleanAutoConfig(directory);
        new ManagedFiles(context).removeOverridesOfSource(directory);
        // The copy may have taken hours, and an operator may have detached the node's data in the meantime.
        ownership.check();
        settings.report(directory, "rebuild");
    }

    /**
     * Stops the standby, which is running again by now if a rewind has failed. A server in an unfinished directory is
     * killed without being queried: one that an agent was starting when it crashed may never respond, and has no data
     * worth keeping. A fenced server on data that the cluster has replaced is stopped even if it rejects the agent,
     * because it will never receive the WAL that would release a lock or repair a role.
     */
    ServerSnapshot stopStandby(Deadline deadline)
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
                if (isSameSystem() || !context.fence().isMarked()) {
                    throw e;
                }
                new ServerStop(context).run(deadline.atMost(STOP_TIMEOUT));
                return ServerSnapshot.NOTHING;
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
}
