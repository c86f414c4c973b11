package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.StateCodec;
import io.quorate.consensus.log.AppliedState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;

/**
 * Reads and writes Raft snapshot files. A snapshot consists of a magic number, the index of the last applied command,
 * and the cluster state. Its checksum is stored in a separate file, where Ratis expects it.
 */
final class SnapshotFile {
    static final String UNFINISHED = ".unfinished";

    private static final int MAGIC = 0x51534E31;
    private static final int HEADER = Integer.BYTES + Long.BYTES;

    private SnapshotFile() {}

    /**
     * Writes a snapshot atomically and durably, and returns its checksum.
     *
     * @param requiredFormat the format version that an agent must support to read the snapshot
     */
    static MD5Hash write(Path file, AppliedState applied, int requiredFormat) throws IOException {
        byte[] content = encode(applied, requiredFormat);
        Path directory = Objects.requireNonNull(file.getParent());
        Path unfinished = directory.resolve(file.getFileName() + UNFINISHED);
        writeDurably(unfinished, content);
        MD5Hash checksum = MD5Hash.newInstance(MD5FileUtil.newMD5().digest(content));
        // Write the checksum first, so that every visible snapshot can be verified and sent to a follower.
        MD5FileUtil.saveMD5File(file.toFile(), checksum);
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
        force(directory);
        return checksum;
    }

    /**
     * The content of a snapshot file.
     *
     * @param requiredFormat the format version that an agent must support to read the snapshot
     */
    record Content(AppliedState applied, int requiredFormat) {}

    /**
     * Reads a snapshot and verifies its checksum.
     *
     * @throws IOException with the file name, if the file is corrupt or was written by a newer version
     */
    static Content read(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        Path digest = MD5FileUtil.getDigestFileForFile(file.toFile()).toPath();
        String found = HexFormat.of().formatHex(MD5FileUtil.newMD5().digest(content));
        // The file has the format of md5sum. Ratis's own parser does not distinguish damage from an I/O error.
        if (Files.notExists(digest)
                || !Files.readString(digest, StandardCharsets.ISO_8859_1)
                        .strip()
                        .matches(found + " [ *]\\p{Graph}+")) {
            throw new DamagedFileException("Raft snapshot \"" + file + "\" is corrupt: its checksum is " + found
                    + ", which \"" + digest.getFileName() + "\" does not confirm");
        }
        try {
            return decode(content);
        } catch (CodecException e) {
            throw new IOException("could not read Raft snapshot \"" + file + "\": " + e.getMessage(), e);
        }
    }

    private static byte[] encode(AppliedState applied, int requiredFormat) {
        byte[] state = StateCodec.encode(applied.state(), requiredFormat);
        return ByteBuffer.allocate(HEADER + state.length)
                .putInt(MAGIC)
                .putLong(applied.index())
                .put(state)
                .array();
    }

    private static Content decode(byte[] content) throws CodecException {
        ByteBuffer buffer = ByteBuffer.wrap(content);
        if (content.length < HEADER || buffer.getInt() != MAGIC) {
            throw new CodecException("the file does not have the snapshot header of this version");
        }
        long index = buffer.getLong();
        byte[] state = new byte[buffer.remaining()];
        buffer.get(state);
        StateCodec.Stored stored = StateCodec.decodeStored(state);
        return new Content(new AppliedState(index, stored.state()), stored.requiredFormat());
    }

    /**
     * Returns the snapshots below the directory that were received completely, as shown by the presence of their
     * checksum files.
     */
    static List<Path> findComplete(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(file -> SimpleStateMachineStorage.SNAPSHOT_REGEX
                            .matcher(String.valueOf(file.getFileName()))
                            .matches())
                    .filter(file ->
                            MD5FileUtil.getDigestFileForFile(file.toFile()).isFile())
                    .toList();
        }
    }

    static void writeDurably(Path file, byte[] content) throws IOException {
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            ByteBuffer remaining = ByteBuffer.wrap(content);
            while (remaining.hasRemaining()) {
                channel.write(remaining);
            }
            channel.force(true);
        }
    }

    /** Flushes the directory and everything below it to disk. A missing directory is not an error. */
    static void forceAll(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return;
        }
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.toList()) {
                force(each);
            }
        }
    }

    /**
     * Flushes a file's content or a directory's entries to disk. A rename is durable only after its directory has been
     * flushed.
     */
    static void force(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
