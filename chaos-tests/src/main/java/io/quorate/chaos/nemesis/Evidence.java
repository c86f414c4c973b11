package io.quorate.chaos.nemesis;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Helpers for collecting evidence that a fault took effect. */
final class Evidence {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL = Duration.ofMillis(200);

    private Evidence() {}

    /** Waits a bounded time for a fault to take effect. If it does not, the fault has no evidence and the run's verdict is UNKNOWN. */
    static void await(BooleanSupplier hasEffect) {
        await(TIMEOUT, hasEffect);
    }

    static void await(Duration timeout, BooleanSupplier hasEffect) {
        long begin = System.nanoTime();
        while (!hasEffect.getAsBoolean() && System.nanoTime() - begin < timeout.toNanos()) {
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    static Optional<String> when(boolean isSeen, String what) {
        return isSeen ? Optional.of(what) : Optional.empty();
    }
}
