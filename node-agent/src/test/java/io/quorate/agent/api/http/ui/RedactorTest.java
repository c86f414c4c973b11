package io.quorate.agent.api.http.ui;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.ConnectedPools;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.PoolState;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Vacancy;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RedactorTest {
    private static final String SECRET = "hunter2";
    private static final String FAILURE = "promoting failed: FATAL: invalid value \"" + SECRET + "\"";

    @Test
    void a_failed_pool_is_shown_without_its_name() {
        var state = ClusterStates.healthy();
        var pool = new ConnectedPools.Entry(
                SECRET, 1, PoolState.DOWN, state.lastEpoch().number(), SECRET, "operator", true);
        StatusBuilder primary = StatusBuilder.primary(NODE_A.name())
                .remarks(Remarks.NONE.withPools(new ConnectedPools(List.of(pool), 0)));

        ObjectNode now = NowDocument.of(PageModels.IDENTITY, PageModels.of(state, List.of(primary)), new EventTimes());

        assertThat(now.toString()).doesNotContain(SECRET).contains(ProblemCode.POOL_CANNOT_REACH_PRIMARY.summary());
    }

    @Test
    void no_code_reveals_the_text_of_a_problem_or_note() {
        List<Remark> remarks = Stream.concat(
                        Stream.of(ProblemCode.values()).map(ProblemCode::id), Stream.of("of_a_later_version"))
                .map(id -> new Remark(id, id + " " + SECRET, ""))
                .toList();
        for (Remark remark : remarks) {
            List<StatusBuilder> nodes = List.of(
                    StatusBuilder.primary(NODE_A.name())
                            .remarks(new Remarks(Optional.empty(), List.of(), List.of(remark), false)),
                    StatusBuilder.standby(NODE_B.name(), NODE_A.name()).remarks(Remarks.of(List.of(remark))),
                    StatusBuilder.standby(NODE_C.name(), NODE_A.name())
                            .state(NodeState.STOPPED)
                            .remarks(new Remarks(Optional.of(remark), List.of(), List.of(), false)));

            ObjectNode now = NowDocument.of(
                    PageModels.IDENTITY, PageModels.of(ClusterStates.healthy(), nodes), new EventTimes());

            assertThat(now.toString())
                    .doesNotContain(SECRET)
                    .contains(remark.code().summary());
            assertThat(now.path("problems").findValuesAsText("code")).contains(remark.id());
        }
    }

    @Test
    void the_public_value_of_an_unknown_code_is_withheld() {
        assertThat(Redactor.redactNodeText(new Remark("of_a_later_version", "text", SECRET)))
                .doesNotContain(SECRET);
    }

    @Test
    void an_unknown_or_postponed_operation_is_shown_by_its_summary() {
        assertThat(List.of(
                        new Operation("of_a_later_version", SECRET), OperationCode.SWITCHOVER_POSTPONED.named(SECRET)))
                .allSatisfy(operation -> assertThat(Redactor.ofOperation(operation))
                        .isEqualTo(operation.code().summary() + Redactor.ELLIPSIS));
    }

    @Test
    void the_code_of_an_event_decides_whether_its_text_is_shown() {
        for (EventCode code : EventCode.values()) {
            DecisionLog log = DecisionLog.EMPTY.with(List.of(event("", SECRET, "", code.asFact())));

            JsonNode event = EventsDocument.of(log, new EventTimes(), Long.MAX_VALUE)
                    .path("events")
                    .get(0);

            assertThat(event.path("code").asText()).isEqualTo(code.id());
            assertThat(event.path("what").asText())
                    .isEqualTo(code.isTextPublic() ? SECRET : code.summary() + Redactor.ELLIPSIS);
            assertThat(event.path("is_cut").asBoolean()).isEqualTo(!code.isTextPublic());
        }
    }

    @Test
    void the_current_state_document_contains_no_quoted_text() {
        List<StatusBuilder> nodes = List.of(
                StatusBuilder.primary(NODE_A.name())
                        .operation("switchover: waiting, because it cannot interrupt SELECT '" + SECRET + "'")
                        .notElectable("wal_level is " + SECRET),
                StatusBuilder.standby(NODE_B.name(), NODE_A.name())
                        .state(NodeState.STOPPED)
                        .remarks(new Remarks(
                                Optional.of(LegacyText.remark("starting failed: no space left for " + SECRET)),
                                List.of(LegacyText.remark(
                                        new PendingRestart("cluster_name", "x", SECRET, false).toString())),
                                List.of(LegacyText.remark("not for all nodes: " + SECRET)),
                                true)),
                StatusBuilder.standby(NODE_C.name(), NODE_A.name()).replayDelay(SECRET));

        for (ClusterState each : List.of(releasedForAFailure(), ClusterStates.healthy())) {
            ObjectNode now = NowDocument.of(PageModels.IDENTITY, PageModels.of(each, nodes), new EventTimes());

            assertThat(now.toString())
                    .doesNotContain(SECRET)
                    .contains(
                            ProblemCode.START_FAILED.summary(),
                            "free up space on that disk",
                            "\"restart_for\":[\"cluster_name\"]");
        }
    }

    @Test
    void events_contain_no_quoted_text_and_are_marked_as_redacted() {
        DecisionLog log = DecisionLog.EMPTY.with(List.of(
                event("", FAILURE, "", "remedy: fix that"),
                event("", "records what n1's server was configured with before Quorate for all nodes: 3", "", SECRET),
                event("C09", "grants the lease of epoch 2 to n2: n1 released the lease: " + FAILURE, "", "n2 promised"),
                event("C05", "grants nothing: n1 cannot be the first primary: " + SECRET, "", "n1 " + SECRET),
                event("O01", "refuses a switchover", "alice", "n2 cannot take over: " + SECRET),
                event(
                        "O01",
                        "refuses a switchover",
                        "alice",
                        "n2 replays " + SECRET + " late (recovery_min_apply_delay)"),
                event("O05", "refuses an invitation", "alice", "n1 lacks what a new node needs: /" + SECRET),
                event("O06", "refuses other settings", "alice", "work_mem = " + SECRET)));

        ObjectNode events = EventsDocument.of(log, new EventTimes(), Long.MAX_VALUE);

        assertThat(events.toString())
                .doesNotContain(SECRET)
                .contains("n1 released the lease: promoting failed …", "n2 promised");
        assertThat(events.findValuesAsText("is_cut")).hasSize(8).containsOnly("true");
    }

    private static ClusterState releasedForAFailure() {
        ClusterState expired = ClusterStates.quorum(ClusterStates.expired());
        Promotion first = expired.history().get(0);
        return expired.change()
                .vacancy(Optional.of(new Vacancy(
                        first.epoch(),
                        NODE_A,
                        true,
                        Optional.empty(),
                        false,
                        FAILURE,
                        Optional.empty(),
                        Optional.empty())))
                .history(List.of(new Promotion(
                        first.epoch(),
                        1,
                        NODE_A,
                        first.timeline(),
                        first.parentTimeline(),
                        first.forkLsn(),
                        "node-b released the lease: " + FAILURE,
                        0)))
                .build();
    }

    private static LoggedDecision event(String rule, String what, String requestedBy, String fact) {
        return new LoggedDecision(NODE_A, ClusterStates.EPOCH, rule, what, List.of(fact), requestedBy, 0);
    }

    @Test
    void the_files_of_a_damaged_backup_are_shown_and_no_other_path() {
        String files = "base/5/16391, pg_tblspc/16384/PG_15_202209061/5/16400_fsm.1";

        assertThat(BackupAlarm.BACKUP_DAMAGED
                        .remark("20261227-134904F has invalid page checksums in " + files)
                        .publicValue())
                .isEqualTo("20261227-134904F, " + files);
        assertThat(BackupAlarm.BACKUP_DAMAGED
                        .remark("/srv/base/5/1, base/secret")
                        .publicValue())
                .isEmpty();
    }
}
