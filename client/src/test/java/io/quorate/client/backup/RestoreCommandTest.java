package io.quorate.client.backup;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.RestoreReport;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreCommandTest {
    private static final String LABEL = "20261223-104625F";

    private final FakeAgent primary = new FakeAgent();

    @BeforeEach
    void serve() {
        RestoreReport.Builder report = RestoreReport.newBuilder()
                .setBackup(LABEL)
                .setTimeline(2)
                .setLsn("0/3000060")
                .setLastCommitAtUs(1_798_022_785_000_001L)
                .setLoss(RestoreReport.Loss.newBuilder()
                        .setSinceUs(1_798_022_786_000_000L)
                        .setUntilUs(1_798_022_807_000_000L)
                        .setTransactions(346));
        primary.service()
                .status(with(Statuses.healthy()
                        .clearMembers()
                        .addMembers(Statuses.changeRecord(
                                Statuses.primary("n1"),
                                record ->
                                        record.setApiAddress(primary.endpoint().toString())))
                        .build()))
                .upgrade(with(List.of(UpgradeProgress.newBuilder()
                        .setFinished(true)
                        .setRestore(report)
                        .addWarnings("the backup is damaged")
                        .build())));
    }

    @AfterEach
    void close() {
        primary.close();
    }

    private ClusterctlRunner.Result run(String arguments) {
        return new ClusterctlRunner().endpoints(primary.endpoint()).run(("restore --yes " + arguments).split(" ", -1));
    }

    @Test
    void the_result_has_the_recovery_point_and_the_loss() {
        assertThat(run("--to xid:734").out())
                .contains("LSN 0/3000060 on timeline 2", "(21.0 s, 346 transactions)")
                .containsOnlyOnce("Warning: the backup is damaged");
        assertThat(run("--to xid:734 -o json").out())
                .contains("\"last_commit_at\": \"2026-12-23T10:46:25.000001Z\"", "\"duration_ms\": 21000");
    }

    @Test
    void the_restore_pins_the_checked_backup_so_that_an_older_agent_cannot_ignore_it() {
        assertThat(run("--to latest").status()).isZero();

        assertThat(primary.service().commands())
                .map(UpgradeServerRequest.class::cast)
                .map(request ->
                        request.getRestore() + " " + request.getRestoreOptions().getBackup())
                .containsExactly("latest ", "requires-newer-agent:latest " + LABEL);
    }

    @Test
    void explains_a_rejection_by_an_older_agent() {
        primary.service().upgrade(failing(Status.INVALID_ARGUMENT.withDescription("no state to restore")));

        ClusterctlRunner.Result result = run("--timeline 2");

        assertThat(result.err()).contains("does not support this target");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--inclusive",
                "--to name:x --inclusive",
                "--timeline 0",
                "--timeline latest",
                "--timeline 4294967296",
                "--backup yesterday",
                "--to " + LABEL + " --timeline 2"
            })
    void rejects_invalid_or_conflicting_options(String arguments) {
        assertThat(run(arguments).status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(primary.service().commands()).isEmpty();
    }
}
