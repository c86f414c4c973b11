package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.paused;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.resuming;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.FinishClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Switchover;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DetachTransitionsTest {
    private static final ReleaseCluster RELEASE = new ReleaseCluster(NODE_A, EPOCH, "ops");
    private static final CancelClusterRelease CANCEL = new CancelClusterRelease("ops");
    private static final FinishClusterRelease FINISH =
            new FinishClusterRelease(NODE_A, EPOCH, Optional.of(position("0/4000000")));

    @Test
    void cluster_with_an_earlier_format_cannot_be_detached() {
        ClusterState earlier = quorum(healthy()).change().formatVersion(2).build();

        List.of(RELEASE, CANCEL, FINISH).forEach(command -> refused(earlier, command, Code.NOT_UNDERSTOOD));
    }

    @Test
    void detach_records_the_operator_and_the_node() {
        ClusterState state = applied(running(), RELEASE);

        assertThat(state.release()).contains(new ClusterRelease(NODE_A, EPOCH, "ops", false));
        assertThat(state.isDetached()).isFalse();
        assertThat(applied(state, RELEASE)).isEqualTo(state);
        refused(state, new ReleaseCluster(NODE_A, EPOCH, "another operator"), Code.RELEASED);
    }

    @Test
    void only_an_established_primary_can_be_detached() {
        refused(running(), new ReleaseCluster(NODE_B, EPOCH, "ops"), Code.NOT_THE_HOLDER);
        refused(running(), new ReleaseCluster(NODE_A, EPOCH.next(), "ops"), Code.STALE_EPOCH);
        refused(latest(expired()), RELEASE, Code.NO_LEASE);
        refused(running().change().sync(Optional.empty()).build(), RELEASE, Code.NOT_ESTABLISHED);
        refused(latest(paused()), RELEASE, Code.PAUSED);
        refused(latest(resuming()), RELEASE, Code.PAUSED);
        refused(latest(switchingOver(Switchover.Kind.SWITCHOVER)), RELEASE, Code.SWITCHOVER_PENDING);
    }

    @Test
    void refuses_lease_and_configuration_changes_once_a_detach_has_begun() {
        ClusterState state = applied(running(), RELEASE);

        List.of(
                        "expire",
                        "release",
                        "begin-switchover",
                        "begin-failover",
                        "pause",
                        "add",
                        "remove",
                        "change-member",
                        "change-settings")
                .forEach(name -> refused(state, sample(name), Code.RELEASED));
    }

    @Test
    void holder_keeps_renewing_until_its_server_is_down() {
        ClusterState state = applied(running(), RELEASE, sample("renew-before-promotion"));

        assertThat(state.lease().orElseThrow().renewals())
                .isEqualTo(running().lease().orElseThrow().renewals() + 1);
    }

    @Test
    void cancelled_detach_restores_the_previous_state() {
        assertThat(applied(running(), RELEASE, CANCEL)).isEqualTo(running());
        refused(running(), CANCEL, Code.NOT_RELEASED);
    }

    /**
     * The holder proposes the last step before it removes the fence, so the step must be refused after a cancellation.
     */
    @Test
    void cancelled_detach_cannot_be_finished() {
        refused(applied(running(), RELEASE, CANCEL), FINISH, Code.NOT_RELEASED);
    }

    @Test
    void only_the_detaching_node_finishes_the_detach() {
        ClusterState state = applied(running(), RELEASE);

        refused(state, new FinishClusterRelease(NODE_B, EPOCH, Optional.empty()), Code.NOT_RELEASED);
        refused(state, new FinishClusterRelease(NODE_A, EPOCH.next(), Optional.empty()), Code.NOT_RELEASED);
    }

    @Test
    void lease_is_never_granted_after_a_detach() {
        ClusterState state = applied(running(), RELEASE, FINISH);

        assertThat(state.isDetached()).isTrue();
        assertThat(state.lease()).isEmpty();
        assertThat(state.vacancy().orElseThrow().position()).contains(position("0/4000000"));
        assertThat(applied(state, FINISH)).isEqualTo(state);
        refused(state, CANCEL, Code.RELEASED);
        refused(state, RELEASE, Code.RELEASED);
        refused(state, sample("renew-before-promotion"), Code.NO_LEASE);
        for (Evidence evidence : CommandSamples.evidence().values()) {
            refused(state, new ClusterCommand.GrantLease(NODE_B, EPOCH.next(), evidence, "rule"), Code.RELEASED);
        }
    }

    @Test
    void quorum_recovery_refuses_a_detached_cluster() {
        for (ClusterState state : List.of(applied(running(), RELEASE), applied(running(), RELEASE, FINISH))) {
            assertThatThrownBy(() -> QuorumRecovery.recovered(state, Set.of(NODE_A, NODE_C), "ops"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("the data of " + NODE_A);
        }
    }

    @Test
    void invariants_detect_a_cluster_that_continues_after_a_detach() {
        ClusterState ended = applied(running(), RELEASE, FINISH);

        assertThat(Invariants.violations(ended, running()))
                .contains("the cluster state changed after the cluster was detached");
        assertThat(Invariants.violations(
                        running(), running().change().release(ended.release()).build()))
                .anyMatch(sentence -> sentence.contains("the lease holder is " + NODE_A));
    }

    private static ClusterState running() {
        return latest(quorum(healthy()));
    }

    private static ClusterState latest(ClusterState state) {
        return state.change().formatVersion(ClusterState.FORMAT_VERSION).build();
    }

    private static ClusterCommand sample(String name) {
        return Objects.requireNonNull(CommandSamples.all().get(name));
    }
}
