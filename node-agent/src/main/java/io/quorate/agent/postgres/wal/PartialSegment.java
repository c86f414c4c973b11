package io.quorate.agent.postgres.wal;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Detects and removes an incomplete copy of the WAL segment in which a timeline begins. A standby that switches to a
 * new timeline receives that segment from its first byte, although it already has that data under the old timeline's
 * name. If the transfer is interrupted, the next reader (a start, or the end of recovery in a promotion) uses only the
 * newest timeline's file, and finds that it ends too early. A start then waits for a primary to send the rest, and
 * without one never reaches consistency. A promotion fails with a PANIC.
 *
 * <p>A file that ends before its timeline begins contains nothing that its parent's file lacks, so it is removed and
 * the parent's file is read instead. No acknowledged WAL is lost, because the receiver flushes a file from its
 * beginning. The page headers determine how far a file extends, and a partially written page counts as complete.
 */
public final class PartialSegment {
    /** The default WAL page size. With any other size no pages would be found, and no file would be removed. */
    private static final int PAGE = WalPage.DEFAULT_BYTES;

    private static final long LOG_FILE = 1L << 32;

    private final Path wal;
    private final HistoryFiles history;

    public PartialSegment(Path data, HistoryFiles history) {
        this.wal = data.resolve("pg_wal");
        this.history = history;
    }

    /** A timeline and the position at which it begins. */
    private record Beginning(Timeline timeline, Lsn lsn) {}

    /**
     * Removes all incomplete segment files. No server may be running in the data directory.
     *
     * @return the removed files
     * @throws IllegalArgumentException if a history file is malformed
     */
    public List<Path> removeUnfinished() throws IOException {
        List<Path> removed = new ArrayList<>();
        // Remove the oldest first, so that the remaining files extend as far as any of the removed ones.
        for (Optional<Path> file = unfinished(); file.isPresent(); file = unfinished()) {
            Files.delete(file.get());
            removed.add(file.get());
        }
        if (!removed.isEmpty()) {
            DurableFiles.syncDirectory(wal);
        }
        return removed;
    }

    /**
     * Returns the oldest file that ends before its timeline begins. May be called while a server is running.
     *
     * @throws IllegalArgumentException if a history file is malformed
     */
    public Optional<Path> unfinished() throws IOException {
        Optional<TimelineHistory> newest = history.newest();
        List<Beginning> beginnings = newest.map(PartialSegment::beginnings).orElse(List.of());
        for (int at = 1; at < beginnings.size(); at++) {
            Beginning beginning = beginnings.get(at);
            Optional<Path> file = file(beginning.timeline(), beginning.lsn());
            if (file.isPresent() && isUnfinished(file.get(), beginning.lsn(), beginnings.subList(0, at))) {
                return file;
            }
        }
        return Optional.empty();
    }

    /** Returns the timelines of the history with their start positions, oldest first. The first one begins at 0. */
    private static List<Beginning> beginnings(TimelineHistory newest) {
        List<Beginning> beginnings = new ArrayList<>();
        Lsn begin = new Lsn(0);
        for (TimelineHistory.Fork fork : newest.forks()) {
            beginnings.add(new Beginning(fork.timeline(), begin));
            begin = fork.lsn();
        }
        beginnings.add(new Beginning(newest.timeline(), begin));
        return beginnings;
    }

    /**
     * Returns true if the file is incomplete and the next older file of the same segment, which would be read instead,
     * extends further.
     */
    private boolean isUnfinished(Path file, Lsn begin, List<Beginning> ancestors) throws IOException {
        long segmentBytes = Files.size(file);
        long start = begin.value() - begin.value() % segmentBytes;
        long needed = (begin.value() - start + PAGE - 1) / PAGE;
        long here = pages(file, start, needed);
        if (here == needed) {
            return false;
        }
        for (int at = ancestors.size() - 1; at >= 0; at--) {
            Optional<Path> older = file(ancestors.get(at).timeline(), begin);
            if (older.isPresent()) {
                return pages(older.get(), start, needed) > here;
            }
        }
        return false;
    }

    /** Returns the number of consecutive valid pages at the start of the file, up to {@code needed}. */
    private static long pages(Path file, long start, long needed) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            for (long page = 0; page < needed; page++) {
                Optional<WalPage> header = WalPage.read(channel, page * PAGE).filter(found -> found.magic() != 0);
                if (header.isEmpty() || header.get().address() != start + page * PAGE) {
                    return page;
                }
            }
        }
        return needed;
    }

    /**
     * Returns the segment file that contains the position on the given timeline. The segment size is taken from the
     * files themselves.
     */
    private Optional<Path> file(Timeline timeline, Lsn lsn) throws IOException {
        String prefix = String.format(Locale.ROOT, "%08X%08X", timeline.number(), lsn.value() / LOG_FILE);
        try (var files = Files.newDirectoryStream(wal, prefix + "????????")) {
            for (Path file : files) {
                long size = Files.size(file);
                if (size > 0
                        && String.valueOf(file.getFileName())
                                .equals(prefix + String.format(Locale.ROOT, "%08X", lsn.value() % LOG_FILE / size))) {
                    return Optional.of(file);
                }
            }
        }
        return Optional.empty();
    }
}
