package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.GuardView;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

public class CachingLeaseGuardTest {
    private final AtomicLong now = new AtomicLong(1);
    private final CountingGuard guard = new CountingGuard();
    private final CachingLeaseGuard caching = new CachingLeaseGuard(guard, now::get);

    @Test
    void iterations_in_quick_succession_share_a_check_and_a_dead_guard_is_detected_in_time() {
        assertThat(caching.restartMissing()).isEqualTo(GuardView.IDLE);
        guard.view = GuardView.DEAD;

        pass(150);
        assertThat(caching.restartMissing()).isEqualTo(GuardView.IDLE);
        pass(50);
        assertThat(caching.restartMissing()).isEqualTo(GuardView.DEAD);
        assertThat(guard.count).isEqualTo(2);
    }

    @Test
    void a_command_to_the_guard_invalidates_the_cached_state() {
        caching.restartMissing();
        guard.view = GuardView.ARMED;
        caching.arm(Duration.ZERO);
        assertThat(caching.restartMissing()).isEqualTo(GuardView.ARMED);
        guard.view = GuardView.IDLE;
        caching.markNoLease();
        assertThat(caching.restartMissing()).isEqualTo(GuardView.IDLE);
        guard.view = GuardView.PAUSED;
        caching.markPaused();
        assertThat(caching.restartMissing()).isEqualTo(GuardView.PAUSED);
        guard.view = GuardView.DEAD;
        caching.ensureRunning(true);
        assertThat(caching.restartMissing()).isEqualTo(GuardView.DEAD);
    }

    @Test
    void an_explicit_check_bypasses_the_cache() {
        caching.restartMissing();
        guard.view = GuardView.DEAD;

        assertThat(caching.view()).isEqualTo(GuardView.DEAD);
        assertThat(caching.restartMissing()).isEqualTo(GuardView.DEAD);
    }

    private void pass(long millis) {
        now.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    private static final class CountingGuard implements LeaseGuard {
        private GuardView view = GuardView.IDLE;
        private int count;

        @Override
        public GuardView view() {
            count++;
            return view;
        }

        @Override
        public GuardView restartMissing() {
            return view();
        }

        @Override
        public boolean ensureRunning(boolean isReadOnly) {
            return true;
        }

        @Override
        public boolean arm(Duration deadline) {
            return true;
        }

        @Override
        public boolean markNoLease() {
            return true;
        }

        @Override
        public void dismiss() {
            var _ = markNoLease();
        }

        @Override
        public boolean markPaused() {
            return true;
        }

        @Override
        public Optional<Duration> armedUntil() {
            return Optional.empty();
        }
    }
}
