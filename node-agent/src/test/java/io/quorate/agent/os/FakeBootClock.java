package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A clock that the test advances. It starts at 1000 s after boot and is thread-safe. */
public final class FakeBootClock implements BootClock {
    /** The current time, or null if reading the clock should fail. */
    private final AtomicReference<@Nullable Duration> now = new AtomicReference<>(Duration.ofSeconds(1000));

    @Override
    public Duration now() {
        Duration value = now.get();
        if (value == null) {
            throw new UncheckedIOException(new IOException("the clock does not answer"));
        }
        return value;
    }

    /** Advances the clock, which simulates either elapsed time or a suspension of the machine. */
    public void advance(Duration by) {
        if (by.isNegative()) {
            throw new IllegalArgumentException("advance by " + by + ": a boot clock never goes back");
        }
        now.updateAndGet(value -> value == null ? null : value.plus(by));
    }

    public void setTo(Duration value) {
        now.set(value);
    }

    /** Makes every reading fail until the clock is set again. */
    public void fail() {
        now.set(null);
    }
}
