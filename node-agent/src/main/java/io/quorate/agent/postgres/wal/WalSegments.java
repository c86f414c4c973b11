package io.quorate.agent.postgres.wal;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
    private static final String READY = ".ready";
    private static final String DONE = ".done";

    /**
     * Marks an unarchived file that is withheld from the archiver. PostgreSQL ignores this suffix, and does not recycle
     * a file without {@code .done}.
     */
    private static final String HELD = ".held";

    private final Path directory;

    public WalSegments(Path directory) {
        this.directory = directory;
    }

    /** Returns the server's WAL segment size in bytes. */
    public static long segmentSize(ServerSession session) throws SQLException {
        return Long.parseLong(session.text("SELECT setting FROM pg_settings WHERE name = 'wal_segment_size'"));
    }

    /** Returns the size of the segment files, or empty if there is no complete one. A segment has a power of two of at least 1 MB. */
    public Optional<Long> storedSegmentSize() throws IOException {
        return names().stream()
                .map(name -> directory.resolve(name).toFile().length())
                .filter(size -> size >= 1 << 20 && Long.bitCount(size) == 1)
                .findAny();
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
        String first = firstSegmentNumber();
        return !first.isEmpty() && first.compareTo(segmentNumber(start, segmentBytes)) <= 0;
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
    public List<String> unarchived() throws IOException {
        Path status = directory.resolve(STATUS);
        if (Files.notExists(status)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(status)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(READY) || name.endsWith(HELD))
                    .map(name -> name.substring(0, name.lastIndexOf('.')))
                    .distinct()
                    // A checkpoint may have queued a withheld file, and the archiver may have archived it since.
                    .filter(name -> isReady(name) || !isArchived(name))
                    .filter(name -> Files.exists(directory.resolve(name)))
                    .sorted(Comparator.comparing((String name) -> !name.endsWith(".history"))
                            .thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    public boolean isArchived(String name) {
        return Files.exists(status(name, DONE));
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

    /** Queues the file for the archiver, even if it was marked as archived. */
    public void enqueue(DurableFiles writer, String name) throws IOException {
        setStatus(writer, name, READY);
    }

    /** Marks a file as unarchived, but keeps it out of the archiver's queue. */
    public void withhold(DurableFiles writer, String name) throws IOException {
        setStatus(writer, name, HELD);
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
    public void correctStatusAfterRewind(DurableFiles writer, List<String> names) throws IOException {
        Set<String> own = Set.copyOf(names);
        for (String name : unarchived()) {
            if (!own.contains(name)) {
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

    public List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches(NAME))
                    .toList();
        }
    }
}
