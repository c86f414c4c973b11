package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks before a start that the Raft directory has everything that this node has acknowledged, and removes what a power
 * loss has left unfinished. The entries of a damaged log are not changed.
 */
final class StoredLogCheck {
    private static final Logger LOG = LoggerFactory.getLogger(StoredLogCheck.class);
    private static final TermIndex NONE = TermIndex.valueOf(0, RaftLog.INVALID_LOG_INDEX);

    private final Path group;
    private final Optional<LogMarker> marker;
    private final Set<LogEntryProto> configurations = new HashSet<>();
    private List<LogSegmentPath> obsolete = List.of();
    private TermIndex snapshot = NONE;
    private TermIndex last = NONE;
    private OptionalInt tornAt = OptionalInt.empty();

    private StoredLogCheck(Path group, Optional<LogMarker> marker) {
        this.group = group;
        this.marker = marker;
    }

    /** Prepares the directory for the server, and returns the marker that it has stored. */
    static LogMarker prepare(RatisSettings settings) throws LogStartException {
        RaftDirectory directory = settings.raftDirectory();
        LogMarker.Identity identity = LogMarker.Identity.of(directory, settings.self(), settings.incarnation());
        if (directory.isInUse()) {
            throw new LogStartException("Raft directory \"" + directory.path() + "\" is locked by another agent");
        }
        try {
            Optional<LogMarker> marker = LogMarker.read(settings.marker())
                    .filter(found -> found.identity().equals(identity));
            LogCondition condition = marker.map(LogMarker::condition).orElse(LogCondition.INTACT);
            if (condition != LogCondition.INTACT) {
                throw new LogStartException("the Raft log in \"" + directory.path() + "\" needs a repair", condition);
            }
            directory.beforeRun();
            LogMarker next =
                    new StoredLogCheck(directory.groupDirectory(), marker).run(identity, directory.storedTerm());
            if (directory.storedTerm() < next.voteTerm()) {
                LOG.atWarn().log("restoring Raft term {}, in which this node may have voted", next.voteTerm());
                LostVotes.restoreTerm(directory.groupDirectory(), next.voteTerm());
            }
            next.write(settings.marker());
            return next;
        } catch (DamagedFileException e) {
            throw new LogStartException(String.valueOf(e.getMessage()), LogCondition.DAMAGED);
        } catch (IOException e) {
            throw new LogStartException("could not start the Raft log in \"" + directory.path() + "\": " + e, e);
        }
    }

    private LogMarker run(LogMarker.Identity identity, long storedTerm) throws IOException {
        readSnapshot();
        List<LogSegmentPath> segments = StoredLogReader.segments(group);
        for (int i = 0; i < segments.size(); i++) {
            read(segments.get(i), segments.subList(0, i), i == segments.size() - 1);
        }
        if (last.getIndex() < snapshot.getIndex()) {
            // A snapshot from the leader replaces the log before the old files are deleted. Ratis would reject all
            // entries after such a gap.
            obsolete = segments;
            last = snapshot;
        }
        checkEnd();
        checkVoters();
        require(
                storedTerm >= last.getTerm(),
                group.resolve(RaftDirectory.LOG).resolve(RaftDirectory.METADATA),
                "its term " + storedTerm + " is lower than that of the last entry, " + last.getTerm());
        if (!segments.isEmpty()) {
            finishWrites(segments.getLast().getPath());
        }
        SnapshotFile.force(group);
        return LogMarker.of(identity, LogCondition.INTACT)
                .at(last)
                .withVoteIn(marker.map(LogMarker::voteTerm).orElse(0L))
                .withVoters(snapshot.getIndex(), votersChecksum(group));
    }

    private void readSnapshot() throws IOException {
        Map.Entry<TermIndex, Path> latest = StoredLogReader.snapshots(group).lastEntry();
        if (latest != null) {
            var _ = SnapshotFile.read(latest.getValue());
            snapshot = latest.getKey();
        }
    }

