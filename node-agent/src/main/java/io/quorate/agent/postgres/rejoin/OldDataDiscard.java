package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a standby's data before its clone, at an operator's request, because the volume has no space for two copies.
 * If the agent exits afterwards, the next one finds no data directory and clones the node.
 */
final class OldDataDiscard {
    private static final Logger LOG = LoggerFactory.getLogger(OldDataDiscard.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private final ServerContext context;
    private final ServerFiles files;

    OldDataDiscard(ServerContext context) {
        this.context = context;
        this.files = context.files();
    }

    /** Checks that the data can be deleted, and credits the space that this frees. */
    void prepare(DiskSpaceCheck space) throws IOException, OperationNotStarted {
        Path data = InPlaceRebuild.isInterrupted(files) ? files.rebuilding() : files.data();
        DeletionPlan plan = DeletionPlan.ofData(context, data);
        if (plan.obstacle().isPresent()) {
            throw new OperationNotStarted(
                    "cannot discard " + data + ": " + plan.obstacle().get());
        }
        for (Map.Entry<Path, Long> freed : plan.freed().entrySet()) {
            space.add(freed.getKey(), -freed.getValue());
        }
    }

    /**
     * Deletes the data of the stopped server. The primary must still respond, because this data may otherwise be needed.
     *
     * @param isSameSystem false if the data is from before an upgrade or a restore, so that its WAL is of no use
     */
    void run(
            Upstream primary,
            ServerSnapshot before,
            boolean isSameSystem,
            CloneRun.OwnershipCheck ownership,
            Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (DataDirectoryProbe.isEmpty(files.data())) {
            return;
        }
        try (ServerSession session = context.sessions()
                .openUpstream(primary, context.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            if (isSameSystem && DataDirectoryProbe.state(files, context.rejoin()) == DataDirectory.PRESENT) {
                new RescuedWal(context).hold(SourceWal.historyOf(session), WalSegments.segmentSize(session), deadline);
                saveDivergentWal(session, before, deadline);
            }
        }
        ownership.check();
        rememberWalVolume();
        Optional<Long> system = DataDirectoryProbe.systemIdentifier(files);
        try (Problems.ProgressNote note = context.problems().progressOf("clone")) {
            RetainedDeletion deletion =
                    new RetainedDeletion(context, count -> note.showPublicly(count + " old files deleted"));
            Path path = deletion.begin(files.data(), new RetainedDirectories(files).nameAfterClone());
            new RescuedWal(context).keepRemoved(system);
            context.incarnation().remove();
            context.rejoin().end();
            deletion.finish(path);
        }
    }

    /** A failure does not prevent the rebuild, because damaged data or a full volume may be the reason for it. */
    private void saveDivergentWal(ServerSession primary, ServerSnapshot before, Deadline deadline)
            throws SQLException, InterruptedException {
        try {
            new DivergentWal(context).retainBeforeOverwrite(primary, before, deadline);
        } catch (IOException | OperationFailed e) {
            if (Thread.interrupted()) {
                throw new InterruptedException("the rebuild was interrupted");
            }
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            "discarding the old data without saving the WAL that only this node may have: {}",
                            e.toString());
        }
    }

    /** Keeps a copy of the pg_wal link, so that a repeated clone puts its WAL on the same volume. */
    private void rememberWalVolume() throws IOException {
        if (Files.isSymbolicLink(files.wal())) {
            Path link = files.discarded().resolve(ServerFiles.WAL);
            context.writer().makeDirectory(files.discarded());
            Files.deleteIfExists(link);
            Files.createSymbolicLink(link, LinkedDirectories.destination(files.wal()));
            DurableFiles.syncDirectory(files.discarded());
        }
    }

    /** Removes that link, and the empty directory of an earlier clone behind it, once the node has new data. */
    void end() throws IOException {
        if (Files.exists(files.discarded())) {
            Path wal = LinkedDirectories.destination(files.discarded().resolve(ServerFiles.WAL));
            FileTree.remove(files.discarded());
            if (CloneLayout.isNameOfClone(wal) && DataDirectoryProbe.isEmpty(wal)) {
                context.writer().delete(wal);
            }
        }
    }
}
