package io.quorate.agent.settings;

import static io.quorate.agent.decision.operator.TestCluster.C;
import static io.quorate.agent.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.agent.api.ApiFixture;
import io.quorate.agent.api.StreamTiming;
import io.quorate.agent.decision.operator.TestCluster;
import io.quorate.agent.events.Note;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.GetSettingsRequest;
import io.quorate.proto.v1.Parameter;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SettingsCallsTest {
    private static final ChangeSettingsRequest WORK_MEM = request("work_mem", "64MB");

    private final ApiFixture agent = new ApiFixture(C, StreamTiming.DEFAULT);

    @BeforeEach
    void coordinateAHealthyCluster() {
        agent.setCluster(healthy());
        agent.log.leading(C).answering(command -> new ProposalOutcome.Applied(9));
        agent.settingsProblems.put(C, List.of());
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private static ChangeSettingsRequest request(String name, String value) {
        return ChangeSettingsRequest.newBuilder()
                .addParameters(Parameter.newBuilder().setName(name).setValue(value))
                .setRequestedBy("anna")
                .build();
    }

    private String refusal(Status.Code code, ChangeSettingsRequest request) {
        StatusRuntimeException refused = catchThrowableOfType(
                StatusRuntimeException.class, () -> agent.call().changeSettings(request));
        assertThat(refused.getStatus().getCode()).isEqualTo(code);
        return String.valueOf(refused.getStatus().getDescription());
    }

    @Test
    void a_change_that_a_server_accepts_is_recorded_as_the_next_version() {
        ChangeSettingsReply reply = agent.call().changeSettings(WORK_MEM);

        assertThat(reply.getVersion().getNumber()).isEqualTo(1);
        assertThat(reply.getNotesList())
                .containsExactlyInAnyOrder(
                        "node-a could not validate the settings now, and will do so when it is running",
                        "node-b could not validate the settings now, and will do so when it is running");
        assertThat(agent.log.proposed())
                .singleElement()
                .isInstanceOfSatisfying(
                        ChangeSettings.class,
                        change -> assertThat(change.version().settings().parameters())
                                .containsEntry("work_mem", "64MB"));
        assertThat(agent.notes)
                .containsExactly(Note.requested(
                        TestCluster.EPOCH, "changed the cluster-wide PostgreSQL settings to version 1", "anna"));
    }

    @Test
    void a_dry_run_changes_nothing() {
        assertThat(agent.call()
                        .changeSettings(WORK_MEM.toBuilder().setDryRun(true).build())
                        .getVersion()
                        .getNumber())
                .isEqualTo(1);

        assertThat(agent.log.proposed()).isEmpty();
    }

    @Test
    void invalid_settings_are_refused_with_the_reason_and_the_reporting_node() {
        agent.settingsProblems.put(C, List.of("invalid value for parameter \"work_mem\""));

        assertThat(refusal(Status.Code.INVALID_ARGUMENT, WORK_MEM))
                .isEqualTo("invalid value for parameter \"work_mem\" (reported by node-c)");
        assertThat(refusal(Status.Code.INVALID_ARGUMENT, request("port", "1")))
                .contains("port cannot be set: ", "agent configuration file");
        assertThat(refusal(Status.Code.INVALID_ARGUMENT, request("work mem", "1")))
                .contains("invalid parameter name \"work mem\"");
        agent.settingsProblems.clear();
        assertThat(refusal(Status.Code.FAILED_PRECONDITION, WORK_MEM))
                .contains("no node's PostgreSQL server was available");
        assertThat(agent.log.proposed()).isEmpty();
    }

    @Test
    void a_change_based_on_another_version_is_refused() {
        assertThat(refusal(
                        Status.Code.FAILED_PRECONDITION,
                        WORK_MEM.toBuilder().setAfter(3).build()))
                .contains("the current version is 0, but this change is based on version 3");
    }

    @Test
    void every_agent_returns_the_settings() {
        assertThat(agent.call()
                        .getSettings(GetSettingsRequest.getDefaultInstance())
                        .getCluster())
                .isEqualTo("orders");
    }
}
