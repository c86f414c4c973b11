package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.core.observation.LogFormats;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.common.Remark;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class NodeStatusCodecTest {

    @Test
    void a_full_status_round_trips() throws CodecException {
        NodeStatus status = StatusBuilder.primary("node-a")
                .sequence(77)
                .position(0xFFFF_FFFFL, 0xFFFF_FFFF_0000_0001L)
                .upstream("node-b")
                .system(-3)
                .cut(new ElectionPromise(
                        new Epoch(0),
                        new WalPosition(new Timeline(4), new Lsn(0)),
                        StatusBuilder.INCARNATION,
                        Optional.of(0L)))
                .misses(new Epoch(3))
                .leavesSync()
                .leaseReport(new LeaseReport(
                        Duration.ofMillis(1_012),
                        Duration.ofMillis(500),
                        Duration.ofMillis(500),
                        Optional.of(Duration.ofMillis(17)),
                        3,
                        Duration.ofMillis(5_012),
                        Optional.of(Duration.ofMillis(4)),
                        Optional.empty(),
                        1_000,
                        Optional.of("its guard is too slow"),
                        Optional.of(Duration.ofMillis(1200))))
                .notElectable("its disk is full")
                .releasedLease(6)
                .replayPaused()
                .replayDelay("90min")
                .operation("checkpoint")
                .httpUrl("http://10.0.0.1:8008")
                .acceptsTls(false)
                .archived(new WalPosition(new Timeline(3), Lsn.parse("0/7000000")))
                .formats(3, 2)
                .problem("slot node-c lags")
                .build();

        assertThat(NodeStatusCodec.decode(NodeStatusCodec.encode(status))).isEqualTo(status);
    }

    @Test
    void a_backup_report_round_trips() throws CodecException {
        BackupReport report = new BackupReport(
                true,
                Optional.of(Duration.ofHours(1)),
                Optional.of(Duration.ofHours(7)),
                Optional.of(Duration.ZERO),
                Optional.of(5L),
                List.of("backup: 10 % copied"),
                Set.of(BackupAlarm.PROOF_FAILED),
                RepositoryReport.NONE,
                Optional.of(new BackupReport(
                        true,
                        Optional.of(Duration.ofDays(2)),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        Set.of(BackupAlarm.ARCHIVE_GAP))));
        NodeStatus status = StatusBuilder.primary("node-a")
                .remarks(new Remarks(Optional.empty(), List.of(), List.of(), false, report))
                .build();

        assertThat(NodeStatusCodec.decode(NodeStatusCodec.encode(status))).isEqualTo(status);
    }

    @Test
    void unknown_values_stay_unknown() throws CodecException {
        NodeStatus status = StatusBuilder.witness("node-w").build();

        assertThat(NodeStatusCodec.decode(NodeStatusCodec.encode(status))).isEqualTo(status);
    }

    @Test
    void an_agent_that_reports_no_formats_is_assumed_to_support_the_first() throws CodecException {
        var message = NodeStatusCodec.encode(StatusBuilder.primary("node-a").build()).toBuilder()
                .clearKnownFormat()
                .clearStoredFormat()
                .build();

        assertThat(NodeStatusCodec.decode(message).formats()).isEqualTo(LogFormats.FIRST);
    }

    @ParameterizedTest
    @EnumSource(NodeRole.class)
    void every_role_round_trips(NodeRole role) throws CodecException {
        assertThat(StatusEnumCodec.decode(StatusEnumCodec.encode(role))).isEqualTo(role);
    }

    @ParameterizedTest
    @EnumSource(NodeState.class)
    void every_state_round_trips(NodeState state) throws CodecException {
        assertThat(StatusEnumCodec.decode(StatusEnumCodec.encode(state))).isEqualTo(state);
    }

    @ParameterizedTest
    @EnumSource(DataDirectory.class)
    void every_data_directory_state_round_trips(DataDirectory directory) throws CodecException {
        assertThat(StatusEnumCodec.decode(StatusEnumCodec.encode(directory))).isEqualTo(directory);
    }

    @Test
    void an_invalid_node_name_is_rejected_with_the_field_name() {
        var message = NodeStatusCodec.encode(StatusBuilder.primary("node-a").build()).toBuilder()
                .setNode("Node A")
                .build();

        assertThatThrownBy(() -> NodeStatusCodec.decode(message))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("invalid value \"Node A\" for node");
    }

    @Test
    void a_state_of_a_newer_version_is_refused_and_not_read_as_another() {
        var message = NodeStatusCodec.encode(StatusBuilder.primary("node-a").build()).toBuilder()
                .setStateValue(99)
                .build();

        assertThatThrownBy(() -> NodeStatusCodec.decode(message))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("state");
    }

    @Test
    void the_limit_for_slots_reaches_the_other_nodes() throws CodecException {
        for (Optional<Integer> limit : List.of(Optional.of(250), Optional.<Integer>empty())) {
            NodeStatus status = StatusBuilder.primary("node-a")
                    .remarks(Remarks.NONE.withSlots(Optional.of(new SlotReport(Epoch.NONE, List.of(), limit))))
                    .build();

            assertThat(NodeStatusCodec.decode(NodeStatusCodec.encode(status))).isEqualTo(status);
        }
    }

    @Test
    void codes_reach_the_reader_whatever_the_wording() throws CodecException {
        Remarks remarks = new Remarks(
                Optional.of(ProblemCode.CLONE_FAILED.remark("one")),
                List.of(
                        ProblemCode.RESTART_PENDING.remark("two").withPublicValue("port"),
                        new Remark("of_a_later_version", "three", "")),
                List.of(ProblemCode.POSTGRES_SLOW.remark("four")),
                true);
        NodeStatus status = StatusBuilder.primary("node-a")
                .operation(OperationCode.SWITCHOVER_POSTPONED.named("five"))
                .remarks(remarks)
                .build()
                .withInstance("sales");

        assertThat(NodeStatusCodec.decode(NodeStatusCodec.encode(status))).isEqualTo(status);
    }

    @Test
    void the_codes_of_a_released_agent_are_derived_from_its_texts() throws CodecException {
        Operation cloning = OperationCode.CLONE.named("cloning");
        NodeStatus status = StatusBuilder.primary("node-a")
                .operation(cloning)
                .remarks(Remarks.of(List.of(cloning.failure("disk full"))))
                .build();

        assertThat(NodeStatusCodec.decode(NodeStatusCodec.encode(status).toBuilder()
                        .clearRemarks()
                        .clearOperationCode()
                        .build()))
                .isEqualTo(status);
    }

    @Test
    void every_health_condition_and_backup_alarm_has_the_problem_code_of_its_name() {
        for (HealthCondition condition : HealthCondition.values()) {
            assertThat(condition.issue("detail").remark().id()).isEqualTo(condition.code());
            assertThat(condition.problemCode().harm() == ProblemSeverity.WRITES_WAIT)
                    .isEqualTo(condition.effect() == HealthCondition.Effect.WRITES_REFUSED);
        }
        for (BackupAlarm alarm : BackupAlarm.values()) {
            assertThat(alarm.remark("detail").id()).isEqualTo(alarm.word());
        }
    }

    @Test
    void port_probes_round_trip() throws CodecException {
        var message = NodeStatusCodec.encode(StatusBuilder.primary("node-a").build()).toBuilder();
        message.getPortsBuilder()
                .addReachable("node-b")
                .addUnreachable("node-c")
                .setAnswersLocally(true)
                .setStreamsWhileBlocked(true)
                .setRequest(-3)
                .setClearedRequest(5)
                .setGaveWayEpoch(6)
                .setGaveWayAgeMs(70)
                .setDefectiveDiskEpoch(4)
                .setDefectiveDiskAgeMs(90);

        assertThat(NodeStatusCodec.encode(NodeStatusCodec.decode(message.build())))
                .isEqualTo(message.build());
    }

    @Test
    void a_huge_problem_does_not_make_the_status_too_large_for_other_agents() throws CodecException {
        Remark huge = ProblemCode.UNKNOWN.remark("first " + "label, ".repeat(100_000) + "last");
        var message = NodeStatusCodec.encode(StatusBuilder.witness("node-w").build()).toBuilder()
                .addProblems(huge.text())
                .build();

        assertThat(message.getSerializedSize()).isLessThan(5000);
        assertThat(NodeStatusCodec.decode(message).remarks().problems().get(0).text())
                .startsWith("first")
                .contains("[696210 characters omitted]")
                .endsWith("last");
    }
}
