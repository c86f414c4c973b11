package io.quorate.client.server;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.client.Endpoint;
import io.quorate.client.FakeAgent;
import io.quorate.client.NodeAnswers;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.common.RefusalCode;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PendingRestart;
import io.quorate.proto.v1.ReloadServerReply;
import io.quorate.proto.v1.RestartServerReply;
import io.quorate.proto.v1.RestartServerRequest;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestartCommandTest {
    private static final PendingRestart SETTING =
            PendingRestart.newBuilder().setParameter("max_connections").build();

    private final FakeAgent n1 = new FakeAgent();
    private final FakeAgent n2 = new FakeAgent();
    private final FakeAgent n3 = new FakeAgent();

    @BeforeEach
    void stubAgents() {
        n1.service().status(with(status("n1").build())).steps(this::switchOver);
        Stream.of(n1, n2, n3)
                .forEach(agent -> agent.service()
                        .restart(with(RestartServerReply.getDefaultInstance()))
                        .reload(with(ReloadServerReply.getDefaultInstance()))
                        .check(with(waiting(List.of()))));
    }

    private void switchOver(StreamObserver<SwitchoverProgress> observer) {
        n1.service()
                .status(with(status("n2")
                        .setMembers(0, at(Statuses.standby("n1"), n1.endpoint()))
                        .setMembers(1, at(Statuses.primary("n2"), n2.endpoint()))
                        .build()));
        with(List.of(SwitchoverProgress.newBuilder()
                        .setFinished(true)
                        .setSucceeded(true)
                        .setPrimary("n2")
                        .build()))
                .accept(observer);
    }

    private ClusterStatus.Builder status(String primary) {
        return Statuses.healthy()
                .setPrimary(primary)
                .setMembers(0, at(Statuses.primary("n1"), n1.endpoint()))
                .setMembers(1, at(Statuses.standby("n2"), n2.endpoint()))
                .setMembers(2, at(Statuses.standby("n3"), n3.endpoint()));
    }

    private static MemberStatus.Builder at(MemberStatus.Builder member, Endpoint endpoint) {
        return Statuses.changeRecord(member, record -> record.setApiAddress(endpoint.toString()));
    }

    @AfterEach
    void close() {
        n1.close();
        n2.close();
        n3.close();
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(n1.endpoint()).run(arguments);
    }

    /** Counts the restart requests, excluding dry runs. */
    private static long restarts(FakeAgent agent) {
        return agent.service().commands().stream()
                .filter(command -> command instanceof RestartServerRequest request && !request.getDryRun())
                .count();
    }

    @Test
    void a_restart_that_is_refused_just_after_its_check_is_repeated() {
        Metadata code = new Metadata();
        code.put(
                Metadata.Key.of(RefusalCode.TRAILER, Metadata.ASCII_STRING_MARSHALLER),
                RefusalCode.RESTART_NOT_BEGUN.id());
        AtomicBoolean wasRefused = new AtomicBoolean();
        n3.service().restart(observer -> {
            if (restarts(n3) == 1 && !wasRefused.getAndSet(true)) {
                observer.onError(Status.FAILED_PRECONDITION
                        .withDescription("writes would block")
                        .asRuntimeException(code));
            } else {
                with(RestartServerReply.getDefaultInstance()).accept(observer);
            }
        });

        assertThat(run("restart", "--yes").out()).startsWith("restart done after ");
        assertThat(restarts(n3)).isEqualTo(2);
    }

    @Test
    void standbys_come_first_and_the_primary_last_by_a_switchover() {
        ClusterctlRunner.Result result = run("restart", "--yes");

        assertThat(result.out()).startsWith("restart done after ").endsWith(": n2, n3, n1\n");
        assertThat(result.err())
                .containsSubsequence(
                        "restarting   n2",
                        "n2 is streaming again",
                        "restarting   n3",
                        "restarting   n1",
                        "n1 is streaming again, and n2 is the primary");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(restarts(n2)).isEqualTo(1);
        assertThat(restarts(n3)).isEqualTo(1);
        assertThat(restarts(n1)).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "true, --accept-unlogged-loss, --accept-slot-loss, empty the unlogged tables",
        "false, --accept-slot-loss, --accept-unlogged-loss, lose these unprotected logical slots: changes"
    })
    void the_primary_is_restarted_in_place_unless_the_loss_of_a_switchover_is_accepted(
            boolean hasTable, String option, String otherOption, String loss) {
        CheckNodeReply.Builder reply = NodeAnswers.reply("n1");
        reply.getSwitchoverLossesBuilder()
                .setHasUnloggedTables(hasTable)
                .addAllUnprotectedSlots(hasTable ? List.of() : List.of("changes"));
        n1.service().check(with(reply.build()));

        assertThat(run("restart", "--yes", otherOption).err()).contains("in place, because a switchover would " + loss);
        assertThat(restarts(n1)).isEqualTo(1);
        assertThat(n1.service().commands()).noneMatch(SwitchoverRequest.class::isInstance);

        assertThat(run("restart", "--yes", option).err()).contains("n2 is the primary");
        assertThat(n1.service().commands())
                .anyMatch(command -> command instanceof SwitchoverRequest request
                        && request.getAcceptUnloggedLoss() == hasTable
                        && request.getAcceptSlotLoss() != hasTable);
        assertThat(run("restart", "--yes", option, "--at", "+1h").err()).contains(option + " and --at");
    }

    @Test
    void retries_a_switchover_that_is_rejected_after_a_successful_dry_run() {
        AtomicInteger refusals = new AtomicInteger();
        n1.service().steps(observer -> {
            boolean isReal = n1.service().commands().stream()
                    .reduce((before, last) -> last)
                    .filter(last -> last instanceof SwitchoverRequest request && !request.getDryRun())
                    .isPresent();
            if (isReal && refusals.getAndIncrement() == 0) {
                Status status = Status.FAILED_PRECONDITION.withDescription("n2 does not stream: it is catching up");
                observer.onError(status.asRuntimeException());
            } else {
                switchOver(observer);
            }
        });

        ClusterctlRunner.Result result = run("restart", "--yes");

        assertThat(result.out()).startsWith("restart done after ").endsWith(": n2, n3, n1\n");
        assertThat(refusals).hasValue(2);
    }

    @Test
    void stops_after_a_failover_instead_of_switching_over_the_new_primary() {
        n3.service().restart(observer -> {
            if (restarts(n3) == 1) {
                n1.service()
                        .status(with(status("n2")
                                .setEpoch(status("n1").getEpoch() + 1)
                                .build()));
            }
            with(RestartServerReply.getDefaultInstance()).accept(observer);
        });
        n1.service()
                .steps(with(SwitchoverProgress.newBuilder()
                        .setFinished(true)
                        .setSucceeded(true)
                        .build()));

        ClusterctlRunner.Result result = run("restart", "--yes", "--timeout", "10");

        assertThat(n1.service().commands())
                .noneMatch(command -> command instanceof SwitchoverRequest request && !request.getDryRun());
        assertThat(result.err()).contains("refused: a failover or another switchover happened during the operation");
        assertThat(result.out()).startsWith("restart stopped at n1 ").contains("; restarted: n2, n3;");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
    }

    @Test
    void stops_when_a_node_does_not_come_back() {
        // Both the initial dry run and the one just before the restart succeed. The client sends its next request as
        // soon as it gets a response, so the next stub is set first.
        n2.service().restart(observer -> {
            n2.service().restart(next -> {
                n2.service().restart(failing(Status.FAILED_PRECONDITION.withDescription("n2: has not come back")));
                with(RestartServerReply.getDefaultInstance()).accept(next);
            });
            with(RestartServerReply.getDefaultInstance()).accept(observer);
        });

        ClusterctlRunner.Result result = run("restart", "--yes");

        assertThat(result.err()).contains("clusterctl: refused: n2: has not come back");
        assertThat(result.out())
                .startsWith("restart stopped at n2 after ")
                .endsWith("; restarted: none; not restarted: n3, n1\n");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(restarts(n3)).isZero();
    }

    @Test
    void stops_with_the_reason_when_a_node_reverts_to_earlier_settings() {
        CheckNodeReply.Builder earlier = NodeAnswers.reply("n2");
        earlier.getServerBuilder().setSettingsVersion(6).setSettingsRefusal("PostgreSQL did not start: no memory");
        n2.service().check(with(earlier.build()));

        ClusterctlRunner.Result result = run("restart", "--yes", "-o", "json");

        assertThat(result.out())
                .contains(
                        "\"stopped_at\": \"n2\"",
                        "\"reason\": \"n2 was restarted with the earlier settings version 6: PostgreSQL did not start: no memory\"");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(restarts(n2)).isEqualTo(1);
        assertThat(restarts(n3)).isZero();
    }

    @Test
    void restarts_no_node_when_the_initial_check_fails() {
        n3.service().restart(failing(Status.FAILED_PRECONDITION.withDescription("writes would block")));

        ClusterctlRunner.Result result = run("restart", "--yes");

        assertThat(result.err()).contains("refused: writes would block");
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(restarts(n2)).isZero();
    }

    @Test
    void pending_restarts_only_nodes_with_a_pending_restart() {
        Stream.of(n1, n2).forEach(agent -> agent.service().check(with(waiting(List.of()))));
        n3.service().check(with(waiting(List.of(SETTING))));
        assertThat(run("restart", "--pending", "--yes").out()).endsWith(": n3\n");
        assertThat(restarts(n2)).isZero();
        n3.service().check(with(waiting(List.of())));

        assertThat(run("restart", "--pending", "--yes").out()).isEqualTo("no node needs a restart\n");
    }

    @Test
    void lowering_max_connections_restarts_the_primary_first_and_each_standby_once_it_has_the_change() {
        PendingRestart lowered = SETTING.toBuilder().setPrimaryFirst(true).build();
        Stream.of(n1, n2, n3).forEach(agent -> agent.service().check(with(waiting(List.of(lowered)))));
        n1.service().restart(observer -> {
            n1.service().restart(next -> {
                n1.service().restart(last -> {
                    n1.service().check(with(waiting(List.of())));
                    Stream.of(n2, n3).forEach(agent -> agent.service().check(with(waiting(List.of(SETTING)))));
                    with(RestartServerReply.getDefaultInstance()).accept(last);
                });
                with(RestartServerReply.getDefaultInstance()).accept(next);
            });
            with(RestartServerReply.getDefaultInstance()).accept(observer);
        });

        ClusterctlRunner.Result result = run("restart", "--pending", "--yes");

        assertThat(result.out()).startsWith("restart done after ").endsWith(": n1, n2, n3\n");
        assertThat(restarts(n1)).as("in place").isEqualTo(1);
    }

    @Test
    void stops_when_the_primary_does_not_start_with_the_lower_value() {
        PendingRestart lowered = SETTING.toBuilder().setPrimaryFirst(true).build();
        Stream.of(n1, n2, n3).forEach(agent -> agent.service().check(with(waiting(List.of(lowered)))));

        ClusterctlRunner.Result result = run("restart", "--yes");

        assertThat(result.err())
                .contains("n1 was restarted, but PostgreSQL did not start with the lower values of max_connections");
        assertThat(restarts(n2)).isZero();
    }

    private static CheckNodeReply waiting(List<PendingRestart> settings) {
        CheckNodeReply.Builder reply = NodeAnswers.reply("n");
        reply.getServerBuilder().addAllPendingRestarts(settings);
        return reply.build();
    }

    @Test
    void reports_whether_the_primary_keeps_its_timeline() {
        assertThat(run("restart", "n1", "--in-place", "--dry-run").out())
                .as("an agent of an earlier version")
                .endsWith("n1 starts a new timeline and empties its unlogged tables\n");
        RestartServerReply keeps =
                RestartServerReply.newBuilder().setKeepsTimeline(true).build();
        n1.service().restart(with(keeps));
        assertThat(run("restart", "n1", "--in-place", "--dry-run").out()).contains("n1 keeps its timeline");
        assertThat(run("restart", "n1", "--in-place", "--yes", "-o", "json").out())
                .contains("\"keeps_timeline\": true");

        n1.service().restart(firstCheck -> {
            n1.service().restart(secondCheck -> {
                n1.service().restart(with(RestartServerReply.getDefaultInstance()));
                with(keeps).accept(secondCheck);
            });
            with(keeps).accept(firstCheck);
        });
        assertThat(run("restart", "n1", "--in-place", "--yes").err()).contains("on a new timeline");
    }

    @Test
    void restarts_only_the_primary_in_place_on_request() {
        assertThat(run("restart", "--role", "primary", "--in-place", "--yes").out())
                .endsWith(": n1\n");

        assertThat(restarts(n1)).isEqualTo(1);
        assertThat(run("restart", "--role", "standby", "--dry-run").out())
                .isEqualTo("restart is possible: n2, n3 (dry run, nothing was changed)\n");
    }

    @Test
    void wrong_arguments_are_exit_code_2() {
        assertThat(run("restart", "n9", "--yes").err())
                .contains("invalid value \"n9\" for NODE: expected one of the data nodes");
        assertThat(run("restart", "n2", "--pending", "--yes").err()).contains("mutually exclusive");
        assertThat(run("restart", "--role", "witness", "--yes").err())
                .contains("invalid value \"witness\" for --role: expected one of standby, primary");
        assertThat(run("restart", "n2").err()).contains("add --yes");
        assertThat(run("reload", "n9").status()).isEqualTo(ExitCode.USAGE.number());
    }

    @Test
    void reload_contacts_every_node_and_reports_each_result() {
        n3.service().reload(failing(Status.FAILED_PRECONDITION.withDescription("n3: line 4 cannot be read")));

        ClusterctlRunner.Result result = run("reload");

        assertThat(result.out()).isEqualTo("""
                NODE  RELOADED  DETAIL
                n1    yes
                n2    yes
                n3    no        n3: line 4 cannot be read
                """);
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(run("reload", "n2").status()).isEqualTo(ExitCode.OK.number());
    }
}
