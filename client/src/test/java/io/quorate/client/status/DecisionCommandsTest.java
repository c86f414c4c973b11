package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.Decisions;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.StatusSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DecisionCommandsTest {
    private final FakeAgent n1 = new FakeAgent();

    @BeforeEach
    void stubPastFailover() {
        n1.service().status(with(Statuses.healthy().build())).decisions(with(Decisions.failover()));
    }

    @AfterEach
    void close() {
        n1.close();
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(n1.endpoint()).run(arguments);
    }

    @Test
    void events_shows_the_last_ones() {
        ClusterctlRunner.Result result = run("events", "--last", "2");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("43  ", "44  ").doesNotContain("42  ");
    }

    @Test
    void explain_shows_the_numbered_event_with_its_facts() {
        ClusterctlRunner.Result result = run("explain", "43");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("grants the lease of epoch 8", "C09", "n1 is out of reach");
    }

    @Test
    void explain_without_arguments_shows_how_the_primary_was_chosen() {
        assertThat(run("explain").out()).contains("ends the lease of epoch 7", "grants the lease of epoch 8", "N34");
    }

    @Test
    void an_unknown_event_is_a_usage_error_that_shows_the_available_range() {
        ClusterctlRunner.Result result = run("explain", "7");

        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(result.err()).contains("event 7 does not exist", "41 to 44");
    }

    @Test
    void why_not_shows_why_a_node_would_not_be_chosen() {
        n1.service()
                .explanation(with(NodeExplanation.newBuilder()
                        .setNode("n2")
                        .addReasons("its priority is 0")
                        .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                        .build()));

        ClusterctlRunner.Result result = run("explain", "why-not", "n2");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("n2 would not be promoted", "its priority is 0");
    }

    @Test
    void an_unknown_node_is_a_usage_error() {
        n1.service().explanation(failing(Status.INVALID_ARGUMENT.withDescription("node \"n9\" does not exist")));

        ClusterctlRunner.Result result = run("explain", "why-not", "n9");

        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(result.err()).contains("node \"n9\" does not exist");
    }

    @Test
    void rejects_invalid_arguments_before_contacting_an_agent() {
        assertThat(run("explain", "yesterday").err()).contains("invalid value \"yesterday\" for EVENT");
        assertThat(run("explain", "why-not").err()).contains("why-not requires a node name");
        assertThat(run("explain", "43", "n2").err()).contains("unexpected argument 'n2'");
        assertThat(run("events", "--last", "-1").err()).contains("invalid value \"-1\" for --last");
    }
}
