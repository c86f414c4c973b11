package io.quorate.agent.os;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Reads the boot-time clock from {@code /proc/uptime} (proc(5)), with a resolution of 10 ms. Java's own monotonic clock
 * is unsuitable because it stops while the machine is suspended.
 *
 * <p>The file stays open, so the clock still works when the process has run out of file descriptors. It is not read
 * through a channel, because an interrupt would close a channel.
 */
public final class ProcUptimeClock implements BootClock {
    private static final int MILLIS_PER_TICK = 10;

    private final RandomAccessFile uptime;
    private final byte[] buffer = new byte[64];
    private Duration latest = Duration.ZERO;

    /**
     * Opens {@code /proc/uptime}.
     *
     * @throws UncheckedIOException if the file does not exist on this system
     */
    public ProcUptimeClock() {
        this(Path.of("/proc/uptime"));
    }

    ProcUptimeClock(Path file) {
        try {
            uptime = new RandomAccessFile(file.toFile(), "r");
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "could not open /proc/uptime, which is required for leases: check that /proc is mounted", e);
        }
    }

    /**
     * Returns the time since boot. This takes a few microseconds; the lock is held for little more than two system
     * calls.
     */
    @Override
    public Duration now() {
        synchronized (uptime) {
            try {
                uptime.seek(0);
                int length = uptime.read(buffer);
                Duration now = parse(new String(buffer, 0, Math.max(length, 0), StandardCharsets.US_ASCII));
                requireNoStepBack(now);
                latest = now;
                return now;
            } catch (IOException e) {
                throw new UncheckedIOException("could not read /proc/uptime", e);
            }
        }
    }

    /**
     * Fails if the clock has gone backwards. The kernel's clock never does, but a container's emulated file can, and
     * that would extend an expired lease.
     */
    private void requireNoStepBack(Duration now) throws IOException {
        if (now.isZero() || now.compareTo(latest) < 0) {
            throw new IOException("the uptime went from " + latest.toMillis() + " ms to " + now.toMillis()
                    + " ms: in a container this is caused by lxcfs, which must not be mounted over /proc/uptime");
        }
    }

    static Duration parse(String text) {
        int point = text.indexOf('.');
        int blank = text.indexOf(' ');
        if (point < 1 || blank != point + 3 || text.startsWith("-")) {
            throw new UncheckedIOException(new IOException(
                    "invalid value \"" + text + "\" in /proc/uptime: expected seconds with two decimal places"));
        }
        try {
            long seconds = Long.parseLong(text.substring(0, point));
            return Duration.ofSeconds(seconds)
                    .plusMillis(Long.parseLong(text.substring(point + 1, blank)) * MILLIS_PER_TICK);
        } catch (NumberFormatException e) {
            throw new UncheckedIOException(new IOException("invalid value \"" + text + "\" in /proc/uptime", e));
        }
    }
}
