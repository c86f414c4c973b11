package io.quorate.agent.core.fencing;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time at which a renewal was sent, read before it was submitted, and the tenure in which it was sent. A retry of
 * the same command keeps the same value. The value is opaque: only {@link LeaseClock} creates and reads it.
 */
public final class SentAt {
    private final @Nullable Object tenure;
    /** The send time, on the boot-time clock. */
    private final Duration instant;

    SentAt(@Nullable Object tenure, Duration instant) {
        this.tenure = tenure;
        this.instant = instant;
    }

    /** Returns the identity of the tenure, or null if no lease was held. */
    @Nullable
    Object tenure() {
        return tenure;
    }

    /**
     * Returns the boot time until which this renewal allows writes once it is applied. The guard is armed with this
     * deadline.
     */
    public Duration deadline(Duration duration, Duration margin) {
        return instant.plus(duration).minus(margin);
    }
}
