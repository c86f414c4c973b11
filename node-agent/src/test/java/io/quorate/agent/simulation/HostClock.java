package io.quorate.agent.simulation;

import io.quorate.agent.os.BootClock;
import java.time.Duration;

/**
 * The clocks of a simulated host. Both run slightly fast or slow. While the host is suspended, only the boot time
 * advances.
 */
public final class HostClock implements BootClock {
    private static final long TICK_NANOS = 10_000_000;

    private final Events events;
    private final Parts parts;
    private final long bootedAt;
    private final double rate;
    private long suspendedNanos;
    private long suspendedSince = -1;
    private long wallOffset;

    /**
     * Creates the clocks of a host.
     *
     * @param rate the number of clock seconds that pass per simulated second
     */
    HostClock(Events events, Parts parts, long bootedAt, double rate) {
        this.events = events;
        this.parts = parts;
        this.bootedAt = bootedAt;
        this.rate = rate;
    }

    /** Returns the boot time as /proc/uptime reports it: rounded down to 10 ms. */
    @Override
    public Duration now() {
        return Duration.ofNanos(parts.readTime(this) / TICK_NANOS * TICK_NANOS);
    }

    /** Returns the wall clock time, which can be set arbitrarily. The product does not read it. */
    long wallNanos() {
        return bootNanos() + wallOffset;
    }

    /**
     * Sets the wall clock.
     *
     * @param offset nanoseconds by which the wall clock is ahead of the other clocks
     */
    void setWall(long offset) {
        wallOffset = offset;
    }

    long bootNanos() {
        return bootedAt + (long) (events.now() * rate);
    }

    long nanoTime() {
        long now = suspendedSince < 0 ? events.now() : suspendedSince;
        return bootedAt + (long) ((now - suspendedNanos) * rate);
    }

    void suspend() {
        suspendedSince = events.now();
    }

    void resume() {
        suspendedNanos += events.now() - suspendedSince;
        suspendedSince = -1;
    }

    /** Returns the simulated nanoseconds until the given boot time, or 0 if that time has passed. */
    long until(Duration bootTime) {
        return Math.max(0, (long) ((bootTime.toNanos() - parts.readTime(this)) / rate));
    }
}
