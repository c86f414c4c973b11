package io.quorate.agent.postgres.wal;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lists the WAL segments in a {@code pg_wal} directory and manages their archive status. A segment name has eight
 * digits for the timeline, followed by sixteen for the segment number.
 */
public final class WalSegments {
    public static final String NAME = "[0-9A-F]{24}";
    /** The offset of the segment number in a file name. That part gives the WAL position regardless of the timeline. */
    private static final int SEGMENT_NUMBER_OFFSET = 8;

    private static final long BYTES_OF_FIRST_COUNTER = 1L << 32;
    private static final String STATUS = "archive_status";
    static final String READY = ".ready";
    private static final String DONE = ".done";

    /**
     * Marks an unarchived file that is withheld from the archiver. PostgreSQL ignores this suffix, and does not recycle
     * a file without {@code .done}.
     */
    static final String HELD = ".held";

    private static final Pattern WITH_TIMELINE = Pattern.compile("[0-9A-F]{8}");

    private final Path directory;

    public WalSegments(Path directory) {
        this.directory = directory;
    }

    /** Returns the server's WAL segment size in bytes. */
    public static long segmentSize(ServerSession session) throws SQLException {
        return Long.parseLong(session.text("SELECT pg_size_bytes(current_setting('wal_segment_size'))::text"));
    }

