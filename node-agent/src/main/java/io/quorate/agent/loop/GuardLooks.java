package io.quorate.agent.loop;

import io.quorate.agent.fencing.LeaseGuard;
import io.quorate.agent.observation.GuardView;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a guard so that its state is read only five times a second. Each check opens about six files, and the loop runs
 * much more often. Any instruction to the guard invalidates the cached state. Confined to the loop thread.
 */
public final class GuardLooks implements LeaseGuard {
    private static final long LONGEST_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(190);

    private final LeaseGuard guard;
    private final LongSupplier nanoTime;
    private @Nullable GuardView seen;
    private long seenAt;

    GuardLooks(LeaseGuard guard, LongSupplier nanoTime) {
        this.guard = guard;
        this.nanoTime = nanoTime;
    }

    @Override
    public GuardView view() {
        GuardView now = guard.view();
        seen = now;
        return now;
    }

    @Override
    public GuardView complete() {
        GuardView known = seen;
        boolean isRecent = nanoTime.getAsLong() - seenAt < LONGEST_REST_NANOS;
        return known != null && isRecent ? known : saw(guard.complete());
    }

    private GuardView saw(GuardView now) {
        seen = now;
        seenAt = nanoTime.getAsLong();
        return now;
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        return told(() -> guard.ensureRunning(isReadOnly));
    }

    @Override
    public boolean arm(Duration deadline) {
        return told(() -> guard.arm(deadline));
    }

    @Override
    public boolean markNoLease() {
        return told(guard::markNoLease);
    }

    @Override
    public void dismiss() {
        seen = null;
        guard.dismiss();
    }

    @Override
    public boolean markPaused() {
        return told(guard::markPaused);
    }

    private boolean told(BooleanSupplier order) {
        seen = null;
        return order.getAsBoolean();
    }

    @Override
    public Optional<Duration> armedUntil() {
        return guard.armedUntil();
    }
}
