package io.quorate.agent.postgres.access;

import io.quorate.agent.process.DurableFiles;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The files of a {@code pg_wal}: eight digits for the timeline, then sixteen that count the segments. */
public final class WalSegments {
    public static final String NAME = "[0-9A-F]{24}";
    /** Of the end of a name: the place in the WAL, whatever the timeline. */
    private static final int PLACE = 8;

    private static final long BYTES_OF_FIRST_COUNTER = 1L << 32;
    private static final String STATUS = "archive_status";
    private static final String READY = ".ready";
    private static final String DONE = ".done";

    private final Path directory;

    public WalSegments(Path directory) {
        this.directory = directory;
    }

    /** Of one, on this server. */
    public static long bytes(ServerSession session) throws SQLException {
        return Long.parseLong(session.text("SELECT setting FROM pg_settings WHERE name = 'wal_segment_size'"));
    }

    /** Empty when there is none. */
    public String firstPlace() throws IOException {
        return names().stream()
                .map(name -> name.substring(PLACE))
                .min(String::compareTo)
                .orElse("");
    }

    /** Whether what begins there can be read. The files follow each other without a gap. */
    public boolean reachBackTo(Lsn start, long segmentBytes) throws IOException {
        String first = firstPlace();
        return !first.isEmpty() && first.compareTo(place(start, segmentBytes)) <= 0;
    }

    /** Where the segment of this name begins. */
    public static Lsn start(String name, long segmentBytes) {
        long high = Long.parseLong(name.substring(PLACE, 2 * PLACE), 16);
        long low = Long.parseLong(name.substring(2 * PLACE), 16);
        return new Lsn(high * BYTES_OF_FIRST_COUNTER + low * segmentBytes);
    }

    public static Timeline timeline(String name) {
        return new Timeline(Long.parseLong(name.substring(0, PLACE), 16));
    }

    /** Returns the name of the segment that contains the position. */
    public static String name(Timeline timeline, Lsn position, long segmentBytes) {
        return String.format("%08X", timeline.number()) + place(position, segmentBytes);
    }

    static String place(Lsn start, long segmentBytes) {
        long number = Long.divideUnsigned(start.value(), segmentBytes);
        long counted = BYTES_OF_FIRST_COUNTER / segmentBytes;
        return String.format("%08X%08X", number / counted, number % counted);
    }

    /**
     * Says of every segment here that it is archived. Those that a copy of a primary comes with are the primary's to archive: a server that is
     * promoted while it still has one would archive it again, and many an archive refuses that, and all that follows.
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

    /** Names of what is here and waits for the archiver, in its order: history files first, then by age. */
    public List<String> unarchived() throws IOException {
        Path status = directory.resolve(STATUS);
        if (Files.notExists(status)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(status)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(READY))
                    .map(name -> name.substring(0, name.length() - READY.length()))
                    .filter(name -> Files.exists(directory.resolve(name)))
                    .sorted(Comparator.comparing((String name) -> !name.endsWith(".history"))
                            .thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    public boolean isArchived(String name) {
        return Files.exists(status(name, DONE));
    }

    public boolean isThere(String name) {
        return Files.exists(directory.resolve(name));
    }

    /** It waits for the archiver no more, and does not count as archived either. */
    public void forget(String name) throws IOException {
        Files.deleteIfExists(status(name, READY));
    }

    /** To be archived, also if it was taken for archived. */
    public void await(DurableFiles writer, String name) throws IOException {
        if (isArchived(name)) {
            rename(name, DONE, READY);
        } else if (Files.notExists(status(name, READY))) {
            writer.makeDirectory(directory.resolve(STATUS));
            writer.write(status(name, READY), "");
        }
    }

    /** Of one that waited. */
    public void archived(String name) throws IOException {
        rename(name, READY, DONE);
    }

    /** pg_rewind says of them what its source does: a standby takes all that it receives for archived. */
    public void stillUnarchived(List<String> names) throws IOException {
        for (String name : names) {
            if (Files.exists(directory.resolve(name)) && Files.exists(status(name, DONE))) {
                rename(name, DONE, READY);
            }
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
