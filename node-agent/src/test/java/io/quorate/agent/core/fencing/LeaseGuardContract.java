package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.GuardView;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the behavior that the agent's loop relies on in every implementation of {@link LeaseGuard}. Subclasses provide
 * the implementation.
 */
public abstract class LeaseGuardContract {
    private static final Duration FAR = Duration.ofHours(1);
    private static final Duration MOMENT = Duration.ofMillis(300);
    private static final int LONGEST_WAIT_IN_MOMENTS = 100;

    private GuardUnderTest world;

    /** Creates a test environment without a guard, a guard order or a server. */
    protected abstract GuardUnderTest create() throws Exception;

    @BeforeEach
    void createWorld() throws Exception {
        world = create();
    }

    @AfterEach
    void closeWorld() {
        world.close();
    }

    @Test
    void guard_that_was_never_started_is_dead_and_has_no_deadline() {
        assertThat(guard().view()).isEqualTo(GuardView.DEAD);
        assertThat(guard().arm(world.now().plus(FAR))).isFalse();
        assertThat(guard().armedUntil()).isEmpty();

        assertThat(guard().restartMissing()).as("there is no guard to complete").isEqualTo(GuardView.DEAD);

        assertThat(guard().view()).isEqualTo(GuardView.DEAD);
    }

    @Test
    void first_guard_is_idle_next_to_a_read_only_server() {
        world.startServer();

        assertThat(guard().ensureRunning(true)).isTrue();

        world.pass(MOMENT);
        assertThat(guard().view()).isEqualTo(GuardView.IDLE);
        assertThat(world.isServerRunning()).isTrue();
    }

    @Test
    void first_guard_kills_a_server_that_may_be_writable() {
        world.startServer();

        assertThat(guard().ensureRunning(false)).isTrue();

        await("the server to be killed", () -> !world.isServerRunning());
        assertThat(guard().view()).as("a missing order counts as a deadline").isEqualTo(GuardView.ARMED);
    }

    @Test
    void kills_the_server_at_the_deadline_and_not_before() {
        assertThat(guard().ensureRunning(true)).isTrue();
        world.startServer();
        Duration deadline = world.now().plusSeconds(2);

        assertThat(guard().arm(deadline)).isTrue();

        assertThat(guard().view()).isEqualTo(GuardView.ARMED);
        assertThat(armedUntil(guard())).isBetween(deadline.minusMillis(10), deadline);
        assertThat(armedUntil(world.nextAgentsGuard())).isEqualTo(armedUntil(guard()));
        await("the server to be killed", () -> !world.isServerRunning());
        assertThat(world.now()).isGreaterThanOrEqualTo(deadline.minusMillis(10));
    }

    @Test
    void extended_or_withdrawn_deadline_kills_nothing() {
        assertThat(guard().ensureRunning(true)).isTrue();
        world.startServer();
        Duration first = world.now().plusSeconds(1);
        guard().arm(first);
        guard().arm(first.plus(FAR));
        passUntil(first.plus(MOMENT));
        assertThat(world.isServerRunning()).isTrue();

        Duration second = world.now().plusSeconds(1);
        guard().arm(second);
        assertThat(guard().markPaused()).isTrue();
        assertThat(guard().view()).isEqualTo(GuardView.PAUSED);
        assertThat(guard().armedUntil()).isEmpty();
        passUntil(second.plus(MOMENT));
        assertThat(guard().restartMissing()).isEqualTo(GuardView.PAUSED);
        assertThat(guard().markNoLease()).isTrue();
        world.pass(MOMENT);

        assertThat(guard().view()).isEqualTo(GuardView.IDLE);
        assertThat(guard().restartMissing()).isEqualTo(GuardView.IDLE);
        assertThat(guard().armedUntil()).isEmpty();
        assertThat(world.isServerRunning()).isTrue();
    }

