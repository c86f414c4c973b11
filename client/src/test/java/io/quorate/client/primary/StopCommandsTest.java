package io.quorate.client.primary;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.FakeClusterService;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeState;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how pause, stop and start wait, and what they send to agents of earlier versions. */
class StopCommandsTest {
    private static final PauseState PAUSED =
            PauseState.newBuilder().setKind(PauseState.Kind.KIND_PAUSED).build();
    private static final PauseState STOPPED =
            PAUSED.toBuilder().setStopped(true).build();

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

    @ParameterizedTest
    @CsvSource({
        "switchover_pending, reworded, OK",
        "primary_suspected, reworded, OK",
        "lease_duration_pending, reworded, OK",
        "other, switchover 3 is pending, REFUSED",
        "of_a_later_version, switchover 3 is pending, REFUSED"
    })
    void the_code_of_a_refusal_decides_whether_pause_waits(String code, String message, ExitCode expected) {
        Metadata trailers = new Metadata();
        trailers.put(Metadata.Key.of("quorate-refusal", Metadata.ASCII_STRING_MARSHALLER), code);
        service.pause(observer -> {
            service.pause(with(PauseReply.newBuilder().setPause(PAUSED).build()));
            observer.onError(Status.FAILED_PRECONDITION.withDescription(message).asRuntimeException(trailers));
        });

        assertThat(run("pause").status()).isEqualTo(expected.number());
    }

    @Test
    void pause_waits_for_a_pending_switchover() {
        service.pause(observer -> {
            service.pause(with(PauseReply.newBuilder().setPause(PAUSED).build()));
            observer.onError(Status.FAILED_PRECONDITION
                    .withDescription("switchover 3 is pending")
                    .asRuntimeException());
        });

        ClusterctlRunner.Result result = run("pause");

        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(result.err()).contains("waiting, because switchover 3 is pending");
    }

    @Test
    void pause_does_not_wait_for_a_lasting_obstacle() {
        service.pause(failing(Status.FAILED_PRECONDITION.withDescription("the cluster is already paused by bob")));

        assertThat(run("pause").status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(service.commands()).hasSize(1);
    }

    @Test
    void stop_and_start_send_nothing_to_agents_that_would_take_them_for_a_pause_and_a_resume() {
        service.status(with(Statuses.healthy()
                .setFormatVersion(FormatWait.PAUSE_FORMAT - 1)
                .setPause(PAUSED)
                .build()));

        assertThat(run("stop", "--yes", "--timeout=4s").err()).contains("Raft log format 8");
        assertThat(run("start").err()).contains("not stopped, but paused");
        assertThat(service.commands()).isEmpty();
    }

    @Test
    void stop_succeeds_only_if_every_standby_is_known_to_be_down() {
        service.pause(with(PauseReply.newBuilder().setPause(STOPPED).build()));

        service.status(with(stopped(Statuses.standby("n3").setReachable(false))));
        ClusterctlRunner.Result unknown = run("stop", "--yes");
        service.status(with(stopped(down("n3"))));
        ClusterctlRunner.Result known = run("stop", "--yes");

        assertThat(unknown.status()).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
        assertThat(unknown.err()).contains("may still be running on n3");
        assertThat(known.status()).isEqualTo(ExitCode.OK.number());
        assertThat(StopProgress.remaining(stopped(Statuses.standby("n3")))).containsExactly("n3 is shutting down");
    }

    private static ClusterStatus stopped(MemberStatus.Builder third) {
        return Statuses.healthy()
                .setFormatVersion(FormatWait.PAUSE_FORMAT)
                .setPause(STOPPED)
                .clearLease()
                .clearPrimary()
                .clearMembers()
                .addMembers(down("n1"))
                .addMembers(down("n2"))
                .addMembers(third)
                .build();
    }

    private static MemberStatus.Builder down(String name) {
        return Statuses.changeStatus(Statuses.standby(name), status -> status.setState(NodeState.NODE_STATE_STOPPED));
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(n1.endpoint()).run(arguments);
    }
}
