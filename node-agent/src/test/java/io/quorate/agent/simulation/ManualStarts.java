package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ServerProcess;

/**
 * A loop that starts one host's PostgreSQL by hand. Each postmaster reads its configuration, and with it the start
 * lock, some time before it takes the data directory. Until then, neither the agent nor a guard finds it there.
 */
final class ManualStarts {
    private final Host host;
    private final World world;
    private SimProcess loop;
    private boolean isUnderWay;

    ManualStarts(Host host, World world) {
        this.host = host;
        this.world = world;
        this.loop = new SimProcess(world.events());
    }

    /** Starts the loop, which replaces an earlier one and ends after the given time. */
    void repeatFor(long nanos) {
        kill();
        loop = new SimProcess(world.events());
        readConfiguration(world.events().now() + nanos);
    }

    void kill() {
        loop.die();
        isUnderWay = false;
    }

    /** Returns true if a postmaster has read its configuration and has not taken the data directory yet. */
    boolean isUnderWay() {
        return isUnderWay;
    }

    private void readConfiguration(long until) {
        if (world.events().now() >= until || host.isOff() || host.isSuspended()) {
            return;
        }
        Disk disk = host.postgres().disk;
        isUnderWay = !disk.isStartLocked;
        if (disk.isStartLocked && disk.isWithoutFence) {
            world.restarts().reached(RestartSituation.START_STOPPED_BY_THE_LOCK);
        }
        loop.after(world.dice().millis(5, world.dice().happens(0.1) ? 1_000 : 50), () -> {
            if (isUnderWay && !host.isSuspended()) {
                takeDataDirectory();
            }
            isUnderWay = false;
            readConfiguration(until);
        });
    }

    private void takeDataDirectory() {
        SimPostgres server = host.postgres();
        if (server.process() == ServerProcess.STARTING) {
            // The agent's process has not created postmaster.pid yet, and loses the race for it.
            server.kill();
        }
        server.continueStartByHand();
    }
}
