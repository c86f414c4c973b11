package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.archive.ArchiveProbe.Result;
import io.quorate.agent.postgres.config.ArchivePlaceholder;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Makes a new primary archive the files that previous primaries did not archive: their last WAL segments, and a history
 * file for each timeline below its own. PostgreSQL marks everything that a standby receives as archived. Without this
 * step, recovery from an earlier base backup would end at the first missing file.
 */
public final class ArchiveTakeover {
    /** An SQL condition: the server archives its WAL while it is a primary. archive_library exists since PostgreSQL 15. */
    static final String IS_ARCHIVING = "current_setting('archive_mode') <> 'off' AND " + ArchivePlaceholder.IS_ABSENT
            + " AND (current_setting('archive_command') <> '' OR COALESCE(current_setting('archive_library', true), '') <> '')";

    /** Queries whether archiving is enabled, the current segment, which is NULL in recovery, and archive_command. */
    private static final String ARCHIVING_QUERY = "SELECT " + IS_ARCHIVING + ","
            + " CASE WHEN NOT pg_is_in_recovery() THEN pg_walfile_name(pg_current_wal_lsn()) END,"
            + " current_setting('archive_command')";

    private final ServerContext context;
    private final WalSegments wal;
    private final ArchiveMark mark;

    /** The takeover state, which is present while this node is a primary with archiving enabled. */
    private Optional<Inheritance> inheritance = Optional.empty();

    /** True if the last poll has found this timeline's history file in the queue of the {@link ArchivePlaceholder}. */
    private boolean awaitsDiscard;

    /** Holds the state of the takeover for one timeline. */
    private static final class Inheritance {
        final TimelineHistory own;
        final long segmentBytes;
        final InheritedFiles files;

        /** The segments that this node marked as archived only because it received them. A later mark confirms them. */
        WalNames received = new WalNames();

        /** The inherited segments that have been marked as unarchived once. A mark that arrives late can add more. */
        final Set<String> handled = new WalNames();

        /** The mark from which on all inherited segments have been withheld. */
        Optional<WalPosition> withheldFrom = Optional.empty();

        boolean hasPending = true;
        boolean hasHistories;

        Inheritance(ServerContext context, TimelineHistory own, long segmentBytes) {
            this.own = own;
            this.segmentBytes = segmentBytes;
            this.files = new InheritedFiles(context, own, segmentBytes);
        }
    }

    public ArchiveTakeover(ServerContext context) {
        this.context = context;
        this.wal = new WalSegments(context.files().data().resolve(ServerFiles.WAL));
        this.mark = new ArchiveMark(context);
    }

    /** Returns the position up to which the archive is known to be complete. May be called from any thread. */
    public Optional<WalPosition> mark() {
        return mark.known();
    }

    /** Reads the mark again, because a stop of the server may have advanced it. */
    public void refreshMark() throws IOException {
        var _ = mark.read();
    }

    /** Stores, on a standby, the archive mark that the primary has reported. */
    public void recordPrimaryMark(WalPosition archivedUpTo) throws IOException {
        endTakeover();
        mark.move(archivedUpTo);
    }

    /** Ends the takeover when this node is not the primary. {@link LateArchiving} handles the remaining files. */
    public void endTakeover() {
        inheritance.ifPresent(takeover -> takeover.files.close());
        inheritance = Optional.empty();
    }

    boolean isActive() {
        return inheritance.isPresent();
    }

    /** Returns whether inherited files are pending or the mark can advance. Lists no directory, since an outage of the archive can leave many files. */
    public boolean isPollDue() throws IOException {
        if (inheritance.isEmpty()) {
            return awaitsDiscard;
        }
        Inheritance takeover = inheritance.get();
        Optional<WalPosition> archivedUpTo = markOn(takeover.own.timeline());
        return archivedUpTo.isEmpty()
                || !wal.firstUnarchivedFrom(archivedUpTo.get(), takeover.segmentBytes)
                        .equals(archivedUpTo.get())
                || takeover.hasPending;
    }

