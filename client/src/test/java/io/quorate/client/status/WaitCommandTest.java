package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.DeadAgent;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.status.NodeRemarks;
import io.quorate.common.status.ProblemList;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DataDirectory;
import io.quorate.proto.v1.MemberStatus;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class WaitCommandTest {
    private final FakeAgent n1 = new FakeAgent();

    /** Loads the classes of the client, which can take longer than the timeouts of the tests. */
    @BeforeAll
    static void loadClient() {
        try (FakeAgent agent = new FakeAgent();
                DeadAgent dead = new DeadAgent()) {
            agent.service().status(with(Statuses.healthy().build()));
            assertThat(new ClusterctlRunner()
                            .endpoints(dead.endpoint(), agent.endpoint())
                            .run("wait", "--for", "healthy")
                            .status())
                    .isEqualTo(ExitCode.OK.number());
        }
    }

    @AfterEach
    void close() {
        n1.close();
    }

    /** Makes the agent return the given statuses in order and then repeat the last one. */
    private ClusterctlRunner withStatuses(ClusterStatus.Builder... statuses) {
        AtomicInteger asked = new AtomicInteger();
        n1.service()
                .status(observer -> with(statuses[Math.min(asked.getAndIncrement(), statuses.length - 1)].build())
                        .accept(observer));
        return new ClusterctlRunner().endpoints(n1.endpoint());
    }

    @Test
    void returns_at_once_if_the_state_is_already_reached() {
        ClusterctlRunner.Result result = withStatuses(Statuses.healthy()).run("wait", "--for", "healthy");

        assertThat(result.out()).matches("healthy after [0-9.]+ s: n1 is primary, epoch 3\n");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void does_not_match_a_primary_whose_last_report_is_older_than_the_command() {
        assertWaitsForNewReport("primary", 0);
    }

    @Test
    void is_not_healthy_with_the_last_report_of_an_agent_that_is_being_restarted() {
        assertWaitsForNewReport("healthy", 1);
    }

    /** Only the status with the new report has epoch 4, so the result shows which status ended the wait. */
    private void assertWaitsForNewReport(String state, int member) {
        ClusterStatus.Builder outdated = Statuses.healthy();
        // With a report older than 10 s, the node would count as unreachable.
        outdated.getMembersBuilder(member).setAgeMs(9000);

        ClusterctlRunner.Result result =
                withStatuses(outdated, Statuses.healthy().setEpoch(4)).run("wait", "--for", state);

        assertThat(result.out()).endsWith("n1 is primary, epoch 4\n");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void is_not_healthy_until_a_restarted_agent_has_caught_up_with_the_raft_log() {
        ClusterStatus.Builder behind =
                Statuses.healthy().addProblems(ProblemList.problem("n2", ProblemCode.RAFT_LOG_BEHIND, "behind"));

        ClusterctlRunner.Result result =
                withStatuses(behind, Statuses.healthy()).run("wait", "--for", "healthy");

        assertThat(result.err()).endsWith(" s  n2 has not caught up with the Raft log\n");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void prints_an_unmet_condition_only_when_it_changes() {
        ClusterctlRunner.Result result = withStatuses(
                        Statuses.partial(), Statuses.degraded(), Statuses.degraded(), Statuses.healthy())
                .run("wait", "--for=healthy");

        assertThat(result.err().lines())
                .hasSize(2)
                .first()
                .asString()
                .endsWith(" s  no majority of the voters is responding (unreachable: n2, n3)");
        assertThat(result.err()).endsWith(" s  n3 is unreachable\n");
        assertThat(result.out()).startsWith("healthy after ");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void a_timeout_reports_the_unmet_condition_with_its_own_exit_code() {
        ClusterctlRunner.Result result =
                withStatuses(Statuses.degraded()).run("-o", "json", "wait", "--for", "streaming=n3", "--timeout", "3");

        assertThat(result.out()).contains("\"reached\": false", "\"n3 is unreachable\"");
        assertThat(result.err()).endsWith(" s  n3 is unreachable\n");
        assertThat(result.status()).isEqualTo(ExitCode.NOT_REACHED.number());
    }

    @Test
    void an_adoption_is_ready_when_the_running_server_is_the_only_obstacle() {
        MemberStatus.Builder waiting = withData("n1", ProblemCode.ADOPTION_WAITING.remark("still running"));
        MemberStatus.Builder blocked = withData("n1", ProblemCode.ADOPTION_BLOCKED.remark("wrong owner"));

        ClusterctlRunner.Result result = withStatuses(
                        beforeAdoption(waiting, Statuses.unreachable("n2", 20_000)),
                        beforeAdoption(blocked, Statuses.standby("n2")),
                        beforeAdoption(waiting, withData("n2", ProblemCode.UNKNOWN.remark(""))),
                        beforeAdoption(Statuses.standby("n1"), Statuses.standby("n2")),
                        beforeAdoption(waiting, Statuses.standby("n2")))
                .run("wait", "--for", "ready-to-adopt");

        assertThat(result.err().lines().map(line -> line.replaceFirst(".* s  ", "")))
                .containsExactly(
                        "n2 is unreachable",
                        "n1: wrong owner",
                        "n2 also has existing data",
                        "no node has a running server to adopt");
        assertThat(result.out()).endsWith("you can now stop the server on n1\n");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(withStatuses(Statuses.healthy())
                        .run("wait", "--for", "ready-to-adopt")
                        .err())
                .contains("there is no server to adopt");
    }

    private static ClusterStatus.Builder beforeAdoption(MemberStatus.Builder first, MemberStatus.Builder second) {
        return Statuses.healthy()
                .clearSystemIdentifier()
                .clearPrimary()
                .clearMembers()
                .addMembers(first)
                .addMembers(second);
    }

    private static MemberStatus.Builder withData(String name, Remark obstacle) {
        return Statuses.changeStatus(
                Statuses.standby(name),
                status -> status.setDataDirectory(DataDirectory.DATA_DIRECTORY_PRESENT)
                        .setNotElectable(obstacle.text())
                        .addRemarks(NodeRemarks.toProto(obstacle)));
    }

    @Test
    void an_agent_that_is_still_creating_the_cluster_is_not_called_unresponsive() {
        AtomicInteger asked = new AtomicInteger();
        n1.service().status(observer -> {
            if (asked.getAndIncrement() < 3) {
                observer.onError(
                        Status.UNAVAILABLE.withDescription("being created").asRuntimeException());
            } else {
                with(Statuses.healthy().build()).accept(observer);
            }
        });

        ClusterctlRunner.Result result =
                new ClusterctlRunner().endpoints(n1.endpoint()).run("wait", "--for", "quorum");

        assertThat(result.err()).contains("the cluster status is not available: " + n1.endpoint() + ": being created");
    }

    @Test
    void a_cluster_that_is_down_is_waited_for() {
        try (DeadAgent dead = new DeadAgent()) {
            ClusterctlRunner.Result result = new ClusterctlRunner()
                    .endpoints(dead.endpoint())
                    .run("wait", "--for", "quorum", "--timeout", "300ms");

            assertThat(result.out())
                    .matches("not quorum after 0\\.[0-9] s: (the timeout expired .*|no agent responded: .*)\n");
            assertThat(result.err()).containsAnyOf(" s  no agent ", " s  the timeout expired ");
            assertThat(result.status()).isEqualTo(ExitCode.NOT_REACHED.number());
        }
    }

    @Test
    void rejects_a_condition_on_an_unknown_node() {
        ClusterctlRunner.Result result = withStatuses(Statuses.healthy()).run("wait", "--for", "primary=n9");

        assertThat(result.err())
                .contains("--for: 'primary=n9' does not name a data node", "expected one of n1, n2, n3");
        assertThat(result.out()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
    }

    @Test
    void waits_for_standbys_while_the_cluster_has_no_members_yet() {
        for (String state : List.of("streaming=n2", "streaming")) {
            ClusterctlRunner.Result result = withStatuses(
                            Statuses.healthy().clearMembers(),
                            Statuses.healthy().setEpoch(4))
                    .run("wait", "--for", state, "-o", "json");

            assertThat(result.status()).as(result.err()).isZero();
            assertThat(result.out()).contains("\"epoch\": 4");
        }
    }

    @Test
    void a_timeout_during_the_first_request_does_not_blame_the_agents() {
        try (FakeAgent slow = new FakeAgent()) {
            slow.service().status(observer -> {});

            assertThat(new ClusterctlRunner()
                            .endpoints(slow.endpoint())
                            .run("wait", "--for=quorum", "--timeout=200ms")
                            .out())
                    .contains("the timeout expired before");
        }
    }
}
