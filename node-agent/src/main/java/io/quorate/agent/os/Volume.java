package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The disk space of the file system that holds a directory.
 *
 * @param device equal for all directories on one file system
 * @param freeBytes the space that an unprivileged user can still use
 */
public record Volume(Path directory, long device, long freeBytes, long totalBytes) {
    private static final long ALWAYS_ENOUGH = 10L << 30;
    private static final int LOW_FRACTION = 10;

    /** Measures the nearest existing ancestor if the directory does not exist yet. Blocks while the disk hangs. */
    public static Volume of(Path directory) throws IOException {
        Path existing = existing(directory);
        // Files.getFileStore fails in a chroot. File returns 0 for an error, which the total size distinguishes.
        long free = existing.toFile().getUsableSpace();
        long total = existing.toFile().getTotalSpace();
        if (total == 0) {
            throw new IOException("the file system of " + existing + " does not report its size");
        }
        return new Volume(directory, device(existing), free, total);
    }

    /** Returns the free space, or empty if the file system does not report it. A full volume has 0 bytes, which is known. */
    public static Optional<Long> freeBytes(Path path) {
        try {
            return Optional.of(of(path).freeBytes());
        } catch (IOException unknown) {
            return Optional.empty();
        }
    }

    public static long device(Path directory) throws IOException {
        return (Long) Files.getAttribute(existing(directory), "unix:dev");
    }

    /** Returns the path itself if it exists, and otherwise its nearest existing ancestor. */
    public static Path existing(Path directory) {
        Path existing = directory.toAbsolutePath();
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        return existing;
    }

    /** Returns whether less than 10 % and less than 10 GB are free. */
    public boolean isLow() {
        return freeBytes < Math.min(totalBytes / LOW_FRACTION, ALWAYS_ENOUGH);
    }

    public String describe() {
        return "the volume of " + directory + " has " + megabytes(freeBytes) + " of " + megabytes(totalBytes) + " free";
    }

    public static String megabytes(long bytes) {
        return (bytes >> 20) + " MB";
    }
}
