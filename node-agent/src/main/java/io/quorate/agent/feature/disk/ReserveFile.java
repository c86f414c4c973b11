package io.quorate.agent.feature.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;

/** A file whose only purpose is to occupy disk space. It may be deleted or truncated at any time. */
record ReserveFile(Path path) {
    private static final int CHUNK = 64 << 10;

    long size() throws IOException {
        try {
            return Files.size(path);
        } catch (NoSuchFileException none) {
            return 0;
        }
    }

    /** Appends random bytes, because a file system that compresses or deduplicates would allocate nothing for zeros. */
    void grow(long bytes) throws IOException {
        byte[] chunk = new byte[CHUNK];
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (long left = bytes; left > 0; ) {
                ThreadLocalRandom.current().nextBytes(chunk);
                left -= file.write(ByteBuffer.wrap(chunk, 0, (int) Math.min(CHUNK, left)));
            }
            // Otherwise the kernel would write the whole file at once, and delay the Raft log.
            file.force(false);
        }
    }

    void shrinkTo(long bytes) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            file.truncate(bytes);
            // A journaling file system reuses the blocks only after it has committed their release.
            file.force(true);
        }
    }
}
