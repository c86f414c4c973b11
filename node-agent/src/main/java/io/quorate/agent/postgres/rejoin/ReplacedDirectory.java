package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the data directory that a clone replaces. It is retained with all its WAL, and the WAL that only this node
 * had is summarized if possible. A failure to summarize never fails the clone, because no data is lost without the
 * summary.
 */
final class ReplacedDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedDirectory.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private final ServerContext context;
    private final RetainedRejoinData retainedData;
    private final Path pending;
    private Optional<Successor> successor = Optional.empty();

    /** The primary from whose WAL the directory has diverged. */
    private record Successor(TimelineHistory history, long segmentBytes) {}

    ReplacedDirectory(ServerContext context) {
        this.context = context;
        this.retainedData = RetainedRejoinData.of(context);
        this.pending = context.files().divergent().resolve("pending.txt");
    }

    /**
     * Writes the summary before the first change, so that it survives an interrupted and repeated clone. A directory
     * that is unfinished, or was not shut down cleanly, can no longer be summarized, so the summary of an earlier
     * attempt is kept. The very file that the summary needs may be the reason why the directory is being replaced.
     */
    void describe(Upstream upstream, ServerSnapshot before, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        retainedData.removeUnfinishedCopies();
        if (DataDirectoryProbe.state(context.files(), context.rejoin()) != DataDirectory.PRESENT) {
            return;
        }
        context.writer().delete(pending);
        String password = context.secrets().replicationPassword();
        try (ServerSession session = context.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            Optional<DivergenceSummary> summary =
                    new DivergentWal(context).describe(upstream, session, before, deadline);
            if (summary.isPresent()) {
                context.writer().makeDirectory(context.files().divergent());
                context.writer().write(pending, summary.get().text());
                successor = Optional.of(new Successor(SourceWal.historyOf(session), WalSegments.segmentSize(session)));
            }
        } catch (SQLException | OperationFailed | IOException e) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            "could not determine whether the data directory to be replaced contains WAL that no other node has: {}",
                            e.toString());
        }
    }

    /** Deletes the summary of an earlier attempt, which does not describe this data. */
    void forget() throws IOException {
        context.writer().delete(pending);
    }

    /**
     * Renames the data directory, and returns its new path, or empty if it was empty. The unarchived WAL of a diverged node
     * is handed to the archive as in a rewind, because no other node may have it. That of a damaged node is not.
     */
    Optional<Path> retain(DataDirectorySwap swap, Deadline deadline) throws IOException, OperationFailed {
        RescuedWal rescued = new RescuedWal(context);
        Optional<Long> system = DataDirectoryProbe.systemIdentifier(context.files());
        boolean rescues =
                successor.isPresent() && context.incarnation().damagedId().isEmpty();
        if (rescues) {
            rescued.hold(successor.get().history(), successor.get().segmentBytes(), deadline);
        }
        Optional<Path> retained = swap.retainCurrent();
        if (rescues) {
            rescued.keepRemoved(system);
        }
        storeSummary(retained);
        return retained;
    }

    /** Stores the summary together with the new path of the retained directory. */
    private void storeSummary(Optional<Path> retained) throws IOException {
        if (retained.isEmpty() || Files.notExists(pending)) {
            return;
        }
        String text = SmallFiles.readString(pending);
        Path copying = retainedData.beginCopies();
        context.writer()
                .write(
                        copying.resolve(DivergenceSummary.FILE),
                        text + DivergenceSummary.LOCATION_KEY + ": "
                                + retained.get().resolve("pg_wal") + "\n");
        Path directory = retainedData.finishCopies(copying);
        context.writer().delete(pending);
        Optional<DivergenceSummary> summary = DivergenceSummary.parse(text);
        if (summary.isPresent()) {
            retainedData
                    .index()
                    .recordRetained(
                            String.valueOf(directory.getFileName()),
                            RetainedRejoinData.bytesBelow(directory),
                            summary.get());
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("operation", "clone")
                    .log(
                            "the clone discards {}; it is retained in {}",
                            WalDescriptions.of(summary.get()),
                            retained.get());
        }
    }

    /**
     * Reports the size and location of the retained directory. The clone has already succeeded, so a failure here is
     * only logged.
     */
    void report(Upstream upstream, Optional<Path> retained) {
        LOG.atInfo()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("upstream", upstream.node())
                .log(
                        "clone completed; previous data directory: {}",
                        retained.map(Path::toString).orElse("none"));
        retained.ifPresent(retainedData::recordSize);
        RetainedDataReport.of(context).refresh();
    }
}