    /** Returns the size of the segment files, or empty if there is no complete one. A segment has a power of two of at least 1 MB. */
    public Optional<Long> storedSegmentSize() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> WalNames.isSegment(String.valueOf(file.getFileName())))
                    .map(file -> file.toFile().length())
                    .filter(size -> size >= 1 << 20 && Long.bitCount(size) == 1)
                    .findAny();
        }
    }

    /**
     * Returns the lowest segment number (the file name without the timeline), or an empty string if there are no
     * segments.
     */
    public String firstSegmentNumber() throws IOException {
        return names().stream()
                .map(name -> name.substring(SEGMENT_NUMBER_OFFSET))
                .min(String::compareTo)
                .orElse("");
    }

    /**
     * Returns true if the directory has the WAL from the given LSN onward. The segments are assumed to be contiguous.
     */
    public boolean reachBackTo(Lsn start, long segmentBytes) throws IOException {
        String wanted = segmentNumber(start, segmentBytes);
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .anyMatch(name -> WalNames.isSegment(name)
                            && name.substring(SEGMENT_NUMBER_OFFSET).compareTo(wanted) <= 0);
        }
    }

    /** Returns the LSN at which the named segment begins. */
    public static Lsn start(String name, long segmentBytes) {
        long high = Long.parseLong(name.substring(SEGMENT_NUMBER_OFFSET, 2 * SEGMENT_NUMBER_OFFSET), 16);
        long low = Long.parseLong(name.substring(2 * SEGMENT_NUMBER_OFFSET), 16);
        return new Lsn(high * BYTES_OF_FIRST_COUNTER + low * segmentBytes);
    }

    public static Timeline timeline(String name) {
        return new Timeline(Long.parseLong(name.substring(0, SEGMENT_NUMBER_OFFSET), 16));
    }

    /** Returns the name of the segment that contains the position. */
    public static String name(Timeline timeline, Lsn position, long segmentBytes) {
        return String.format("%08X", timeline.number()) + segmentNumber(position, segmentBytes);
    }

    static String segmentNumber(Lsn start, long segmentBytes) {
        long number = Long.divideUnsigned(start.value(), segmentBytes);
        long counted = BYTES_OF_FIRST_COUNTER / segmentBytes;
        return String.format("%08X%08X", number / counted, number % counted);
    }

    /**
     * Marks every segment in the directory as archived. The primary is responsible for archiving the segments that come
     * with a clone. A promoted standby would otherwise archive them again, and many archives reject a duplicate, which
     * blocks all later segments.
     */
    public void markArchived(DurableFiles writer) throws IOException {
        for (String segment : names()) {
            markArchived(writer, segment);
        }
    }

    public void markArchived(DurableFiles writer, String segment) throws IOException {
        Path done = status(segment, DONE);
        if (Files.notExists(done)) {
            writer.makeDirectory(directory.resolve(STATUS));
            writer.writeForThisRun(done, "");
        }
    }

    /**
     * Returns the names of the existing files that are queued for the archiver or withheld from it, in the archiver's
     * order: history files first, then oldest first.
     */
    public WalNames unarchived() throws IOException {
        return scan().now().marked().filter(this::isUnarchived);
    }

    /**
     * Works like {@link #unarchived} for periodic checks, and examines a file only when the stream reaches it. Behind a
     * long backlog, it can lack the files that PostgreSQL has queued recently; see {@link ArchiveStatusScan}.
     */
    public Stream<String> backlog() throws IOException {
        return scan().recent().marked().stream().filter(this::isUnarchived);
    }

    /** Returns the part of the {@link #backlog} that belongs to earlier timelines. */
    public Stream<String> backlogBefore(Timeline timeline) throws IOException {
        String first = String.format("%08X", timeline.number());
        return scan().recent().marked().stream()
                .takeWhile(name -> name.endsWith(TimelineHistory.SUFFIX) || name.compareTo(first) < 0)
                .filter(name -> isBefore(name, timeline) && isUnarchived(name));
    }

    /** Returns whether the file belongs to an earlier timeline. */
    public static boolean isBefore(String name, Timeline timeline) {
        return WITH_TIMELINE.matcher(name).lookingAt() && timeline.isAfter(timeline(name));
    }

    /** Returns the existing files in the archiver's queue. */
    public WalNames queued() throws IOException {
        return scan().now().queued().filter(this::isUnarchived);
    }

    /** Returns the files that the agent has withheld, without examining them; see {@link #confirmWithheld}. */
    public Iterable<String> withheld() throws IOException {
        return scan().recent().withheld();
    }

    /** Returns whether the file is still withheld. Removes its mark if a checkpoint has queued it, so that it is not examined again. */
    public boolean confirmWithheld(String name) throws IOException {
        if (isReady(name) || isArchived(name)) {
            Files.deleteIfExists(status(name, HELD));
            invalidateListing();
            return false;
        }
        return isUnarchived(name);
    }

    /**
     * Returns the first unarchived file that satisfies the condition. PostgreSQL queues its files in order, so an earlier
     * listing can supply that file. An empty result always comes from a new listing.
     */
    public Optional<String> firstUnarchived(Predicate<String> condition) throws IOException {
        Predicate<String> isWanted = condition.and(this::isUnarchived);
        Optional<String> known = scan().reusable()
                .flatMap(listing -> listing.marked().stream().filter(isWanted).findFirst());
        return known.isPresent()
                ? known
                : scan().now().marked().stream().filter(isWanted).findFirst();
    }

    /** Makes the next check list the directory again, because files have been queued out of order. */
    public void invalidateListing() {
        scan().invalidate();
    }

    private ArchiveStatusScan scan() {
        return ArchiveStatusScan.of(directory.resolve(STATUS));
    }

    /** Returns whether the file exists, and is queued or withheld. */
    public boolean isUnarchived(String name) {
        // A checkpoint may have queued a withheld file, and the archiver may have archived it since. The last test
        // finds a
        // file that another thread has queued during the others.
        return (isReady(name) || (Files.exists(status(name, HELD)) && !isArchived(name)) || isReady(name))
                && exists(name);
    }

    public boolean isArchived(String name) {
        return Files.exists(status(name, DONE));
    }

    /** Returns when a file was last queued, archived or removed, or empty if there is no data. */
    public Optional<Instant> statusChangedAt() throws IOException {
        return changedAt(directory.resolve(STATUS));
    }

    /** Returns whether a file of the timeline was marked as archived after the given time. Lists the directory. */
    public boolean hasArchivedAfter(Timeline timeline, Instant time) throws IOException {
        String pattern = "%08X*%s".formatted(timeline.number(), DONE);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory.resolve(STATUS), pattern)) {
            for (Path file : files) {
                if (changedAt(file).filter(time::isBefore).isPresent()) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException noData) {
            return false;
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    /** Reads the status change time, because the archiver renames a status file and so keeps its modification time. */
    private static Optional<Instant> changedAt(Path file) throws IOException {
        try {
            return Optional.of(((FileTime) Files.getAttribute(file, "unix:ctime")).toInstant());
        } catch (NoSuchFileException removed) {
            return Optional.empty();
        }
    }

    /** Returns whether the file is in the archiver's queue. */
    public boolean isReady(String name) {
        return Files.exists(status(name, READY));
    }

    /** Returns the position itself, or the start of the first later segment of its timeline that is not marked as archived. */
    public WalPosition firstUnarchivedFrom(WalPosition position, long segmentBytes) {
        Lsn at = position.lsn();
        while (isArchived(name(position.timeline(), at, segmentBytes))) {
            at = new Lsn(at.value() - Long.remainderUnsigned(at.value(), segmentBytes) + segmentBytes);
        }
        return new WalPosition(position.timeline(), at);
    }

    public boolean exists(String name) {
        return Files.exists(directory.resolve(name));
    }

    /** Removes the file from the archiver's queue without marking it as archived. */
    public void dequeue(String name) throws IOException {
        Files.deleteIfExists(status(name, READY));
        Files.deleteIfExists(status(name, HELD));
    }

    /** Removes the status that marks the file as archived, without queuing it. */
    public void unmarkArchived(String name) throws IOException {
        Files.deleteIfExists(status(name, DONE));
    }

    /** Queues the file for the archiver, even if it was marked as archived. */
    public void enqueue(DurableFiles writer, String name) throws IOException {
        try {
            setStatus(writer, name, READY);
        } finally {
            invalidateListing();
        }
    }

    /** Queues many files with one flush of the directory. No server may be using the directory. */
    public void enqueueAll(DurableFiles writer, Set<String> names) throws IOException {
        if (names.isEmpty()) {
            return;
        }
        writer.makeDirectory(directory.resolve(STATUS));
        for (String name : names) {
            if (!isReady(name)) {
                writer.writeForThisRun(status(name, READY), "");
            }
            Files.deleteIfExists(status(name, DONE));
            Files.deleteIfExists(status(name, HELD));
        }
        invalidateListing();
        DurableFiles.syncDirectory(directory.resolve(STATUS));
    }

    /** Marks a file as unarchived, but keeps it out of the archiver's queue. */
    public void withhold(DurableFiles writer, String name) throws IOException {
        try {
            setStatus(writer, name, HELD);
        } finally {
            invalidateListing();
        }
    }

    /** Marks a queued or withheld file as archived. */
    public void setArchived(DurableFiles writer, String name) throws IOException {
        setStatus(writer, name, DONE);
    }

    /**
     * Corrects the status files that pg_rewind has copied from its source. The source archives its own pending files:
     * if this node archived one of them first, the archive might reject the source's copy forever.
     *
     * @param names the files that were unarchived on this node before the rewind
     */
    public void correctStatusAfterRewind(DurableFiles writer, Set<String> names) throws IOException {
        for (String name : unarchived()) {
            if (!names.contains(name)) {
                setArchived(writer, name);
            }
        }
        for (String name : names) {
            if (exists(name) && isArchived(name)) {
                enqueue(writer, name);
            }
        }
    }

    /**
     * Sets the archive status, leaving exactly one status file. The archiver may rename {@code .ready} at any time,
     * which at worst causes another attempt.
     */
    private void setStatus(DurableFiles writer, String name, String suffix) throws IOException {
        for (String other : List.of(DONE, READY, HELD)) {
            if (!other.equals(suffix)) {
                try {
                    rename(name, other, suffix);
                } catch (NoSuchFileException expected) {
                    // The file does not have that status.
                }
            }
        }
        if (Files.notExists(status(name, suffix)) && !isArchived(name)) {
            writer.makeDirectory(directory.resolve(STATUS));
            writer.write(status(name, suffix), "");
        }
    }

    private void rename(String name, String from, String to) throws IOException {
        Files.move(status(name, from), status(name, to), StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.syncDirectory(directory.resolve(STATUS));
    }

    private Path status(String name, String suffix) {
        return directory.resolve(STATUS).resolve(name + suffix);
    }

    /** Returns the names of all segments. */
    public WalNames names() throws IOException {
        WalNames names = new WalNames();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                String name = String.valueOf(file.getFileName());
                if (WalNames.isSegment(name)) {
                    names.addListed(name, directory);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return names;
    }
}
