package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.ProblemCode;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that no operation of a standby delays a failover. */
class ElectionPriorityScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(4);
    private static final Duration AT_ONCE = Duration.ofSeconds(1);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    private void loseThePrimary() {
        cluster.isolate(cluster.a());
        cluster.passUntil(
                LoopCluster.LEASE.multipliedBy(2),
                "the lease expires",
                () -> cluster.state().lease().isEmpty() || cluster.epoch().number() > 1);
    }

    private void assertElectedAtOnce() {
        cluster.passUntil(
                AT_ONCE, "a standby gets the lease", () -> cluster.epoch().number() == 2);
    }

    @Test
    void a_standby_stays_out_of_the_synchronous_standbys_while_the_checks_of_its_rebuild_hang() {
        Gate checks = cluster.b().server().holdAt(Step.CLONE_BEGIN);
        var _ = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "the checks hang", checks::isHolding);

        cluster.pass(SOON);

        assertThat(cluster.b().server().isStreaming()).isTrue();
        assertThat(cluster.state().isReliedOn(cluster.b().id())).isFalse();
    }

    @Test
    void an_election_interrupts_the_checks_of_a_rebuild() {
        Gate checks = cluster.b().server().holdAt(Step.CLONE_BEGIN);
        var answer = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "the checks hang", checks::isHolding);

        loseThePrimary();
        cluster.passUntil(AT_ONCE, "the requester is notified", answer::isDone);
        checks.open();

        assertElectedAtOnce();
        assertThat(answer.join())
                .isInstanceOf(ActionResult.Failed.class)
                .asString()
                .contains("by an election");
        cluster.passUntil(SOON, "node-b streams again", () -> cluster.isServedIn(2));
        assertThat(cluster.b().server().terminations()).isEmpty();
        assertThat(cluster.b().status().remarks().problems()).noneMatch(it -> it.code() == ProblemCode.CLONE_FAILED);
    }

    @Test
    void an_election_neither_awaits_nor_interrupts_a_copy() {
        Gate copy = cluster.b().server().holdAt(Step.CLONE);
        var _ = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "the copy runs", copy::isHolding);

        loseThePrimary();

        assertElectedAtOnce();
        assertThat(cluster.b().status().operation()).contains(StandbyActions.CLONING);
    }

    @Test
    void an_election_interrupts_the_checkpoint_of_a_restart() {
        Gate checkpoint = cluster.b().server().holdAt(Step.CHECKPOINT);
        var answer = cluster.b().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "the checkpoint runs", checkpoint::isHolding);

        loseThePrimary();
        cluster.passUntil(AT_ONCE, "the requester is notified", answer::isDone);
        checkpoint.open();

        assertElectedAtOnce();
        assertThat(answer.join())
                .isInstanceOf(ActionResult.Failed.class)
                .asString()
                .contains("by an election");
        assertThat(cluster.b().server().terminations()).isEmpty();
    }

    @Test
    void an_election_ends_the_delay_after_failed_operations() {
        cluster.b().server().steps().failAlwaysAt(Step.CHECKPOINT);
        // The sixth failure in a row delays the next operation by 10 s, which is longer than the lease.
        for (int i = 0; i < 6; i++) {
            var answer = cluster.b().order(ServerRequest.RESTART);
            cluster.passUntil(Duration.ofSeconds(10), "the restart fails", answer::isDone);
        }

        loseThePrimary();

        assertElectedAtOnce();
    }
}
