package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.DeadAgent;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.Typed;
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
    private Typed telling(ClusterStatus.Builder... statuses) {
        AtomicInteger asked = new AtomicInteger();
        n1.service()
                .status(observer -> with(statuses[Math.min(asked.getAndIncrement(), statuses.length - 1)].build())
                        .accept(observer));
        return new Typed().endpoints(n1.endpoint());
    }

    @Test
    void a_state_that_is_reached_is_told_at_once() {
        Typed.Result result = telling(Statuses.healthy()).run("wait", "--for", "healthy");

        assertThat(result.out()).matches("healthy after [0-9.]+ s: n1 is primary, epoch 3\n");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void what_is_missing_is_told_once_until_it_changes() {
        Typed.Result result = telling(Statuses.partial(), Statuses.degraded(), Statuses.degraded(), Statuses.healthy())
                .run("wait", "--for=healthy");

        assertThat(result.err().lines())
                .hasSize(2)
                .first()
                .asString()
                .endsWith(" s  no majority of the voters answers (not reachable: n2, n3)");
        assertThat(result.err()).endsWith(" s  n3 is unreachable\n");
        assertThat(result.out()).startsWith("healthy after ");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void what_has_not_come_in_time_is_told_with_an_exit_code_of_its_own() {
        Typed.Result result =
                telling(Statuses.degraded()).run("-o", "json", "wait", "--for", "streaming=n3", "--timeout", "3");

        assertThat(result.out()).contains("\"reached\": false", "\"n3 is unreachable\"");
        assertThat(result.err()).endsWith(" s  n3 is unreachable\n");
        assertThat(result.status()).isEqualTo(ExitCode.NOT_REACHED.number());
    }

    @Test
    void a_cluster_that_is_down_is_waited_for() {
        try (DeadAgent dead = new DeadAgent()) {
            Typed.Result result =
                    new Typed().endpoints(dead.endpoint()).run("wait", "--for", "quorum", "--timeout", "300ms");

            assertThat(result.out()).matches("not quorum after 0\\.[0-9] s: no agent answers\n");
            assertThat(result.err()).endsWith(" s  no agent answers\n");
            assertThat(result.status()).isEqualTo(ExitCode.NOT_REACHED.number());
        }
    }

    @Test
    void nobody_waits_for_a_node_that_does_not_exist() {
        Typed.Result result = telling(Statuses.healthy()).run("wait", "--for", "primary=n9");

        assertThat(result.err()).contains("--for: 'primary=n9' names no node", "expected one of n1, n2, n3");
        assertThat(result.out()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
    }
}
