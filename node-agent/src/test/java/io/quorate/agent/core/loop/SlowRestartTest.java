package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.os.FakeBootClock;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Uses a Raft log that responds slowly but in order. A latency that normal renewals tolerate must not get the server
 * killed after an agent restart.
 */
public class SlowRestartTest {
    private static final ClusterSettings SETTINGS = ClusterSettings.DEFAULT;
    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration EXTENDED_LEASE = Duration.ofSeconds(30);

    private record Sent(Duration due, ClusterCommand command, CompletableFuture<ProposalOutcome> answer) {}

    private final FakeBootClock boot = new FakeBootClock();
    private final LeaseClock clock = new LeaseClock(boot);
    private final Deque<Sent> log = new ArrayDeque<>();
    private final StandInGuard guard = new StandInGuard();
    private Duration latency = Duration.ZERO;
    private long index = 10;
    private ClusterState state = ClusterStates.healthy()
            .change()
            .formatVersion(ClusterState.FORMAT_VERSION)
            .build();
    private final Renewals renewals = new Renewals(
            (command, deadline) -> {
                CompletableFuture<ProposalOutcome> answer = new CompletableFuture<>();
                log.add(new Sent(boot.now().plus(latency), command, answer));
                return answer;
            },
            clock,
            guard,
            new LeaseMargin(() -> GuardStopTime.unmeasured(LeaseArithmetic.GUARD_STOP_TIME)),
            Runnable::run,
            () -> boot.now().toNanos());

    @ParameterizedTest
    @ValueSource(ints = {500, 1500, 2500, 3500})
    void holder_keeps_its_lease_with_normal_renewals(int millis) {
        latency = Duration.ofMillis(millis);
        adopt(boot.now().plus(Duration.ofSeconds(4)));
        run(Duration.ofSeconds(20));
    }

    @ParameterizedTest
    @ValueSource(ints = {500, 1500, 2500, 3500})
    void a_holder_keeps_its_lease_after_a_restart(int millis) {
        latency = Duration.ofMillis(millis);
        state = apply(new ClusterCommand.RenewLeaseFor(
                        ClusterStates.NODE_A,
                        state.lastEpoch(),
                        state.lease().orElseThrow().renewals(),
                        EXTENDED_LEASE,
                        Optional.empty()))
                .state();
        adopt(boot.now().plus(Duration.ofSeconds(20)));
        run(Duration.ofSeconds(20));
    }

    /** The agent waits for 1s. A renewal may be in flight when it is asked to stop. */
    @ParameterizedTest
    @ValueSource(ints = {100, 400, 600, 800})
    void exiting_holder_gets_the_extended_lease(int millis) {
        latency = Duration.ofMillis(millis);
        adopt(boot.now().plus(Duration.ofSeconds(4)));
        run(Duration.ofMillis(5200));
        Duration before = clock.deadline().orElseThrow();
        CompletableFuture<Void> kept = new CompletableFuture<>();
        renewals.extendForRestart(state, true, kept);

        run(Duration.ofSeconds(1));

        assertThat(kept)
                .as("deadline before " + before + ", now " + clock.deadline().orElseThrow())
                .isCompleted();
    }

    /**
     * The renewal that was sent is applied in any case, and the other nodes wait for its duration. Only this agent can
     * update the guard.
     */
    @ParameterizedTest
    @ValueSource(ints = {1200, 2500})
    void extended_lease_arrives_before_the_server_must_be_killed(int millis) {
        latency = Duration.ofMillis(millis);
        adopt(boot.now().plus(Duration.ofSeconds(4)));
        run(Duration.ofMillis(5200));
        CompletableFuture<Void> kept = new CompletableFuture<>();
        renewals.extendForRestart(state, true, kept);

        while (!kept.isDone()) {
            run(TICK);
        }

        assertThat(guard.armedUntil())
                .hasValueSatisfying(
                        end -> assertThat(end).isGreaterThan(boot.now().plus(EXTENDED_LEASE.dividedBy(2))));
    }

    private void adopt(Duration deadline) {
        assertThat(guard.arm(deadline)).isTrue();
        clock.adopt(deadline);
        clock.startEpoch(state.lastEpoch());
    }

    private void run(Duration time) {
        Duration end = boot.now().plus(time);
        while (boot.now().compareTo(end) < 0) {
            while (!log.isEmpty() && log.peek().due().compareTo(boot.now()) <= 0) {
                Sent next = log.remove();
                Transition judged = apply(next.command());
                state = judged.state();
                index++;
                next.answer()
                        .complete(judged.rejection()
                                .<ProposalOutcome>map(reason -> new ProposalOutcome.Rejected(index, reason))
                                .orElseGet(() -> new ProposalOutcome.Applied(index)));
            }
            if (renewals.view(SETTINGS) == RenewalView.DUE) {
                renewals.send(state, Optional.empty());
            }
            assertThat(clock.isSafe())
                    .as("the server is not killed, at " + boot.now() + ", deadline " + clock.deadline())
                    .isTrue();
            boot.advance(TICK);
        }
    }

    private Transition apply(ClusterCommand command) {
        return ClusterStateMachine.apply(state, command);
    }

    private static final class StandInGuard implements LeaseGuard {
        private Optional<Duration> armed = Optional.empty();

        @Override
        public GuardView view() {
            return GuardView.ARMED;
        }

        @Override
        public boolean ensureRunning(boolean isReadOnly) {
            return true;
        }

        @Override
        public GuardView restartMissing() {
            return view();
        }

        @Override
        public boolean arm(Duration deadline) {
            armed = Optional.of(deadline);
            return true;
        }

        @Override
        public boolean markNoLease() {
            return true;
        }

        @Override
        public void dismiss() {}

        @Override
        public boolean markPaused() {
            return true;
        }

        @Override
        public Optional<Duration> armedUntil() {
            return armed;
        }
    }
}
