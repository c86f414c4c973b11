package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.operations.Registries;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.common.OperationKind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a standby starts following its primary, and what must not interrupt that. */
@Tag("lengthy")
class FollowScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(5);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_streaming_standby_that_cannot_accept_readers_keeps_its_wal_receiver_and_accepts_them_later() {
        streamWithoutReaders(cluster.b());
        Gate cut = cluster.b().server().holdAt(Step.CUT);

        cluster.pass(SOON);

        assertThat(cut.isHolding()).as(cluster.toString()).isFalse();
        assertThat(cluster.b().server().isStreaming()).as(cluster.toString()).isTrue();
        cluster.b().server().steps().stopFailing(Step.ADMIT);
        // The next attempt is delayed by the backoff after the last failure.
        cluster.passUntil(
                Duration.ofSeconds(11), "node-b accepts read-only connections", () -> hasFollowed(cluster.b()));
    }

    @Test
    void a_streaming_standby_keeps_its_wal_receiver_when_its_promise_becomes_unreadable() {
        streamWithoutReaders(cluster.b());
        cluster.b().garblePromise();
        cluster.b().server().steps().stopFailing(Step.ADMIT);
        Gate cut = cluster.b().server().holdAt(Step.CUT);

        cluster.passUntil(
                Duration.ofSeconds(11), "node-b accepts read-only connections", () -> hasFollowed(cluster.b()));

        assertThat(cut.isHolding()).as(cluster.toString()).isFalse();
        assertThat(cluster.b().server().isStreaming()).as(cluster.toString()).isTrue();
    }

    @Test
    void a_standby_that_crashes_at_every_start_is_cloned_once_and_follows_when_it_starts() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().killBy("a crash");

        cluster.passUntil(Duration.ofMinutes(1), "it is cloned", () -> clones(standby) == 1);
        cluster.pass(Duration.ofMinutes(1));
        assertThat(clones(standby))
                .as("the number of clones while cloning does not help")
                .isEqualTo(1);

        standby.server().steps().stopFailing(Step.START);
        cluster.passUntil(
                Duration.ofSeconds(20), "it streams", () -> standby.server().isStreaming());
    }

    @Test
    void a_cancelled_reinit_does_not_postpone_the_clone_of_a_standby_that_cannot_start() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().killBy("a crash");
        cluster.pass(Duration.ofSeconds(15));
        Gate checks = standby.server().holdAt(Step.CLONE_BEGIN);
        RunningOperations operations = Registries.alone();
        var answer = operations.track(OperationKind.REINIT, "reinit", "anna", phase -> {}, standby::reinit);
        cluster.passUntil(Duration.ofSeconds(15), "the reinit has begun its checks", checks::isHolding);

        assertThat(operations.cancel(OperationKind.REINIT, "bob")).isEmpty();
        checks.open();
        cluster.passUntil(SOON, "the reinit has ended", answer::isDone);

        cluster.passUntil(Duration.ofMinutes(1), "it is cloned", () -> clones(standby) == 1);
    }

    @Test
    void a_standby_that_crashes_at_every_start_keeps_its_data_while_there_is_no_primary() {
        LoopNode standby = cluster.b();
        cluster.c().stopAgent();
        cluster.a().stopAgent();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().killBy("a crash");

        cluster.pass(Duration.ofMinutes(1));

        assertThat(clones(standby)).isZero();
    }

    @Test
    void a_standby_that_cannot_be_cloned_is_started_again_all_the_same() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.START);
        standby.server().steps().failAlwaysAt(Step.CLONE);
        standby.server().killBy("a crash");
        cluster.passUntil(Duration.ofMinutes(1), "a clone is tried", () -> clones(standby) > 0);

        standby.server().steps().stopFailing(Step.START);

        cluster.passUntil(
                Duration.ofMinutes(1), "it streams", () -> standby.server().isStreaming());
    }

    @Test
    void standbys_that_get_no_connection_keep_their_data_and_stream_as_soon_as_they_get_one() {
        cluster.a().server().senders().refuse(true);
        cluster.pass(Duration.ofMinutes(2));

        for (LoopNode standby : List.of(cluster.b(), cluster.c())) {
            assertThat(standby.server().terminations()).as(standby.id().name()).isEmpty();
            assertThat(standby.status().problems()).containsExactly("it says: NOT_KNOWN");
        }
        cluster.a().server().senders().refuse(false);
        cluster.passUntil(
                SOON,
                "both stream",
                () -> cluster.b().server().isStreaming() && cluster.c().server().isStreaming());
        cluster.pass(SOON);
        assertThat(cluster.b().server().terminations()).isEmpty();
        assertThat(cluster.b().status().problems()).isEmpty();
    }

    @Test
    void a_standby_whose_primary_has_removed_what_it_lacks_is_cloned_without_a_rewind() {
        cluster.a().server().senders().removeWal(true);

        cluster.passUntil(
                Duration.ofMinutes(1),
                "node-b is cloned",
                () -> cluster.b().server().terminations().contains("a clone"));

        assertThat(cluster.b().server().terminations()).containsExactly("a clone");
    }

    @Test
    void a_standby_that_requests_no_wal_although_the_primary_has_it_is_restarted_once() {
        LoopNode standby = cluster.b();
        standby.server().stopRequestingWal();

        cluster.passUntil(
                Duration.ofMinutes(1), "it streams", () -> standby.server().isStreaming());
        assertThat(standby.server().terminations()).containsExactly("a fast stop");

        standby.server().stopRequestingWal();
        cluster.pass(Duration.ofMinutes(2));
        assertThat(standby.server().terminations()).hasSize(1);
    }

    @Test
    void standbys_whose_slots_are_missing_are_not_started_again_for_that() {
        cluster.a().server().senders().loseSlots(true);

        cluster.pass(Duration.ofMinutes(2));

        assertThat(cluster.b().server().terminations()).isEmpty();
    }

    @Test
    void an_outdated_response_of_the_primary_does_not_stop_a_standby_later() {
        LoopNode standby = cluster.c();
        standby.server().stopRequestingWal();
        cluster.passUntil(
                Duration.ofMinutes(1), "it streams", () -> standby.server().isStreaming());
        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(
                Duration.ofMinutes(1),
                "it streams from node-b",
                () -> cluster.b().server().serves() && standby.server().isStreaming());

        cluster.b().server().senders().loseSlots(true);
        cluster.pass(Duration.ofMinutes(2));

        assertThat(standby.server().terminations()).as(cluster.toString()).containsExactly("a fast stop");
        restart.open();
    }

    @Test
    void a_clone_that_cannot_begin_stops_no_server() {
        LoopNode standby = cluster.b();
        standby.server().steps().failAlwaysAt(Step.CLONE_BEGIN);
        cluster.a().server().senders().removeWal(true);

        cluster.pass(Duration.ofMinutes(1));

        assertThat(standby.server().terminations()).isEmpty();
        assertThat(standby.status().problems()).isNotEmpty();
    }

    private static long clones(LoopNode node) {
        return node.notes().stream().filter(note -> note.rule().equals("N56")).count();
    }

    /** Makes the node stream from the primary while every attempt to accept read-only connections fails. */
    private void streamWithoutReaders(LoopNode node) {
        node.server().steps().failAlwaysAt(Step.ADMIT);
        node.server().killBy("a crash");
        cluster.passUntil(
                SOON, "it streams without readers", () -> node.server().isStreaming() && !hasFollowed(node));
    }

    private static boolean hasFollowed(LoopNode node) {
        return node.status().problems().isEmpty() && node.status().operation().isEmpty();
    }
}
