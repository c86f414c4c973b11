package io.quorate.agent.loop.eager;

import java.time.Duration;
import java.util.Optional;

/** For how long something has been the same, as far as it was looked at. */
final class Unchanged {
    private Optional<Object> last = Optional.empty();
    private long since;

    /** @param now nanoseconds of a monotonic clock */
    Duration after(Object seen, long now) {
        if (last.filter(seen::equals).isEmpty()) {
            last = Optional.of(seen);
            since = now;
        }
        return Duration.ofNanos(now - since);
    }
}
