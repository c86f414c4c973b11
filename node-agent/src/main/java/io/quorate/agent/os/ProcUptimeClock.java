package io.quorate.agent.os;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The boot-time clock as {@code /proc/uptime} shows it (proc(5)), 10 ms fine: Java's own monotonic clock stops while a machine is
 * suspended.
 *
 * <p>The file stays open, so that a process that has no descriptor left still knows the time. It is no channel, which an interrupt
 * would close.
 */
public final class ProcUptimeClock implements BootClock {
    private static final int MILLIS_PER_TICK = 10;

    private final RandomAccessFile uptime;
    private final byte[] buffer = new byte[64];
    private Duration latest = Duration.ZERO;

    /** @throws UncheckedIOException when this system has no such file */
    public ProcUptimeClock() {
        this(Path.of("/proc/uptime"));
    }

    ProcUptimeClock(Path file) {
        try {
            uptime = new RandomAccessFile(file.toFile(), "r");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open /proc/uptime, which leases need: is /proc mounted?", e);
        }
    }

    /** Takes some microseconds; the lock is held for two system calls and next to nothing else. */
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
                throw new UncheckedIOException("cannot read /proc/uptime", e);
            }
        }
    }

    /** The kernel's never does that; what a container is shown in its place may, and would make a lease last that has passed. */
    private void requireNoStepBack(Duration now) throws IOException {
        if (now.isZero() || now.compareTo(latest) < 0) {
            throw new IOException("it went from " + latest.toMillis() + " ms to " + now.toMillis()
                    + " ms: in a container that is lxcfs, whose file must not cover the kernel's");
        }
    }

    static Duration parse(String text) {
        int point = text.indexOf('.');
        int blank = text.indexOf(' ');
        if (point < 1 || blank != point + 3 || text.startsWith("-")) {
            throw new UncheckedIOException(
                    new IOException("/proc/uptime is \"" + text + "\": expected are seconds with two decimals"));
        }
        try {
            long seconds = Long.parseLong(text.substring(0, point));
            return Duration.ofSeconds(seconds)
                    .plusMillis(Long.parseLong(text.substring(point + 1, blank)) * MILLIS_PER_TICK);
        } catch (NumberFormatException e) {
            throw new UncheckedIOException(new IOException("/proc/uptime is \"" + text + "\"", e));
        }
    }
}
