package io.quorate.client.operations;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.common.RunningOperation;
import io.quorate.common.status.OperationMessages;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.ReleaseReply;
import io.quorate.proto.v1.ReleaseRequest;
import io.quorate.proto.v1.ScheduleEntry;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OperationsCommandTest {
    private static final RunningOperation DETACH =
            new RunningOperation("detach", "detach", "", "detach of the cluster", "anna", 0, "releasing", true);

    private final FakeAgent agent = new FakeAgent();

    @AfterEach
    void close() {
        agent.close();
    }

    private void list(RunningOperation... operations) {
        agent.service()
                .status(with(Statuses.healthy()
                        .setOperations(OperationMessages.toProto(List.of(operations)))
                        .build()));
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(agent.endpoint()).run(arguments);
    }

    private static RunningOperation backup(String node) {
        return new RunningOperation("backup@" + node, "backup", node, "backup", "bob", 1000, "40 % copied", true);
    }

    @Test
    void the_list_and_the_status_show_the_requester_and_the_progress() {
        list(backup("n1"));

        assertThat(run("operations").out()).containsSubsequence("backup@n1", "bob", "40 % copied");
        assertThat(run("status").out()).containsSubsequence("backup@n1", "bob", "40 % copied");
        assertThat(run("operations", "--output=json").out()).contains("\"requested_by\": \"bob\"");
    }

    @Test
    void an_earlier_agent_is_not_taken_for_one_without_operations() {
        agent.service().status(with(Statuses.healthy().build()));
        assertThat(run("operations").err()).contains("does not list operations");

        list();
        assertThat(run("operations").err()).contains("the operations on n1, n2, n3 are unknown");
    }

    @Test
    void cancel_rejects_an_unknown_an_absent_and_an_ambiguous_operation() {
        list(backup("n1"), backup("n2"));

        assertThat(run("operations", "cancel", "bakup").err()).contains("invalid value \"bakup\" for ID");
        assertThat(run("operations", "cancel", "backup").err()).contains("one of backup@n1, backup@n2");
        assertThat(run("restore", "--cancel").err()).contains("no restore is in progress");
        assertThat(run("restore", "--cancel", "--dry-run").err()).contains("cannot be combined with --dry-run");
        assertThat(agent.service().commands()).isEmpty();
    }

    @Test
    void cancel_of_a_detach_uses_the_request_of_that_command() {
        list(DETACH);
        agent.service().release(observer -> {
            list();
            with(ReleaseReply.getDefaultInstance()).accept(observer);
        });

        assertThat(run("operations", "cancel", "detach").out()).contains("was cancelled");
        assertThat(agent.service().commands()).singleElement().matches(each -> ((ReleaseRequest) each).getCancel());
    }

    @ParameterizedTest
    @CsvSource({
        "backup@n1, 1000, , 0",
        "backup@n1, 1000, disk full, 1",
        "backup@n1, 999, , 4",
        "backup@n1, 1001, , 4",
        "dump@n1, 1000, , 4"
    })
    void wait_reports_the_result_of_the_awaited_operation_only_on_request(
            String id, long startedAtMs, @Nullable String failure, int exitCode) {
        ClusterStatus.Builder idle = Statuses.healthy().setOperations(OperationMessages.toProto(List.of()));
        idle.getMembersBuilder(0)
                .getMemberBuilder()
                .setApiAddress(agent.endpoint().toString());
        idle.getMembersBuilder(0).getStatusBuilder().setOperations(idle.getOperations());
        OperationResult.Builder result = OperationResult.newBuilder().setId(id).setStartedAtMs(startedAtMs);
        Optional.ofNullable(failure).ifPresent(result::setFailure);
        agent.service()
                .check(with(CheckNodeReply.newBuilder()
                        .setNode("n1")
                        .addOperationResults(result)
                        .build()))
                .status(first -> {
                    agent.service().status(with(idle.build()));
                    with(idle.clone()
                                    .setOperations(OperationMessages.toProto(List.of(backup("n1"))))
                                    .build())
                            .accept(first);
                });

        assertThat(run("operations", "wait", "backup@n1", "--exit-status", "--timeout=48h")
                        .status())
                .isEqualTo(exitCode);
        assertThat(run("operations", "wait", "backup@n1").status()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "scheduled@3, succeeded, 0",
        "scheduled@3, cancelled, 1",
        "scheduled@4, succeeded, 4",
        "scheduled, succeeded, 2"
    })
    void wait_reads_the_result_of_a_scheduled_operation_from_the_schedule(String id, String state, int exitCode) {
        agent.service()
                .status(with(Statuses.healthy()
                        .setOperations(OperationMessages.toProto(List.of()))
                        .addSchedule(ScheduleEntry.newBuilder().setId(3).setState(state))
                        .build()));

        assertThat(run("operations", "wait", id, "--exit-status").status()).isEqualTo(exitCode);
    }
}
