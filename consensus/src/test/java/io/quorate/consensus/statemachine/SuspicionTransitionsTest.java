package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.bootstrapped;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.suspected;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SuspicionTransitionsTest {
    private static final DoubtLease SUSPICION = new DoubtLease(EPOCH, 5);
    private static final ClusterCommand RENEWAL =
            new ClusterCommand.RenewLease(NODE_A, EPOCH, Optional.empty(), Optional.empty());
    private static final ClusterCommand FORMAT = new ClusterCommand.UseFormat(EagerFormat.VERSION);
    private static final GrantLease GRANT = grant(promise(NODE_B, 5), promise(NODE_C, 5));

    @Test
    void the_setting_is_recorded_in_its_format_and_before_the_first_grant() {
        refused(bootstrapped(), new UseEagerFailover(), Code.NOT_UNDERSTOOD);
        refused(applied(healthy(), FORMAT), new UseEagerFailover(), Code.STALE_EPOCH);
        refused(
                ClusterState.EMPTY,
                new ClusterCommand.FoundCluster("orders", List.of(ClusterStates.data(NODE_A)), eager().settings()),
                Code.NOT_UNDERSTOOD);

        assertThat(applied(bootstrapped(), FORMAT, new UseEagerFailover()).settings())
                .isEqualTo(bootstrapped().settings().withEagerFailover(true));
        assertThat(applied(eager(), new UseEagerFailover())).isEqualTo(eager());
    }

    @Test
    void without_the_setting_suspicions_and_early_grants_are_rejected() {
        ClusterState off = applied(quorum(healthy()), FORMAT);

        refused(quorum(healthy()), SUSPICION, Code.NOT_UNDERSTOOD);
        refused(quorum(healthy()), GRANT, Code.NOT_UNDERSTOOD);
        refused(off, SUSPICION, Code.NOT_TO_BE_DOUBTED);
        refused(off, GRANT, Code.LEASE_IS_HELD);
    }

    @Test
    void a_suspicion_leaves_the_lease_with_its_holder_and_ends_with_a_renewal() {
        assertThat(applied(eager(), SUSPICION, SUSPICION)).isEqualTo(suspected());
        assertThat(applied(suspected(), RENEWAL)).isEqualTo(applied(eager(), RENEWAL));
        refused(applied(suspected(), RENEWAL), SUSPICION, Code.RENEWED_MEANWHILE);
        refused(eager(), new DoubtLease(EPOCH.next(), 5), Code.STALE_EPOCH);
    }

    @Test
    void rejects_a_suspicion_when_paused_without_standbys_with_a_long_lease_or_before_establishment() {
        ClusterCommand away =
                new ClusterCommand.RenewLeaseFor(NODE_A, EPOCH, 5, Duration.ofSeconds(30), Optional.empty());

        refused(applied(eager(), new ClusterCommand.PauseCluster("ops")), SUSPICION, Code.NOT_TO_BE_DOUBTED);
        refused(applied(eager(), recorded(Map.of(), 0, SyncSet.BLOCKED)), SUSPICION, Code.NOT_TO_BE_DOUBTED);
        refused(applied(eager(), away), new DoubtLease(EPOCH, 6), Code.NOT_TO_BE_DOUBTED);
        refused(applied(suspected(), GRANT), new DoubtLease(EPOCH.next(), 0), Code.NOT_TO_BE_DOUBTED);
    }

    @Test
    void rejects_a_pause_during_a_suspicion() {
        refused(suspected(), new ClusterCommand.PauseCluster("ops"), Code.LEASE_IS_DOUBTED);
    }

    @Test
    void enough_promises_end_the_lease_and_begin_the_next_and_the_old_holder_is_refused() {
        ClusterState state = applied(suspected(), GRANT);

        Lease lease = state.lease().orElseThrow();
        assertThat(lease.isHeldBy(NODE_B, EPOCH.next())).isTrue();
        assertThat(lease.isSuspected()).isFalse();
        assertThat(lease.predecessor().filter(Vacancy::wasSuspected).map(Vacancy::lastHolder))
                .contains(NODE_A);
        assertThat(state.sync()).isEqualTo(eager().sync());
        refused(state, RENEWAL, Code.NOT_THE_HOLDER);
        refused(state, recorded(Map.of(), 0, SyncSet.BLOCKED), Code.NOT_THE_HOLDER);
    }

    @Test
    void promises_count_only_in_the_suspicion_in_which_they_were_made() {
        ClusterState renewed = applied(suspected(), RENEWAL);
        ClusterState again = applied(renewed, new DoubtLease(EPOCH, 6));

        refused(renewed, GRANT, Code.LEASE_IS_HELD);
        refused(again, grant(promise(NODE_B, 6), promise(NODE_C, 5)), Code.RENEWED_MEANWHILE);
        refused(applied(suspected(), new ClusterCommand.ExpireLease(EPOCH, 5)), GRANT, Code.EVIDENCE_DOES_NOT_FIT);
        assertThat(applied(again, grant(promise(NODE_B, 6), promise(NODE_C, 6))).lastEpoch())
                .isEqualTo(EPOCH.next());
    }

    @Test
    void neither_the_holders_promise_nor_a_manual_failover_ends_a_suspected_lease() {
        ClusterState named = applied(
                suspected(),
                new ClusterCommand.BeginSwitchover(1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_B, "ops"));
        Evidence choice = new Evidence.OperatorChoice(1, GRANT.evidence().promises());

        refused(suspected(), grant(promise(NODE_B, 5), promise(NODE_A, 5)), Code.EVIDENCE_DOES_NOT_FIT);
        refused(named, new GrantLease(NODE_B, EPOCH.next(), choice, "ops"), Code.LEASE_IS_HELD);
    }

    @Test
    void the_sync_record_at_the_time_of_the_grant_determines_the_required_promises() {
        GrantLease byOne = grant(promise(NODE_B, 5));
        ClusterCommand narrowed = recorded(Map.of(NODE_B, incarnation(NODE_B)), 1, new SyncSet(Set.of(NODE_B), 1));
        Promise otherIncarnation =
                new Promise(NODE_C, position("0/3000000"), incarnation(NODE_C, 2), EPOCH.next(), Optional.of(5L));

        refused(suspected(), byOne, Code.TOO_FEW_PROMISES);
        refused(suspected(), grant(promise(NODE_B, 5), otherIncarnation), Code.TOO_FEW_PROMISES);
        refused(applied(suspected(), recorded(Map.of(), 0, SyncSet.BLOCKED)), GRANT, Code.TOO_FEW_PROMISES);
        assertThat(applied(suspected(), narrowed, byOne).lastEpoch()).isEqualTo(EPOCH.next());
    }

    /** An ordinary election under async needs no quorum of promises, because the lease has ended by then. */
    @Test
    void an_early_grant_needs_the_recorded_promises_even_with_async_durability() {
        ClusterState async = suspected()
                .change()
                .settings(ClusterStates.ASYNC.withEagerFailover(true))
                .build();

        refused(async, grant(promise(NODE_B, 5)), Code.TOO_FEW_PROMISES);
    }

    @Test
    void a_grantee_that_is_behind_is_refused_and_the_lease_stays() {
        Promise ahead = new Promise(NODE_C, position("0/3000100"), incarnation(NODE_C), EPOCH.next(), Optional.of(5L));

        refused(suspected(), grant(promise(NODE_B, 5), ahead), Code.BEHIND_EVIDENCE);
    }

    @Test
    void a_suspicion_that_ends_without_a_renewal_violates_an_invariant() {
        assertThat(Invariants.violations(suspected(), eager()))
                .containsExactly(
                        "a suspicion of the lease holder ended without a lease renewal, or continued after one");
    }

    private static ClusterCommand recorded(Map<NodeId, Incarnation> members, int promises, SyncSet inEffect) {
        return new ClusterCommand.RecordSync(NODE_A, EPOCH, members, promises, inEffect, 1);
    }

    private static Promise promise(NodeId node, long renewals) {
        return new Promise(node, position("0/3000000"), incarnation(node), EPOCH.next(), Optional.of(renewals));
    }

    private static GrantLease grant(Promise... promises) {
        return new GrantLease(NODE_B, EPOCH.next(), new Evidence.Promises(List.of(promises)), "doubted");
    }
}
