package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests operations on a large server, which take longer than the limits on the time without progress. */
@Tag("lengthy")
class SlowOperationScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(4);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_switchover_continues_while_its_checkpoint_reports_progress() {
        Gate checkpoint = beginSwitchoverAndHoldAt(Step.CHECKPOINT);

        for (int seconds = 0; seconds < 48; seconds += 24) {
            cluster.a().server().report("checkpoint in progress for " + seconds + " s: 1 MB written");
            cluster.pass(Duration.ofSeconds(24));
        }
        assertThat(cluster.a().server().serves()).isTrue();
        checkpoint.open();

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void the_coordinator_cancels_a_switchover_whose_progress_does_not_change() {
        Gate checkpoint = beginSwitchoverAndHoldAt(Step.CHECKPOINT);
        cluster.a().server().report("checkpoint in progress for 1 s: 1 MB written");

        cluster.passUntil(
                Duration.ofSeconds(50),
                "it is cancelled",
                () -> cluster.state().switchover().isEmpty());
        checkpoint.open();
        cluster.pass(SOON);

        assertThat(cluster.state().lastSwitchover().orElseThrow().detail()).isEqualTo("made no progress for 45 s");
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void a_target_that_is_far_behind_in_bytes_but_replays_quickly_is_accepted() {
        cluster.b().server().replication().holdUp();
        fallBehind();
        beginSwitchover();
        cluster.pass(Duration.ofMillis(500));

        for (int round = 0; round < 6 && cluster.a().server().serves(); round++) {
            fallBehind();
        }

        assertThat(cluster.a().server().terminations()).as(cluster.toString()).containsExactly("a fast stop");
    }

    @Test
    void a_recovery_that_advances_is_not_killed() {
        cluster.a().server().hang().stopStarting();
        cluster.a().server().report("recovery in progress for 1 s: 1 MB written");

        cluster.pass(NodeFactsReader.MAX_START_TIME.plusSeconds(3));
        assertThat(cluster.a().server().terminations()).as(cluster.toString()).isEmpty();
    }

    /** Lets the target replay everything that it had, and immediately puts it 32 MB behind again. */
    private void fallBehind() {
        cluster.b().server().delayReplay(true);
        cluster.a().server().write(32 << 20);
        cluster.pass(Duration.ofMillis(500));
    }

    private Gate beginSwitchoverAndHoldAt(Step step) {
        Gate gate = cluster.a().server().holdAt(step);
        beginSwitchover();
        cluster.passUntil(SOON, "node-a is at " + step, gate::isHolding);
        return gate;
    }

    private void beginSwitchover() {
        BeginSwitchover request = new BeginSwitchover(
                1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(cluster.a().id()),
                cluster.b().id(),
                "a test");
        assertThat(cluster.propose(request).isApplied()).isTrue();
    }
}
