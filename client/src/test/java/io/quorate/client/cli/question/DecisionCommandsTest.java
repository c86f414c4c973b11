package io.quorate.client.cli.question;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.Decisions;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.Typed;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.StatusSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DecisionCommandsTest {
    private final FakeAgent n1 = new FakeAgent();

    @BeforeEach
    void haveAFailoverBehindIt() {
        n1.service().status(with(Statuses.healthy().build())).decisions(with(Decisions.failover()));
    }

    @AfterEach
    void close() {
        n1.close();
    }

    private Typed.Result run(String... arguments) {
        return new Typed().endpoints(n1.endpoint()).run(arguments);
    }

    @Test
    void events_shows_the_last_ones() {
        Typed.Result result = run("events", "--last", "2");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("43  ", "44  ").doesNotContain("42  ");
    }

    @Test
    void explain_tells_an_event_by_its_number_with_its_facts() {
        Typed.Result result = run("explain", "43");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("grants the lease of epoch 8", "C09", "n1 is out of reach");
    }

    @Test
    void explain_alone_tells_how_the_primary_came_to_be() {
        assertThat(run("explain").out()).contains("ends the lease of epoch 7", "grants the lease of epoch 8", "N34");
    }

    @Test
    void an_event_that_is_not_kept_is_a_wrong_argument_that_names_those_that_are() {
        Typed.Result result = run("explain", "7");

        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(result.err()).contains("no event 7", "41 to 44");
    }

    @Test
    void why_not_tells_the_reasons_of_a_node() {
        n1.service()
                .explanation(with(NodeExplanation.newBuilder()
                        .setNode("n2")
                        .addReasons("its priority is 0")
                        .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                        .build()));

        Typed.Result result = run("explain", "why-not", "n2");

        assertThat(result.status()).isZero();
        assertThat(result.out()).contains("n2 would not be chosen", "its priority is 0");
    }

    @Test
    void a_name_that_no_node_has_is_a_wrong_argument() {
        n1.service()
                .explanation(failing(Status.INVALID_ARGUMENT.withDescription("node is 'n9': there is no such node")));

        Typed.Result result = run("explain", "why-not", "n9");

        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
        assertThat(result.err()).contains("node is 'n9'");
    }

    @Test
    void what_is_no_event_and_no_question_is_refused_before_anybody_is_asked() {
        assertThat(run("explain", "yesterday").err()).contains("'yesterday' is neither the number of an event");
        assertThat(run("explain", "why-not").err()).contains("why-not needs the name of a node");
        assertThat(run("explain", "43", "n2").err()).contains("'n2' is one argument too many");
        assertThat(run("events", "--last", "-1").err()).contains("--last is -1");
    }
}