    private void read(LogSegmentPath segment, List<LogSegmentPath> earlier, boolean isLast) throws IOException {
        Path file = segment.getPath();
        List<Long> range = Pattern.compile("[0-9]+")
                .matcher(String.valueOf(file.getFileName()))
                .results()
                .map(number -> Long.parseLong(number.group()))
                .toList();
        long start = range.get(0);
        if (start != last.getIndex() + 1) {
            require(
                    start <= snapshot.getIndex() + 1,
                    group,
                    "a segment or snapshot before entry " + start + " is missing");
            obsolete = earlier;
            last = NONE;
        }
        SegmentScan scan = new SegmentScan(segment, entry -> {
            last = TermIndex.valueOf(entry);
            if (entry.hasConfigurationEntry()) {
                configurations.add(entry);
            }
        });
        boolean isOpen = range.size() == 1;
        if (!scan.isIntact()) {
            // A damaged entry can look torn. Only the marker shows that it was not needed.
            require(
                    isOpen && isLast && marker.isPresent() && scan.looksTorn(),
                    file,
                    "the entry at byte " + scan.validBytes() + " is invalid");
            tornAt = OptionalInt.of(scan.validBytes());
        }
        require(isOpen || last.getIndex() == range.get(1), file, "entries are missing at its end");
    }

    /** Compares as an election does, because an agent of an older version may have replaced the marked entry. */
    private void checkEnd() throws DamagedFileException {
        TermIndex needed = marker.map(LogMarker::entry).orElse(NONE);
        require(
                needed.getIndex() <= snapshot.getIndex() || last.compareTo(needed) >= 0,
                group,
                "the log ends at entry " + last.getIndex() + ", but this node has acknowledged entry "
                        + needed.getIndex());
    }

    /** Checks Ratis's copy of the latest applied configuration entry against the log, or against the marker after a purge. */
    private void checkVoters() throws IOException {
        Path file = votersFile(group);
        if (Files.exists(file) && Files.size(file) == 0) {
            // A failed write leaves such a file. Ratis writes it again when it replays a log that is complete.
            require(snapshot.equals(NONE), file, "it is empty");
            Files.delete(file);
        }
        Optional<Integer> recorded =
                marker.filter(known -> known.snapshot() == snapshot.getIndex()).map(LogMarker::votersChecksum);
        if (recorded.equals(Optional.of(votersChecksum(group))) || (Files.notExists(file) && snapshot.equals(NONE))) {
            return;
        }
        require(!Files.notExists(file), file, "it is missing");
        boolean isValid;
        try {
            LogEntryProto stored = LogEntryProto.parseFrom(Files.readAllBytes(file));
            isValid = configurations.contains(stored) || (recorded.isEmpty() && stored.hasConfigurationEntry());
        } catch (InvalidProtocolBufferException e) {
            isValid = false;
        }
        require(isValid, file, "it does not list the recorded voters");
    }

    private void finishWrites(Path lastSegment) throws IOException {
        try (FileChannel channel = FileChannel.open(lastSegment, StandardOpenOption.WRITE)) {
            if (tornAt.isPresent()) {
                LOG.atWarn()
                        .addKeyValue("file", lastSegment)
                        .log("removing a torn Raft log entry after entry {}", last.getIndex());
                channel.truncate(tornAt.getAsInt());
            }
            // Ratis counts all entries that it finds as flushed, also those of a process that was killed.
            channel.force(true);
        }
        for (LogSegmentPath segment : obsolete) {
            LOG.atWarn()
                    .addKeyValue("file", segment.getPath())
                    .log("removing a Raft log segment that is older than the snapshot");
            Files.delete(segment.getPath());
        }
        SnapshotFile.force(group.resolve(RaftDirectory.LOG));
    }

    static int votersChecksum(Path group) throws IOException {
        byte[] content = Files.notExists(votersFile(group)) ? new byte[0] : Files.readAllBytes(votersFile(group));
        return LogMarker.checksum(content, content.length);
    }

    private static Path votersFile(Path group) {
        return group.resolve(RaftDirectory.LOG).resolve("raft-meta.conf");
    }

    private static void require(boolean condition, Path path, String problem) throws DamagedFileException {
        if (!condition) {
            throw new DamagedFileException("\"" + path + "\" is damaged: " + problem);
        }
    }
}
