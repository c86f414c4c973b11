package io.quorate.client.primary;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.FakeClusterService;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.FailoverRequest;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.ResumeReply;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StepCommandsTest {
    private static final SwitchoverProgress CHECKPOINT = SwitchoverProgress.newBuilder()
            .setPhase("checkpoint")
            .setElapsedMs(20)
            .build();
    private static final SwitchoverProgress DONE = SwitchoverProgress.newBuilder()
            .setPhase("done")
            .setFinished(true)
            .setSucceeded(true)
            .setPrimary("n2")
            .setEpoch(4)
            .setElapsedMs(700)
            .build();

    private final FakeAgent n1 = new FakeAgent();
    private final FakeClusterService service = n1.service();

    @BeforeEach
    void healthy() {
        service.status(with(Statuses.healthy().build()));
    }

    @AfterEach
    void close() {
        n1.close();
    }

    private ClusterctlRunner typed() {
        return new ClusterctlRunner().endpoints(n1.endpoint());
    }

    private SwitchoverRequest sent() {
        assertThat(service.commands()).hasSize(1);
        return (SwitchoverRequest) service.commands().get(0);
    }

    @Test
    void phases_go_to_stderr_and_the_result_to_stdout() {
        service.steps(with(List.of(CHECKPOINT, DONE)));

        ClusterctlRunner.Result result = typed().run("switchover", "--to", "n2", "--yes");

        assertThat(result.err()).isEqualTo("   0.02 s  checkpoint" + System.lineSeparator());
        assertThat(result.out()).isEqualTo("switchover done after 0.7 s: n2 is primary, epoch 4\n");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(sent().getTo()).isEqualTo("n2");
        assertThat(sent().getRequestedBy()).matches(".+@.+");
    }

    @Test
    void a_switchover_after_which_something_is_missing_is_exit_code_4() {
        service.steps(with(DONE.toBuilder()
                .addMissing("n3 is not streaming from n2: password authentication failed")
                .build()));

        ClusterctlRunner.Result result = typed().run("switchover", "--yes");

        assertThat(result.out())
                .isEqualTo(
                        "switchover done after 0.7 s: n2 is primary, epoch 4; still pending: n3 is not streaming from n2:"
                                + " password authentication failed\n");
        assertThat(result.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    @Test
    void the_result_in_json_is_one_object() throws IOException {
        service.steps(with(List.of(CHECKPOINT, DONE)));

        ClusterctlRunner.Result result = typed().run("-o", "json", "switchover", "--yes");

        JsonNode json = new ObjectMapper().readTree(result.out());
        assertThat(json.get("primary").asText()).isEqualTo("n2");
        assertThat(json.get("succeeded").asBoolean()).isTrue();
        assertThat(sent().getTo()).isEmpty();
    }

    @Test
    void a_dry_run_does_not_prompt_and_says_that_nothing_was_changed() {
        service.steps(with(DONE));

        ClusterctlRunner.Result result = typed().run("switchover", "--dry-run");

        assertThat(sent().getDryRun()).isTrue();
        assertThat(result.out()).contains("switchover is possible").contains("nothing was changed");
    }

    @Test
    void prompts_for_confirmation_at_a_terminal() {
        service.steps(with(DONE));

        ClusterctlRunner.Result result = typed().atTerminal("y\n").run("switchover", "--to", "n2");

        assertThat(result.err()).startsWith("Switch over cluster demo from n1 to n2? Sessions end. [y/N] ");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void anything_but_yes_changes_nothing() {
        for (String answer : List.of("n\n", "\n", "", "yeah\n")) {
            ClusterctlRunner.Result result = typed().atTerminal(answer).run("switchover");

            assertThat(result.err()).contains("Nothing was done.");
            assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        }
        assertThat(service.commands()).isEmpty();
    }

    @Test
    void a_failover_warns_of_the_loss_also_when_it_does_not_ask() {
        service.steps(with(DONE));

        ClusterctlRunner.Result result = typed().run("failover", "--to", "n2", "--yes");

        assertThat(result.err()).startsWith("Writes that n2 has not received may be lost");
        assertThat(result.out()).startsWith("failover done");
        assertThat(((FailoverRequest) service.commands().get(0)).getTo()).isEqualTo("n2");
    }

    @Test
    void a_refusal_is_exit_code_1() {
        service.steps(failing(Status.FAILED_PRECONDITION.withDescription("n2 is 20 MB behind")));

        ClusterctlRunner.Result result = typed().run("switchover", "--yes");

        assertThat(result.err()).isEqualTo("clusterctl: refused: n2 is 20 MB behind" + System.lineSeparator());
        assertThat(result.out()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    @Test
    void a_switchover_that_failed_is_a_result_with_exit_code_1() {
        service.steps(with(DONE.toBuilder()
                .setSucceeded(false)
                .setPrimary("n1")
                .setDetail("timeout")
                .build()));

        ClusterctlRunner.Result result = typed().run("switchover", "--yes");

        assertThat(result.out()).isEqualTo("switchover failed after 0.7 s: timeout; n1 is primary\n");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    @Test
    void an_unknown_node_is_exit_code_2() {
        service.steps(failing(
                Status.INVALID_ARGUMENT.withDescription("node 'n9' is not a member, expected one of n1, n2, n3")));

        ClusterctlRunner.Result result = typed().run("switchover", "--to", "n9", "--yes");

        assertThat(result.err()).contains("node 'n9' is not a member, expected one of n1, n2, n3");
        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
    }

    @Test
    void a_missing_coordinator_is_exit_code_3() {
        service.status(with(Statuses.partial().clearMembers().build())).steps(FakeClusterService.elsewhere(""));

        ClusterctlRunner.Result result = typed().run("switchover", "--yes", "--timeout", "3000ms");

        assertThat(result.err())
                .contains("no coordinator is available", n1.endpoint().toString());
        assertThat(result.status()).isEqualTo(ExitCode.NO_QUORUM.number());
    }

    @Test
    void a_broken_stream_is_exit_code_4_and_says_where_to_look() {
        service.steps(observer -> {
            observer.onNext(CHECKPOINT);
            n1.close();
        });

        ClusterctlRunner.Result result = typed().run("switchover", "--yes");

        assertThat(result.err()).contains("checkpoint", "the outcome is unknown", "clusterctl history");
        assertThat(result.out()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    @Test
    void an_unfinished_stream_is_exit_code_4_after_the_timeout() {
        service.steps(observer -> observer.onNext(CHECKPOINT));

        assertThat(typed().run("switchover", "--yes", "--timeout", "3").status())
                .isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    @Test
    void a_pause_is_confirmed() {
        service.pause(with(PauseReply.newBuilder()
                .setPause(state(PauseState.Kind.KIND_PAUSED))
                .build()));

        ClusterctlRunner.Result result = typed().run("pause");

        assertThat(result.out()).startsWith("paused");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void a_resume_waits_until_the_holder_has_renewed() {
        service.resume(with(resuming()));
        service.status(observer -> {
            FakeClusterService.with(statusWith(PauseState.Kind.KIND_RESUMING)).accept(observer);
            // The first request finds the coordinator. The lease holder renews after the second request.
            service.status(next -> {
                FakeClusterService.with(statusWith(PauseState.Kind.KIND_RESUMING))
                        .accept(next);
                service.status(with(statusWith(PauseState.Kind.KIND_RUNNING)));
            });
        });

        ClusterctlRunner.Result result = typed().run("resume");

        assertThat(result.out()).startsWith("running");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void a_resume_whose_holder_does_not_answer_is_exit_code_4() {
        service.resume(with(resuming())).status(with(statusWith(PauseState.Kind.KIND_RESUMING)));

        ClusterctlRunner.Result result = typed().run("resume", "--timeout", "3");

        assertThat(result.out()).startsWith("resuming");
        assertThat(result.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
    }

    private static ResumeReply resuming() {
        return ResumeReply.newBuilder()
                .setPause(state(PauseState.Kind.KIND_RESUMING))
                .build();
    }

    private static ClusterStatus statusWith(PauseState.Kind kind) {
        return Statuses.healthy().setPause(state(kind)).build();
    }

    private static PauseState state(PauseState.Kind kind) {
        return PauseState.newBuilder().setKind(kind).build();
    }
}
