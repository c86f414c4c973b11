package io.quorate.agent.core.loop;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.os.BootClock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * An in-memory guard. It outlives the agent and kills the server {@link #LAG} after the deadline, which is the latest
 * that the real guard does so. If it has received no instruction, it behaves as if the deadline had passed. It models
 * two guard processes: one is sufficient, and it restarts the other after a while. All state is guarded by the
 * {@link FakeServers} lock.
 */
public final class FakeGuard implements LeaseGuard {
    /** The maximum delay with which the real guard acts. */
    static final Duration LAG = Duration.ofMillis(200);

    /** The time without a response after which the real guards replace each other. */
    private static final Duration REPLACEMENT_DELAY = Duration.ofSeconds(2);

    /** The last instruction that the guard received. */
    private enum Instruction {
        NOTHING,
        NO_LEASE,
        DEADLINE,
        PAUSED
    }

    private final FakeServers world;
    private final FakePostgresServer server;
    private final BootClock clock;
    private final Consumer<Duration> armed;
    private Instruction instruction = Instruction.NOTHING;
    private Duration deadline = Duration.ZERO;
    private Duration armedAt = Duration.ZERO;
    private int living;
    private Duration aloneSince = Duration.ZERO;
    private boolean hasFired;
    private boolean acceptsInstructions = true;

    /**
     * Creates a guard that is not running yet.
     *
     * @param armed receives every deadline, and is called with the lock held
     */
    FakeGuard(FakeServers world, FakePostgresServer server, BootClock clock, Consumer<Duration> armed) {
        this.world = world;
        this.server = server;
        this.clock = clock;
        this.armed = armed;
    }

    @Override
    public GuardView view() {
        server.freeze().hold();
        synchronized (world) {
            return shown();
        }
    }

    private GuardView shown() {
        if (!isAlive()) {
            return GuardView.DEAD;
        }
        return switch (instruction) {
            case NO_LEASE -> GuardView.IDLE;
            case PAUSED -> GuardView.PAUSED;
            case NOTHING, DEADLINE -> GuardView.ARMED;
        };
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        server.freeze().hold();
        synchronized (world) {
            boolean isPending = instruction == Instruction.DEADLINE && !isPassed(Duration.ZERO);
            if (!isAlive() && isReadOnly && !isPending) {
                instruction = Instruction.NO_LEASE;
            }
            if (!isAlive()) {
                living = 2;
                hasFired = false;
                act();
            }
            return true;
        }
    }

    @Override
    public GuardView restartMissing() {
        server.freeze().hold();
        synchronized (world) {
            boolean isAhead = switch (instruction) {
                case NO_LEASE, PAUSED -> true;
                case DEADLINE -> !isPassed(Duration.ZERO);
                case NOTHING -> false;
            };
            if (living == 1 && isAhead) {
                living = 2;
            }
            return shown();
        }
    }

    @Override
    public boolean arm(Duration until) {
        server.freeze().hold();
        synchronized (world) {
            if (!acceptsInstructions) {
                return false;
            }
            // The previous instruction still applies. Only after a pause has the guard had no deadline to act on.
            armedAt = instruction == Instruction.PAUSED ? clock.now() : Duration.ZERO;
            if (instruction != Instruction.DEADLINE || !until.equals(deadline)) {
                instruct(Instruction.DEADLINE);
            }
            deadline = until;
            armed.accept(until);
            return isAlive();
        }
    }

    @Override
    public boolean markNoLease() {
        return mark(Instruction.NO_LEASE);
    }

    @Override
    public void dismiss() {
        synchronized (world) {
            living = 0;
            var _ = markNoLease();
        }
    }

    @Override
    public boolean markPaused() {
        return mark(Instruction.PAUSED);
    }

    @Override
    public Optional<Duration> armedUntil() {
        server.freeze().hold();
        return deadline();
    }

    /** Returns the deadline of a running guard. */
    Optional<Duration> deadline() {
        synchronized (world) {
            return isAlive() && instruction == Instruction.DEADLINE ? Optional.of(deadline) : Optional.empty();
        }
    }

    /**
     * Returns the latest time by which a running guard will have killed the server. If the deadline has already passed
     * when it is set, the guard acts immediately.
     */
    Optional<Duration> killsBy() {
        synchronized (world) {
            Duration from = deadline.compareTo(armedAt) > 0 ? deadline : armedAt;
            return deadline().map(known -> from.plus(LAG));
        }
    }

    boolean isPaused() {
        synchronized (world) {
            return isAlive() && instruction == Instruction.PAUSED;
        }
    }

    /** Kills the server if its deadline has passed. Call this method whenever the virtual time advances. */
    void act() {
        synchronized (world) {
            boolean isDue =
                    instruction == Instruction.NOTHING || (instruction == Instruction.DEADLINE && isPassed(LAG));
            if (isAlive() && isDue && !hasFired) {
                hasFired = true;
                server.killBy("the guard");
            }
            boolean isMissed = clock.now().compareTo(aloneSince.plus(REPLACEMENT_DELAY)) > 0;
            if (living == 1 && isMissed) {
                living = 2;
            }
        }
    }

    /** Kills one of the two guard processes. */
    void killOne() {
        synchronized (world) {
            living = Math.max(0, living - 1);
            aloneSince = clock.now();
        }
    }

    /**
     * Returns true if both guard processes were killed so recently that the agent need not have noticed yet. The agent
     * must notice within a second.
     */
    boolean wasJustKilled() {
        synchronized (world) {
            return !isAlive() && clock.now().compareTo(aloneSince.plus(LoopCluster.STEP)) <= 0;
        }
    }

    boolean isComplete() {
        synchronized (world) {
            return living == 2;
        }
    }

    private boolean isAlive() {
        return living > 0;
    }

    /** Sets whether the guard's directory is writable, so that instructions reach the guard. */
    void acceptInstructions(boolean works) {
        synchronized (world) {
            acceptsInstructions = works;
        }
    }

    @Override
    public String toString() {
        synchronized (world) {
            return (living == 1 ? "half a guard " : isAlive() ? "guard " : "dead guard ")
                    + instruction
                    + (instruction == Instruction.DEADLINE ? " " + deadline : "");
        }
    }

    private boolean mark(Instruction next) {
        server.freeze().hold();
        synchronized (world) {
            if (acceptsInstructions) {
                instruct(next);
            }
            return acceptsInstructions;
        }
    }

    private void instruct(Instruction next) {
        instruction = next;
        hasFired = false;
    }

    private boolean isPassed(Duration lag) {
        return clock.now().compareTo(deadline.plus(lag)) >= 0;
    }
}
