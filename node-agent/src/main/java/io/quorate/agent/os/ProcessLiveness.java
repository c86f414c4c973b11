package io.quorate.agent.os;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Checks repeatedly whether one process is alive, by keeping its {@code /proc/PID/stat} file open. This costs a third
 * as much as opening the file each time, and a later process that reuses the ID is not mistaken for the watched one.
 * The file is not read through a channel, because an interrupt would close a channel. Thread-safe.
 */
final class ProcessLiveness {
    /**
     * The number of bytes to read, which covers the process ID, name and state, and is less than the length of the
     * file.
     */
    private static final int PREFIX_BYTES = 64;

    private static final long NEVER = -1;

    private final byte[] buffer = new byte[PREFIX_BYTES];
    private long watched;
    private long started;
    private @Nullable RandomAccessFile stat;

    /**
     * Returns true if the process exists and is not a zombie.
     *
     * @throws UncheckedIOException if the state of the process cannot be determined
     */
    synchronized boolean isAlive(long pid) {
        try {
            if (stat == null || watched != pid) {
                forget();
                watched = pid;
                stat = open(pid);
                started = ProcessStatus.of(pid).map(ProcessStatus::started).orElse(NEVER);
            }
            if (stat != null && isAlive(stat)) {
                return true;
            }
            forget();
            return false;
        } catch (IOException e) {
            forget();
            throw new UncheckedIOException("could not determine whether process " + pid + " is alive", e);
        }
    }

    private static @Nullable RandomAccessFile open(long pid) throws IOException {
        Path path = Path.of("/proc", Long.toString(pid), "stat");
        try {
            return new RandomAccessFile(path.toFile(), "r");
        } catch (FileNotFoundException e) {
            // This exception is also thrown when the agent has run out of file descriptors.
            if (Files.notExists(path)) {
                return null;
            }
            throw e;
        }
    }

    private boolean isAlive(RandomAccessFile file) throws IOException {
        int length;
        try {
            file.seek(0);
            length = file.read(buffer);
        } catch (IOException e) {
            // Java reports an exited process only through a localized message, so check again. The process ID may have
            // been reused by now.
            if (ProcessStatus.of(watched)
                    .filter(status -> status.started() == started)
                    .isEmpty()) {
                return false;
            }
            throw e;
        }
        if (length < buffer.length) {
            throw new IOException("could read only " + length + " bytes of the process's stat file");
        }
        return !ProcessStatus.isDead(ProcessStatus.stateIn(new String(buffer, StandardCharsets.ISO_8859_1)));
    }

    private void forget() {
        if (stat != null) {
            try {
                stat.close();
            } catch (IOException e) {
                // The file was open only for reading, so no data is lost.
            }
        }
        stat = null;
    }
}
