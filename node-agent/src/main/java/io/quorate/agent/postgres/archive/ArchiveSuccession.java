package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.archive.ArchiveProbe.Result;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Makes a new primary archive the files that previous primaries did not archive: their last WAL segments, and a history
 * file for each timeline below its own. PostgreSQL marks everything that a standby receives as archived. Without this
 * step, recovery from an earlier base backup would end at the first missing file.
 */
public final class ArchiveSuccession {
    /**
     * Queries whether archiving is enabled, and the current segment. archive_library exists since PostgreSQL 15. The
     * last column is NULL in recovery.
     */
    private static final String QUESTION = "SELECT current_setting('archive_mode') <> 'off'"
            + " AND (current_setting('archive_command') <> '' OR COALESCE(current_setting('archive_library', true), '') <> ''),"
            + " CASE WHEN NOT pg_is_in_recovery() THEN pg_walfile_name(pg_current_wal_lsn()) END";

    /** The time limit for searching the archive for segments that this node does not have. */
    private static final Duration SEARCH = Duration.ofSeconds(30);

    private final ServerContext on;
    private final WalSegments wal;
    private final ArchiveMark mark;

    /** The takeover state, which is present while this node is a primary with archiving enabled. */
    private Optional<Inheritance> inheritance = Optional.empty();

    /** Holds the state of the takeover for one timeline. */
    private static final class Inheritance {
        final TimelineHistory own;
        final long segmentBytes;
        final InheritedFiles files;

        /** The segments that this node marked as archived only because it received them. A later mark confirms them. */
        final Set<String> received = new HashSet<>();

        /** The inherited segments that have been marked as unarchived once. A mark that arrives late can add more. */
        final Set<String> handled = new HashSet<>();

        boolean hasPending = true;
        boolean hasHistories;

        Inheritance(ServerContext on, TimelineHistory own, long segmentBytes) {
            this.own = own;
            this.segmentBytes = segmentBytes;
            this.files = new InheritedFiles(on, own, segmentBytes);
        }
    }

    public ArchiveSuccession(ServerContext on) {
        this.on = on;
        this.wal = new WalSegments(on.files().data().resolve(ServerFiles.WAL));
        this.mark = new ArchiveMark(on);
    }

    /** Returns the position up to which the archive is known to be complete. May be called from any thread. */
    public Optional<WalPosition> mark() {
        return mark.known();
    }

    /** Reads the mark again, because a stop of the server may have advanced it. */
    public void refreshMark() throws IOException {
        Optional<WalPosition> unused = mark.read();
    }

    /** Stores, on a standby, the archive mark that the primary has reported. */
    public void heard(WalPosition whole) throws IOException {
        disinherit();
        mark.move(whole);
    }

    /** Ends the takeover when this node is not the primary. {@link LateArchiving} handles the remaining files. */
    public void disinherit() {
        inheritance.ifPresent(left -> left.files.close());
        inheritance = Optional.empty();
    }

    /** Returns whether inherited files are pending or the mark can advance. Lists no directory, since an outage of the archive can leave many files. */
    public boolean isLookDue() throws IOException {
        if (inheritance.isEmpty()) {
            return false;
        }
        Inheritance left = inheritance.get();
        Optional<WalPosition> whole = markOn(left.own.timeline());
        return whole.isEmpty()
                || !wal.firstUnarchivedFrom(whole.get(), left.segmentBytes).equals(whole.get())
                || left.hasPending;
    }

    /**
     * Archives inherited files and advances the archive mark. Called on a primary.
     *
     * @param promotions the promotions recorded in the Raft log
     * @return messages that describe what was done
     */
    public List<String> look(ServerSession session, List<Promotion> promotions, ArchiveReports reports)
            throws IOException, SQLException, InterruptedException {
        List<Optional<String>> fed = session.row(QUESTION);
        Optional<String> segment = fed.get(1);
        if (segment.isEmpty() || fed.get(0).filter("t"::equals).isEmpty()) {
            disinherit();
            return List.of();
        }
        Timeline own = WalSegments.timeline(segment.get());
        if (inheritance.filter(left -> left.own.timeline().equals(own)).isEmpty()) {
            disinherit();
            TimelineHistory history =
                    own.number() == 1 ? TimelineHistory.first() : on.history().read(own);
            inheritance = Optional.of(new Inheritance(on, history, WalSegments.bytes(session)));
        }
        Inheritance left = inheritance.orElseThrow();
        boolean isWhole = own.number() == 1 || markOn(own).isPresent();
        List<String> events = new ArrayList<>();
        if (!isWhole && !left.hasHistories) {
            events.addAll(inherit(session, left, promotions, reports));
        }
        events.addAll(left.files.poll(session, isWhole || left.hasHistories || !reports.isFormerPrimaryFinishing()));
        left.hasPending = !left.files.pending().isEmpty();
        if (isWhole || (left.hasHistories && !left.hasPending)) {
            advance(own, segment.get(), left.segmentBytes);
        }
        return events;
    }

    private Optional<WalPosition> markOn(Timeline timeline) throws IOException {
        return mark.read().filter(whole -> whole.timeline().equals(timeline));
    }

