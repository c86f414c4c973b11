package io.quorate.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.loop.FakeSteps.Step;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a standby starts following its primary, and what must not interrupt that. */
class FollowStoryTest {
    private static final Duration SOON = Duration.ofSeconds(5);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_standby_that_streams_and_cannot_let_readers_in_is_not_cut_and_lets_them_in_when_it_can() {
        streamWithoutReaders(cluster.b());
        Gate cut = cluster.b().server().holdAt(Step.CUT);

        cluster.pass(SOON);

        assertThat(cut.isHolding()).as(cluster.toString()).isFalse();
        assertThat(cluster.b().server().isStreaming()).as(cluster.toString()).isTrue();
        cluster.b().server().steps().mend(Step.ADMIT);
        // The next attempt is delayed by the backoff after the last failure.
        cluster.passUntil(Duration.ofSeconds(11), "node-b accepts read-only connections", () -> hasFollowed(cluster.b()));
    }

    @Test
    void a_standby_that_streams_goes_on_without_a_cut_when_its_promise_can_no_longer_be_read() {
        streamWithoutReaders(cluster.b());
        cluster.b().garblePromise();
        cluster.b().server().steps().mend(Step.ADMIT);
        Gate cut = cluster.b().server().holdAt(Step.CUT);

        cluster.passUntil(Duration.ofSeconds(11), "node-b accepts read-only connections", () -> hasFollowed(cluster.b()));

        assertThat(cut.isHolding()).as(cluster.toString()).isFalse();
        assertThat(cluster.b().server().isStreaming()).as(cluster.toString()).isTrue();
    }

    @Test
    void a_standby_that_ends_at_every_start_is_cloned_once_and_follows_when_that_has_helped() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().endBy("a crash");

        cluster.passUntil(Duration.ofMinutes(1), "it is cloned", () -> clones(standby) == 1);
        cluster.pass(Duration.ofMinutes(1));
        assertThat(clones(standby)).as("the number of clones while cloning does not help").isEqualTo(1);

        standby.server().steps().mend(Step.START);
        cluster.passUntil(
                Duration.ofSeconds(20), "it streams", () -> standby.server().isStreaming());
    }

    @Test
    void a_standby_that_ends_at_every_start_keeps_its_data_while_there_is_no_primary() {
        LoopNode standby = cluster.b();
        cluster.c().stopAgent();
        cluster.a().stopAgent();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().endBy("a crash");

        cluster.pass(Duration.ofMinutes(1));

        assertThat(clones(standby)).isZero();
    }

    @Test
    void a_standby_that_cannot_be_cloned_is_started_again_all_the_same() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().steps().failAlwaysAt(Step.CLONE);
        standby.server().endBy("a crash");
        cluster.passUntil(Duration.ofMinutes(1), "a clone is tried", () -> clones(standby) > 0);

        standby.server().steps().mend(Step.START);

        cluster.passUntil(
                Duration.ofMinutes(1), "it streams", () -> standby.server().isStreaming());
    }

    @Test
    void standbys_that_get_no_connection_keep_their_data_and_stream_as_soon_as_they_get_one() {
        cluster.a().server().senders().refuse(true);
        cluster.pass(Duration.ofMinutes(2));

        for (LoopNode standby : List.of(cluster.b(), cluster.c())) {
            assertThat(standby.server().ends()).as(standby.id().name()).isEmpty();
            assertThat(standby.status().problems()).containsExactly("it says: NOT_KNOWN");
        }
        cluster.a().server().senders().refuse(false);
        cluster.passUntil(
                SOON,
                "both stream",
                () -> cluster.b().server().isStreaming() && cluster.c().server().isStreaming());
        cluster.pass(SOON);
        assertThat(cluster.b().server().ends()).isEmpty();
        assertThat(cluster.b().status().problems()).isEmpty();
    }

    @Test
    void a_standby_whose_primary_has_removed_what_it_lacks_is_cloned_without_a_rewind() {
        cluster.a().server().senders().removeWal(true);

        cluster.passUntil(
                Duration.ofMinutes(1),
                "node-b is cloned",
                () -> cluster.b().server().ends().contains("a clone"));

        assertThat(cluster.b().server().ends()).containsExactly("a clone");
    }

    @Test
    void a_standby_that_asks_for_nothing_though_the_primary_would_send_is_started_again_once() {
        LoopNode standby = cluster.b();
        standby.server().askForNothing();

        cluster.passUntil(
                Duration.ofMinutes(1), "it streams", () -> standby.server().isStreaming());
        assertThat(standby.server().ends()).containsExactly("a fast stop");

        standby.server().askForNothing();
        cluster.pass(Duration.ofMinutes(2));
        assertThat(standby.server().ends()).hasSize(1);
    }

    @Test
    void standbys_whose_slots_are_missing_are_not_started_again_for_that() {
        cluster.a().server().senders().loseSlots(true);

        cluster.pass(Duration.ofMinutes(2));

        assertThat(cluster.b().server().ends()).isEmpty();
    }

    @Test
    void what_a_primary_said_before_its_standby_streamed_ends_no_server_later() {
        LoopNode standby = cluster.c();
        standby.server().askForNothing();
        cluster.passUntil(
                Duration.ofMinutes(1), "it streams", () -> standby.server().isStreaming());
        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(
                Duration.ofMinutes(1),
                "it streams from node-b",
                () -> cluster.b().server().serves() && standby.server().isStreaming());

        cluster.b().server().senders().loseSlots(true);
        cluster.pass(Duration.ofMinutes(2));

        assertThat(standby.server().ends()).as(cluster.toString()).containsExactly("a fast stop");
        restart.open();
    }

    @Test
    void a_clone_that_cannot_begin_ends_no_server() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.CLONE_BEGIN);
        cluster.a().server().senders().removeWal(true);

        cluster.pass(Duration.ofMinutes(1));

        assertThat(standby.server().ends()).isEmpty();
        assertThat(standby.status().problems()).isNotEmpty();
    }

    private static long clones(LoopNode node) {
        return node.notes().stream().filter(note -> note.rule().equals("N56")).count();
    }

    /** Makes the node stream from the primary while every attempt to accept read-only connections fails. */
    private void streamWithoutReaders(LoopNode node) {
        node.server().steps().failAlwaysAt(Step.ADMIT);
        node.server().endBy("a crash");
        cluster.passUntil(
                SOON, "it streams without readers", () -> node.server().isStreaming() && !hasFollowed(node));
    }

    private static boolean hasFollowed(LoopNode node) {
        return node.status().problems().isEmpty() && node.status().operation().isEmpty();
    }
}
