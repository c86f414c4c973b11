package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SOURCE;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.sourceServer;
import static io.quorate.consensus.model.ClusterStates.suspected;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.SourceCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SourceTransitionsTest {
    private static final WalPosition END = position("0/3000100");
    private static final ClusterCommand FORMAT = new ClusterCommand.UseFormat(SourceCommand.FORMAT);
    private static final ClusterCommand FOLLOW = new SourceCommand.Follow(EPOCH, SOURCE, false);
    private static final ClusterCommand PAUSE = new ClusterCommand.PauseCluster("ops");
    private static final ClusterCommand UPGRADE =
            new ClusterCommand.ReplaceDatabase(new DatabaseReplacement(NODE_A, EPOCH, SYSTEM_IDENTIFIER, 7, 18, "ops"));

    private final ClusterState demoting = applied(quorum(healthy()), FORMAT, FOLLOW);
    private final ClusterState demoted = applied(demoting, release(Optional.of(END)));

    @Test
    void a_new_standby_cluster_grants_no_lease_and_takes_the_identity_of_its_source() {
        ClusterState created = applied(
                ClusterState.EMPTY,
                new ClusterCommand.FoundCluster(
                        "orders", List.of(data(NODE_A)), ClusterSettings.DEFAULT, Optional.of(SOURCE)));
        refused(
                created,
                new ClusterCommand.GrantLease(NODE_A, EPOCH, new Evidence.FirstPrimary(), "rule"),
                Code.NO_LEASE);
        refused(created, promote(created, 2, true, NODE_A), Code.EVIDENCE_DOES_NOT_FIT);
        assertThat(reported(created, true, 2).systemIdentifier()).contains(SYSTEM_IDENTIFIER);
    }

    @Test
    void a_demotion_needs_the_format_and_a_cluster_that_is_not_paused() {
        refused(healthy(), FOLLOW, Code.NOT_UNDERSTOOD);
        refused(applied(healthy(), FORMAT, PAUSE), FOLLOW, Code.PAUSED);
    }

    @Test
    void a_demotion_does_not_begin_while_the_primary_is_about_to_change() {
        refused(applied(switchingOver(Switchover.Kind.SWITCHOVER), FORMAT), FOLLOW, Code.SWITCHOVER_PENDING);
        refused(applied(suspected(), FORMAT), FOLLOW, Code.LEASE_IS_DOUBTED);
    }

    @Test
    void a_demoting_cluster_accepts_a_failover_but_no_switchover_detach_or_new_database() {
        refused(demoting, begin(Switchover.Kind.SWITCHOVER), Code.NO_LEASE);
        refused(demoting, new ClusterCommand.ReleaseCluster(NODE_A, EPOCH, "ops"), Code.NO_LEASE);
        refused(demoting, UPGRADE, Code.NO_LEASE);
        applied(demoting, begin(Switchover.Kind.FAILOVER));
    }

    @Test
    void a_standby_cluster_accepts_no_failover_and_no_restore() {
        DatabaseReplacement restore = new DatabaseReplacement(NODE_B, EPOCH.next(), SYSTEM_IDENTIFIER, 7, 18, "ops");
        refused(demoted, begin(Switchover.Kind.FAILOVER), Code.NO_LEASE);
        refused(
                demoted,
                new ClusterCommand.ReplaceDatabase(restore, Optional.of(incarnation(NODE_B, 2))),
                Code.NO_LEASE);
    }

    @Test
    void a_replacement_that_preceded_the_demotion_can_be_repeated() {
        ClusterState state = applied(quorum(healthy()), FORMAT, UPGRADE, FOLLOW);
        assertThat(applied(state, UPGRADE)).isEqualTo(state);
    }

    @Test
    void a_completed_demotion_ends_a_pending_failover() {
        ClusterState state = applied(demoting, begin(Switchover.Kind.FAILOVER), release(Optional.of(END)));
        assertThat(state.switchover()).isEmpty();
        assertThat(state.lastSwitchover().orElseThrow().succeeded()).isFalse();
    }

    @Test
    void only_a_clean_shutdown_completes_a_planned_demotion() {
        assertThat(demoting.lease()).isEqualTo(healthy().lease());
        assertThat(List.of(
                        applied(demoting, release(Optional.empty())),
                        applied(demoting, new ClusterCommand.ExpireLease(EPOCH, 5)),
                        applied(demoting, PAUSE, release(Optional.of(END))),
                        applied(expired(), FORMAT, FOLLOW)))
                .allMatch(ClusterState::isDemoting);
        assertThat(demoted.isFollowing()).isTrue();
        assertThat(demoted.sync()).isEmpty();
        assertThat(checkpoint(demoted)).contains(END);
    }

    @Test
    void the_primary_keeps_running_until_a_source_host_is_on_its_current_timeline_or_writable() {
        ClusterState ready = reported(demoting, false, 2);
        ClusterState restarted = applied(
                ready,
                new ClusterCommand.ReserveTimeline(NODE_A, EPOCH, new Timeline(3)),
                new ClusterCommand.ReportPromoted(NODE_A, EPOCH, new Timeline(3), END.timeline(), END.lsn()));
        assertThat(List.of(demoting, restarted)).noneMatch(ClusterState::isDemotionReady);
        assertThat(List.of(ready, reported(restarted, false, 3), reported(restarted, true, 1)))
                .allMatch(
                        state -> state.isDemotionReady() && state.sourceServer().isEmpty());
    }

    @Test
    void a_cluster_without_a_lease_follows_a_writable_source_at_once() {
        ClusterCommand follow = new SourceCommand.Follow(EPOCH, SOURCE, true);
        assertThat(applied(expired(), FORMAT, follow).isFollowing()).isTrue();
        assertThat(applied(healthy(), FORMAT, follow).isDemoting()).isTrue();
    }

    @Test
    void a_demotion_can_be_cancelled_only_until_it_is_complete() {
        assertThat(applied(demoting, new SourceCommand.Forget(EPOCH), release(Optional.of(END)))
                        .isFollowing())
                .isFalse();
        refused(demoted, new SourceCommand.Forget(EPOCH), Code.NO_LEASE);
    }

    @Test
    void other_hosts_do_not_inherit_the_shutdown_checkpoint() {
        assertThat(checkpoint(applied(demoted, FOLLOW))).contains(END);
        assertThat(checkpoint(applied(
                        demoted,
                        new SourceCommand.Follow(EPOCH, new Source(List.of("other:5432"), false, "", ""), false))))
                .isEmpty();
    }

    @Test
    void the_shutdown_checkpoint_is_kept_until_the_source_has_a_primary() {
        assertThat(checkpoint(reported(demoted, false, 2))).contains(END);
        assertThat(checkpoint(reported(demoted, true, 3))).isEmpty();
    }

    @Test
    void a_quorum_recovery_follows_without_the_checkpoint_because_a_promotion_may_be_missing_from_the_log() {
        for (ClusterState last : List.of(demoting, demoted)) {
            ClusterState recovered = applied(
                    ClusterState.EMPTY,
                    new ClusterCommand.RecoverCluster(
                            QuorumRecovery.recovered(last, Set.of(NODE_A, NODE_C), "ops"), "ops", 4, 1234));
            assertThat(recovered.isFollowing()).isTrue();
            assertThat(checkpoint(recovered)).isEmpty();
            assertThat(applied(recovered, promote(recovered, 2, true, NODE_B)).lease())
                    .isPresent();
        }
    }

    @Test
    void a_new_timeline_of_the_source_begins_an_epoch_and_outdates_earlier_commands() {
        ClusterState state = reported(demoted, true, 4);
        assertThat(reported(state, false, 4).lastEpoch()).isEqualTo(state.lastEpoch());
        refused(reported(state, true, 5), promote(state, 4, false, NODE_A), Code.STALE_EPOCH);
        refused(
                state,
                new SourceCommand.Report(state.lastEpoch(), SYSTEM_IDENTIFIER, sourceServer(true, 3)),
                Code.TIMELINE_IN_USE);
        refused(
                state,
                new SourceCommand.Report(state.lastEpoch(), 1, sourceServer(true, 4)),
                Code.SYSTEM_IDENTIFIER_DIFFERS);
    }

    @Test
    void only_a_confirmed_promotion_skips_timelines() {
        assertThat(Stream.of(
                                promote(demoted, 3, false, NODE_A),
                                promote(demoted, 3, true, NODE_A),
                                promote(demoted, 2, true, NODE_A))
                        .map(command -> applied(demoted, command)
                                .lastTimeline()
                                .orElseThrow()
                                .timeline()
                                .number()))
                .containsExactly(3L, 103L, 202L);
    }

    @Test
    void a_promotion_needs_a_standby_cluster_that_is_not_paused() {
        refused(demoting, promote(demoting, 2, true, NODE_B), Code.LEASE_IS_HELD);
        refused(applied(demoted, PAUSE), promote(demoted, 2, true, NODE_B), Code.PAUSED);
    }

    @Test
    void a_promotion_counts_only_the_copies_of_members() {
        ClusterState state = applied(demoted, new ClusterCommand.RemoveMember(NODE_C, "ops"));
        refused(state, promote(state, 2, true, NODE_C), Code.UNKNOWN_MEMBER);
        refused(state, promote(state, 2, true, NODE_A, NODE_C), Code.UNKNOWN_MEMBER);
    }

    @Test
    void only_a_complete_copy_can_replace_the_first_lease_holder() {
        ClusterState vacant = applied(
                demoted, promote(demoted, 3, false, NODE_A, NODE_B), new ClusterCommand.ExpireLease(EPOCH.next(), 0));
        Function<NodeId, ClusterCommand> grant = node -> new ClusterCommand.GrantLease(
                node,
                vacant.lastEpoch().next(),
                new Evidence.Promises(promote(vacant, 3, false, node).copies()),
                "rule");
        refused(vacant, grant.apply(NODE_C), Code.TOO_FEW_PROMISES);
        assertThat(applied(vacant, grant.apply(NODE_B)).lease()).isPresent();
    }

    @Test
    void a_standby_cluster_keeps_its_last_data_node() {
        refused(
                applied(
                        demoted,
                        new ClusterCommand.RemoveMember(NODE_B, "ops"),
                        new ClusterCommand.RemoveMember(NODE_C, "ops")),
                new ClusterCommand.RemoveMember(NODE_A, "ops"),
                Code.QUORUM_NOT_SAFE);
    }

    @Test
    void only_a_promotion_without_a_confirmation_records_a_proof() {
        ClusterState current = applied(demoted, new ClusterCommand.UseFormat(StandbyCluster.PROOF_FORMAT));
        ClusterState proven = applied(current, promote(current, 3, false, NODE_A));
        ClusterState cancelled = applied(
                proven,
                new SourceCommand.Follow(proven.lastEpoch(), SOURCE, false),
                new SourceCommand.Forget(proven.lastEpoch()));
        assertThat(Stream.of(
                                proven,
                                cancelled,
                                SourceTransitions.demoted(proven, Optional.of(END)),
                                applied(current, promote(current, 3, true, NODE_A)),
                                applied(demoted, promote(demoted, 3, false, NODE_A)))
                        .map(state -> SourceCodec.toProto(state.standby().orElseThrow())
                                .getProvenDemotionTimeline()))
                .containsExactly(3, 3, 0, 0, 0);
    }

    private static ClusterCommand begin(Switchover.Kind kind) {
        return new ClusterCommand.BeginSwitchover(
                1, kind, kind == Switchover.Kind.FAILOVER ? Optional.empty() : Optional.of(NODE_A), NODE_B, "ops");
    }

    private static ClusterCommand release(Optional<WalPosition> end) {
        return new ClusterCommand.ReleaseLease(NODE_A, EPOCH, 5, end, Optional.empty(), "stopped");
    }

    private static Optional<WalPosition> checkpoint(ClusterState state) {
        return state.standby().orElseThrow().demotedAt();
    }

    private static ClusterState reported(ClusterState state, boolean isPrimary, long timeline) {
        return applied(
                state,
                new SourceCommand.Report(state.lastEpoch(), SYSTEM_IDENTIFIER, sourceServer(isPrimary, timeline)));
    }

    private static SourceCommand.Promote promote(
            ClusterState state, long timeline, boolean isConfirmed, NodeId... copies) {
        return new SourceCommand.Promote(
                state.lastEpoch(),
                Stream.of(copies)
                        .map(node -> new Promise(
                                node,
                                position(timeline, "0/4000000"),
                                incarnation(node),
                                state.lastEpoch().next()))
                        .toList(),
                isConfirmed,
                0,
                "ops");
    }
}