    /**
     * Archives inherited files and advances the archive mark. Called on a primary.
     *
     * @param promotions the promotions recorded in the Raft log
     * @return messages that describe what was done
     */
    public List<String> poll(ServerSession session, List<Promotion> promotions, ArchiveReports reports)
            throws IOException, SQLException, InterruptedException {
        List<Optional<String>> row = session.row(ARCHIVING_QUERY);
        Optional<String> segment = row.get(1);
        awaitsDiscard = false;
        if (segment.isEmpty() || row.get(0).filter("t"::equals).isEmpty()) {
            // The placeholder may have been withdrawn since it discarded the file.
            if (segment.isPresent()) {
                unmarkDiscardedHistory(
                        WalSegments.timeline(segment.get()),
                        row.get(2).filter(ArchivePlaceholder::isCommand).isPresent());
            }
            endTakeover();
            return List.of();
        }
        Timeline own = WalSegments.timeline(segment.get());
        if (inheritance.filter(takeover -> takeover.own.timeline().equals(own)).isEmpty()) {
            endTakeover();
            TimelineHistory history = own.number() == 1
                    ? TimelineHistory.first()
                    : context.history().read(own);
            wal.invalidateListing();
            inheritance = Optional.of(new Inheritance(context, history, WalSegments.segmentSize(session)));
        }
        Inheritance left = inheritance.orElseThrow();
        boolean isComplete = own.number() == 1 || markOn(own).isPresent();
        List<String> events = new ArrayList<>();
        if (!isComplete && !left.hasHistories) {
            enqueueOwnHistory(session, own);
            events.addAll(inherit(session, left, promotions, reports));
        }
        events.addAll(left.files.poll(session, isComplete || left.hasHistories || !reports.isFormerPrimaryFinishing()));
        left.hasPending = left.files.hasPending();
        if (isComplete || (left.hasHistories && !left.hasPending)) {
            advance(own, segment.get(), left.segmentBytes);
        }
        return List.copyOf(events);
    }

    /**
     * Removes the status of a history file that the placeholder has discarded, so that {@link #enqueueOwnHistory} queues
     * it for a real archive. With a mark on this timeline, a real archive has received the file before.
     */
    private void unmarkDiscardedHistory(Timeline own, boolean hasPlaceholder) throws IOException {
        if (markOn(own).isEmpty()) {
            String name = TimelineHistory.fileName(own);
            awaitsDiscard = hasPlaceholder && wal.isReady(name);
            wal.unmarkArchived(name);
        }
    }

    /** PostgreSQL queues the history file only during a promotion, but a restart in place can turn archiving on later. */
    private void enqueueOwnHistory(ServerSession session, Timeline own)
            throws IOException, SQLException, InterruptedException {
        String name = TimelineHistory.fileName(own);
        // The archiver turns the first status into the second, so they are checked in this order.
        if (!wal.isReady(name) && !wal.isArchived(name)) {
            wal.enqueue(context.writer(), name);
            new Archiver(context).wake(session);
        }
    }

    private Optional<WalPosition> markOn(Timeline timeline) throws IOException {
        return mark.read().filter(archivedUpTo -> archivedUpTo.timeline().equals(timeline));
    }

    private List<String> inherit(
            ServerSession session, Inheritance takeover, List<Promotion> promotions, ArchiveReports reports)
            throws IOException, SQLException, InterruptedException {
        adoptLatestMark(takeover.own, promotions, reports.marks());
        Optional<WalPosition> archivedUpTo = mark.read().map(former(takeover.own, promotions)::toOwnHistory);
        boolean isArchiveWorking = wal.isArchived(TimelineHistory.fileName(takeover.own.timeline()));
        if (!isArchiveWorking && archivedUpTo.equals(takeover.withheldFrom)) {
            return List.of();
        }
        InheritedWal former = archivedUpTo.isPresent()
                ? InheritedWal.of(wal.names(), takeover.own, archivedUpTo.get(), takeover.segmentBytes)
                : InheritedWal.NONE;
        withhold(takeover, former.segments());
        takeover.withheldFrom = archivedUpTo;
        boolean mayChange =
                reports.isFormerPrimaryFinishing() && (archivedUpTo.isEmpty() || !former.equals(InheritedWal.NONE));
        // Wait until this timeline's own history file is archived. That shows that the archive works, and ensures that
        // a placeholder is never the newest history file in the archive.
        if (mayChange || !isArchiveWorking) {
            return List.of();
        }
        List<String> histories = histories(takeover.own, promotions);
        for (String name : histories) {
            if (!wal.isReady(name)) {
                wal.withhold(context.writer(), name);
            }
        }
        List<String> events = new ArrayList<>();
        int files = histories.size() + former.segments().size();
        if (files > 0) {
            events.add("archiving files that previous primaries may not have archived (files: " + files + ")");
        }
        findGap(session, takeover, former.missingFrom()).ifPresent(events::add);
        takeover.hasHistories = true;
        return List.copyOf(events);
    }

    /**
     * Adopts the most advanced archive mark that another node reports. The previous primary reports its last segments
     * only after it has stopped, and another standby may have received a later report.
     */
    private void adoptLatestMark(TimelineHistory own, List<Promotion> promotions, List<WalPosition> others)
            throws IOException {
        Stream<WalPosition> usable = others.stream()
                .filter(other -> own.timeline().isAfter(other.timeline()))
                .filter(other -> own.includes(other.timeline())
                        || promotions.stream().anyMatch(made -> made.timeline().equals(other.timeline())));
        Optional<WalPosition> latest = Stream.concat(mark.read().stream(), usable)
                .max(Comparator.comparingLong(
                                (WalPosition each) -> each.timeline().number())
                        .thenComparing(WalPosition::lsn));
        if (latest.isPresent()) {
            mark.move(latest.get());
        }
    }

