package io.quorate.agent.core.loop.eager;

import java.time.Duration;
import java.util.Optional;

/** Tracks how long an observed value has stayed the same. */
final class UnchangedTimer {
    private Optional<Object> last = Optional.empty();
    private long since;

    /**
     * Records an observation, and returns how long the value has been unchanged.
     *
     * @param now the current time of a monotonic clock, in nanoseconds
     */
    Duration observe(Object value, long now) {
        if (last.filter(value::equals).isEmpty()) {
            last = Optional.of(value);
            since = now;
        }
        return Duration.ofNanos(now - since);
    }
}
