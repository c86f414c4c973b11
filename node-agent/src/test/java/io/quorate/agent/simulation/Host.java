package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/** A simulated host with its clocks, disk, PostgreSQL server, guards, and an agent that a service manager restarts. */
final class Host {
    private static final double RESTART_MIN_MILLIS = 1000;
    private static final double RESTART_MAX_MILLIS = 4000;

    private final NodeId id;
    private final World world;
    private final Dice dice;
    private final HostClock clock;
    private final SimPostgres postgres;
    private final SimGuard guard;
    private final ManualStarts manualStarts;
    private final RaftMember raft;
    private Optional<SimAgent> agent = Optional.empty();
    private int agents;
    private final boolean isWitness;
    private boolean isOff;
    private boolean isSuspended;
    private boolean areReportsLost;
    private boolean areCommandsLate;
    private boolean isOverloaded;
    private Optional<HealthCondition> loginFailure = Optional.empty();
    private Optional<Long> failingPostmaster = Optional.empty();
    private long confirmationDelay;
    private long resumedAt = Long.MIN_VALUE / 2;

    Host(Member member, World world, Dice dice, double clockRate) {
        this.id = member.id();
        this.isWitness = !member.isData();
        this.world = world;
        this.dice = dice;
        this.clock = new HostClock(world.events(), world.parts(), dice.millis(1_000_000, 5_000_000), clockRate);
        this.postgres = new SimPostgres(id, world, dice.split());
        this.guard = new SimGuard(postgres, clock, world.events(), dice.split());
        this.manualStarts = new ManualStarts(this, world);
        this.raft = world.raft()
                .join(
                        id,
                        () -> agent.filter(running -> running.process().isRunning())
                                .isPresent());
    }

    NodeId id() {
        return id;
    }

    HostClock clock() {
        return clock;
    }

    SimPostgres postgres() {
        return postgres;
    }

    SimGuard guard() {
        return guard;
    }

    ManualStarts manualStarts() {
        return manualStarts;
    }

    RaftMember raft() {
        return raft;
    }

    Optional<SimAgent> agent() {
        return agent;
    }

    boolean isWitness() {
        return isWitness;
    }

    boolean isOff() {
        return isOff;
    }

    boolean isSuspended() {
        return isSuspended;
    }

    /** Returns true if the host is suspended or resumed so recently that its guard may not have run yet. */
    boolean isWakingUp() {
        return isSuspended || world.events().now() - resumedAt < 500 * Dice.MS + guard.longestDelay();
    }

    /** Returns whether PostgreSQL answers late on this host: see {@link SimLateAnswers}. */
    boolean isOverloaded() {
        return isOverloaded;
    }

    void overload(boolean isOn) {
        isOverloaded = isOn;
    }

    /** Makes the health check report that every login fails, until this run of the server ends. */
    void failLogins(HealthCondition cause) {
        loginFailure = Optional.of(cause);
        failingPostmaster = postgres.postmaster();
    }

    Optional<HealthCondition> loginFailure() {
        return loginFailure.filter(any -> postgres.postmaster().equals(failingPostmaster));
    }

    boolean areCommandsLate() {
        return areCommandsLate;
    }

    void delayCommands(boolean areLate) {
        areCommandsLate = areLate;
    }

    boolean areReportsLost() {
        return areReportsLost;
    }

    void loseReports(boolean areLost) {
        areReportsLost = areLost;
    }

    /** Returns the minimum delay, in nanoseconds, of the confirmations that the standby on this host sends. */
    long confirmationDelay() {
        return confirmationDelay;
    }

    void confirmLate(long nanos) {
        confirmationDelay = nanos;
    }

    void startAgent() {
        if (isOff || agent.isPresent()) {
            return;
        }
        SimAgent next = new SimAgent(this, world, ++agents, dice.split());
        agent = Optional.of(next);
        if (isSuspended) {
            next.process().suspend();
        }
        next.start();
    }

    /** Kills the agent, after which the service manager starts a new one. Also used when the agent exits on its own. */
    void killAgent() {
        if (agent.isPresent()) {
            double slow = dice.happens(0.2) ? 4 : 1;
            killAgent(dice.millis(RESTART_MIN_MILLIS, RESTART_MAX_MILLIS * slow));
        }
    }

    private void killAgent(long downtime) {
        agent.ifPresent(running -> {
            agent = Optional.empty();
            running.kill();
            countIfWithoutFence(RestartSituation.AGENT_KILLED_WITHOUT_FENCE);
            world.parts().agentDied(this);
            world.events().after(downtime, this::startAgent);
        });
    }

    /** Restarts the agent with a graceful shutdown. */
    void restartAgent(long downtime) {
        agent.ifPresent(leaving -> leaving.leave(() -> {
            if (agent.equals(Optional.of(leaving))) {
                killAgent(downtime);
            }
        }));
    }

    /** Requests a restart of PostgreSQL in place, and ignores the result. */
    void restartServer() {
        agent.filter(any -> !isWitness).ifPresent(running -> {
            var _ = running.restartServer();
        });
    }

    /** Handles an agent that has decided to exit. */
    void agentExited(SimAgent leaving, String reason) {
        world.trace(id + "'s agent exits: " + reason);
        leaving.process().after(0, () -> {
            if (agent.equals(Optional.of(leaving))) {
                killAgent();
            }
        });
    }

    void suspend() {
        if (!isSuspended && !isOff) {
            isSuspended = true;
            clock.suspend();
            agent.ifPresent(running -> running.process().suspend());
            postgres.simProcess().suspend();
            guard.process().suspend();
        }
    }

    void resume() {
        if (isSuspended) {
            isSuspended = false;
            resumedAt = world.events().now();
            clock.resume();
            guard.process().resume();
            postgres.simProcess().resume();
            agent.ifPresent(running -> running.process().resume());
        }
    }

    /** Kills all processes at once and discards unflushed data. */
    void powerOff() {
        if (!isOff) {
            resume();
            isOff = true;
            agent.ifPresent(SimAgent::kill);
            agent = Optional.empty();
            guard.forget();
            if (postgres.isRunning()) {
                postgres.kill();
            }
            manualStarts.kill();
            postgres.disk.losePower();
            countIfWithoutFence(RestartSituation.POWER_LOST_WITHOUT_FENCE);
        }
    }

    private void countIfWithoutFence(RestartSituation situation) {
        if (postgres.disk.isWithoutFence) {
            world.restarts().reached(situation);
        }
    }

    void powerOn() {
        if (isOff) {
            isOff = false;
            if (world.machines().startPostgres()) {
                postgres.startByHand();
            }
            startAgent();
        }
    }

    @Override
    public String toString() {
        return postgres + "; " + guard + (isOff ? "; off" : "") + (isOverloaded ? "; overloaded" : "")
                + (isSuspended ? "; suspended" : "")
                + agent.map(running -> running.process().isStopped() ? "; agent frozen" : "")
                        .orElse("; no agent")
                + "; " + raft.leadership() + " applied " + raft.applied().index();
    }
}
