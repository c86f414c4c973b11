package io.quorate.agent.core.fencing;

import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.os.BootClock;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adapts {@link Guard} for the control loop. A guard whose state cannot be determined counts as dead. */
public final class ProcessGuard implements LeaseGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessGuard.class);

    private final Guard guard;
    private final BootClock clock;

    public ProcessGuard(Guard guard, BootClock clock) {
        this.guard = guard;
        this.clock = clock;
    }

    @Override
    public GuardView view() {
        try {
            return view(guard.isAlive());
        } catch (UncheckedIOException unreadable) {
            return GuardView.DEAD;
        }
    }

    private GuardView view(boolean isAlive) {
        return isAlive ? view(guard.instruction().orElse("")) : GuardView.DEAD;
    }

    /**
     * Maps an instruction to the state of the guard. A missing instruction counts as a deadline that has passed, until
     * the agent writes another one.
     */
    private static GuardView view(String instruction) {
        return switch (instruction) {
            case GuardFiles.NO_LEASE -> GuardView.IDLE;
            case GuardFiles.PAUSED -> GuardView.PAUSED;
            default -> GuardView.ARMED;
        };
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        return attempted(() -> {
            if (guard.isAlive()) {
                LOG.atInfo().log("no guard was started: the heartbeats were late, and have resumed");
                return true;
            }
            boolean isPending = guard.isArmedUntil()
                    .filter(deadline -> clock.now().compareTo(deadline) < 0)
                    .isPresent();
            if (isReadOnly && !isPending) {
                // A new guard treats an old or missing deadline as passed, and would kill a server that cannot write.
                guard.markNoLease();
            }
            return guard.ensureRunning();
        });
    }

    /** Starts the guard if it is dead and an earlier agent has left a deadline. A deadline that has passed kills the server. */
    public void resumeDeadline() {
        boolean _ = attempted(() -> guard.isArmedUntil().isPresent() && guard.ensureRunning());
    }

    @Override
    public GuardView restartMissing() {
        try {
            int working = guard.countWorking();
            if (working == 1) {
                restartMissingGuard();
            }
            return view(working > 0);
        } catch (UncheckedIOException unreadable) {
            return GuardView.DEAD;
        }
    }

    private void restartMissingGuard() {
        boolean _ = attempted(() -> {
            if (guard.restartMissing()) {
                LOG.atWarn().log("restarted a guard process: one of the two was missing");
            }
            return true;
        });
    }

    @Override
    public boolean arm(Duration deadline) {
        return attempted(() -> {
            guard.arm(deadline);
            return guard.isAlive();
        });
    }

    @Override
    public boolean markNoLease() {
        return attempted(() -> {
            guard.markNoLease();
            return true;
        });
    }

    @Override
    public void dismiss() {
        boolean _ = attempted(() -> {
            guard.dismiss();
            return true;
        });
    }

    @Override
    public boolean markPaused() {
        return attempted(() -> {
            guard.markPaused();
            return true;
        });
    }

    @Override
    public Optional<Duration> armedUntil() {
        try {
            return guard.isAlive() ? guard.isArmedUntil() : Optional.empty();
        } catch (UncheckedIOException unreadable) {
            return Optional.empty();
        }
    }

    private static boolean attempted(BooleanSupplier attempt) {
        try {
            return attempt.getAsBoolean();
        } catch (UncheckedIOException failed) {
            LOG.atError().setCause(failed).log("could not start the guard or write its instruction");
            return false;
        }
    }
}
