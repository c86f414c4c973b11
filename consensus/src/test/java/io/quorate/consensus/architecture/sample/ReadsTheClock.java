package io.quorate.consensus.architecture.sample;

import java.time.Instant;

/** Uses a point in time. */
final class ReadsTheClock {
    String now() {
        return Instant.EPOCH.toString();
    }
}