    /**
     * Withholds the segments immediately, even while the archive is unavailable, because a checkpoint removes segments
     * that are marked as archived.
     */
    private void withhold(Inheritance takeover, Set<String> segments) throws IOException {
        if (!takeover.handled.containsAll(segments)) {
            Set<String> unarchived = wal.unarchived();
            for (String name : segments) {
                if (!takeover.handled.contains(name) && !unarchived.contains(name)) {
                    wal.withhold(context.writer(), name);
                    takeover.received.add(name);
                }
                takeover.handled.add(name);
            }
        }
        for (String name : takeover.received) {
            if (!segments.contains(name)) {
                wal.setArchived(context.writer(), name);
            }
        }
        takeover.received = takeover.received.filter(segments::contains);
    }

    /**
     * Returns a message if the archive has a gap. The mark is only a lower bound, so a segment that this node lacks is
     * a gap only if the archive lacks it too.
     */
    private Optional<String> findGap(ServerSession session, Inheritance takeover, Optional<Lsn> firstMissing)
            throws IOException, SQLException, InterruptedException {
        Deadline deadline = Deadline.in(RepositoryTimeout.of(context));
        Optional<Lsn> missing = firstMissing;
        while (missing.isPresent()) {
            String name = InheritedWal.nameOf(takeover.own, missing.get(), takeover.segmentBytes);
            Result result = deadline.hasPassed()
                    ? Result.UNKNOWN
                    : new ArchiveProbe(context, ArchiverState.of(session).command()).find(name, takeover.segmentBytes);
            if (result != Result.PRESENT) {
                context.writer()
                        .write(
                                context.files().archiveGap(),
                                takeover.own.timeline().number() + "\n");
                return Optional.of(describeGap(name, missing.get(), result));
            }
            WalPosition next = new WalPosition(
                    takeover.own.timeline(), new Lsn(missing.get().value() + takeover.segmentBytes));
            missing = InheritedWal.of(wal.names(), takeover.own, next, takeover.segmentBytes)
                    .missingFrom();
        }
        return Optional.empty();
    }

    private static String describeGap(String name, Lsn start, Result result) {
        return result == Result.UNKNOWN
                ? "could not determine whether WAL from " + start + " on (segment " + name + ") is in the archive, and"
                        + " this node does not have it. Check the archive, or take a new base backup"
                : "WAL starting at " + start + " is neither in the archive nor on this node: segment " + name + " is "
                        + (result == Result.ABSENT ? "missing" : "incomplete")
                        + ". Recovery from an earlier base backup ends there, unless a previous primary returns with"
                        + " that WAL. Take a new base backup";
    }

    private PreviousTimelines former(TimelineHistory own, List<Promotion> promotions) throws IOException {
        return new PreviousTimelines(own, context.history().text(own.timeline()).orElse(""), promotions);
    }

    /**
     * Returns the names of the history files that the archive may lack, after creating any that do not exist locally.
     */
    private List<String> histories(TimelineHistory own, List<Promotion> promotions) throws IOException {
        PreviousTimelines former = former(own, promotions);
        Optional<Timeline> archivedUpTo = mark.read().map(WalPosition::timeline);
        List<String> names = new ArrayList<>();
        for (long number = 2; number < own.timeline().number(); number++) {
            Timeline timeline = new Timeline(number);
            String name = TimelineHistory.fileName(timeline);
            boolean isLacking = archivedUpTo.isPresent()
                    ? timeline.isAfter(archivedUpTo.get())
                    : former.isUnused(timeline) && !wal.isArchived(name);
            if (isLacking) {
                names.add(name);
                if (context.history().text(timeline).isEmpty()) {
                    write(timeline, former);
                }
            }
        }
        return names;
    }

    private void write(Timeline timeline, PreviousTimelines former) throws IOException {
        Optional<String> text = former.ancestorHistoryText(timeline);
        if (text.isPresent()) {
            context.history().write(timeline, text.get());
        } else {
            context.history().writePlaceholder(timeline);
        }
    }

    /**
     * Advances the mark to the first unarchived segment of this timeline. The server archives its own WAL in order, and
     * all pending files are known.
     */
    private void advance(Timeline own, String segment, long segmentBytes) throws IOException {
        if (wal.isUnarchived(TimelineHistory.fileName(own))) {
            return;
        }
        Lsn first = wal.firstUnarchived(name ->
                        WalNames.isSegment(name) && WalSegments.timeline(name).equals(own))
                .map(name -> WalSegments.start(name, segmentBytes))
                .orElse(WalSegments.start(segment, segmentBytes));
        mark.move(wal.firstUnarchivedFrom(new WalPosition(own, first), segmentBytes));
    }
}
