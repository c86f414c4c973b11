package io.quorate.agent.simulation;

import io.quorate.agent.fencing.LeaseGuard;
import io.quorate.agent.observation.GuardView;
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

    private enum Order {
        NOTHING,
        NO_LEASE,
        DEADLINE,
        PAUSED
    }

    private final SimPostgres server;
    private final HostClock clock;
    private final Events events;
    private final Dice dice;
    private SimProcess life;
    private int living;
    private long aloneSince;
    private Order order = Order.NOTHING;
    private Duration deadline = Duration.ZERO;
    private boolean hasFired;
    private int ends;
    private long delay;
    private long longestDelay;

    SimGuard(SimPostgres server, HostClock clock, Events events, Dice dice) {
        this.server = server;
        this.clock = clock;
        this.events = events;
        this.dice = dice;
        this.life = new SimProcess(events);
        life.die();
    }

    SimProcess life() {
        return life;
    }

    @Override
    public GuardView view() {
        if (living == 0 || !life.isRunning()) {
            return GuardView.DEAD;
        }
        return switch (order) {
            case NO_LEASE -> GuardView.IDLE;
            case PAUSED -> GuardView.PAUSED;
            case NOTHING, DEADLINE -> GuardView.ARMED;
        };
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        boolean isPending = order == Order.DEADLINE && !isPassed();
        if (living == 0 && isReadOnly && !isPending) {
            order = Order.NO_LEASE;
        }
        if (living == 0) {
            begin();
        }
        return true;
    }

    private void begin() {
        living = 2;
        hasFired = false;
        life = new SimProcess(events);
        round();
    }

    @Override
    public GuardView complete() {
        boolean isAhead = switch (order) {
            case NO_LEASE, PAUSED -> true;
            case DEADLINE -> !isPassed();
            case NOTHING -> false;
        };
        if (living == 1 && isAhead) {
            living = 2;
        }
        return view();
    }

    @Override
    public boolean arm(Duration until) {
        // The deadline is rounded down to hundredths of a second.
        Duration rounded = Duration.ofMillis(until.toMillis() / 10 * 10);
        if (order != Order.DEADLINE || !rounded.equals(deadline)) {
            tell(Order.DEADLINE);
        }
        deadline = rounded;
        if (!life.isDead()) {
            life.after(clock.until(deadline), this::act);
        }
        return living > 0;
    }

    @Override
    public boolean markNoLease() {
        return tell(Order.NO_LEASE);
    }

    @Override
    public void dismiss() {
        forget();
        boolean unused = markNoLease();
    }

    @Override
    public boolean markPaused() {
        return tell(Order.PAUSED);
    }

    private boolean tell(Order next) {
        order = next;
        hasFired = false;
        return true;
    }

    @Override
    public Optional<Duration> armedUntil() {
        return living > 0 && order == Order.DEADLINE ? Optional.of(deadline) : Optional.empty();
    }

    /**
     * Returns true if both guards are running. If both are killed and the agent is stopped within the same second,
     * nothing is left that could kill the server.
     */
    boolean arePaired() {
        return living == 2;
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
        living = Math.max(0, living - 1);
        aloneSince = events.now();
        if (living == 0) {
            life.die();
        }
    }

    /** Simulates the loss of the host's memory, which leaves the lease directory empty. */
    void forget() {
        life.die();
        living = 0;
        order = Order.NOTHING;
        hasFired = false;
    }

    private void round() {
        act();
        if (living == 1 && events.now() - aloneSince > LONGEST_SILENCE) {
            living = 2;
        }
        life.after(dice.millis(ROUND, ROUND + 10), this::round);
    }

    private void act() {
        boolean isDue = order == Order.NOTHING || (order == Order.DEADLINE && isPassed());
        if (isDue && !hasFired) {
            hasFired = true;
            life.after(dice.millis(5, LONGEST_STOP) + delay, this::end);
        }
    }

    private void end() {
        if (server.isRunning()) {
            ends++;
            server.kill();
        }
        server.disk.putUpFence();
    }

    /** Returns how many times the guards have killed the server. */
    int ends() {
        return ends;
    }

    private boolean isPassed() {
        return clock.now().compareTo(deadline) >= 0;
    }

    @Override
    public String toString() {
        return living + " guards " + order + (order == Order.DEADLINE ? " " + deadline : "");
    }
}
