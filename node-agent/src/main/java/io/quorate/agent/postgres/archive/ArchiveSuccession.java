package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.access.ServerFiles;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.TimelineHistory;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Has a new primary archive what those before it had not: their last WAL, and a history file for each timeline below its own. PostgreSQL takes
 * all that a standby receives for archived. A recovery from an earlier base backup would end at the first file that is missing.
 */
public final class ArchiveSuccession {
    /** The library is new in 15. The last column is empty in recovery. */
    private static final String QUESTION = "SELECT current_setting('archive_mode') <> 'off'"
            + " AND (current_setting('archive_command') <> '' OR COALESCE(current_setting('archive_library', true), '') <> ''),"
            + " CASE WHEN NOT pg_is_in_recovery() THEN pg_walfile_name(pg_current_wal_lsn()) END";

    private final ServerContext on;
    private final WalSegments wal;
    private final ArchiveMark mark;

    /** On a primary, from its first look on, unless the archive was whole in its timeline by then. */
    private Optional<Inheritance> inheritance = Optional.empty();

    /**
     * @param heir the primary's timeline
     * @param wal has been handed to the archiver
     * @param hasHistories they have been, too
     */
    private record Inheritance(Timeline heir, FormerWal wal, InheritedFiles files, boolean hasHistories) {}

    public ArchiveSuccession(ServerContext on) {
        this.on = on;
        this.wal = new WalSegments(on.files().data().resolve(ServerFiles.WAL));
        this.mark = new ArchiveMark(on.files().archiveMark(), on.writer());
    }

    /** Up to where the archive is whole, as far as this node knows; callable from any thread. */
    public Optional<WalPosition> mark() {
        return mark.known();
    }

    /** On a standby: the primary says so. */
    public void heard(WalPosition whole) throws IOException {
        disinherit();
        mark.move(whole);
    }

    private void disinherit() {
        inheritance.ifPresent(left -> left.files().close());
        inheritance = Optional.empty();
    }

    /** Whether a look would hand history files over now. Until then a recovery to the latest timeline may end too early. Asks no server. */
    public boolean isHandOverDue() {
        return inheritance
                .filter(left -> !left.hasHistories() && wal.isArchived(TimelineHistory.fileName(left.heir())))
                .isPresent();
    }

    /**
     * On a primary.
     *
     * @param promotions that are recorded
     * @return what was done, as sentences
     */
    public List<String> look(ServerSession session, List<Promotion> promotions)
            throws IOException, SQLException, InterruptedException {
        List<Optional<String>> fed = session.row(QUESTION);
        Optional<String> segment = fed.get(1);
        if (segment.isEmpty() || fed.get(0).filter("t"::equals).isEmpty()) {
            disinherit();
            return List.of();
        }
        Timeline own = WalSegments.timeline(segment.get());
        long bytes = WalSegments.bytes(session);
        PartialFile.passOverIfRefused(session, wal, on);
        boolean isWhole =
                own.number() == 1 || mark.read().map(WalPosition::timeline).equals(Optional.of(own));
        List<String> told = isWhole ? List.of() : inherit(session, own, promotions, bytes);
        if (isWhole
                || inheritance
                        .filter(left -> left.hasHistories() && left.files().isEmpty())
                        .isPresent()) {
            advance(own, segment.get(), bytes);
        }
        return told;
    }

    private List<String> inherit(ServerSession session, Timeline own, List<Promotion> promotions, long bytes)
            throws IOException, SQLException, InterruptedException {
        if (inheritance.filter(left -> left.heir().equals(own)).isEmpty()) {
            disinherit();
            inheritance = Optional.of(handOverWal(session, own, promotions, bytes));
        }
        Inheritance left = inheritance.orElseThrow();
        if (left.hasHistories()) {
            List<String> there = left.files().look(session);
            return there.isEmpty()
                    ? List.of()
                    : List.of("takes for archived what the archive refuses, while it takes other files: "
                            + String.join(", ", there));
        }
        // Its own goes first: it shows that the archive takes anything, and no placeholder is ever the newest there.
        if (!isHandOverDue()) {
            return List.of();
        }
        List<String> histories = histories(on.history().read(own), promotions);
        left.files().handOver(session, histories);
        inheritance = Optional.of(new Inheritance(own, left.wal(), left.files(), true));
        return told(histories.size() + left.wal().segments().size(), left.wal().missingFrom());
    }

    /** At once, also while the archive is away: a checkpoint removes what is taken for archived. */
    private Inheritance handOverWal(ServerSession session, Timeline own, List<Promotion> promotions, long bytes)
            throws IOException, SQLException, InterruptedException {
        TimelineHistory history = on.history().read(own);
        Optional<WalPosition> whole = mark.read().map(former(history, promotions)::onOwnLine);
        FormerWal former = whole.isPresent() ? FormerWal.of(wal.names(), history, whole.get(), bytes) : FormerWal.NONE;
        if (former.missingFrom().isPresent()) {
            on.writer().write(on.files().archiveGap(), own.number() + "\n");
        }
        InheritedFiles files = new InheritedFiles(on);
        files.handOver(session, former.segments());
        return new Inheritance(own, former, files, false);
    }

    private FormerHistories former(TimelineHistory own, List<Promotion> promotions) throws IOException {
        return new FormerHistories(own, on.history().text(own.timeline()).orElse(""), promotions);
    }

    /** Names of those that the archive may lack; each has its content now. */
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

    /** All that this server has written is archived in order, and what waits is known. */
    private void advance(Timeline own, String segment, long segmentBytes) throws IOException {
        List<String> waiting = wal.unarchived();
        if (waiting.stream().anyMatch(name -> name.endsWith(TimelineHistory.SUFFIX))) {
            return;
        }
        Lsn first = waiting.stream()
                .filter(name -> name.matches(WalSegments.NAME))
                .map(name -> WalSegments.start(name, segmentBytes))
                .min(Lsn::compareTo)
                .orElse(WalSegments.start(segment, segmentBytes));
        mark.move(new WalPosition(own, first));
    }

    private static List<String> told(int files, Optional<Lsn> missingFrom) {
        List<String> told = new ArrayList<>();
        if (files > 0) {
            told.add("archives what the primaries before it may not have archived (files: " + files + ")");
        }
        missingFrom.ifPresent(
                lsn -> told.add(
                        "WAL from " + lsn
                                + " on is in no archive, and not here any more: a recovery from an earlier base backup ends there; make a new one"));
        return told;
    }
}
