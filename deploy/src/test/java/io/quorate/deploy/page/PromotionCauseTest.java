package io.quorate.deploy.page;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.core.decision.ClusterAction;
import io.quorate.agent.core.decision.ClusterRules;
import io.quorate.agent.core.events.LostWalEvents;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.postgres.format.RestoreMark;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.output.Style;
import io.quorate.client.status.HistoryText;
import io.quorate.client.status.StatusTable;
import io.quorate.common.EventCode;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.ReplaceDatabase;
import io.quorate.consensus.command.ClusterCommand.ReportPromoted;
import io.quorate.consensus.command.ClusterCommand.ReserveTimeline;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.NodeState;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Follows the cause of a promotion from the coordinator's rules through the state machine and the API to the output of
 * {@code clusterctl} and the web page. The test supplies no reason text of its own. Durability is {@code quorum}
 * unless a test changes it.
 */
class PromotionCauseTest {
    private static final String NO_LOSS = "no confirmed commit was lost";
    private static final WalPosition END_OF_WAL = ClusterStates.position("0/3000100");
    private static final Duration LONG_AGO = Duration.ofMinutes(1);

    private final FakeCluster cluster = new FakeCluster("orders");

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_forced_failover_is_never_reported_as_lossless() throws IOException {
        losePrimary(ClusterStates.expired());
        apply(new BeginSwitchover(1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_B, "alice"));
        electAndPromote();

        assertReported("forced_failover", "not_known");
    }

    @Test
    void an_automatic_failover_loses_no_acknowledged_write() throws IOException {
        losePrimary(ClusterStates.expired());
        electAndPromote();

        assertReported("lease_expired", "nothing");
    }

    @Test
    void a_switchover_loses_no_acknowledged_write() throws IOException {
        losePrimary(ClusterStates.released());
        electAndPromote();

        assertReported("switchover", "nothing");
    }

    @Test
    void a_release_without_a_final_position_has_an_unknown_loss_under_async() throws IOException {
        losePrimary(ClusterStates.healthy());
        cluster.change(state -> ClusterStates.healthy());
        apply(new ReleaseLease(NODE_A, ClusterStates.EPOCH, 5, Optional.empty(), Optional.empty(), "it crashed"));
        electAndPromote();

        assertReported("lease_released", "not_known");
    }

    @Test
    void the_promotion_after_a_restore_is_never_reported_as_lossless() {
        cluster.change(state -> ClusterStates.quorum(ClusterStates.healthy())
                .change()
                .formatVersion(4)
                .build());
        long system = cluster.view().state().systemIdentifier().orElseThrow();
        apply(new ReplaceDatabase(
                new DatabaseReplacement(NODE_A, ClusterStates.EPOCH, system, system + 1, 17, "alice")));
        promote(NODE_A, ClusterStates.EPOCH);

        assertThat(HistoryText.table(cluster.history(), Style.PLAIN, TimeOfDay.clock(false)))
                .contains("unknown  -          -     restarted in place\n");
    }

    @Test
    void a_restore_is_named_and_the_restarts_around_it_lose_nothing() {
        cluster.change(state -> ClusterStates.quorum(ClusterStates.healthy())
                .change()
                .formatVersion(ClusterState.FORMAT_VERSION)
                .build());
        long original = cluster.view().state().systemIdentifier().orElseThrow();
        long restored = RestoreMark.systemIdentifier(Instant.parse("2027-01-04T10:00:00.999999Z"), 77);
        restart(3);
        apply(new ReplaceDatabase(new DatabaseReplacement(NODE_A, ClusterStates.EPOCH, original, restored, 17, "al")));
        restart(4);
        restart(5);
        apply(new ReplaceDatabase(new DatabaseReplacement(NODE_A, ClusterStates.EPOCH, restored, 4242, 18, "bo")));
        restart(6);
        apply(new ReplaceDatabase(new DatabaseReplacement(NODE_A, ClusterStates.EPOCH, 4242, restored, 17, "cy")));
        restart(7);

        assertThat(HistoryText.table(cluster.history(), Style.PLAIN, TimeOfDay.clock(false))
                        .lines()
                        .skip(2)
                        .takeWhile(line -> !line.isEmpty()))
                .map(line -> line.replaceFirst(".*/\\w+ +", "").replaceAll(" +", " "))
                .containsExactly(
                        "none - - restarted in place",
                        "unknown - - restore by al",
                        "none - - restarted in place",
                        "none - - upgrade to PostgreSQL 18 by bo",
                        "unknown - - return to retained data by cy");
        assertThat(cluster.history().getReasonCodes(2)).isEqualTo("restore");
    }

    @Test
    void a_promotion_has_a_time_for_as_long_as_its_event_is_kept() {
        cluster.change(state -> ClusterStates.quorum(ClusterStates.healthy()));
        restart(3);
        record(EventCode.PROMOTED, 1000);
        assertThat(cluster.history().getPromotedAtMsList())
                .as("with one event for two promotions")
                .containsExactly(0L, 0L);

        record(EventCode.PROMOTED, 2000);
        assertThat(cluster.history().getPromotedAtMsList()).containsExactly(1000L, 2000L);
        assertThat(HistoryText.json(cluster.history(), TimeOfDay.clock(true))).contains("1970-01-01T00:00:02Z");

        while (cluster.view().state().decisions().firstNumber() == 1) {
            record(EventCode.FENCED, 3000);
        }
        assertThat(cluster.history().getPromotedAtMsList()).containsExactly(0L, 2000L);
    }

