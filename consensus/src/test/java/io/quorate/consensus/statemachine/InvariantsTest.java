package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.FORK;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SOURCE;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.bootstrapped;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.inMaintenance;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.paused;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.resuming;
import static io.quorate.consensus.model.ClusterStates.suspected;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.model.ClusterStates.vacant;
import static io.quorate.consensus.model.ClusterStates.witness;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.Observe;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InvariantsTest {
    private static final Epoch NEXT = EPOCH.next();

    private static Lease lease(NodeId holder, Epoch epoch, int seconds, long renewals) {
        return new Lease(holder, epoch, Duration.ofSeconds(seconds), renewals, "first primary", Optional.empty(), 0);
    }

    private static Promotion promotion(Epoch epoch, int number, NodeId holder, long timeline, long parent) {
        return new Promotion(epoch, number, holder, new Timeline(timeline), new Timeline(parent), FORK, "rule C7", 0);
    }

    private static void assertViolation(ClusterState before, StateBuilder after, String sentence) {
        assertThat(Invariants.violations(before, after.build()))
                .anySatisfy(each -> assertThat(each).contains(sentence));
    }

    private static void assertNoViolation(ClusterState before, StateBuilder after) {
        assertThat(Invariants.violations(before, after.build())).isEmpty();
    }

    /**
     * Returns a state with the history of {@link io.quorate.consensus.model.ClusterStates#healthy} and one additional
     * promotion.
     */
    private static StateBuilder with(Promotion promotion) {
        List<Promotion> history = new ArrayList<>(healthy().history());
        history.add(promotion);
        return healthy()
                .change()
                .history(history)
                .lastTimeline(Optional.of(new ReservedTimeline(promotion.epoch(), promotion.timeline())));
    }

    @Test
    void a_state_that_does_not_change_breaks_nothing() {
        for (ClusterState state :
                List.of(ClusterState.EMPTY, bootstrapped(), healthy(), expired(), paused(), resuming())) {
            assertThat(Invariants.violations(state, state)).isEmpty();
        }
    }

    @Test
    void epochs_grow_by_one() {
        assertViolation(healthy(), healthy().change().lastEpoch(Epoch.NONE), "the epoch changed from 1 to 0");
        assertViolation(healthy(), healthy().change().lastEpoch(NEXT.next()), "the epoch changed from 1 to 3");
        assertViolation(expired(), expired().change().lastEpoch(NEXT), "without a lease holder");
    }

    @Test
    void an_epoch_is_granted_neither_over_a_live_lease_nor_in_a_pause() {
        Optional<Lease> next = Optional.of(lease(NODE_B, NEXT, 6, 0));
        assertViolation(healthy(), healthy().change().lastEpoch(NEXT).lease(next), "previous lease was still held");
        ClusterState pausedVacancy = expired()
                .change()
                .pause(new PauseState(PauseState.Kind.PAUSED, 0, "ops"))
                .build();
        assertViolation(
                pausedVacancy,
                pausedVacancy.change().lastEpoch(NEXT).lease(next),
                "granted while the cluster was paused");
    }

    @Test
    void an_epoch_has_one_holder_and_an_ended_lease_stays_ended() {
        assertViolation(
                healthy(), healthy().change().lease(Optional.of(lease(NODE_B, EPOCH, 6, 5))), "two lease holders");
        assertViolation(expired(), expired().change().lease(healthy().lease()), "is held again");
    }

    @Test
    void the_holder_is_a_data_member_in_the_last_epoch() {
        ClusterState state = bootstrapped()
                .change()
                .members(List.of(data(NODE_A), witness(WITNESS)))
                .build();
        assertViolation(
                state,
                state.change().lastEpoch(EPOCH).lease(Optional.of(lease(WITNESS, EPOCH, 6, 0))),
                "not a data member");
        assertViolation(
                healthy(), healthy().change().lease(Optional.of(lease(NODE_A, NEXT, 6, 5))), "the last epoch is 1");
    }

    @Test
    void renewals_and_durations_do_not_shrink_within_an_epoch() {
        assertViolation(healthy(), healthy().change().lease(Optional.of(lease(NODE_A, EPOCH, 6, 4))), "from 5 to 4");
        assertViolation(healthy(), healthy().change().lease(Optional.of(lease(NODE_A, EPOCH, 6, 7))), "from 5 to 7");
        assertViolation(healthy(), healthy().change().lease(Optional.of(lease(NODE_A, EPOCH, 5, 6))), "shortened");
    }

    @Test
    void a_current_lease_and_an_ended_lease_record_exclude_each_other() {
        assertViolation(healthy(), healthy().change().vacancy(expired().vacancy()), "must exist exactly when");
        assertViolation(healthy(), healthy().change().lease(Optional.empty()), "must exist exactly when");
        assertViolation(
                bootstrapped(), bootstrapped().change().vacancy(expired().vacancy()), "must exist exactly when");
    }

    @Test
    void the_cluster_name_members_and_system_identifier_cannot_change_arbitrarily() {
        assertViolation(healthy(), healthy().change().cluster("invoices"), "name has changed");
        assertViolation(healthy(), healthy().change().members(List.of(data(NODE_A))), "members have changed");
        assertViolation(
                healthy(), healthy().change().systemIdentifier(Optional.of(1L)), "system identifier has changed");
        assertViolation(
                healthy(), healthy().change().systemIdentifier(Optional.empty()), "system identifier has changed");
    }

    @Test
    void timelines_strictly_grow() {
        assertViolation(healthy(), healthy().change().lastTimeline(Optional.empty()), "last reserved timeline");
        assertViolation(
                healthy(),
                healthy().change().lastTimeline(Optional.of(new ReservedTimeline(EPOCH, new Timeline(1)))),
                "last reserved timeline");
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_A, 2, 1)), "timeline 2 comes after timeline 2");
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_A, 3, 3)), "not newer than its parent");
    }

    @Test
    void a_promotion_belongs_to_the_live_lease_and_is_counted() {
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_B, 3, 2)), "without holding its lease");
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_B, 3, 2)), "promotions of both node-a and node-b");
        assertViolation(healthy(), with(promotion(EPOCH, 3, NODE_A, 3, 2)), "not numbered consecutively");
        assertViolation(healthy(), with(promotion(NEXT, 2, NODE_B, 3, 2)), "has number 2");
        assertViolation(healthy(), with(promotion(Epoch.NONE, 1, NODE_A, 3, 2)), "follows one of epoch 1");
        StateBuilder notReserved =
                with(promotion(EPOCH, 2, NODE_A, 3, 2)).lastTimeline(healthy().lastTimeline());
        assertViolation(healthy(), notReserved, "was not reserved");
    }

    @Test
    void the_history_is_only_added_to_and_bounded() {
        assertViolation(healthy(), healthy().change().history(List.of()), "history were changed");
        assertViolation(
                healthy(),
                healthy().change().history(List.of(promotion(EPOCH, 1, NODE_A, TIMELINE.number(), 1))),
                "history were changed");
        List<Promotion> long1001 = new ArrayList<>();
        for (int i = 0; i <= ClusterState.MAX_HISTORY; i++) {
            long1001.add(promotion(EPOCH, i + 1, NODE_A, i + 2L, i + 1L));
        }
        assertViolation(healthy(), healthy().change().history(long1001), "too many entries: 1001");
    }

    @Test
    void resumes_and_switchovers_are_counted_upwards() {
        assertViolation(resuming(), resuming().change().pause(PauseState.NOT_PAUSED), "resume number");
        ClusterState switching = switchingOver(Switchover.Kind.SWITCHOVER);
        assertViolation(switching, switching.change().lastSwitchoverId(0), "switchover ID has decreased");
        assertViolation(switching, switching.change().lastSwitchoverId(2), "does not have the latest ID");
        assertViolation(switching, switching.change().pause(paused().pause()), "pending while the cluster is paused");
        assertViolation(expired(), expired().change().pause(resuming().pause()), "there is no lease holder");
    }

    @Test
    void a_paused_lease_ends_only_by_a_release() {
        assertViolation(paused(), expired().change().pause(paused().pause()), "neither released nor declared down");
    }

    @Test
    void no_lease_is_granted_before_the_cluster_is_created() {
        assertViolation(
                ClusterState.EMPTY, ClusterState.EMPTY.change().lastEpoch(EPOCH), "before the cluster was created");
    }

    @Test
    void a_lease_has_a_positive_duration_and_a_holder_that_is_not_in_maintenance() {
        assertViolation(expired(), granted(lease(NODE_B, NEXT, 0, 0)), "duration is not positive");
        assertViolation(expired(), granted(lease(NODE_B, NEXT, 6, -1)), "negative renewal count");
        assertViolation(
                healthy(),
                healthy().change().members(List.of(inMaintenance(NODE_A), data(NODE_B), data(NODE_C))),
                "is in maintenance mode");
    }

    private static StateBuilder granted(Lease lease) {
        return expired().change().lastEpoch(NEXT).lease(Optional.of(lease)).vacancy(Optional.empty());
    }

    @Test
    void only_a_renewal_shortens_an_extended_lease() {
        ClusterState extended = healthy()
                .change()
                .formatVersion(ClusterCommand.RENEWAL_FORMAT)
                .lease(Optional.of(lease(NODE_A, EPOCH, 30, 5)))
                .build();
        assertViolation(extended, extended.change().lease(Optional.of(lease(NODE_A, EPOCH, 6, 5))), "shortened");
        assertNoViolation(extended, extended.change().lease(Optional.of(lease(NODE_A, EPOCH, 6, 6))));
    }

    @Test
    void a_lease_keeps_the_record_of_its_predecessor() {
        ClusterState elected = Applying.applied(expired(), GrantTransitionsTest.grantToB(position("0/3000000")));
        assertViolation(
                elected,
                elected.change().lease(elected.lease().map(Lease::withoutPositions)),
                "predecessor of the lease changed");
    }

    @Test
    void the_record_of_an_ended_lease_has_the_last_epoch_and_the_position_that_it_calls_final() {
        Vacancy older =
                new Vacancy(Epoch.NONE, NODE_A, false, Optional.empty(), false, "", Optional.empty(), Optional.empty());
        Vacancy withoutPosition =
                new Vacancy(EPOCH, NODE_A, true, Optional.empty(), true, "", Optional.empty(), Optional.empty());
        assertViolation(healthy(), vacant(older).change(), "the previous lease has epoch 0");
        assertViolation(healthy(), vacant(withoutPosition).change(), "marked as final but is missing");
    }

    @Test
    void a_holder_is_suspected_only_while_eager_failover_is_safe() {
        String unsafe = "is suspected although";
        assertViolation(eager(), suspected().change().settings(ClusterSettings.DEFAULT), unsafe);
        assertViolation(eager(), suspected().change().sync(Optional.empty()), unsafe);
        assertViolation(eager(), suspected().change().pause(paused().pause()), unsafe);
        assertViolation(
                eager(), suspected().change().policies(pendingPolicy(eager())), "during a change of the policy");
        assertViolation(healthy(), eager().change().formatVersion(EagerFormat.VERSION - 1), "does not support it");
    }

    @Test
    void only_the_desired_policy_becomes_active_and_only_in_an_established_epoch() {
        PolicyLog pending = pendingPolicy(healthy());
        PolicyLog active = new PolicyLog(pending.versions(), Optional.empty(), List.of());
        ClusterState vacant = expired().change().policies(pending).build();
        assertViolation(healthy(), healthy().change().policies(active), "a policy became active");
        assertViolation(vacant, vacant.change().policies(active), "a policy became active");
        assertViolation(vacant, vacant.change().settings(ClusterSettings.DEFAULT), "differ from the last version");
    }

    private static PolicyLog pendingPolicy(ClusterState state) {
        PolicyVersion active = state.desiredPolicy();
        PolicyVersion desired = new PolicyVersion(1, state.settings(), "ops", 0);
        return new PolicyLog(List.of(active, desired), Optional.of(active), List.of());
    }

    @Test
    void only_the_promoted_holder_changes_the_sync_record_and_never_removes_it() {
        Optional<SyncReplication> next = healthy().sync().map(sync -> sync.changed(Map.of(), 0));
        ClusterState notPromoted = healthy().change().history(List.of()).build();
        assertViolation(healthy(), healthy().change().sync(Optional.empty()), "was removed");
        assertViolation(expired(), expired().change().sync(next), "other than the promoted lease holder");
        assertViolation(notPromoted, notPromoted.change().sync(next), "other than the promoted lease holder");
    }

    @Test
    void the_sync_record_is_replaced_only_by_its_next_revision_or_in_a_later_epoch() {
        for (SyncReplication next : List.of(
                new SyncReplication(EPOCH, NODE_A, incarnation(NODE_A), Map.of(), 0, 1),
                new SyncReplication(EPOCH, NODE_A, incarnation(NODE_A), Map.of(), 0, 3),
                new SyncReplication(EPOCH, NODE_A, incarnation(NODE_A, 2), Map.of(), 0, 2),
                new SyncReplication(EPOCH, NODE_B, incarnation(NODE_A), Map.of(), 0, 2),
                new SyncReplication(Epoch.NONE, NODE_A, incarnation(NODE_A), Map.of(), 0, 2))) {
            assertViolation(quorum(healthy()), quorum(healthy()).change().sync(Optional.of(next)), "out of order");
        }
    }

    @Test
    void the_sync_record_names_only_data_members() {
        assertViolation(
                healthy(),
                healthy()
                        .change()
                        .sync(healthy().sync().map(sync -> sync.changed(Map.of(WITNESS, incarnation(WITNESS)), 1))),
                "node-w is in the synchronous replication record but is not a data member");
        ClusterState vacant = quorum(expired());
        assertViolation(vacant, vacant.change().members(List.of(data(NODE_A), data(NODE_B))), "removed member node-c");
        assertViolation(vacant, vacant.change().members(List.of(data(NODE_B), data(NODE_C))), "removed member node-a");
    }

    @Test
    void a_new_member_has_the_next_raft_incarnation() {
        List<Member> members = List.of(data(NODE_A), data(NODE_B), data(NODE_C), witness(WITNESS));
        assertViolation(healthy(), healthy().change().members(members), "unique Raft incarnation");
        assertViolation(
                healthy(), healthy().change().members(members).lastRaftIncarnation(2), "unique Raft incarnation");
    }

    @Test
    void a_standby_cluster_has_no_lease_and_no_sync_record() {
        Optional<StandbyCluster> following =
                Optional.of(new StandbyCluster(StandbyCluster.Phase.FOLLOWING, SOURCE, EPOCH));
        assertViolation(
                healthy(), healthy().change().standby(following).sync(Optional.empty()), "a standby cluster has");
        assertViolation(expired(), expired().change().standby(following), "a standby cluster has");
    }

    @Test
    void the_node_that_is_being_detached_keeps_its_lease_in_a_running_cluster() {
        assertViolation(
                healthy(),
                healthy().change().release(Optional.of(new ClusterRelease(NODE_B, EPOCH, "ops", false))),
                "with the data of node-b, but the lease holder is node-a");
        assertViolation(
                paused(),
                paused().change().release(Optional.of(new ClusterRelease(NODE_A, EPOCH, "ops", false))),
                "being detached is paused");
    }

    @Test
    void the_system_identifier_changes_only_as_the_holder_has_recorded() {
        assertViolation(healthy(), replaced(healthy(), NODE_B, EPOCH), "system identifier has changed");
        assertViolation(
                healthy(),
                replaced(healthy(), NODE_A, EPOCH).systemIdentifier(Optional.of(8L)),
                "system identifier has changed");
    }

    @Test
    void no_election_counts_on_a_replaced_database() {
        String stillRelies = "still relies on the replaced database";
        ClusterState before = quorum(healthy());
        assertNoViolation(healthy(), replaced(healthy(), NODE_A, EPOCH));
        assertViolation(before, replaced(before, NODE_A, EPOCH), stillRelies);
        assertViolation(
                healthy(), replaced(healthy(), NODE_A, EPOCH).lease(healthy().lease()), stillRelies);
        assertViolation(
                expired(), replaced(granted(lease(NODE_A, NEXT, 6, 0)).build(), NODE_A, NEXT), "recorded other data");
    }

    private static StateBuilder replaced(ClusterState state, NodeId holder, Epoch epoch) {
        return state.change()
                .systemIdentifier(Optional.of(7L))
                .replacements(List.of(new DatabaseReplacement(holder, epoch, SYSTEM_IDENTIFIER, 7, 18, "ops")))
                .lease(state.lease().map(Lease::withoutPositions));
    }

    @Test
    void a_timeline_is_reserved_only_in_an_epoch_that_was_granted() {
        assertViolation(
                healthy(),
                healthy().change().lastTimeline(Optional.of(new ReservedTimeline(NEXT, new Timeline(3)))),
                "an epoch that was not granted");
    }

    @Test
    void the_format_version_does_not_decrease() {
        assertViolation(healthy().change().formatVersion(2).build(), healthy().change(), "format version decreased");
    }

    @Test
    void the_first_state_after_a_quorum_recovery_is_checked_too() {
        ClusterState recovered = QuorumRecovery.recovered(healthy(), Set.of(NODE_A, NODE_C), "ops");
        List<Promotion> unordered = List.of(promotion(EPOCH, 1, NODE_A, 3, 1), promotion(EPOCH, 2, NODE_A, 2, 1));
        assertViolation(ClusterState.EMPTY, recovered.change().vacancy(Optional.empty()), "must exist exactly when");
        assertViolation(ClusterState.EMPTY, recovered.change().history(unordered), "comes after timeline 3");
        assertViolation(ClusterState.EMPTY, recovered.change().sync(healthy().sync()), "would not need all survivors");
    }

    @Test
    void a_violated_invariant_is_returned_as_a_value_and_the_state_is_unchanged() {
        ClusterState invalid = healthy().change().vacancy(expired().vacancy()).build();
        Transition transition = ClusterStateMachine.apply(invalid, new Observe());
        assertThat(transition.breaksInvariant()).isTrue();
        assertThat(transition.isApplied()).isFalse();
        assertThat(transition.state()).isSameAs(invalid);
        assertThat(transition.rejection().orElseThrow().code()).isEqualTo(Code.INVARIANT_BROKEN);
        assertThat(transition.rejection().orElseThrow().detail()).contains("must exist exactly when");
    }

    @Test
    void an_error_while_applying_is_returned_as_a_value() {
        ClusterState last =
                expired().change().lastEpoch(new Epoch(Long.MAX_VALUE)).build();
        Transition transition = ClusterStateMachine.apply(last, new Observe());
        assertThat(transition.breaksInvariant()).isTrue();
        assertThat(transition.state()).isSameAs(last);
    }
}