    private List<String> inherit(
            ServerSession session, Inheritance left, List<Promotion> promotions, ArchiveReports reports)
            throws IOException, SQLException, InterruptedException {
        adoptLatestMark(left.own, promotions, reports.marks());
        Optional<WalPosition> whole = mark.read().map(former(left.own, promotions)::onOwnLine);
        FormerWal former = whole.isPresent()
                ? FormerWal.of(wal.names(), left.own, whole.get(), left.segmentBytes)
                : FormerWal.NONE;
        withhold(left, former.segments());
        boolean mayChange = reports.isFormerPrimaryFinishing() && (whole.isEmpty() || !former.equals(FormerWal.NONE));
        // Wait until this timeline's own history file is archived. That shows that the archive works, and ensures that
        // a placeholder is never the newest history file in the archive.
        if (mayChange || !wal.isArchived(TimelineHistory.fileName(left.own.timeline()))) {
            return List.of();
        }
        List<String> histories = histories(left.own, promotions);
        for (String name : histories) {
            if (!wal.isReady(name)) {
                wal.withhold(on.writer(), name);
            }
        }
        List<String> events = new ArrayList<>();
        int files = histories.size() + former.segments().size();
        if (files > 0) {
            events.add("archiving files that previous primaries may not have archived (files: " + files + ")");
        }
        findGap(session, left, former.missingFrom()).ifPresent(events::add);
        left.hasHistories = true;
        return events;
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
    private void withhold(Inheritance left, List<String> segments) throws IOException {
        if (!left.handled.containsAll(segments)) {
            Set<String> unarchived = Set.copyOf(wal.unarchived());
            for (String name : segments) {
                if (!left.handled.contains(name) && !unarchived.contains(name)) {
                    wal.withhold(on.writer(), name);
                    left.received.add(name);
                }
                left.handled.add(name);
            }
        }
        Set<String> unconfirmed = Set.copyOf(segments);
        for (String name : List.copyOf(left.received)) {
            if (!unconfirmed.contains(name)) {
                wal.archived(on.writer(), name);
                left.received.remove(name);
            }
        }
    }

    /**
     * Returns a message if the archive has a gap. The mark is only a lower bound, so a segment that this node lacks is
     * a gap only if the archive lacks it too.
     */
    private Optional<String> findGap(ServerSession session, Inheritance left, Optional<Lsn> firstMissing)
            throws IOException, SQLException, InterruptedException {
        Deadline deadline = Deadline.in(SEARCH);
        Optional<Lsn> missing = firstMissing;
        while (missing.isPresent()) {
            String name = FormerWal.nameOf(left.own, missing.get(), left.segmentBytes);
            Result result = deadline.hasPassed()
                    ? Result.UNKNOWN
                    : new ArchiveProbe(on, ArchiverState.of(session).command()).find(name, left.segmentBytes);
            if (result != Result.PRESENT) {
                on.writer().write(on.files().archiveGap(), left.own.timeline().number() + "\n");
                return Optional.of(describeGap(name, missing.get(), result));
            }
            WalPosition next =
                    new WalPosition(left.own.timeline(), new Lsn(missing.get().value() + left.segmentBytes));
            missing =
                    FormerWal.of(wal.names(), left.own, next, left.segmentBytes).missingFrom();
        }
        return Optional.empty();
    }

    private static String describeGap(String name, Lsn start, Result result) {
        return result == Result.UNKNOWN
                ? "could not determine whether WAL from " + start + " on (segment " + name + ") is in the archive, and" + " this node does not have it. Check the archive, or take a new base backup"
                : "WAL starting at " + start + " is neither in the archive nor on this node: segment " + name + " is " + (result == Result.ABSENT ? "missing" : "incomplete") + ". Recovery from an earlier base backup ends there, unless a previous primary returns with" + " that WAL. Take a new base backup";
    }

    private FormerHistories former(TimelineHistory own, List<Promotion> promotions) throws IOException {
        return new FormerHistories(own, on.history().text(own.timeline()).orElse(""), promotions);
    }

    /**
     * Returns the names of the history files that the archive may lack, after creating any that do not exist locally.
     */
    private List<String> histories(TimelineHistory own, List<Promotion> promotions) throws IOException {
        FormerHistories former = former(own, promotions);
        Optional<Timeline> whole = mark.read().map(WalPosition::timeline);
        List<String> names = new ArrayList<>();
        for (long number = 2; number < own.timeline().number(); number++) {
            Timeline timeline = new Timeline(number);
            String name = TimelineHistory.fileName(timeline);
            boolean isLacking = whole.isPresent()
                    ? timeline.isAfter(whole.get())
                    : former.isUnused(timeline) && !wal.isArchived(name);
            if (isLacking) {
                names.add(name);
                if (on.history().text(timeline).isEmpty()) {
                    write(timeline, former);
                }
            }
        }
        return names;
    }

    private void write(Timeline timeline, FormerHistories former) throws IOException {
        Optional<String> text = former.ofAncestor(timeline);
        if (text.isPresent()) {
            on.history().write(timeline, text.get());
        } else {
            on.history().writePlaceholder(timeline);
        }
    }

    /**
     * Advances the mark to the first unarchived segment of this timeline. The server archives its own WAL in order, and
     * all pending files are known.
     */
    private void advance(Timeline own, String segment, long segmentBytes) throws IOException {
        List<String> waiting = wal.unarchived();
        if (waiting.contains(TimelineHistory.fileName(own))) {
            return;
        }
        Lsn first = waiting.stream()
                .filter(name -> name.matches(WalSegments.NAME)
                        && WalSegments.timeline(name).equals(own))
                .map(name -> WalSegments.start(name, segmentBytes))
                .min(Lsn::compareTo)
                .orElse(WalSegments.start(segment, segmentBytes));
        mark.move(wal.firstUnarchivedFrom(new WalPosition(own, first), segmentBytes));
    }
}
