package io.quorate.agent.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.HealthCondition;
import io.quorate.agent.observation.HealthReport;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.consensus.codec.CodecException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HealthReportCodecTest {
    private static final HealthReport REPORT = new HealthReport(
            true, List.of(HealthCondition.XID_LIMIT.issue("database \"a\nb\"")), Optional.of(7L), Optional.of(0L));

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
    void a_standby_does_not_report_catalog_problems_of_the_primary() {
        assertThat(StatusBuilder.standby("node-b", "node-a")
                        .build()
                        .withHealth(REPORT)
                        .problems())
                .isEmpty();
    }
}