    @Test
    void server_started_after_the_deadline_survives_even_if_the_deadline_is_set_again() {
        assertThat(guard().ensureRunning(true)).isTrue();
        world.startServer();
        Duration deadline = world.now();
        guard().arm(deadline);
        await("the server to be killed", () -> !world.isServerRunning());
        await("the fence", world::isFenceStanding);

        world.startServer();
        world.pass(MOMENT);
        guard().arm(deadline);
        world.pass(MOMENT);

        assertThat(world.isServerRunning()).isTrue();
    }

    @Test
    void dismissed_guards_exit_without_killing_the_server() {
        assertThat(guard().ensureRunning(true)).isTrue();
        world.startServer();
        Duration deadline = world.now().plusSeconds(1);
        guard().arm(deadline);

        guard().dismiss();

        await("both guards to exit", () -> guard().view() == GuardView.DEAD);
        await("the deadline", () -> world.now().compareTo(deadline.plus(MOMENT)) > 0);
        assertThat(world.isServerRunning()).isTrue();
        assertThat(guard().restartMissing()).isEqualTo(GuardView.DEAD);
        assertThat(guard().ensureRunning(true)).isTrue();
        assertThat(guard().view()).isEqualTo(GuardView.IDLE);
    }

    @Test
    void one_guard_is_enough_and_the_other_is_restarted() {
        assertThat(guard().ensureRunning(true)).isTrue();
        Duration deadline = world.now().plusSeconds(30);
        guard().arm(deadline);

        world.killOne();
        assertThat(guard().view()).isEqualTo(GuardView.ARMED);
        assertThat(guard().armedUntil()).isPresent();
        assertThat(guard().restartMissing()).isEqualTo(GuardView.ARMED);
        world.pass(MOMENT);
        assertThat(guard().restartMissing()).as("with both guards running").isEqualTo(GuardView.ARMED);
        world.killOne();

        assertThat(guard().view()).isEqualTo(GuardView.ARMED);
        world.startServer();
        guard().arm(world.now());
        await("the server to be killed", () -> !world.isServerRunning());
    }

    @Test
    void new_guards_take_over_a_future_deadline() {
        assertThat(guard().ensureRunning(true)).isTrue();
        Duration deadline = world.now().plus(FAR);
        guard().arm(deadline);
        world.startServer();
        world.killBoth();
        assertThat(guard().view()).isEqualTo(GuardView.DEAD);
        assertThat(guard().armedUntil()).as("no guard holds the deadline").isEmpty();

        assertThat(guard().ensureRunning(true)).isTrue();

        world.pass(MOMENT);
        assertThat(armedUntil(guard())).isBetween(deadline.minusMillis(10), deadline);
        assertThat(world.isServerRunning()).isTrue();
    }

    @Test
    void new_guards_enforce_a_passed_deadline_unless_the_server_is_read_only() {
        assertThat(guard().ensureRunning(true)).isTrue();
        guard().arm(world.now());
        world.pass(MOMENT);
        world.killBoth();
        world.startServer();

        assertThat(guard().ensureRunning(true)).isTrue();
        world.pass(MOMENT);
        assertThat(world.isServerRunning()).isTrue();

        guard().arm(world.now());
        world.killBoth();
        assertThat(guard().ensureRunning(false)).isTrue();
        await("the server to be killed", () -> !world.isServerRunning());
    }

    private LeaseGuard guard() {
        return world.guard();
    }

    private static Duration armedUntil(LeaseGuard guard) {
        return guard.armedUntil().orElseThrow();
    }

    private void passUntil(Duration bootTime) {
        await("boot time " + bootTime, () -> world.now().compareTo(bootTime) > 0);
        world.pass(MOMENT);
    }

    private void await(String what, BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertThat(i)
                    .as("moments waited for " + what + "; guard " + guard().view() + " of " + world)
                    .isLessThan(LONGEST_WAIT_IN_MOMENTS);
            world.pass(MOMENT);
        }
    }
}
