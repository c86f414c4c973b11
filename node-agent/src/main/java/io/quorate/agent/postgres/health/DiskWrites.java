package io.quorate.agent.postgres.health;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Determines whether the writes of a block device advance in its queue. When a flush waits there behind a checkpoint or the read-ahead of a
 * sequential scan, only the device shows that the queue moves (Linux, Documentation/block/stat.rst). Not thread-safe.
 */
final class DiskWrites {
    /**
     * The transfer rate that counts as busy. A saturated device is faster than this, and logs that other programs write to
     * the same device are slower.
     */
    private static final long MIN_BYTES_PER_SECOND = 512 << 10;

    /**
     * The number of consecutive busy intervals required. A saturated device works continuously, whereas a single burst
     * by another program does not count.
     */
    private static final int INTERVALS = 2;

    private static final Duration MIN_INTERVAL = Duration.ofMillis(400);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);
    private static final int SECTORS_READ = 2;
    private static final int SECTORS_WRITTEN = 6;
    private static final int SECTOR_BYTES = 512;

    private final Path statistics;
    private OptionalLong sectors = OptionalLong.empty();
    private long sampledAt;
    private int busyIntervals;

    DiskWrites(Path statistics) {
        this.statistics = statistics;
    }

    /**
     * Returns a sampler for the directory's device, or empty if the directory is not directly on a block device, as
     * with NFS, ZFS and Btrfs.
     */
    static Optional<DiskWrites> of(Path directory) {
        try {
            long device = (Long) Files.getAttribute(directory, "unix:dev");
            // Decode the device number as makedev(3) encodes it.
            long major = ((device >>> 8) & 0xfff) | ((device >>> 32) & 0xfffff000L);
            long minor = (device & 0xff) | ((device >>> 12) & 0xffffff00L);
            return Optional.of(Path.of("/sys/dev/block", major + ":" + minor, "stat"))
                    .filter(Files::isReadable)
                    .map(DiskWrites::new);
        } catch (IOException unknown) {
            return Optional.empty();
        }
    }

    boolean isWriting(long now) {
        long elapsed = now - sampledAt;
        if (sectors.isEmpty() || elapsed >= MIN_INTERVAL.toNanos()) {
            OptionalLong current = read();
            boolean isBusy = sectors.isPresent()
                    && current.isPresent()
                    && elapsed <= MAX_INTERVAL.toNanos()
                    && (current.getAsLong() - sectors.getAsLong()) * 1e9 * SECTOR_BYTES / elapsed
                            >= MIN_BYTES_PER_SECOND;
            busyIntervals = isBusy ? busyIntervals + 1 : 0;
            sectors = current;
            sampledAt = now;
        }
        return busyIntervals >= INTERVALS;
    }

    /** Returns the number of sectors read and written, or empty if the device has disappeared. */
    private OptionalLong read() {
        try {
            String[] fields = Files.readString(statistics).strip().split("\\s+", -1);
            return OptionalLong.of(Long.parseLong(fields[SECTORS_READ]) + Long.parseLong(fields[SECTORS_WRITTEN]));
        } catch (IOException gone) {
            return OptionalLong.empty();
        }
    }
}
