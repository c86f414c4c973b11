package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.DeadAgent;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.ClusterStatus;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WaitCommandTest {
    private final FakeAgent n1 = new FakeAgent();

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
    void a_cluster_that_is_down_is_waited_for() {
        try (DeadAgent dead = new DeadAgent()) {
            ClusterctlRunner.Result result = new ClusterctlRunner()
                    .endpoints(dead.endpoint())
                    .run("wait", "--for", "quorum", "--timeout", "300ms");

            assertThat(result.out()).matches("not quorum after 0\\.[0-9] s: no agent (is responding|responded: .*)\n");
            assertThat(result.err()).contains(" s  no agent ");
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
}
