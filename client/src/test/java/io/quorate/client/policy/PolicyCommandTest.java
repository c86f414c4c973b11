package io.quorate.client.policy;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.cli.ClusterctlRunner.Result;
import io.quorate.client.invocation.FormatWait;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.PolicyVersion;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PolicyCommandTest {
    private static final PolicyVersion QUORUM = PolicyVersion.newBuilder()
            .setNumber(3)
            .setSettings(Statuses.healthy().getSettings())
            .build();
    private static final PolicyVersion ASYNC = PolicyVersion.newBuilder()
            .setNumber(4)
            .setSettings(QUORUM.getSettings().toBuilder().setDurability(Durability.DURABILITY_ASYNC))
            .build();

    private final FakeAgent agent = new FakeAgent();
    private final ClusterctlRunner clusterctl = new ClusterctlRunner().endpoints(agent.endpoint());

    @BeforeEach
    void acceptTheChange() {
        agent.service()
                .policy(with(ChangePolicyReply.newBuilder()
                        .setBefore(QUORUM)
                        .setVersion(ASYNC)
                        .addWarnings("writes can be lost")
                        .build()));
        report(Statuses.healthy().setActivePolicy(3).setPendingPolicy(ASYNC));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void a_weakening_is_not_sent_without_a_confirmation() {
        assertThat(clusterctl.run("policy", "set", "durability=async").status()).isEqualTo(2);
        assertThat(clusterctl
                        .run("policy", "set", "durability=async", "--dry-run")
                        .status())
                .isZero();
        Result declined = clusterctl.atTerminal("n").run("policy", "set", "durability=async");

        assertThat(declined.status()).isOne();
        assertThat(declined.err()).contains("durability: quorum -> async", "warning: writes can be lost");
        assertThat(agent.service().commands())
                .hasSize(3)
                .allMatch(request -> ((ChangePolicyRequest) request).getDryRun());
    }

    @Test
    void the_command_succeeds_only_when_its_own_version_is_active() {
        Result pending = clusterctl.run("policy", "set", "durability=async", "--yes", "--timeout=3");
        assertThat(pending.status()).isEqualTo(4);
        assertThat(((ChangePolicyRequest) agent.service().commands().get(1)).getAfter())
                .isEqualTo(3);

        report(Statuses.healthy().setActivePolicy(5));
        Result superseded = clusterctl.run("policy", "set", "durability=async", "--yes");
        assertThat(superseded.status()).isOne();
        assertThat(superseded.out()).contains("superseded by policy 5");

        report(Statuses.healthy().setActivePolicy(4));
        Result active = clusterctl.run("policy", "set", "durability=async", "--yes", "-o", "json");
        assertThat(active.status()).isZero();
        assertThat(active.out()).containsPattern("\"state\" ?: \"active\"");
    }

    @Test
    void show_distinguishes_the_active_from_the_desired_policy() {
        assertThat(clusterctl.run("policy", "show").out())
                .contains("policy 3 is active", "policy 4 is desired")
                .containsPattern("durability +quorum +async");
    }

    @Test
    void the_defaults_of_an_agent_without_a_cluster_are_not_shown_as_the_active_policy() {
        agent.service().status(with(Statuses.healthy().clearMembers().build()));

        for (String command : List.of("show", "history")) {
            Result result = clusterctl.run("policy", command);
            assertThat(result.out()).isEmpty();
            assertThat(result.err()).contains("the cluster has not been created yet");
            assertThat(result.status()).isEqualTo(3);
        }
    }

    @Test
    void older_agents_have_a_history_of_one_version() {
        agent.service().status(with(Statuses.healthy().build()));

        assertThat(clusterctl.run("policy", "history").out()).containsPattern("0 +active .*durability=quorum");
    }

    @Test
    void check_prints_a_command_that_ends_its_warning_about_slow_renewals() {
        ClusterStatus.Builder status = Statuses.healthy();
        status.getMembersBuilder(0).getStatusBuilder().getLeaseFiguresBuilder().setLongestRenewalDelayMs(3400);
        report(status);
        assertThat(clusterctl.run("check", "lease").out())
                .contains("WARNING", "took 3.4 s", "allows 4.0 s", "clusterctl policy set lease.duration=9s");

        status.getSettingsBuilder().setLeaseDurationMs(9000);
        report(status);
        assertThat(clusterctl.run("check", "lease").status()).isZero();
    }

    @Test
    void a_standby_cluster_records_the_policy_without_waiting() {
        report(Statuses.following().setActivePolicy(3).setPendingPolicy(ASYNC));

        Result result = clusterctl.run("policy", "set", "durability=async", "--yes", "--timeout=5");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("becomes active when this standby cluster is promoted");
    }

    private void report(ClusterStatus.Builder status) {
        agent.service()
                .status(with(status.setFormatVersion(FormatWait.RECONFIGURATION_FORMAT)
                        .build()));
    }
}
