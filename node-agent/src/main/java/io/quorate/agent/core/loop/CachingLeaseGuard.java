package io.quorate.agent.core.loop;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.GuardView;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a guard so that its state is read at most five times a second. Each check opens about six files, and the loop runs
 * much more often. Any instruction to the guard invalidates the cached state. Confined to the loop thread.
 */
public final class CachingLeaseGuard implements LeaseGuard {
    private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(190);

    private final LeaseGuard guard;
    private final LongSupplier nanoTime;
    private @Nullable GuardView cached;
    private long cachedAt;

    CachingLeaseGuard(LeaseGuard guard, LongSupplier nanoTime) {
        this.guard = guard;
        this.nanoTime = nanoTime;
    }

    @Override
    public GuardView view() {
        GuardView now = guard.view();
        cached = now;
        return now;
    }

    @Override
    public GuardView restartMissing() {
        GuardView known = cached;
        boolean isRecent = nanoTime.getAsLong() - cachedAt < CACHE_NANOS;
        return known != null && isRecent ? known : cache(guard.restartMissing());
    }

    private GuardView cache(GuardView now) {
        cached = now;
        cachedAt = nanoTime.getAsLong();
        return now;
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        return instruct(() -> guard.ensureRunning(isReadOnly));
    }

    @Override
    public boolean arm(Duration deadline) {
        return instruct(() -> guard.arm(deadline));
    }

    @Override
    public boolean markNoLease() {
        return instruct(guard::markNoLease);
    }

    @Override
    public void dismiss() {
        cached = null;
        guard.dismiss();
    }

    @Override
    public boolean markPaused() {
        return instruct(guard::markPaused);
    }

    private boolean instruct(BooleanSupplier instruction) {
        cached = null;
        return instruction.getAsBoolean();
    }

    @Override
    public Optional<Duration> armedUntil() {
        return guard.armedUntil();
    }
}
