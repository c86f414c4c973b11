package io.quorate.agent.simulation;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.GuardView;
import java.time.Duration;
import java.util.Optional;

/**
 * The two guards of a host. They run until the host goes down or they are killed. If one is killed, the other restarts
 * it.
 */
public final class SimGuard implements LeaseGuard {
    private static final double ROUND = 200;
    private static final int LONGEST_STOP = 170;
    private static final long LONGEST_SILENCE = 2000 * Dice.MS;

    private enum Instruction {
        NOTHING,
        NO_LEASE,
        DEADLINE,
        PAUSED
    }

    private final SimPostgres server;
    private final HostClock clock;
    private final Events events;
    private final Dice dice;
    private SimProcess process;
    private int runningGuards;
    private long aloneSince;
    private Instruction instruction = Instruction.NOTHING;
    private Duration deadline = Duration.ZERO;
    private boolean hasFired;
    private int terminations;
    private long delay;
    private long longestDelay;

    SimGuard(SimPostgres server, HostClock clock, Events events, Dice dice) {
        this.server = server;
        this.clock = clock;
        this.events = events;
        this.dice = dice;
        this.process = new SimProcess(events);
        process.die();
    }

    SimProcess process() {
        return process;
    }

    @Override
    public GuardView view() {
        if (runningGuards == 0 || !process.isRunning()) {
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
        boolean isPending = instruction == Instruction.DEADLINE && !isPassed();
        if (runningGuards == 0 && isReadOnly && !isPending) {
            instruction = Instruction.NO_LEASE;
        }
        if (runningGuards == 0) {
            begin();
        }
        return true;
    }

    private void begin() {
        runningGuards = 2;
        hasFired = false;
        process = new SimProcess(events);
        round();
    }

    @Override
    public GuardView restartMissing() {
        boolean isAhead = switch (instruction) {
            case NO_LEASE, PAUSED -> true;
            case DEADLINE -> !isPassed();
            case NOTHING -> false;
        };
        if (runningGuards == 1 && isAhead) {
            runningGuards = 2;
        }
        return view();
    }

    @Override
    public boolean arm(Duration until) {
        // The deadline is rounded down to hundredths of a second.
        Duration rounded = Duration.ofMillis(until.toMillis() / 10 * 10);
        if (instruction != Instruction.DEADLINE || !rounded.equals(deadline)) {
            instruct(Instruction.DEADLINE);
        }
        deadline = rounded;
        if (!process.isDead()) {
            process.after(clock.until(deadline), this::act);
        }
        return runningGuards > 0;
    }

    @Override
    public boolean markNoLease() {
        return instruct(Instruction.NO_LEASE);
    }

    @Override
    public void dismiss() {
        forget();
        var _ = markNoLease();
    }

    @Override
    public boolean markPaused() {
        return instruct(Instruction.PAUSED);
    }

    private boolean instruct(Instruction next) {
        instruction = next;
        hasFired = false;
        return true;
    }

    @Override
    public Optional<Duration> armedUntil() {
        return runningGuards > 0 && instruction == Instruction.DEADLINE ? Optional.of(deadline) : Optional.empty();
    }

    /**
     * Returns true if both guards are running. If both are killed and the agent is stopped within the same second,
     * nothing is left that could kill the server.
     */
    boolean arePaired() {
        return runningGuards == 2;
    }

    /** Makes the guards take this many nanoseconds longer to kill the server. */
    void delay(long nanos) {
        delay = nanos;
        longestDelay = Math.max(longestDelay, nanos);
    }

    long longestDelay() {
        return longestDelay;
    }

    /** Kills one of the two guards. */
    void killOne() {
        runningGuards = Math.max(0, runningGuards - 1);
        aloneSince = events.now();
        if (runningGuards == 0) {
            process.die();
        }
    }

    /** Simulates the loss of the host's memory, which leaves the lease directory empty. */
    void forget() {
        process.die();
        runningGuards = 0;
        instruction = Instruction.NOTHING;
        hasFired = false;
    }

    private void round() {
        act();
        if (runningGuards == 1 && events.now() - aloneSince > LONGEST_SILENCE) {
            runningGuards = 2;
        }
        process.after(dice.millis(ROUND, ROUND + 10), this::round);
    }

    private void act() {
        boolean isDue = instruction == Instruction.NOTHING || (instruction == Instruction.DEADLINE && isPassed());
        if (isDue && !hasFired) {
            hasFired = true;
            process.after(dice.millis(5, LONGEST_STOP) + delay, this::killServer);
        }
    }

    private void killServer() {
        if (server.isRunning()) {
            terminations++;
            server.kill();
        }
        server.disk.installFence();
    }

    /** Returns how many times the guards have killed the server. */
    int terminations() {
        return terminations;
    }

    private boolean isPassed() {
        return clock.now().compareTo(deadline) >= 0;
    }

    @Override
    public String toString() {
        return runningGuards + " guards " + instruction + (instruction == Instruction.DEADLINE ? " " + deadline : "");
    }
}
