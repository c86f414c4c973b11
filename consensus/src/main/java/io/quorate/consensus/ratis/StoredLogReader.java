package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;

/**
 * Reads the directory of a Raft group without starting a server. It loads the latest snapshot and applies every entry
 * after it.
 */
final class StoredLogReader {
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.([0-9]+)_([0-9]+)");
    private static final SizeInBytes LARGEST_ENTRY = SizeInBytes.valueOf("64MB");

    private final Replica replica = new Replica(new OfflineEvents());
    private final boolean skipsDamage;
    private long term;
    private long index;
    private long appliedIndex = RaftLog.INVALID_LOG_INDEX;

    private StoredLogReader(boolean skipsDamage) {
        this.skipsDamage = skipsDamage;
    }

    static StoredLog read(Path groupDirectory, boolean skipsDamage) throws LogStartException {
        try {
            StoredLogReader reader = new StoredLogReader(skipsDamage);
            reader.readSnapshot(groupDirectory);
            reader.readSegments(groupDirectory);
            return new StoredLog(reader.term, reader.index, reader.replica.applied());
        } catch (IOException | RuntimeException e) {
            throw new LogStartException("could not read the Raft log in \"" + groupDirectory + "\": " + e, e);
        }
    }

    /** Returns the snapshot files of a group by their last entries. */
    static NavigableMap<TermIndex, Path> snapshots(Path group) throws IOException {
        NavigableMap<TermIndex, Path> snapshots = new TreeMap<>();
        for (Path file : list(group.resolve(RaftDirectory.SNAPSHOTS))) {
            Matcher name = SNAPSHOT.matcher(String.valueOf(file.getFileName()));
            if (name.matches()) {
                snapshots.put(TermIndex.valueOf(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))), file);
            }
        }
        return snapshots;
    }

    /** Returns the segments of a group in the order of the log. */
    static List<LogSegmentPath> segments(Path group) throws IOException {
        return list(group.resolve(RaftDirectory.LOG)).stream()
                .map(LogSegmentPath::matchLogSegment)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
    }

    private void readSnapshot(Path group) throws IOException {
        for (Map.Entry<TermIndex, Path> snapshot :
                snapshots(group).descendingMap().entrySet()) {
            try {
                replica.restore(SnapshotFile.read(snapshot.getValue()).applied());
                term = snapshot.getKey().getTerm();
                index = snapshot.getKey().getIndex();
                appliedIndex = index;
                return;
            } catch (DamagedFileException e) {
                if (!skipsDamage) {
                    throw e;
                }
            }
        }
    }

    private void readSegments(Path group) throws IOException {
        for (LogSegmentPath segment : segments(group)) {
            // A crash can leave an incomplete entry at the end. The entries before it form the log.
            int _ = LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    LARGEST_ENTRY,
                    CorruptionPolicy.WARN_AND_RETURN,
                    null,
                    this::accept);
        }
    }

    private void accept(LogEntryProto entry) {
        if (entry.getIndex() > appliedIndex + 1) {
            if (skipsDamage) {
                return;
            }
            throw new IllegalStateException("Raft log entry " + (appliedIndex + 1)
                    + " is missing; the next stored entry is " + entry.getIndex());
        }
        term = Math.max(term, entry.getTerm());
        index = Math.max(index, entry.getIndex());
        if (entry.getIndex() <= appliedIndex) {
            return;
        }
        appliedIndex = entry.getIndex();
        if (entry.hasStateMachineLogEntry()) {
            var _ = replica.apply(
                    entry.getIndex(),
                    entry.getStateMachineLogEntry().getLogData().toByteArray());
        }
    }

    private static List<Path> list(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }

    /** Ignores state changes, because an offline read has no subscribers, and aborts the read if the replica fails. */
    private static final class OfflineEvents implements LogEvents {
        @Override
        public void changed() {}

        @Override
        public void died(String reason) {
            throw new IllegalStateException(reason);
        }
    }
}
