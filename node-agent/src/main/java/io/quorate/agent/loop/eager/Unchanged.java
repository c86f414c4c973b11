package io.quorate.agent.loop.eager;

import java.time.Duration;
import java.util.Optional;

/** Tracks how long an observed value has stayed the same. */
final class Unchanged {
    private Optional<Object> last = Optional.empty();
    private long since;

    /**
     * Records an observation, and returns how long the value has been unchanged.
     *
     * @param now the current time of a monotonic clock, in nanoseconds
     */
    Duration after(Object seen, long now) {
        if (last.filter(seen::equals).isEmpty()) {
            last = Optional.of(seen);
            since = now;
        }
        return Duration.ofNanos(now - since);
    }
}
