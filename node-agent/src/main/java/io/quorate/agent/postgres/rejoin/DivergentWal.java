package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.agent.postgres.wal.TimelineHistory;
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

    private final ServerContext on;
    private final KeptAside kept;

    DivergentWal(ServerContext on) {
        this.on = on;
        this.kept = KeptAside.of(on);
    }

    /**
     * Makes durable copies of the divergent WAL before a rewind. The server must have been shut down cleanly. Fails
     * before anything is discarded if there is not enough disk space. The same WAL is retained only once, however often
     * the rewind is attempted.
     *
     * @return the divergence; empty if this node has no WAL of its own
     */
    Optional<Divergence> keepAside(Upstream upstream, ServerSession session, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        kept.removeUnfinishedCopies();
        ControlData control = on.programs().controlData(on.files().data(), deadline);
        Optional<Divergence> found = divergence(session, before, deadline);
        if (found.isEmpty()) {
            return found;
        }
        Divergence divergence = found.get();
        long segmentBytes = control.walSegmentBytes();
        List<Path> segments = segments(divergence, segmentBytes);
        DivergenceSummary first = undescribed("rewind to " + upstream.node(), control, divergence, segments.size());
        if (isKept(first, segments)) {
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .log("the WAL that the rewind discards has already been retained");
            return found;
        }
        long needed = segments.size() * segmentBytes;
        boolean isFirstRemoved = requireRoom(needed, divergence);
        if (isFirstRemoved) {
            kept.removeBeyondQuota(needed, Optional.empty());
        }
        Path place = copy(segments, divergence, first, before.names(), deadline);
        kept.removeBeyondQuota(0, Optional.of(place));
        tell(place, needed);
        return found;
    }

    /**
     * Summarizes the divergent WAL before a complete data directory is replaced by a clone. Nothing is copied, because
     * the directory is retained with all its WAL.
     */
    Optional<DivergenceSummary> describe(
            Upstream upstream, ServerSession session, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ControlData control = on.programs().controlData(on.files().data(), deadline);
        Optional<Divergence> found = divergence(session, before, deadline);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        int there = segments(found.get(), control.walSegmentBytes()).size();
        DivergenceSummary first = undescribed("clone from " + upstream.node(), control, found.get(), there);
        return Optional.of(described(first, on.files().wal(), before.names(), deadline));
    }

    private Optional<Divergence> divergence(ServerSession upstream, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        WalPosition end = before.endOr(new ServerStop(on).endOfWal(deadline));
        TimelineHistory theirs = SourceWal.historyOf(upstream);
        Lsn theirEnd = Lsn.parse(upstream.text("SELECT pg_current_wal_insert_lsn()::text"));
        return Divergence.between(historyOf(end.timeline()), end, theirs, theirEnd);
    }

    /** Fails if the copies exceed the quota or the free space. Returns true if older copies must be removed first. */
    private boolean requireRoom(long needed, Divergence divergence) throws IOException, OperationFailed {
        String what = "the WAL that only this node has, from " + divergence.fork() + " to " + divergence.end() + ", takes " + needed + " bytes in whole segments";
        if (needed > kept.quota()) {
            throw new CloneRequired(
                    what + ", but postgres.divergent_wal_quota allows retaining only " + kept.quota() + " bytes. Nothing was discarded; raise the quota, or let the node be cloned, which retains the whole data directory");
        }
        long free = CloneRoom.free(on.files().state(), on.settings().reserved());
        if (free < needed && free + kept.removable(needed) < needed) {
            throw new OperationFailed(
                    what + ", but there is not enough disk space to retain it in " + on.files().divergent() + " (" + free + " bytes are free). Nothing was discarded; remove older copies or other files there");
        }
        return free < needed;
    }

    private Path copy(
            List<Path> segments, Divergence divergence, DivergenceSummary first, RelationNames names, Deadline deadline)
            throws IOException, InterruptedException {
        Path copying = kept.beginCopies();
        List<Path> originals = new ArrayList<>(segments);
        divergence.timelines().stream()
                .map(timeline -> on.files().wal().resolve(TimelineHistory.fileName(timeline)))
                .filter(Files::exists)
                .forEach(originals::add);
        for (Path original : originals) {
            on.writer().copy(original, copying.resolve(String.valueOf(original.getFileName())));
        }
        DivergenceSummary summary = described(first, copying, names, deadline);
        on.writer().write(copying.resolve(DivergenceSummary.FILE), summary.text());
        Path place = kept.settle(copying);
        kept.index().kept(String.valueOf(place.getFileName()), KeptAside.bytesBelow(place), summary);
        return place;
    }

    private void tell(Path place, long bytes) throws IOException {
        KeptReport.of(on).refresh();
        String words = DivergenceSummary.parse(Files.readString(place.resolve(DivergenceSummary.FILE)))
                .map(WalWords::of)
                .orElse("WAL that only this node had");
        LOG.atWarn()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("operation", "rewind")
                .addKeyValue("bytes", bytes)
                .log("a rewind is about to discard {}; copies are in {}", words, place);
    }

    private DivergenceSummary undescribed(String cause, ControlData control, Divergence divergence, int segmentsThere) {
        long missing = Math.max(0, divergence.segmentCount(control.walSegmentBytes()) - segmentsThere);
        return new DivergenceSummary(
                on.settings().node().name(),
                Instant.now().toString(),
                cause,
                Long.toUnsignedString(control.systemIdentifier()),
                divergence,
                missing,
                new WalContents(0, 0, 0, Optional.empty(), Optional.empty(), List.of(), 0, 0),
                Optional.of("not read yet"));
    }

    private DivergenceSummary described(DivergenceSummary first, Path segments, RelationNames names, Deadline deadline)
            throws InterruptedException {
        WalDump.Description description = new WalDump(on).describe(first.divergence(), segments, names, deadline);
        return new DivergenceSummary(
                first.node(),
                first.keptAt(),
                first.cause(),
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
    private boolean isKept(DivergenceSummary wanted, List<Path> segments) throws IOException {
        for (KeptAside.Kept copy : kept.copies()) {
            boolean isSame =
                    copy.summary().filter(summary -> summary.covers(wanted)).isPresent();
            if (isSame && holdsAll(copy.place(), segments)) {
                return true;
            }
        }
        return false;
    }

    private static boolean holdsAll(Path place, List<Path> segments) throws IOException {
        for (Path segment : segments) {
            Path copy = place.resolve(String.valueOf(segment.getFileName()));
            if (Files.notExists(copy) || Files.size(copy) != Files.size(segment)) {
                return false;
            }
        }
        return true;
    }

    private List<Path> segments(Divergence divergence, long segmentBytes) throws IOException {
        List<Path> segments = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(on.files().wal())) {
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
        return isFirst ? new TimelineHistory(timeline, List.of()) : on.history().read(timeline);
    }
}
