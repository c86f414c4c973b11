package io.quorate.agent.core.fencing;

import io.quorate.agent.os.BootClock;
import java.util.function.BooleanSupplier;

/** Wraps a {@link DeadlineFence} that checks the deadline only when the test calls it. */
public final class SteppedFence {
    private final DeadlineFence fence;

    public SteppedFence(LeaseClock lease, BootClock clock, BooleanSupplier end) {
        this.fence = new DeadlineFence(lease, clock, end);
    }

    public void check() {
        fence.check();
    }
}
