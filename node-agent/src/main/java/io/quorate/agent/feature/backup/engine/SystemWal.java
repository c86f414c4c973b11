package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Searches the timelines and records in the WAL of one database system, reading only the segments that each search
 * needs. A segment that turns out to be unreadable counts as missing from then on, so that it does not prevent a
 * restore to an earlier target.
 */
final class SystemWal implements AutoCloseable {
    /**
     * The maximum number of unreadable segments. More failures indicate a fault of the repository, not of single files.
     */
    private static final int MAX_UNREADABLE = 10;

    private final ArchivedFiles files;
    private final Map<Lineage, NumberRanges> segments = new HashMap<>();
    private final Map<String, String> unreadable = new TreeMap<>();
    private long segmentBytes;
    private String openName = "";
    private @Nullable FileChannel open;

    SystemWal(ArchivedFiles files) {
        this.files = files;
    }

    /** Returns the timelines that have at least one segment, in ascending order. */
    List<Timeline> timelines() {
        return files.names().timelines();
    }

    /** Returns the timelines that have a history file or a placeholder, in ascending order. */
    List<Timeline> histories() {
        return files.names().histories();
    }

    /** Returns the content of one of {@link #histories}, byte for byte. */
    String history(Timeline timeline) throws IOException, OperationFailed, InterruptedException {
        return SmallFiles.readString(files.get(TimelineHistory.fileName(timeline)), StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns the lineage of a timeline. A timeline without a history file, or with a placeholder, has no known
     * ancestors.
     */
    Lineage lineage(Timeline timeline) throws IOException, OperationFailed, InterruptedException {
        try {
            return lineage(TimelineHistory.parse(timeline, histories().contains(timeline) ? history(timeline) : ""));
        } catch (IllegalArgumentException e) {
            throw new OperationFailed("invalid history file for timeline " + timeline + ": " + e.getMessage(), e);
        }
    }

    static Lineage lineage(TimelineHistory history) {
        return new Lineage(
                history.timeline(),
                history.forks().stream()
                        .filter(fork -> fork.lsn().isAfter(Lineage.START))
                        .map(fork -> new WalPosition(fork.timeline(), fork.lsn()))
                        .toList());
    }

    long segmentBytes() throws IOException, OperationFailed, InterruptedException {
        if (segmentBytes != 0) {
            return segmentBytes;
        }
        List<Timeline> timelines = timelines();
        for (int i = timelines.size() - 1; i >= 0; i--) {
            for (String name : files.names().newestFirst(timelines.get(i))) {
                Optional<Path> file = fetch(name);
                if (file.isPresent()) {
                    segmentBytes = ArchivedFiles.segmentBytes(file.get(), name).orElse(0L);
                    if (segmentBytes != 0) {
                        return segmentBytes;
                    }
                    markUnreadable(name, new ArchivedFiles.Unreadable(name, "it is not a valid WAL segment"));
                }
            }
        }
        throw new OperationFailed(
                unreadable.values().stream().findFirst().orElse("the archive has no WAL for this backup"));
    }

    /** Returns a message for each segment that could not be read so far, by the name of the segment. */
    Map<String, String> unreadable() {
        return Collections.unmodifiableMap(unreadable);
    }

    private Optional<Path> fetch(String segment) throws IOException, OperationFailed, InterruptedException {
        try {
            return unreadable.containsKey(segment) ? Optional.empty() : Optional.of(files.get(segment));
        } catch (ArchivedFiles.Unreadable e) {
            markUnreadable(segment, e);
            return Optional.empty();
        }
    }

    private void markUnreadable(String segment, OperationFailed failure) throws OperationFailed {
        if (unreadable.size() == MAX_UNREADABLE) {
            throw failure;
        }
        unreadable.put(segment, String.valueOf(failure.getMessage()));
    }

    /** Returns the name of the segment with this location. The segment in which a timeline begins is read from that timeline. */
    String segmentName(Lineage lineage, Lsn lsn) throws IOException, OperationFailed, InterruptedException {
        Lsn end = new Lsn(segmentStart(lsn) + segmentBytes());
        return WalSegments.name(lineage.timelineBefore(end), lsn, segmentBytes());
    }

    /** Returns the start addresses of the available segments. */
    private NumberRanges segments(Lineage lineage) throws IOException, OperationFailed, InterruptedException {
        NumberRanges found = segments.get(lineage);
        if (found == null) {
            // Without any segment the size is unknown, and the set stays empty.
            found = new NumberRanges(timelines().isEmpty() ? 1 : segmentBytes());
            for (Timeline timeline : lineage.timelines()) {
                for (String name : files.names().newestFirst(timeline)) {
                    Lsn start = WalSegments.start(name, segmentBytes());
                    if (segmentName(lineage, start).equals(name)) {
                        found.add(start.value());
                    }
                }
            }
            segments.put(lineage, found);
        }
        return found;
    }

    private long segmentStart(Lsn lsn) throws IOException, OperationFailed, InterruptedException {
        return lsn.value() - lsn.value() % segmentBytes();
    }

    Optional<String> lastSegment(Lineage lineage) throws IOException, OperationFailed, InterruptedException {
        Long last = segments(lineage).last();
        return last == null ? Optional.empty() : Optional.of(segmentName(lineage, new Lsn(last)));
    }

    /** Returns the start of the first segment at or after this location that is known to be unreadable, or is missing before later ones. */
    Optional<Lsn> gapAfter(Lineage lineage, Lsn from) throws IOException, OperationFailed, InterruptedException {
        long expected = segmentStart(from);
        for (long start : segments(lineage).upFrom(expected)) {
            if (start != expected
                    || (!unreadable.isEmpty() && unreadable.containsKey(segmentName(lineage, new Lsn(start))))) {
                return Optional.of(new Lsn(expected));
            }
            expected += segmentBytes();
        }
        return Optional.empty();
    }

    /**
     * Passes the records that start in the range to the visitor until it returns false. Continues after missing or invalid WAL.
     *
     * @return false if WAL in the middle of the range could not be read
     */
    boolean visit(Lineage lineage, Lsn from, Lsn until, Predicate<WalRecord> visitor)
            throws IOException, OperationFailed, InterruptedException {
        NumberRanges available = segments(lineage);
        boolean isComplete = true;
        Long start = available.ceiling(segmentStart(from));
        while (start != null && start < until.value()) {
            WalReader<OperationFailed> reader =
                    new WalReader<>((address, page) -> read(lineage, address, page), segmentBytes(), new Lsn(start));
            for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
                WalRecord record = next.get();
                if (!until.isAfter(record.start())
                        || (!from.isAfter(record.start()) && !visitor.test(record))
                        || !until.isAfter(record.end())) {
                    return isComplete;
                }
            }
            start = available.ceiling(segmentStart(reader.position()) + segmentBytes());
            isComplete &= start == null;
        }
        return isComplete;
    }

    /** Returns the first matching record that starts in the range. */
    Optional<WalRecord> first(Lineage lineage, Lsn from, Lsn until, Predicate<WalRecord> wanted)
            throws IOException, OperationFailed, InterruptedException {
        List<WalRecord> found = new ArrayList<>();
        boolean _ = visit(lineage, from, until, record -> !(wanted.test(record) && found.add(record)));
        return found.stream().findFirst();
    }

    /** Returns the last matching record that starts in the range. Reads the segments backwards. */
    Optional<WalRecord> last(Lineage lineage, Lsn from, Lsn until, Predicate<WalRecord> wanted)
            throws IOException, OperationFailed, InterruptedException {
        if (!until.isAfter(from)) {
            return Optional.empty();
        }
        for (long start : segments(lineage).downFrom(segmentStart(new Lsn(until.value() - 1)))) {
            if (start < segmentStart(from)) {
                break;
            }
            List<WalRecord> found = new ArrayList<>();
            Lsn begin = new Lsn(Math.max(start, from.value()));
            Lsn end = new Lsn(Math.min(start + segmentBytes(), until.value()));
            boolean _ = visit(lineage, begin, end, record -> {
                if (wanted.test(record)) {
                    found.clear();
                    found.add(record);
                }
                return true;
            });
            if (!found.isEmpty()) {
                return Optional.of(found.get(0));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the first record with a timestamp on one of the lineage's timelines. That is the record that starts the
     * timeline, unless it has expired.
     */
    Optional<WalRecord> firstOn(Lineage lineage, Timeline timeline)
            throws IOException, OperationFailed, InterruptedException {
        return first(lineage, lineage.begin(timeline), Lineage.END, WalRecord::hasTime);
    }

    /**
     * Returns the lineages that have commits or restore points of their own, in ascending order of their timelines. There are several
     * after a restore on new hosts, and after a failover that has lost archived commits.
     */
    List<Lineage> branches() throws IOException, OperationFailed, InterruptedException {
        List<Lineage> branches = new ArrayList<>();
        for (Timeline timeline : new TreeSet<>(timelines()).descendingSet()) {
            Optional<Lsn> left = branches.stream()
                    .filter(later -> later.timelines().contains(timeline))
                    .map(later -> later.end(timeline))
                    .max(Comparator.naturalOrder());
            if (left.isEmpty() || continuesAfter(timeline, left.get())) {
                branches.add(0, lineage(timeline));
            }
        }
        return branches;
    }

    private boolean continuesAfter(Timeline timeline, Lsn left)
            throws IOException, OperationFailed, InterruptedException {
        Predicate<WalRecord> isOwn = record -> record.isCommit() || record.kind() == WalRecord.Kind.RESTORE_POINT;
        Lineage alone = new Lineage(timeline, List.of());
        if (first(alone, left, Lineage.END, isOwn).isPresent()) {
            return true;
        }
        // An unreadable segment may contain commits.
        String atFork = segmentName(alone, left);
        return unreadable.keySet().stream()
                .anyMatch(name -> WalSegments.timeline(name).equals(timeline) && name.compareTo(atFork) >= 0);
    }

    private boolean read(Lineage lineage, long address, ByteBuffer page)
            throws IOException, OperationFailed, InterruptedException {
        Lsn lsn = new Lsn(address);
        if (!segments(lineage).contains(segmentStart(lsn))) {
            return false;
        }
        String name = segmentName(lineage, lsn);
        FileChannel file = open;
        if (file == null || !name.equals(openName)) {
            closeSegment();
            Optional<Path> copy = fetch(name);
            if (copy.isEmpty()) {
                return false;
            }
            file = FileChannel.open(copy.get());
            open = file;
            openName = name;
        }
        return file.read(page, address % segmentBytes()) == WalPage.DEFAULT_BYTES;
    }

    private void closeSegment() throws IOException {
        if (open != null) {
            open.close();
            open = null;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            closeSegment();
        } finally {
            files.close();
        }
    }
}
