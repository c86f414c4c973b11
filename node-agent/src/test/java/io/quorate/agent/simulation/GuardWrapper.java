package io.quorate.agent.simulation;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.GuardView;
import java.time.Duration;
import java.util.Optional;

/** Delegates to a guard. A seeded bug overrides one of the methods. */
public class GuardWrapper implements LeaseGuard {
    private final LeaseGuard real;

    GuardWrapper(LeaseGuard real) {
        this.real = real;
    }

    @Override
    public GuardView view() {
        return real.view();
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        return real.ensureRunning(isReadOnly);
    }

    @Override
    public GuardView restartMissing() {
        return real.restartMissing();
    }

    @Override
    public boolean arm(Duration deadline) {
        return real.arm(deadline);
    }

    @Override
    public boolean markNoLease() {
        return real.markNoLease();
    }

    @Override
    public void dismiss() {
        real.dismiss();
    }

    @Override
    public boolean markPaused() {
        return real.markPaused();
    }

    @Override
    public Optional<Duration> armedUntil() {
        return real.armedUntil();
    }
}
