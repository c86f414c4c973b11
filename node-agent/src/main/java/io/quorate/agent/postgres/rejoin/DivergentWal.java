package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.decision.AcceptedLoss;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rejoin.DivergenceSummary.Removal;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.agent.postgres.wal.LastWalPage;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Retains the WAL that a rejoin discards, which only this node has, together with a summary of its contents. */
final class DivergentWal {
    private static final Logger LOG = LoggerFactory.getLogger(DivergentWal.class);

    private final ServerContext context;
    private final RetainedRejoinData retained;

    DivergentWal(ServerContext context) {
        this.context = context;
        this.retained = RetainedRejoinData.of(context);
    }

    /**
     * Makes durable copies of the divergent WAL before a rewind. The server must have been shut down cleanly. Fails
     * before anything is discarded if there is not enough disk space. The same WAL is retained only once, however often
     * the rewind is attempted.
     *
     * @return the divergence; empty if this node has no WAL of its own
     * @throws CloneRequired if the WAL alone is not enough to retain, or exceeds the quota
     */
    Optional<Divergence> retain(Upstream upstream, ServerSession session, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        retained.removeUnfinishedCopies();
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        Optional<Divergence> found = divergence(session, before, deadline);
        if (found.isPresent()) {
            requireNoAcknowledgedCommit(found.get(), before, deadline);
            Removal removal = upstream.isSource() ? Removal.OPERATOR : Removal.QUOTA;
            retain("rewind", "to " + upstream.node(), removal, new Origin(control), found.get(), before, deadline);
        }
        return found;
    }

    /**
     * Refuses a rewind that would remove commits after a forced promotion. Clients may have seen them succeed,
     * and their rows can be queried in a data directory, but not in saved WAL. Unreadable WAL may contain such commits too.
     */
    private void requireNoAcknowledgedCommit(Divergence divergence, ServerSnapshot before, Deadline deadline)
            throws CloneRequired, InterruptedException {
        if (context.cluster()
                .get()
                .filter(state ->
                        AcceptedLoss.isForcedAfter(state, divergence.fork().timeline()))
                .isEmpty()) {
            return;
        }
        WalDump.Description found =
                new WalDump(context).describe(divergence, context.files().wal(), before.names(), deadline);
        long commits = found.contents().commits();
        if (commits > 0 || found.gap().isPresent()) {
            String what = commits > 0
                    ? "has " + WalDescriptions.transactions(commits)
                    : "may have transactions (" + found.gap().orElseThrow() + ")";
            throw new CloneRequired("this node " + what + " that a forced promotion has discarded, and a rewind would"
                    + " destroy the rows. This node will be cloned, and its data directory will be retained");
        }
    }

    /**
     * Makes durable copies of the divergent WAL before a rebuild in place. The data may be damaged or may not have been
     * shut down cleanly, so the end of the WAL is taken from the segments.
     */
    void retainBeforeOverwrite(ServerSession primary, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        retained.removeUnfinishedCopies();
        Origin origin = new Origin(
                Long.parseLong(primary.text("SELECT system_identifier FROM pg_control_system()")),
                WalSegments.segmentSize(primary));
        TimelineHistory theirs = SourceWal.historyOf(primary);
        Lsn theirEnd = Lsn.parse(primary.text("SELECT pg_current_wal_insert_lsn()::text"));
        Optional<LastWalPage> page = LastWalPage.in(context.files().wal(), origin.segmentBytes);
        if (page.isEmpty()) {
            return;
        }
        WalPosition start = page.get().start();
        boolean isOnTheirTimeline = start.timeline().equals(theirs.timeline());
        if (isOnTheirTimeline && !start.lsn().isAfter(theirEnd)) {
            return;
        }
        Optional<Divergence> found =
                Divergence.between(historyOf(start.timeline()), page.get().endOfWal(before.end()), theirs, theirEnd);
        if (found.isPresent()) {
            retain("rebuild", "in place", Removal.QUOTA, origin, found.get(), before, deadline);
        }
    }

    /** The database system that wrote the WAL. */
    private record Origin(long system, long segmentBytes) {
        Origin(ControlData control) {
            this(control.systemIdentifier(), control.walSegmentBytes());
        }
    }

