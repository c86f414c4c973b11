package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the segments of a Raft log that ends before its own snapshot. A follower applies committed entries before it
 * has flushed them itself, and may store a snapshot of them. Also, a snapshot from the leader replaces the log without
 * waiting for the old files to be deleted. After a power loss at such a moment, the log has a gap, and Ratis rejects
 * every entry after the snapshot until the leader has purged those entries.
 */
final class ObsoleteSegments {
    private static final Logger LOG = LoggerFactory.getLogger(ObsoleteSegments.class);
    private static final Pattern CLOSED = Pattern.compile("log_[0-9]+-([0-9]+)");

    private ObsoleteSegments() {}

    /**
     * Deletes all log segments if the snapshot already contains all their entries. The Raft log in the directory must
     * not be open. If a segment is unreadable, nothing is deleted, because the segment might extend beyond the
     * snapshot; Ratis then reports the error.
     *
     * @param snapshotIndex the index of the last entry in the snapshot
     */
    static void remove(Path directory, long snapshotIndex) throws IOException {
        List<LogSegmentPath> segments = segments(directory);
        if (segments.isEmpty()) {
            return;
        }
        long end;
        try {
            end = end(segments);
        } catch (IOException | RuntimeException damaged) {
            LOG.atWarn().setCause(damaged).log("could not read a Raft log segment");
            return;
        }
        if (end >= snapshotIndex) {
            return;
        }
        LOG.atWarn()
                .addKeyValue("end", end)
                .addKeyValue("snapshot", snapshotIndex)
                .log("removing Raft log segments that are older than the snapshot");
        for (LogSegmentPath segment : segments) {
            Files.delete(segment.getPath());
        }
        // Flush the deletions, because a segment that reappeared after a power loss would leave a gap before the new
        // segments.
        SnapshotFile.force(directory);
    }

    private static List<LogSegmentPath> segments(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(LogSegmentPath::matchLogSegment)
                    .filter(Objects::nonNull)
                    .toList();
        }
    }

    /**
     * Returns the index of the last entry. A torn write at the end does not count as an entry. For a closed segment the
     * index is taken from the file name, because the segment either has all those entries or is corrupt.
     */
    private static long end(List<LogSegmentPath> segments) throws IOException {
        AtomicLong last = new AtomicLong(RaftLog.INVALID_LOG_INDEX);
        for (LogSegmentPath segment : segments) {
            Matcher closed = CLOSED.matcher(String.valueOf(segment.getPath().getFileName()));
            if (closed.matches()) {
                last.accumulateAndGet(Long.parseLong(closed.group(1)), Math::max);
                continue;
            }
            int unused = LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    SizeInBytes.valueOf(ServerProperties.LARGEST_ENTRY_BYTES),
                    CorruptionPolicy.EXCEPTION,
                    null,
                    entry -> last.accumulateAndGet(entry.getIndex(), Math::max));
        }
        return last.get();
    }
}
