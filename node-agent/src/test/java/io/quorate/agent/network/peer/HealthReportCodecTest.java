package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DiskWork;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.core.observation.Workload;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.HealthFigures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HealthReportCodecTest {
    private static final HealthReport REPORT = new HealthReport(
            true,
            List.of(HealthCondition.XID_LIMIT.issue("database \"a\nb\"")),
            Optional.of(7L),
            Optional.of(0L),
            List.of(new MissingData(
                    new NodeId("node-b"),
                    RelationPath.parse("pg_tblspc/7/PG_15_1/5/9.2").orElseThrow(),
                    8192,
                    new Lsn(9))));

    @Test
    void a_report_survives_the_wire_and_earlier_versions_find_its_text_among_the_problems() throws CodecException {
        NodeStatus status = StatusBuilder.primary("node-a").build().withHealth(REPORT);

        io.quorate.proto.v1.NodeStatus message = NodeStatusCodec.encode(status);

        assertThat(NodeStatusCodec.decode(message)).isEqualTo(status);
        NodeStatus withoutField =
                NodeStatusCodec.decode(message.toBuilder().clearHealth().build());
        assertThat(withoutField.remarks().health()).isEmpty();
        assertThat(withoutField.problems()).containsExactly(HealthCondition.XID_LIMIT.summary() + ": database \"a b\"");
    }

    @Test
    void the_sustained_delay_replaces_a_recent_one_that_an_earlier_version_does_not_report() {
        HealthReport report = REPORT.withLatencies(new Latencies(
                Optional.of(new Latency(900, 800, 0, 0, 50)), Optional.empty(), Map.of(), Optional.empty()));

        HealthFigures.Builder message = HealthReportCodec.encode(report).toBuilder();

        assertThat(HealthReportCodec.decode(message.build())).isEqualTo(report);
        message.getWalDiskBuilder().clearRecentMs();
        assertThat(HealthReportCodec.decode(message.build()).latencies().walDisk())
                .contains(new Latency(900, 800, 900, 0, 50));
    }

    @Test
    void the_workload_round_trips() {
        for (DiskWork.Verdict verdict : DiskWork.Verdict.values()) {
            Workload workload = new Workload(
                    Optional.of(new DiskWork(verdict, 3, 9000)), Optional.of(0L), Optional.of(new Epoch(4)));
            HealthReport report = REPORT.withLatencies(
                    new Latencies(Optional.empty(), Optional.empty(), Map.of(), Optional.empty(), workload));

            assertThat(HealthReportCodec.decode(HealthReportCodec.encode(report)))
                    .isEqualTo(report);
        }
    }

    @Test
    void a_standby_does_not_report_catalog_problems_of_the_primary() {
        assertThat(StatusBuilder.standby("node-b", "node-a")
                        .build()
                        .withHealth(REPORT)
                        .problems())
                .isEmpty();
    }
}
