package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.client.DeadAgent;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlMain;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.output.YamlText;
import io.quorate.common.LegacyText;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Promotion;
import io.quorate.proto.v1.StatusSource;
import io.quorate.proto.v1.VersionReply;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
    private final FakeAgent n1 = new FakeAgent();

    @AfterEach
    void close() {
        n1.close();
    }

    private ClusterctlRunner typed() {
        return new ClusterctlRunner().endpoints(n1.endpoint());
    }

    private ClusterctlRunner withStatus(ClusterStatus.Builder status) {
        n1.service().status(with(status.build()));
        return typed();
    }

    @Test
    void the_lease_command_exits_with_the_code_of_its_result() {
        ClusterStatus.Builder holding = Statuses.healthy();
        ClusterStatus.Builder failing = Statuses.healthy()
                .setMembers(
                        1,
                        Statuses.changeStatus(
                                Statuses.standby("n2"),
                                node -> node.setLeaseFigures(Statuses.figures().setNotElectable("its guard is slow"))));

        assertThat(withStatus(holding).run("lease").status()).isEqualTo(ExitCode.OK.number());
        assertThat(withStatus(failing).run("lease").status()).isEqualTo(ExitCode.DEGRADED.number());
        assertThat(withStatus(Statuses.partial()).run("lease").status()).isEqualTo(ExitCode.NO_QUORUM.number());
    }

    @Test
    void a_healthy_cluster_is_a_table_on_stdout_and_exit_code_0() {
        ClusterctlRunner.Result result = withStatus(Statuses.healthy()).run("status");

        assertThat(result.out()).contains("cluster demo", "n1    primary  running");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void shows_eager_failover_and_a_suspicion_only_when_enabled() {
        ClusterStatus.Builder eager = Statuses.healthy();
        assertThat(withStatus(eager).run("status").out()).doesNotContain("eager");

        eager.getSettingsBuilder().setEagerFailover(true);
        assertThat(withStatus(eager).run("status").out()).contains("eager failover: on\n");
        eager.getLeaseBuilder().setIsDoubted(true);
        assertThat(withStatus(eager).run("status").out())
                .contains("eager failover: on, and the lease holder is suspected");
    }

    @Test
    void a_lost_node_is_exit_code_5() {
        assertThat(withStatus(Statuses.degraded()).run("status").status()).isEqualTo(ExitCode.DEGRADED.number());
    }

    @Test
    void a_status_without_quorum_is_shown_with_exit_code_3() {
        ClusterctlRunner.Result result =
                withStatus(Statuses.partial().clearMembers()).run("status");

        assertThat(result.out()).contains("source partial");
        assertThat(result.status()).isEqualTo(ExitCode.NO_QUORUM.number());
    }

    @Test
    void with_every_agent_down_stdout_stays_empty_and_the_exit_code_is_3() {
        try (DeadAgent dead = new DeadAgent()) {
            ClusterctlRunner.Result result =
                    new ClusterctlRunner().endpoints(dead.endpoint()).run("status", "-o", "json");

            assertThat(result.out()).isEmpty();
            assertThat(result.err()).startsWith("clusterctl: no agent responded: " + dead.endpoint());
            assertThat(result.status()).isEqualTo(ExitCode.NO_QUORUM.number());
        }
    }

    @Test
    void json_has_the_agreed_fields_before_or_after_the_command() throws IOException {
        ClusterctlRunner typed = withStatus(Statuses.degraded());
        ClusterctlRunner.Result result = typed.run("-o", "json", "status");

        assertThat(typed.run("status", "-o", "json")).isEqualTo(result);
        JsonNode status = new ObjectMapper().readTree(result.out());
        assertThat(status.fieldNames())
                .toIterable()
                .contains("cluster", "epoch", "primary", "paused", "durability", "source", "lease", "members");
        JsonNode lost = status.get("members").get(2);
        assertThat(lost.fieldNames())
                .toIterable()
                .contains("name", "role", "state", "timeline", "lsn", "lag_bytes", "upstream", "endpoint", "postgres");
        assertThat(lost.get("state").asText()).isEqualTo("unreachable");
        assertThat(lost.get("lsn").isNull()).isTrue();
    }

    @Test
    void colours_are_for_terminals_without_no_color() {
        ClusterctlRunner atTerminal = withStatus(Statuses.healthy()).atTerminal("");

        assertThat(atTerminal.run("status").out()).contains("\u001b[1mprimary\u001b[0m");
        assertThat(atTerminal.variable("NO_COLOR", "1").run("status").out()).doesNotContain("\u001b");
        assertThat(withStatus(Statuses.healthy()).run("status").out()).doesNotContain("\u001b");
    }

    @Test
    void watch_repeats_the_status_until_the_output_is_closed() {
        n1.service().status(with(Statuses.healthy().build()));
        ClosingWriter out = new ClosingWriter(3);
        Map<String, String> environment =
                Map.of("CLUSTERCTL_ENDPOINTS", n1.endpoint().toString());

        int status = ClusterctlMain.run(
                environment, new PrintWriter(out), new PrintWriter(new StringWriter()), "status", "--watch=0.1");

        assertThat(out.text.toString().split("cluster demo", -1)).hasSize(4);
        assertThat(status).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void watch_uses_the_same_order_as_the_status_page() {
        Promotion.Builder promotion = Promotion.newBuilder().setNumber(1);
        n1.service()
                .status(with(Statuses.degraded().build()))
                .history(with(ClusterHistory.newBuilder()
                        .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                        .addPromotions(promotion.setEpoch(2).setHolder("n3").setReason(LegacyText.BOOTSTRAP_REASON))
                        .addPromotions(promotion.setEpoch(3).setHolder("n1").setReason("the lease of n3 expired"))
                        .build()));
        ClosingWriter out = new ClosingWriter(1);
        Map<String, String> environment =
                Map.of("CLUSTERCTL_ENDPOINTS", n1.endpoint().toString());

        ClusterctlMain.run(
                environment, new PrintWriter(out), new PrintWriter(new StringWriter()), "status", "--watch=0.1");

        assertThat(out.text.toString())
                .containsSubsequence(
                        "n1 accepts writes\n",
                        "last change of primary: n3 -> n1; no confirmed commit was lost\n",
                        "problems:\n  n3: the node is unreachable",
                        "NAME  ROLE",
                        "lease: n1",
                        "epochs:\n  3  n1  the lease of n3 expired; no confirmed commit was lost\n  2  n3  first primary of a new cluster\n");
    }

    @Test
    void history_that_no_majority_confirmed_says_so() {
        n1.service()
                .status(with(Statuses.partial().clearMembers().build()))
                .history(with(ClusterHistory.newBuilder()
                        .setCluster("demo")
                        .setSource(StatusSource.STATUS_SOURCE_PARTIAL)
                        .build()));

        ClusterctlRunner.Result result = typed().run("history");

        assertThat(result.out()).isEqualTo("cluster demo: no promotion yet\n");
        assertThat(result.err()).contains("not confirmed by a majority");
        assertThat(result.status()).isEqualTo(ExitCode.NO_QUORUM.number());
    }

    @Test
    void yaml_has_the_fields_of_json() {
        ClusterctlRunner typed = withStatus(Statuses.degraded());

        assertThat(typed.run("status", "-o", "yaml").out())
                .isEqualTo(YamlText.of(typed.run("status", "-o", "json").out()))
                .startsWith("---\ncluster: \"demo\"\n");
    }

    @Test
    void history_in_json_is_an_array() {
        n1.service()
                .status(with(Statuses.healthy().build()))
                .history(with(ClusterHistory.newBuilder()
                        .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                        .build()));

        ClusterctlRunner.Result result = typed().run("history", "-o", "json");

        assertThat(result.out()).isEqualTo("[ ]\n");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void version_shows_the_versions_of_the_agents() {
        n1.service()
                .version(with(VersionReply.newBuilder()
                        .setNode("n1")
                        .setAgentVersion("9.9")
                        .build()));

        ClusterctlRunner.Result result = typed().run("version");

        assertThat(result.out()).contains("clusterctl ", "n1    9.9");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    /** Accepts the given number of status outputs and then fails like a closed pipe. */
    private static final class ClosingWriter extends Writer {
        private final StringBuilder text = new StringBuilder();
        private int remaining;

        ClosingWriter(int remaining) {
            this.remaining = remaining;
        }

        @Override
        public void write(char[] buffer, int offset, int length) throws IOException {
            if (remaining == 0) {
                throw new IOException("closed");
            }
            String part = new String(buffer, offset, length);
            text.append(part);
            remaining -= part.split("cluster demo", -1).length - 1;
        }

        @Override
        public void flush() throws IOException {
            if (remaining == 0) {
                throw new IOException("closed");
            }
        }

        @Override
        public void close() {}
    }
}
