package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a switchover in a pause ends with a primary that all standbys follow, and with the pause in force. */
@Tag("lengthy")
class PausedSwitchoverScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(15);

    private final LoopCluster cluster = LoopCluster.healthy();

    @BeforeEach
    void useFormat() {
        apply(new UseFormat(ClusterCommand.PAUSE_FORMAT));
        apply(new PauseCluster("a test"));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void the_old_primary_follows_and_the_new_lease_is_paused() {
        beginSwitchover(cluster.b());

        awaitPrimary(cluster.b(), cluster.a(), cluster.c());
        requirePauseInForce(cluster.b());
    }

    @Test
    void a_standby_that_an_operator_has_stopped_stays_down() {
        cluster.c().server().killBy("an operator");
        cluster.pass(Duration.ofSeconds(1));

        beginSwitchover(cluster.b());

        awaitPrimary(cluster.b(), cluster.a());
        assertThat(cluster.c().server().isRunning()).isFalse();
    }

    @Test
    void a_standby_whose_agent_was_away_follows_the_new_primary_when_it_returns() {
        cluster.logs().elect(cluster.b().id());
        cluster.c().stopAgent();
        beginSwitchover(cluster.b());
        awaitPrimary(cluster.b(), cluster.a());

        cluster.c().restartAgent();

        awaitPrimary(cluster.b(), cluster.a(), cluster.c());
    }

    @Test
    void the_primary_returns_if_the_target_is_lost_before_the_release() {
        Gate shutdown = cluster.a().server().holdAt(Step.SHUT_DOWN);
        beginSwitchover(cluster.b());
        cluster.passUntil(SOON, "node-a is shutting down", shutdown::isHolding);

        cluster.isolate(cluster.b());
        shutdown.open();

        awaitPrimary(cluster.a(), cluster.c());
        assertThat(cluster.isServedIn(1)).isTrue();
        requirePauseInForce(cluster.a());
    }

    @Test
    void another_node_is_elected_if_the_target_is_lost_after_the_grant() {
        Gate promotion = cluster.b().server().holdAt(Step.LOWERED);
        beginSwitchover(cluster.b());
        cluster.passUntil(SOON, "node-b is promoting", promotion::isHolding);

        cluster.isolate(cluster.b());

        cluster.passUntil(SOON, "another node serves", () -> cluster.isServedIn(3));
        promotion.open();
        boolean isOld = cluster.a().server().serves();
        LoopNode primary = isOld ? cluster.a() : cluster.c();
        awaitPrimary(primary, isOld ? cluster.c() : cluster.a());
        requirePauseInForce(primary);
    }

    @Test
    void another_node_is_elected_if_the_promotion_of_the_target_fails() {
        cluster.b().server().failAt(Step.PROMOTE);

        beginSwitchover(cluster.b());

        cluster.passUntil(SOON, "another node serves", () -> cluster.isServedIn(3));
        LoopNode primary = cluster.node(cluster.state().lease().orElseThrow().holder());
        awaitPrimary(primary, cluster.b());
        requirePauseInForce(primary);
    }

    @Test
    void a_switchover_whose_primary_is_lost_is_cancelled_and_leaves_the_lease_where_it_is() {
        cluster.isolate(cluster.a());

        beginSwitchover(cluster.b());

        cluster.passUntil(
                Duration.ofSeconds(50),
                "the cancellation",
                () -> cluster.state().switchover().isEmpty());
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void stopping_the_paused_primary_causes_no_switchover() {
        var stopped = cluster.a().stop(SOON, new ArrayList<>());

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        cluster.pass(LoopCluster.LEASE);

        assertThat(cluster.state().lastSwitchoverId()).isZero();
        assertThat(cluster.state().lease()).isEmpty();
    }

    private void requirePauseInForce(LoopNode primary) {
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.state().pause().kind()).isEqualTo(PauseState.Kind.PAUSED);
        assertThat(primary.guard().isPaused()).isTrue();
        primary.server().killBy("a crash");
        cluster.pass(LoopCluster.LEASE.multipliedBy(2));
        assertThat(primary.server().isRunning()).isFalse();
        assertThat(cluster.state().lease().map(Lease::holder)).contains(primary.id());
    }

    private void beginSwitchover(LoopNode to) {
        apply(new BeginSwitchover(
                1, Switchover.Kind.SWITCHOVER, Optional.of(cluster.a().id()), to.id(), "a test", true));
    }

    private void awaitPrimary(LoopNode primary, LoopNode... standbys) {
        cluster.passUntil(
                SOON,
                primary.id() + " serves and its standbys stream",
                () -> primary.server().serves()
                        && cluster.state().switchover().isEmpty()
                        && List.of(standbys).stream()
                                .allMatch(node -> node.server().streamsFrom(primary.id())));
    }

    private void apply(ClusterCommand command) {
        assertThat(cluster.propose(command).isApplied()).isTrue();
        cluster.settle();
    }
}
