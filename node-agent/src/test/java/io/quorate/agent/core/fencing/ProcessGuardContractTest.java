package io.quorate.agent.core.fencing;

import io.quorate.agent.os.StandInServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract tests on {@link ProcessGuard}, with the real guard script and a fake server. */
@Timeout(120)
@Tag("lengthy")
class ProcessGuardContractTest extends LeaseGuardContract {
    @TempDir
    private Path directory;

    @Override
    protected GuardUnderTest create() {
        return new RealGuard(new GuardFixture(directory));
    }

    private static final class RealGuard implements GuardUnderTest {
        private final GuardFixture scene;
        private final LeaseGuard guard;
        private long postmaster;

        RealGuard(GuardFixture scene) {
            this.scene = scene;
            this.guard = new ProcessGuard(scene.guard, scene.clock);
        }

        @Override
        public LeaseGuard guard() {
            return guard;
        }

        @Override
        public LeaseGuard nextAgentsGuard() {
            return new ProcessGuard(scene.anotherAgent(), scene.clock);
        }

        @Override
        public void startServer() {
            postmaster = scene.server.startPostmaster();
        }

        @Override
        public boolean isServerRunning() {
            return StandInServer.isLiving(postmaster);
        }

        @Override
        public boolean isFenceStanding() {
            return scene.isFenceStanding();
        }

        @Override
        public Duration now() {
            return scene.clock.now();
        }

        @Override
        public void pass(Duration time) {
            Duration end = scene.clock.now().plus(time);
            if (scene.guard.instruction().equals(Optional.of(GuardFiles.STOP))) {
                // Dismissed guards run no more rounds.
                scene.await("time", () -> scene.clock.now().compareTo(end) > 0);
            } else {
                scene.awaitRoundsAfter(end);
            }
        }

        @Override
        public void killOne() {
            scene.kill(GuardFixture.FIRST);
        }

        @Override
        public void killBoth() {
            scene.killBoth();
        }

        @Override
        public void close() {
            scene.close();
        }

        @Override
        public String toString() {
            return scene.guardLog();
        }
    }
}
