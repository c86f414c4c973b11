package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.ASYNC;
import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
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
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplacementTransitionsTest {
    private static final long NEXT_SYSTEM = 77;
    private static final ReplaceDatabase UPGRADE = replace(NODE_A, EPOCH, SYSTEM_IDENTIFIER, NEXT_SYSTEM);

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
}
