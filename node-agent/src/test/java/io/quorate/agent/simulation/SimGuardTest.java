package io.quorate.agent.simulation;

import io.quorate.agent.core.fencing.GuardUnderTest;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseGuardContract;
import io.quorate.agent.core.observation.DataDirectory;
import java.time.Duration;

/** Runs the guard contract tests against {@link SimGuard}. */
public class SimGuardTest extends LeaseGuardContract {
    @Override
    protected GuardUnderTest create() {
        return new HostGuard();
    }

    private static final class HostGuard implements GuardUnderTest {
        private static final long ROUND = 250 * Dice.MS;

        private final World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);
        private final Host host = world.hosts().iterator().next();

        @Override
        public LeaseGuard guard() {
            return host.guard();
        }

        @Override
        public LeaseGuard nextAgentsGuard() {
            return host.guard();
        }

        @Override
        public void startServer() {
            host.postgres().disk.directory = DataDirectory.PRESENT;
            host.postgres().start();
            host.postgres().disk.isFenced = false;
        }

        @Override
        public boolean isServerRunning() {
            return host.postgres().isRunning();
        }

        @Override
        public boolean isFenceStanding() {
            return host.postgres().disk.isFenced;
        }

        @Override
        public Duration now() {
            return host.clock().now();
        }

        @Override
        public void pass(Duration time) {
            long end = world.events().now() + time.toNanos() + ROUND;
            while (world.events().next(end)) {
                // The loop condition runs each event that is due.
            }
        }

        @Override
        public void killOne() {
            host.guard().killOne();
        }

        @Override
        public void killBoth() {
            host.guard().killOne();
            host.guard().killOne();
        }

        @Override
        public void close() {}

        @Override
        public String toString() {
            return host.toString();
        }
    }
}
