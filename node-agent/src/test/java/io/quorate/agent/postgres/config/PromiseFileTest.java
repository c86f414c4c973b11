package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ReceiverPromise;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.Checksums;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileFault;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.datadir.LatestClusterState;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PromiseFileTest {
    @TempDir
    Path directory;

    private final LatestClusterState cluster = new LatestClusterState();
    private Path file;
    private PromiseFile promise;

    @BeforeEach
    void open() {
        file = directory.resolve("promise");
        promise = new PromiseFile(file, DurableFiles.ownedBy(FileOwner.of(directory)), ClusterStates.NODE_C, cluster);
    }

    @Test
    void before_the_first_promise_everything_is_received() {
        assertAllowed(0);
    }

    @Test
    void a_promise_forbids_what_is_older_survives_and_never_goes_backwards() throws IOException {
        promise.raise(new Epoch(9));
        promise.raise(new Epoch(7));
        open();

        assertForbidden(8, "before epoch 9");
        assertAllowed(9);
        assertAllowed(10);
    }

    @Test
    void a_promise_that_cannot_be_read_forbids_everything_until_the_next_one() throws IOException {
        for (String text : List.of(
                "",
                "nothing before epoch 9",
                "nothing before epoch x.\n",
                "nothing before epoch 9999999999999999999.\n")) {
            Files.deleteIfExists(file);
            Files.writeString(file, text);
            assertForbidden(Long.MAX_VALUE, "is corrupt or missing");

            promise.raise(new Epoch(3));
            assertForbidden(2, "before epoch 3");
            assertAllowed(3);
        }
    }

    @Test
    void a_promise_on_suspicion_binds_until_a_later_renewal_of_the_same_epoch() throws IOException {
        promise.raise(ReceiverPromise.duringSuspicion(new Epoch(7), 41));
        promise.raise(new Epoch(7));
        promise.raise(ReceiverPromise.duringSuspicion(new Epoch(7), 40));
        open();

        assertThat(file).hasContent("nothing before epoch 8, until the lease before has more than 41 renewals.");
        assertThatThrownBy(() -> promise.requireAllowed(renewed(7, 41))).isInstanceOf(OperationFailed.class);
        assertThatThrownBy(() -> promise.requireAllowed(renewed(6, 42))).isInstanceOf(OperationFailed.class);
        assertThatCode(() -> promise.requireAllowed(renewed(7, 42))).doesNotThrowAnyException();
        assertAllowed(8);
    }

    @Test
    void an_unconditional_promise_replaces_one_on_suspicion_but_not_vice_versa() throws IOException {
        promise.raise(ReceiverPromise.duringSuspicion(new Epoch(7), 41));
        promise.raise(new Epoch(8));
        promise.raise(ReceiverPromise.duringSuspicion(new Epoch(7), 45));

        assertThat(file).hasContent("nothing before epoch 8.");
        assertThatThrownBy(() -> promise.requireAllowed(renewed(7, 46))).isInstanceOf(OperationFailed.class);
    }

    @ParameterizedTest
    @EnumSource
    void an_unknown_promise_binds_until_the_node_has_left_the_synchronous_standbys(FileFault fault) throws IOException {
        ClusterState state = damage(fault, ClusterStates.quorum(ClusterStates.healthy()));
        promise.raise(ClusterStates.EPOCH);
        cluster.set(afterRenewal(state));
        assertForbidden(1, file.toString());

        cluster.set(state.change()
                .sync(Optional.of(ClusterStates.established(Map.of(), 0)))
                .build());
        assertForbidden(0, file.toString());
        assertAllowed(1);
        assertThat(file).hasContent("nothing before epoch 1.");
    }

    @ParameterizedTest
    @EnumSource
    void an_unknown_promise_is_replaced_in_the_next_election(FileFault fault) throws IOException {
        ClusterState state = damage(fault, ClusterStates.quorum(ClusterStates.expired()));

        promise.raise(state.lastEpoch().next());

        assertForbidden(1, "before epoch 2");
        assertAllowed(2);
    }

    @Test
    void with_strict_durability_an_unknown_promise_binds_until_a_renewal_without_a_suspicion() throws IOException {
        ClusterSettings strict = new ClusterSettings(
                Duration.ofSeconds(6), Duration.ofSeconds(1), Duration.ofSeconds(1), Durability.STRICT, 1, 0);
        ClusterState renewed = afterRenewal(damage(
                FileFault.ZEROED,
                ClusterStates.quorum(ClusterStates.healthy())
                        .change()
                        .settings(strict)
                        .build()));

        cluster.set(
                renewed.change().lease(renewed.lease().map(Lease::suspected)).build());
        assertForbidden(1, file.toString());
        cluster.set(afterRenewal(renewed));
        assertAllowed(1);
    }

    /** These are the only states in which the lost promise can forbid the latest epoch. */
    @ParameterizedTest
    @EnumSource
    void no_renewal_releases_an_unknown_promise_during_a_later_election(Durability durability) throws IOException {
        Duration second = Duration.ofSeconds(1);
        ClusterSettings settings = new ClusterSettings(Duration.ofSeconds(6), second, second, durability, 1, 0);
        ClusterState renewed = afterRenewal(damage(
                FileFault.MISSING,
                ClusterStates.quorum(ClusterStates.healthy())
                        .change()
                        .settings(settings)
                        .build()));

        for (Optional<Lease> lease : List.of(renewed.lease().map(Lease::suspected), Optional.<Lease>empty())) {
            cluster.set(renewed.change().lease(lease).build());
            promise.raise(ClusterStates.EPOCH);
            assertForbidden(1, file.toString());
        }
    }

    @Test
    void a_promise_ends_when_the_raft_log_has_gone_back_and_renews_the_earlier_lease() throws IOException {
        ClusterState state = ClusterStates.healthy();
        promise.raise(state.lastEpoch().next());
        cluster.set(ClusterStates.expired());
        assertForbidden(1, "before epoch 2");
        cluster.set(state);
        assertForbidden(1, "before epoch 2");
        assertForbidden(1, "before epoch 2");

        cluster.set(afterRenewal(state));
        assertForbidden(0, "before epoch 2");
        assertAllowed(1);
        assertThat(file).hasContent("nothing before epoch 1.");
    }

    private ClusterState damage(FileFault fault, ClusterState state) throws IOException {
        promise.raise(ClusterStates.EPOCH);
        fault.applyTo(file);
        Checksums.repairIn(directory);
        open();
        cluster.set(state);
        assertForbidden(1, file.toString());
        return state;
    }

    private static ClusterState afterRenewal(ClusterState state) {
        return state.change()
                .lease(state.lease().map(lease -> lease.renewed(Optional.empty(), lease.duration())))
                .build();
    }

    private static Upstream renewed(long epoch, long renewals) {
        return new Upstream(new NodeId("node-b"), "10.0.0.2", 5432, new Epoch(epoch), false, renewals);
    }

    private void assertAllowed(long epoch) {
        assertThatCode(() -> promise.requireAllowed(upstream(epoch))).doesNotThrowAnyException();
    }

    private void assertForbidden(long epoch, String reason) {
        assertThatThrownBy(() -> promise.requireAllowed(upstream(epoch)))
                .isInstanceOf(OperationFailed.class)
                .hasMessageContaining("node-b")
                .hasMessageContaining(reason);
    }

    private static Upstream upstream(long epoch) {
        return new Upstream(new NodeId("node-b"), "10.0.0.2", 5432, new Epoch(epoch));
    }
}