    private void retain(
            String operation,
            String detail,
            Removal removal,
            Origin origin,
            Divergence divergence,
            ServerSnapshot before,
            Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        long segmentBytes = origin.segmentBytes;
        List<Path> segments = segments(divergence, segmentBytes);
        DivergenceSummary first = undescribed(operation + " " + detail, removal, origin, divergence, segments.size());
        if (isRetained(first, segments)) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log("the WAL that the {} discards has already been retained", operation);
            return;
        }
        long needed = segments.size() * segmentBytes;
        boolean mustRemoveOlder = requireDiskSpace(needed, divergence);
        if (mustRemoveOlder) {
            retained.removeBeyondQuota(needed, Optional.empty());
        }
        Path directory = copy(segments, divergence, first, before.names(), deadline);
        retained.removeBeyondQuota(0, Optional.of(directory));
        report(operation, directory, needed);
    }

    /**
     * Summarizes the divergent WAL before a complete data directory is replaced by a clone. Nothing is copied, because
     * the directory is retained with all its WAL.
     */
    Optional<DivergenceSummary> describe(
            Upstream upstream, ServerSession session, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        Optional<Divergence> found = divergence(session, before, deadline);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        int segmentsPresent = segments(found.get(), control.walSegmentBytes()).size();
        DivergenceSummary first = undescribed(
                "clone from " + upstream.node(), Removal.OPERATOR, new Origin(control), found.get(), segmentsPresent);
        return Optional.of(described(first, context.files().wal(), before.names(), deadline));
    }

    private Optional<Divergence> divergence(ServerSession upstream, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        WalPosition end = before.endOr(new ServerStop(context).endOfWal(deadline));
        TimelineHistory upstreamHistory = SourceWal.historyOf(upstream);
        Lsn upstreamEnd = Lsn.parse(upstream.text("SELECT pg_current_wal_insert_lsn()::text"));
        return Divergence.between(historyOf(end.timeline()), end, upstreamHistory, upstreamEnd);
    }

    /** Fails if the copies exceed the quota or the free space. Returns true if older copies must be removed first. */
    private boolean requireDiskSpace(long needed, Divergence divergence) throws IOException, OperationFailed {
        String what = "the WAL that only this node has, from " + divergence.fork() + " to " + divergence.end()
                + ", takes " + needed + " bytes in whole segments";
        if (needed > retained.quota()) {
            throw new CloneRequired(
                    what + ", but postgres.divergent_wal_quota allows retaining only " + retained.quota()
                            + " bytes. Nothing was discarded; raise the quota, or let the node be cloned, which retains the whole data directory");
        }
        long free =
                DiskSpaceCheck.free(context.files().state(), context.settings().reserved());
        if (free < needed && free + retained.removable(needed) < needed) {
            throw new OperationFailed(what + ", but there is not enough disk space to retain it in "
                    + context.files().divergent() + " (" + free
                    + " bytes are free). Nothing was discarded; remove older copies or other files there");
        }
        return free < needed;
    }

    private Path copy(
            List<Path> segments, Divergence divergence, DivergenceSummary first, RelationNames names, Deadline deadline)
            throws IOException, InterruptedException {
        Path copying = retained.beginCopies();
        List<Path> originals = new ArrayList<>(segments);
        divergence.timelines().stream()
                .map(timeline -> context.files().wal().resolve(TimelineHistory.fileName(timeline)))
                .filter(Files::exists)
                .forEach(originals::add);
        for (Path original : originals) {
            context.writer().copy(original, copying.resolve(String.valueOf(original.getFileName())));
        }
        DivergenceSummary summary = described(first, copying, names, deadline);
        context.writer().write(copying.resolve(DivergenceSummary.FILE), summary.text());
        Path directory = retained.finishCopies(copying);
        retained.index()
                .recordRetained(
                        String.valueOf(directory.getFileName()), RetainedRejoinData.bytesBelow(directory), summary);
        return directory;
    }

    private void report(String operation, Path directory, long bytes) throws IOException {
        RetainedDataReport.of(context).refresh();
        String description = DivergenceSummary.parse(SmallFiles.readString(directory.resolve(DivergenceSummary.FILE)))
                .map(WalDescriptions::of)
                .orElse("WAL that only this node had");
        LOG.atWarn()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("operation", operation)
                .addKeyValue("bytes", bytes)
                .log("a {} is about to discard {}; copies are in {}", operation, description, directory);
    }

    private DivergenceSummary undescribed(
            String cause, Removal removal, Origin origin, Divergence divergence, int segmentsPresent) {
        long missing = Math.max(0, divergence.segmentCount(origin.segmentBytes) - segmentsPresent);
        return new DivergenceSummary(
                context.settings().node().name(),
                Instant.now().toString(),
                cause,
                removal,
                Long.toUnsignedString(origin.system),
                divergence,
                missing,
                new WalContents(0, 0, 0, Optional.empty(), Optional.empty(), List.of(), 0, 0),
                Optional.of("not read yet"));
    }

    private DivergenceSummary described(DivergenceSummary first, Path segments, RelationNames names, Deadline deadline)
            throws InterruptedException {
        WalDump.Description description = new WalDump(context).describe(first.divergence(), segments, names, deadline);
        return new DivergenceSummary(
                first.node(),
                first.keptAt(),
                first.cause(),
                first.removal(),
                first.systemIdentifier(),
                first.divergence(),
                first.missingSegments(),
                description.contents(),
                description.gap());
    }

    /**
     * Returns true if an existing copy has every segment with its full size. A directory gets its final name only after
     * its copies are durable.
     */
    private boolean isRetained(DivergenceSummary wanted, List<Path> segments) throws IOException {
        for (RetainedRejoinData.RetainedCopy copy : retained.copies()) {
            boolean isSame =
                    copy.summary().filter(summary -> summary.covers(wanted)).isPresent();
            if (isSame && holdsAll(copy.path(), segments)) {
                return true;
            }
        }
        return false;
    }

    private static boolean holdsAll(Path directory, List<Path> segments) throws IOException {
        for (Path segment : segments) {
            Path copy = directory.resolve(String.valueOf(segment.getFileName()));
            if (Files.notExists(copy) || Files.size(copy) != Files.size(segment)) {
                return false;
            }
        }
        return true;
    }

    private List<Path> segments(Divergence divergence, long segmentBytes) throws IOException {
        List<Path> segments = new ArrayList<>();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(context.files().wal())) {
            for (Path file : files) {
                if (divergence.touches(String.valueOf(file.getFileName()), segmentBytes)) {
                    segments.add(file);
                }
            }
        }
        return segments;
    }

    TimelineHistory historyOf(Timeline timeline) throws IOException {
        boolean isFirst = timeline.number() == 1;
        return isFirst
                ? new TimelineHistory(timeline, List.of())
                : context.history().read(timeline);
    }
}
