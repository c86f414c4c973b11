package io.quorate.client.server;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.Typed;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeState;
import io.quorate.proto.v1.ReinitServerReply;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReinitCommandTest {
    private static final String OLD = "00000000000000b1";

    private final FakeAgent agent = new FakeAgent();

    @BeforeEach
    void tell() {
        agent.service()
                .status(with(status(OLD, NodeState.NODE_STATE_STREAMING)))
                .reinit(with(ReinitServerReply.newBuilder().setIncarnation(OLD).build()));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private ClusterStatus status(String incarnation, NodeState state) {
        return Statuses.healthy()
                .setMembers(
                        1,
                        Statuses.changeRecord(
                                Statuses.changeStatus(
                                        Statuses.standby("n2"),
                                        node -> node.setIncarnation(incarnation).setState(state)),
                                record -> record.setApiAddress(agent.endpoint().toString())))
                .build();
    }

    private Typed.Result run(String... arguments) {
        return new Typed().endpoints(agent.endpoint()).run(arguments);
    }

    @Test
    void it_ends_when_the_standby_streams_with_other_data() {
        agent.service().reinit(observer -> {
            // The real request follows the dry run. The client sends its next request as soon as it gets a response, so
            // the next stub is set first.
            agent.service().status(first -> {
                agent.service().status(with(status("00000000000000b2", NodeState.NODE_STATE_STREAMING)));
                with(status("", NodeState.NODE_STATE_CLONING)).accept(first);
            });
            with(ReinitServerReply.newBuilder().setIncarnation(OLD).build()).accept(observer);
        });

        Typed.Result result = run("reinit", "n2", "--yes");

        assertThat(result.err()).contains("n2 is cloning");
        assertThat(result.out()).startsWith("reinit of n2 done after ").endsWith(": it streams\n");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void it_ends_with_a_failure_when_the_standby_goes_on_with_the_data_that_it_had() {
        Typed.Result result = run("reinit", "n2", "--yes");

        assertThat(result.out())
                .startsWith("reinit of n2 failed after ")
                .contains(": n2 is streaming; it goes on with the data that it had");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    @Test
    void at_the_time_out_it_says_that_it_goes_on() {
        agent.service().status(with(status(OLD, NodeState.NODE_STATE_CLONING)));

        Typed.Result result = run("reinit", "n2", "--yes", "--timeout", "1");

        assertThat(result.out()).startsWith("reinit of n2 has not ended").endsWith("it goes on by itself\n");
        assertThat(result.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    @Test
    void nothing_happens_without_consent_or_for_a_name_that_is_none() {
        assertThat(run("reinit", "n2").err()).contains("add --yes");
        assertThat(new Typed()
                        .endpoints(agent.endpoint())
                        .atTerminal("n\n")
                        .run("reinit", "n2")
                        .err())
                .startsWith("Replace all data of n2 in cluster demo by a new clone of n1? [y/N] ")
                .contains("Nothing was done.");
        assertThat(run("reinit", "n9", "--yes").status()).isEqualTo(ExitCode.USAGE.number());
        agent.service().reinit(failing(Status.FAILED_PRECONDITION.withDescription("n2 is the primary")));
        assertThat(run("reinit", "n2", "--yes").status()).isEqualTo(ExitCode.REFUSED.number());
    }
}
