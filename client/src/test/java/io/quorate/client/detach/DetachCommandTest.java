package io.quorate.client.detach;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterRelease;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DiskFigures;
import io.quorate.proto.v1.ReleaseReply;
import io.quorate.proto.v1.StatusSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DetachCommandTest {
    private final FakeAgent agent = new FakeAgent();

    @BeforeEach
    void stubAgent() {
        agent.service()
                .status(with(status(true)))
                .check(with(CheckNodeReply.newBuilder()
                        .setNode("n1")
                        .addDisks(DiskFigures.newBuilder().setUse("data").setPath("/srv/data"))
                        .build()))
                .release(with(
                        ReleaseReply.newBuilder().setRelease(release(false)).build()));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private static ClusterRelease release(boolean isFinished) {
        return ClusterRelease.newBuilder()
                .setHolder("n1")
                .setEpoch(3)
                .setRequestedBy("alice@ops")
                .setIsFinished(isFinished)
                .build();
    }

    private ClusterStatus status(boolean isFinished) {
        return Statuses.healthy()
                .setMembers(
                        0,
                        Statuses.changeRecord(
                                Statuses.healthy().getMembersBuilder(0),
                                record -> record.setApiAddress(agent.endpoint().toString())))
                .setRelease(release(isFinished))
                .build();
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(agent.endpoint()).run(arguments);
    }

    @Test
    void describes_the_effects_and_then_how_to_start_the_standalone_server() {
        ClusterctlRunner.Result result = run("detach", "--yes");

        assertThat(result.err())
                .contains("This detaches cluster demo from Quorate. Clients cannot write from then on.")
                .contains("Its data in /srv/data becomes an ordinary PostgreSQL data directory")
                .contains("WAL archiving, backups and dumps end")
                .contains("PostgreSQL on n2, n3 is stopped too, and that data stays read-only");
        assertThat(result.out())
                .startsWith("detached after ")
                .contains("run 'quorate-agent stop', which waits until the data in /srv/data is ready")
                .contains("prints the commands that start PostgreSQL and drop Quorate's roles");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void the_outcome_is_unknown_and_can_be_cancelled_until_the_primary_stops() {
        agent.service().status(with(status(false)));

        ClusterctlRunner.Result result = run("--timeout", "3", "detach", "--yes");

        assertThat(result.out()).startsWith("not detached yet after ").contains("clusterctl detach --cancel");
        assertThat(result.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    @Test
    void a_cancelled_detach_is_a_failure() {
        agent.service().status(with(Statuses.healthy().build()));

        ClusterctlRunner.Result result = run("detach", "--yes");

        assertThat(result.err()).contains("the detach was cancelled by another request");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    /** The node was offline during the detach and knows the same epoch as the nodes that have left. */
    @Test
    void a_status_without_the_detach_is_not_trusted_without_a_majority() {
        agent.service()
                .status(with(Statuses.healthy()
                        .setSource(StatusSource.STATUS_SOURCE_PARTIAL)
                        .build()));

        ClusterctlRunner.Result result = run("--timeout", "3", "detach", "--yes");

        assertThat(result.out())
                .startsWith("could not determine after ")
                .contains("Check the agent log on n1")
                .doesNotContain("--cancel");
        assertThat(result.err()).doesNotContain("was cancelled");
        assertThat(result.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    @Test
    void a_rejection_is_reported_before_the_confirmation_prompt() {
        agent.service()
                .release(failing(Status.FAILED_PRECONDITION.withDescription("the command requires format version 3")));

        ClusterctlRunner.Result result = run("detach", "--yes");

        assertThat(result.err())
                .contains("refused: the command requires format version 3")
                .doesNotContain("This detaches");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    @Test
    void cancel_needs_no_confirmation() {
        agent.service().release(with(ReleaseReply.getDefaultInstance()));

        assertThat(run("release", "--cancel").out()).isEqualTo("the detach was cancelled; the cluster keeps running\n");
        assertThat(run("-o", "json", "detach", "--cancel").out()).contains("\"cancelled\": true");
        assertThat(run("detach", "--cancel", "--dry-run").status()).isEqualTo(ExitCode.USAGE.number());
    }
}
