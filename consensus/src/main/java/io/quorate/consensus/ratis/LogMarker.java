package io.quorate.consensus.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Records, outside the Raft directory, what that directory must contain. The file fits into one disk sector and is
 * overwritten in place, like {@code pg_control}, so an update takes one flush and no disk space.
 *
 * @param term the term of the entry at {@code index}
 * @param index the last entry that this node must not forget, or -1
 * @param snapshot the index of the snapshot for which {@code votersChecksum} was computed
 * @param votersChecksum the checksum of Ratis's list of voters, which has none of its own
 * @param voteTerm the last term in which this node may have voted for another; Ratis stores its term without a checksum
 */
public record LogMarker(
        Identity identity,
        LogCondition condition,
        long term,
        long index,
        long snapshot,
        int votersChecksum,
        long voteTerm) {
    private static final int MAGIC = 0x51524D31;
    private static final int BYTES = 68;

    /** The conditions in the order of their stored numbers. */
    private static final List<LogCondition> CONDITIONS =
            List.of(LogCondition.INTACT, LogCondition.DAMAGED, LogCondition.CONTRADICTED);

    /** A Raft identity. The owner stands for the node and its Raft group. */
    public record Identity(UUID owner, int incarnation) {
        public static Identity of(RaftDirectory directory, NodeId node, int incarnation) {
            String name = RaftNames.groupUuid(directory.cluster(), directory.recovery()) + ":" + node;
            return new Identity(UUID.nameUUIDFromBytes(name.getBytes(UTF_8)), incarnation);
        }
    }

    /** Returns a marker that requires no entry. */
    public static LogMarker of(Identity identity, LogCondition condition) {
        return new LogMarker(identity, condition, 0, -1, -1, 0, 0);
    }

    /** Returns true if the marker is for this Raft group and node, in any incarnation. */
    public boolean belongsTo(RaftDirectory directory, NodeId node) {
        return identity.equals(Identity.of(directory, node, identity.incarnation()));
    }

    LogMarker at(TermIndex entry) {
        return new LogMarker(
                identity, condition, entry.getTerm(), entry.getIndex(), snapshot, votersChecksum, voteTerm);
    }

    LogMarker withVoters(long snapshotIndex, int checksum) {
        return new LogMarker(identity, condition, term, index, snapshotIndex, checksum, voteTerm);
    }

    LogMarker withVoteIn(long election) {
        return new LogMarker(identity, condition, term, index, snapshot, votersChecksum, Math.max(voteTerm, election));
    }

    TermIndex entry() {
        return TermIndex.valueOf(term, index);
    }

    /** Returns empty if the file is missing or damaged, so that the end of the log is unknown. */
    public static Optional<LogMarker> read(Path file) throws IOException {
        if (Files.notExists(file) || Files.size(file) != BYTES) {
            return Optional.empty();
        }
        ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(file));
        int end = BYTES - Integer.BYTES;
        if (stored.getInt() != MAGIC || stored.getInt(end) != checksum(stored.array(), end)) {
            return Optional.empty();
        }
        return Optional.of(new LogMarker(
                new Identity(new UUID(stored.getLong(), stored.getLong()), stored.getInt()),
                CONDITIONS.get(stored.getInt()),
                stored.getLong(),
                stored.getLong(),
                stored.getLong(),
                stored.getInt(),
                stored.getLong()));
    }

    /** Writes the marker and flushes it to disk. */
    public void write(Path file) throws IOException {
        ByteBuffer stored = ByteBuffer.allocate(BYTES)
                .putInt(MAGIC)
                .putLong(identity.owner().getMostSignificantBits())
                .putLong(identity.owner().getLeastSignificantBits())
                .putInt(identity.incarnation())
                .putInt(CONDITIONS.indexOf(condition))
                .putLong(term)
                .putLong(index)
                .putLong(snapshot)
                .putInt(votersChecksum)
                .putLong(voteTerm);
        stored.putInt(checksum(stored.array(), stored.position()));
        boolean isNew = Files.notExists(file);
        try (RandomAccessFile output = new RandomAccessFile(file.toFile(), "rwd")) {
            output.write(stored.array());
            if (output.length() > BYTES) {
                output.setLength(BYTES);
            }
        }
        if (isNew) {
            SnapshotFile.force(file.toAbsolutePath().resolveSibling(""));
        }
    }

    static int checksum(byte[] bytes, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }
}
