package io.quorate.agent.os;

import java.time.Duration;

/**
 * Measures the time since the machine booted, including time spent suspended. This is the only clock that lease
 * deadlines are compared with. Values from different machines or different boots are not comparable. Thread-safe.
 */
public interface BootClock {

    /**
     * Returns the time since boot, which never decreases. The value may be rounded down to a multiple of 10 ms.
     *
     * @throws java.io.UncheckedIOException if the clock cannot be read, in which case no lease is safe
     */
    Duration now();
}