    private void record(EventCode code, long timeMs) {
        var event = new LoggedDecision(NODE_A, ClusterStates.EPOCH, "", "x", List.of(code.asFact()), "", timeMs);
        cluster.change(state ->
                state.change().decisions(state.decisions().with(List.of(event))).build());
    }

    private void restart(int number) {
        Timeline timeline = new Timeline(number);
        apply(new ReserveTimeline(NODE_A, ClusterStates.EPOCH, timeline));
        apply(new ReportPromoted(NODE_A, ClusterStates.EPOCH, timeline, new Timeline(number - 1), END_OF_WAL.lsn()));
    }

    @Test
    void a_restart_is_not_reported_as_lossless_after_a_standby_has_kept_the_lost_wal() {
        cluster.change(state -> ClusterStates.quorum(ClusterStates.healthy()));
        promote(NODE_A, ClusterStates.EPOCH);
        assertThat(HistoryText.table(cluster.history(), Style.PLAIN, TimeOfDay.clock(false)))
                .contains("none  -          -     restarted in place\n");

        List<LoggedDecision> noted = new ArrayList<>();
        LostWalEvents events = new LostWalEvents(
                note -> noted.add(new LoggedDecision(NODE_B, note.epoch(), "", note.what(), note.facts(), "", 0)));
        cluster.change(state -> {
            Optional<Timeline> refused = state.walHistory().newest();
            events.update(state, refused);
            events.update(state, refused);
            ClusterState recorded =
                    state.change().decisions(state.decisions().with(noted)).build();
            events.update(recorded, refused);
            assertThat(noted).hasSize(1);
            events.update(state, refused);
            assertThat(noted).as("after the event log has dropped the event").hasSize(2);
            return recorded;
        });
        assertThat(HistoryText.table(cluster.history(), Style.PLAIN, TimeOfDay.clock(false)))
                .contains("unknown  -          -     restarted in place\n");
    }

    @Test
    void a_code_of_a_later_version_is_never_reported_as_lossless() {
        losePrimary(ClusterStates.expired());
        electAndPromote();
        ClusterHistory history = cluster.history().toBuilder()
                .setReasonCodes(1, "scheduled_rotation")
                .build();

        assertThat(watch(history)).contains("epochs:").doesNotContain(NO_LOSS);
    }

    private void assertReported(String code, String loss) throws IOException {
        ClusterHistory current = cluster.history();
        ClusterHistory fromOlderAgent = current.toBuilder().clearReasonCodes().build();
        assertThat(current.getReasonCodes(1)).isEqualTo(code);
        for (ClusterHistory history : List.of(current, fromOlderAgent)) {
            assertThat(new ObjectMapper()
                            .readTree(HistoryText.json(history, TimeOfDay.clock(true)))
                            .at("/1/reason_code")
                            .asText())
                    .isEqualTo(code);
            assertThat(HistoryText.table(history, Style.PLAIN, TimeOfDay.clock(false)))
                    .contains((loss.equals("nothing") ? "none" : "unknown") + "  -          -     "
                            + history.getPromotions(1).getReason() + "\n");
            String output = watch(history);
            assertThat(output).contains(history.getPromotions(1).getReason());
            assertThat(output.contains(NO_LOSS)).as(output).isEqualTo(loss.equals("nothing"));
        }
        assertThat(cluster.document("now.json").at("/epochs/0/loss").asText()).isEqualTo(loss);
    }

    private String watch(ClusterHistory history) {
        return new StatusTable(Style.PLAIN).watched(cluster.status(), Optional.of(history));
    }

    /** Leaves the cluster without a lease holder, and makes both standbys promise the same WAL position. */
    private void losePrimary(ClusterState vacant) {
        cluster.change(state -> ClusterStates.quorum(vacant));
        cluster.silence(NODE_A);
        for (NodeId standby : List.of(NODE_B, NODE_C)) {
            cluster.updateStatus(
                    standby,
                    status -> status.setState(NodeState.NODE_STATE_CATCHING_UP)
                            .clearUpstream()
                            .setLsn(END_OF_WAL.lsn().value())
                            .setCutAfterEpoch(ClusterStates.EPOCH.number())
                            .setCutPosition(ModelCodec.toProto(END_OF_WAL)));
        }
    }

    private void electAndPromote() {
        CoordinatorView view = new CoordinatorView(
                NODE_B,
                cluster.view(),
                LONG_AGO,
                Duration.ZERO,
                LONG_AGO,
                Duration.ZERO,
                LONG_AGO,
                DetectorResult.NONE,
                false);
        assertThat(ClusterRules.decide(view).action())
                .isInstanceOfSatisfying(ClusterAction.Propose.class, grant -> apply(grant.command()));
        promote(NODE_B, ClusterStates.EPOCH.next());
    }

    private void promote(NodeId node, Epoch epoch) {
        Timeline timeline = new Timeline(3);
        apply(new RenewLease(node, epoch, Optional.empty(), Optional.empty()));
        apply(new ReserveTimeline(node, epoch, timeline));
        apply(new ReportPromoted(node, epoch, timeline, ClusterStates.TIMELINE, END_OF_WAL.lsn()));
    }

    private void apply(ClusterCommand command) {
        cluster.change(state -> {
            Transition transition = ClusterStateMachine.apply(state, command);
            assertThat(transition.rejection()).as("%s", command).isEmpty();
            return transition.state();
        });
    }
}
