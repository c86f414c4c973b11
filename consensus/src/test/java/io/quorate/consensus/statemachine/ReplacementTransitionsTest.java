package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.ASYNC;
import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.released;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.ReplaceDatabase;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplacementTransitionsTest {
    private static final long NEXT_SYSTEM = 77;
    private static final ReplaceDatabase UPGRADE = replace(NODE_A, EPOCH, SYSTEM_IDENTIFIER, NEXT_SYSTEM);
    private static final ReplaceDatabase RESTORE = restore(NODE_B, EPOCH.next(), SYSTEM_IDENTIFIER);

    private static ReplaceDatabase replace(NodeId holder, Epoch epoch, long before, long after) {
        return new ReplaceDatabase(new DatabaseReplacement(holder, epoch, before, after, 18, "ops"));
    }

    private static ClusterState latest(ClusterState state) {
        return applied(state, new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION));
    }

    private static ClusterState running() {
        return latest(quorum(healthy()));
    }

    @Test
    void a_cluster_that_uses_an_earlier_format_keeps_its_database() {
        refused(quorum(healthy()).change().formatVersion(2).build(), UPGRADE, Code.NOT_UNDERSTOOD);
    }

    @Test
    void records_the_new_system_identifier_and_remembers_the_previous_one() {
        ClusterState state = applied(running(), UPGRADE);

        assertThat(state.systemIdentifier()).contains(NEXT_SYSTEM);
        assertThat(state.previousSystemIdentifiers()).containsExactly(SYSTEM_IDENTIFIER);
        assertThat(state.lastReplacement()).contains(UPGRADE.replacement());
        assertThat(applied(state, UPGRADE)).isEqualTo(state);
    }

    @Test
    void repeated_proposal_succeeds_after_the_lease_has_ended() {
        ClusterState ended = applied(running(), UPGRADE, new ClusterCommand.ExpireLease(EPOCH, 5));

        assertThat(applied(ended, UPGRADE)).isEqualTo(ended);
    }

    @Test
    void refuses_a_replacement_unless_the_established_holder_proposes_it() {
        refused(running(), replace(NODE_B, EPOCH, SYSTEM_IDENTIFIER, NEXT_SYSTEM), Code.NOT_THE_HOLDER);
        refused(running(), replace(NODE_A, EPOCH.next(), SYSTEM_IDENTIFIER, NEXT_SYSTEM), Code.STALE_EPOCH);
        refused(latest(expired()), UPGRADE, Code.NO_LEASE);
        refused(running(), replace(NODE_A, EPOCH, 5, NEXT_SYSTEM), Code.SYSTEM_IDENTIFIER_DIFFERS);
        refused(running().change().sync(Optional.empty()).build(), UPGRADE, Code.NOT_ESTABLISHED);
    }

    @Test
    void only_the_node_that_has_the_new_database_can_be_chosen() {
        for (Durability durability : List.of(Durability.QUORUM, Durability.ASYNC)) {
            ClusterState ended = applied(
                    running()
                            .change()
                            .settings(durability == Durability.ASYNC ? ASYNC : ClusterSettings.DEFAULT)
                            .build(),
                    UPGRADE,
                    new ClusterCommand.ExpireLease(EPOCH, 5));
            // A new database begins with timeline 1.
            WalPosition own =
                    new WalPosition(new Timeline(1), position("0/5000000").lsn());

            ClusterCommand again = grant(new Promise(NODE_A, own, incarnation(NODE_A), EPOCH.next()));
            assertThat(applied(ended, again).lease()).isPresent();
            if (durability == Durability.QUORUM) {
                refused(
                        ended,
                        grant(new Promise(NODE_B, position("0/3000000"), incarnation(NODE_B), EPOCH.next())),
                        Code.TOO_FEW_PROMISES);
            }
        }
    }

    private static ClusterCommand grant(Promise promise) {
        return new ClusterCommand.GrantLease(
                promise.node(), EPOCH.next(), new Evidence.Promises(List.of(promise)), "rule");
    }

    @Test
    void rollback_is_also_a_replacement() {
        ClusterState back = applied(running(), UPGRADE, replace(NODE_A, EPOCH, NEXT_SYSTEM, SYSTEM_IDENTIFIER));

        assertThat(back.systemIdentifier()).contains(SYSTEM_IDENTIFIER);
        assertThat(back.previousSystemIdentifiers()).containsExactly(NEXT_SYSTEM);
    }

    private static ReplaceDatabase restore(NodeId node, Epoch epoch, long before) {
        return new ReplaceDatabase(
                new DatabaseReplacement(node, epoch, before, NEXT_SYSTEM, 18, "ops"),
                Optional.of(incarnation(node, 2)));
    }

    @Test
    void a_restore_without_a_primary_grants_the_next_lease_and_keeps_the_rest_of_the_cluster() {
        ClusterState before = latest(quorum(expired()));
        ClusterState state = applied(before, RESTORE);

        assertThat(state.lease().orElseThrow().isHeldBy(NODE_B, EPOCH.next())).isTrue();
        assertThat(state.established()).isEmpty();
        assertThat(state.systemIdentifier()).contains(NEXT_SYSTEM);
        assertThat(state.previousSystemIdentifiers()).containsExactly(SYSTEM_IDENTIFIER);
        assertThat(state.isReliedOn(NODE_A)).isFalse();
        assertThat(state.members()).isEqualTo(before.members());
        assertThat(state.settings()).isEqualTo(before.settings());
        assertThat(state.history()).isEqualTo(before.history());
        assertThat(applied(state, RESTORE)).isEqualTo(state);
    }

    @Test
    void a_restore_without_a_primary_is_refused_whenever_a_node_might_write() {
        ClusterState vacant = latest(quorum(expired()));

        refused(running(), RESTORE, Code.LEASE_IS_HELD);
        refused(latest(ClusterStates.suspected()), RESTORE, Code.LEASE_IS_HELD);
        refused(vacant, restore(NODE_B, EPOCH, SYSTEM_IDENTIFIER), Code.STALE_EPOCH);
        refused(vacant, restore(NODE_B, EPOCH.next(), 5), Code.SYSTEM_IDENTIFIER_DIFFERS);
        refused(vacant, restore(ClusterStates.WITNESS, EPOCH.next(), SYSTEM_IDENTIFIER), Code.UNKNOWN_MEMBER);
        refused(applied(vacant, new ClusterCommand.PauseCluster("ops")), RESTORE, Code.PAUSED);
        refused(vacant.change().formatVersion(7).build(), RESTORE, Code.NOT_UNDERSTOOD);
    }

    @Test
    void a_restore_without_a_primary_is_refused_while_a_failover_is_pending() {
        ClusterState pending = applied(
                latest(quorum(expired())),
                new ClusterCommand.BeginSwitchover(1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_C, "ops"));

        refused(pending, RESTORE, Code.SWITCHOVER_PENDING);
    }

    @Test
    void after_a_quorum_recovery_only_the_surviving_holder_may_restore() {
        Member moved = ClusterStates.data(NODE_C).movedTo("other:1", "other:2", "other:3");
        ClusterState recovered = latest(applied(
                ClusterState.EMPTY,
                new ClusterCommand.RecoverCluster(
                        QuorumRecovery.recovered(running(), Set.of(), Map.of(NODE_C, moved), "ops"), "ops", 4, 1234)));
        Epoch next = recovered.lastEpoch().next();

        refused(recovered, restore(NODE_B, next, SYSTEM_IDENTIFIER), Code.TOO_FEW_PROMISES);
        assertThat(applied(recovered, restore(NODE_A, next, SYSTEM_IDENTIFIER)).isSyncRecordLost())
                .isFalse();
    }

    @Test
    void if_the_lease_of_a_restore_ends_only_the_restored_data_can_be_elected() {
        Epoch epoch = EPOCH.next().next();
        ClusterState ended =
                applied(latest(quorum(released())), RESTORE, new ClusterCommand.ExpireLease(EPOCH.next(), 0));
        WalPosition old = position("0/9000000");
        Promise former = new Promise(NODE_A, old, incarnation(NODE_A), epoch);
        Promise standby = new Promise(NODE_C, old, incarnation(NODE_C), epoch);
        Promise replaced = new Promise(NODE_B, old, incarnation(NODE_B), epoch);
        Promise restored = new Promise(NODE_B, position(1, "0/1000000"), incarnation(NODE_B, 2), epoch);

        for (NodeId node : List.of(NODE_A, NODE_B, NODE_C)) {
            refused(
                    ended,
                    new ClusterCommand.GrantLease(
                            node, epoch, new Evidence.Promises(List.of(former, standby, replaced)), "rule"),
                    Code.TOO_FEW_PROMISES);
        }
        assertThat(applied(
                                ended,
                                new ClusterCommand.GrantLease(
                                        NODE_B, epoch, new Evidence.Promises(List.of(restored)), "rule"))
                        .lease())
                .isPresent();
    }
}
