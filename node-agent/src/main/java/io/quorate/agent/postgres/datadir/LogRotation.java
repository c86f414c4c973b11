package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.Volume;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/** Limits the size of a server log that no other program rotates, and keeps one older file. */
final class LogRotation {
    private static final int KEPT_WITHOUT_SPACE = 256 << 10;

    /** The space that a copy must leave on the volume, which may also hold the agent's state. */
    private static final long RESERVE = 32L << 20;

    private LogRotation() {}

    static Path copyOf(Path file) {
        return file.resolveSibling(file.getFileName() + ".1");
    }

    /**
     * Copies and truncates the file if it exceeds the limit. The server appends, so it continues at the start of the
     * truncated file. On a nearly full volume only the end is copied, so that the rotation frees space.
     */
    static void rotateIfLarger(Path file, long limit, FileOwner owner) throws IOException {
        long size = Files.isRegularFile(file) ? Files.size(file) : 0;
        if (size <= limit) {
            return;
        }
        Path older = copyOf(file);
        Files.deleteIfExists(older);
        if (Volume.freeBytes(file).orElse(0L) > size + RESERVE) {
            Files.copy(file, older);
            truncate(file);
        } else {
            byte[] end = LogPosition.lastBytes(file, 0, KEPT_WITHOUT_SPACE);
            truncate(file);
            Files.createFile(older, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(file)));
            Files.write(older, end);
        }
        owner.assignTo(older);
    }

    private static void truncate(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(0);
        }
    }
}
