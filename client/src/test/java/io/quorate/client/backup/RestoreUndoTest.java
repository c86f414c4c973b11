package io.quorate.client.backup;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.RetainedData;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RestoreUndoTest {
    private static final String STOPPED = "2026-12-23T10:46:29Z";

    private final FakeAgent primary = new FakeAgent();

    @BeforeEach
    void stubAgent() {
        primary.service()
                .status(with(Statuses.healthy()
                        .clearMembers()
                        .addMembers(Statuses.changeRecord(
                                Statuses.primary("n1"),
                                record ->
                                        record.setApiAddress(primary.endpoint().toString())))
                        .build()))
                .upgrade(with(UpgradeProgress.newBuilder()
                        .setFinished(true)
                        .setReturnsTo(RetainedData.newBuilder()
                                .setPath("/srv/data.moved-1")
                                .setSystemIdentifier(7)
                                .setVersion(15)
                                .setStoppedAtMs(Instant.parse(STOPPED).toEpochMilli()))
                        .build()));
    }

    @AfterEach
    void close() {
        primary.close();
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(primary.endpoint()).run(arguments);
    }

    @Test
    void undo_shows_the_target_and_the_data_loss_and_applies_only_to_the_data_shown() {
        ClusterctlRunner.Result result = run("restore", "--undo", "--yes");

        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(result.err()).contains(STOPPED, "/srv/data.moved-1", "Clients lose");
        assertThat(result.out() + result.err()).contains("n1 accepts writes").doesNotContain("upgrade");
        assertThat(primary.service().commands())
                .map(UpgradeServerRequest.class::cast)
                .as("an older agent would act on the back flag and could undo a major upgrade")
                .allMatch(sent -> sent.getUndoRestore() && !sent.getBack())
                .map(sent -> sent.getDryRun() + " " + sent.getExpectedSystem())
                .containsExactly("true 0", "false 7");
    }

    @Test
    void a_dry_run_changes_nothing() {
        assertThat(run("restore", "--undo", "--dry-run").out()).contains("nothing was changed", STOPPED);
        assertThat(run("restore", "--undo", "--dry-run", "-o", "json", "--timeout", "20s")
                        .out())
                .contains("\"result\": \"possible\"", "\"returns_to\": \"" + STOPPED + "\"");
        assertThat(primary.service().commands())
                .map(UpgradeServerRequest.class::cast)
                .hasSize(2)
                .allMatch(UpgradeServerRequest::getDryRun);
    }

    @Test
    void an_undo_takes_no_target_and_needs_a_confirmation() {
        ClusterctlRunner.Result result = run("restore", "--undo", "--to", "latest", "--yes");

        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(result.err()).contains("--undo cannot be combined with --to");
        assertThat(run("restore", "--undo").status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(primary.service().commands()).isEmpty();
    }

    @Test
    void reports_an_agent_that_does_not_support_undo() {
        primary.service().upgrade(failing(Status.INVALID_ARGUMENT.withDescription("release is 0")));

        ClusterctlRunner.Result result = run("restore", "--undo", "--yes");

        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(result.err()).contains("the agent of n1 does not support --undo");
        assertThat(primary.service().commands()).hasSize(1);
    }

    @Test
    void a_redo_sends_no_field_that_an_earlier_agent_would_act_on() {
        assertThat(run("restore", "--redo", "--undo", "--yes").err()).contains("--redo cannot be combined with --undo");
        assertThat(run("restore", "--redo", "--yes").out()).contains("redone");
        assertThat(primary.service().commands())
                .map(UpgradeServerRequest.class::cast)
                .hasSize(2)
                .allMatch(sent -> sent.getRedoRestore() && !sent.getUndoRestore() && !sent.getBack());
    }
}
