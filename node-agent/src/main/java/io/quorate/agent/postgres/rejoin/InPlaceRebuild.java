package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Overwrites this node's data with a delta restore, at an operator's request.
 *
 * <p>pgBackRest removes the fence directories, and the start lock would not survive either. The directory is therefore
 * renamed for the duration of the restore, and gets its name back only when it is complete and fenced. A start by hand
 * finds no data directory meanwhile. Under the temporary name, pgBackRest removes pg_control before the fence, and
 * restores it after it has written standby.signal. That name is also the only record that the rebuild must be resumed,
 * so a request can never be applied to other data.
 */
final class InPlaceRebuild {
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONNECT = Duration.ofSeconds(5);

    /** The subdirectories that PostgreSQL creates in pg_wal. */
    private static final Set<String> WAL_DIRECTORIES = Set.of("archive_status", "summaries");

    private final ServerContext context;
    private final CloneRun.OwnershipCheck ownership;
    private final CloneRun clone;
    private final Path data;
    private final Path work;

    InPlaceRebuild(ServerContext context, CloneRun.OwnershipCheck ownership) {
        this.context = context;
        this.ownership = ownership;
        this.clone = new CloneRun(context, ownership);
        this.data = context.files().data();
        this.work = context.files().rebuilding();
    }

    static boolean isInterrupted(ServerFiles files) throws IOException {
        return DataDirectoryProbe.exists(files.rebuilding()) && DataDirectoryProbe.isEmpty(files.data());
    }

    /** Turns an interrupted rebuild into an unfinished data directory, which the clone that replaces it retains. */
    static void abandon(ServerContext context) throws IOException, OperationFailed {
        if (isInterrupted(context.files())) {
            Path work = context.files().rebuilding();
            killServerIn(work);
            new StandingFence(work).restore();
            context.rejoin().record("abandoned rebuild in place", Optional.empty());
            new DataDirectorySwap(context).moveIntoPlace(work);
        }
    }

    /** Starts the rebuild, or resumes an interrupted one. */
    void run(CloneSource backup, Upstream primary, CloneRun.Start onStart, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean isResumed = isInterrupted(context.files());
        if (!isResumed) {
            requireOverwritable();
        }
        CloneLayout layout = new ClonePreflight(context, primary, ownership.system(), false, Deadline.in(stallLimit))
                .run(backup, Optional.of(isResumed ? work : data));
        RewindRun.abandon(context);
        onStart.run();
        if (!isResumed) {
            saveWal(primary, clone.stopStandby(Deadline.in(stallLimit)), Deadline.in(stallLimit));
            ownership.check();
            context.rejoin().reached(Boundary.BEFORE_MARKER);
            context.writer().rename(data, work);
            context.rejoin().reached(Boundary.MOVED_ASIDE);
        }
        // Queue the unarchived WAL now, because the restore may never finish, or finish with another database system.
        new RescuedWal(context)
                .keepRemoved(DataDirectoryProbe.systemIdentifier(
                                new ServerFiles(work, context.files().state()))
                        .or(ownership::system));
        // Without a record the data gets a new incarnation, even if the files that identify it keep their inodes.
        context.incarnation().remove();
        context.rejoin().end();
        killServerIn(work);
        layout.createDirectories(context.writer());
        clone.copy(backup, work, layout, stallLimit);
        context.writer().delete(context.files().damage());
        context.rejoin().reached(Boundary.FENCE_RESTORED);
        killServerIn(work);
        new DataDirectorySwap(context).moveIntoPlace(work);
        context.rejoin().reached(Boundary.MOVED_INTO_PLACE);
        new SlotCopies(context).stage(primary, Deadline.in(CloneRun.SLOT_COPY_TIMEOUT));
    }

    private void requireOverwritable() throws IOException, OperationNotStarted {
        if (DataDirectoryProbe.exists(work)) {
            throw refusal(work + " is left from an earlier attempt, and must be removed first");
        }
        if (DataDirectoryProbe.isEmpty(data)) {
            throw refusal("this node has no data");
        }
        if (!clone.isSameSystem()) {
            throw refusal("the data is from before an upgrade or a restore, and is needed to undo it");
        }
        Optional<RetainedDirectories.Owned> shared = new RetainedDirectories(context.files()).sharedWith(data);
        if (shared.isPresent()) {
            throw refusal(
                    shared.get().path() + " also belongs to " + shared.get().owner());
        }
        if (Files.isDirectory(context.files().wal())) {
            try (DirectoryStream<Path> directories =
                    Files.newDirectoryStream(context.files().wal(), Files::isDirectory)) {
                for (Path directory : directories) {
                    if (!WAL_DIRECTORIES.contains(String.valueOf(directory.getFileName()))) {
                        throw refusal("pgBackRest would remove " + directory);
                    }
                }
            }
        }
    }

    private static OperationNotStarted refusal(String reason) {
        return new OperationNotStarted(
                "cannot rebuild in place: " + reason + "; 'clusterctl reinit' without --delta makes a new copy");
    }

    /** Saves the divergent and the unarchived WAL, because pgBackRest empties pg_wal. */
    private void saveWal(Upstream primary, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try (ServerSession session = context.sessions()
                .openUpstream(primary, context.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            new RescuedWal(context).hold(SourceWal.historyOf(session), WalSegments.segmentSize(session), deadline);
            new DivergentWal(context).retainBeforeOverwrite(session, before, deadline);
        }
        new ReplacedDirectory(context).forget();
    }

    /** Kills a server that was started by hand, and removes the lock file, which would make pgBackRest refuse. */
    private static void killServerIn(Path directory) throws IOException, OperationFailed {
        if (!new DataDirectoryProcesses(directory).killAll(KILL_TIMEOUT)) {
            throw new OperationFailed("could not kill the server that is running in " + directory);
        }
        Files.deleteIfExists(directory.resolve("postmaster.pid"));
    }
}
