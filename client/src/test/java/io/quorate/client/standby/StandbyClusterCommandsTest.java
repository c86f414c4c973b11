package io.quorate.client.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.quorate.client.FakeAgent;
import io.quorate.client.FakeClusterService;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.cli.ClusterctlRunner.Result;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.UnmetConditions;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.ProblemList;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DemoteClusterRequest;
import io.quorate.proto.v1.PromoteClusterRequest;
import io.quorate.proto.v1.StandbyCluster;
import io.quorate.proto.v1.StandbyClusterReply;
import io.quorate.proto.v1.StandbyClusterReply.Verdict;
import io.quorate.proto.v1.StandbyClusterServiceGrpc.StandbyClusterServiceImplBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StandbyClusterCommandsTest {
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private final FakeAgent agent = new FakeAgent(new RoleChanges());
    private final ClusterctlRunner clusterctl = new ClusterctlRunner().endpoints(agent.endpoint());

    private volatile boolean hasUnloggedRows;

    @BeforeEach
    void follow() {
        report(Statuses.following());
    }

    @AfterEach
    void close() {
        agent.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"status", "wait --for healthy", "lease", "check primary", "check sync", "check lease", "start"})
    void a_standby_cluster_is_healthy_without_a_primary(String command) {
        Result result = run(command);

        assertThat(result.status()).as("%s", result).isZero();
        assertThat(result.out()).contains("standby cluster");
    }

    @Test
    void status_shows_the_source_and_the_lag() {
        assertThat(run("status -o json").out().replaceAll("[\\s\"]", ""))
                .contains(
                        "healthy:true",
                        "problems:[]",
                        "standby_cluster:{phase:following,hosts:[db1:5432,db2:5432],upstream:db1:5432,lag_bytes:2048}");
    }

    @Test
    void a_lost_source_is_critical_and_makes_the_lag_unknown() {
        assertCritical(Statuses.following(), ProblemCode.SOURCE_UNAVAILABLE);
        assertThat(run("status").out()).contains("lag unknown");
    }

    @Test
    void a_second_primary_is_critical() {
        assertCritical(Statuses.healthy(), ProblemCode.SOURCE_IS_PRIMARY);
    }

    @Test
    void a_forgotten_source_is_not_shown() {
        report(Statuses.healthy()
                .setStandby(StandbyCluster.newBuilder().setPhase(StandbyCluster.Phase.PHASE_PROMOTED)));

        assertThat(run("status").out()).doesNotContain("standby cluster");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "switchover",
                "restore",
                "restore --undo",
                "backup now",
                "backup setup --create-stanza",
                "slot list"
            })
    void a_command_that_needs_a_primary_names_the_promotion(String command) {
        Result result = clusterctl.atTerminal("y").run(command.split(" "));

        assertThat(result.status()).as("%s", result).isOne();
        assertThat(result.err()).contains("clusterctl standby-cluster promote");
        assertThat(agent.service().commands()).isEmpty();
    }

    @Test
    void a_promotion_is_confirmed_only_by_the_typed_word() {
        assertThat(run("standby-cluster promote --yes").status()).isOne();
        assertThat(run("standby-cluster promote --confirm other").err()).contains("expected the name of the cluster");
        assertThat(run("standby-cluster promote --confirm demo --dry-run").status())
                .isZero();
        assertThat(run("standby-cluster promote").err()).contains("add --source-is-off");
        assertThat(run("standby-cluster promote --source-is-off --dry-run").status())
                .isZero();
        assertThat(clusterctl.atTerminal("y").run("standby-cluster", "promote").status())
                .isOne();
        assertThat(changes).isEmpty();

        assertThat(clusterctl
                        .atTerminal("promote")
                        .run("standby-cluster", "promote")
                        .out())
                .contains("n1 is the primary");
        assertThat(changes).containsExactly("promote");
    }

    @Test
    void a_promotion_that_would_lose_unlogged_rows_does_not_wait_for_the_demotion_of_the_source() {
        hasUnloggedRows = true;

        Result refused = run("standby-cluster promote --wait 1h");
        assertThat(refused.status()).isOne();
        assertThat(refused.err()).contains("refused: unlogged rows");

        assertThat(run("standby-cluster promote --wait 1h --source-is-off --accept-unlogged-loss")
                        .out())
                .contains("n1 is the primary");
    }

    @Test
    void a_demotion_needs_a_confirmation() {
        report(Statuses.healthy().setFormatVersion(FormatWait.STANDBY_CLUSTER_FORMAT));
        String demote = "standby-cluster demote --source host=db1";

        assertThat(run(demote).status()).isEqualTo(2);
        assertThat(clusterctl.atTerminal("n").run(demote.split(" ")).status()).isOne();
        assertThat(changes).isEmpty();

        assertThat(run(demote + " --yes").out()).contains("demo is a standby cluster");
        assertThat(changes).containsExactly("host=db1");
    }

    @Test
    void a_demotion_is_limited_to_the_plan_that_was_confirmed() {
        report(Statuses.healthy().setFormatVersion(FormatWait.STANDBY_CLUSTER_FORMAT));

        clusterctl.atTerminal("y").run("standby-cluster", "demote", "--source", "host=db1");

        assertThat(changes).singleElement().asString().endsWith("the plan");
    }

    @Test
    void a_demotion_waits_until_a_new_cluster_has_switched_its_format() {
        String demote = "standby-cluster demote --source host=db1 --yes";
        report(Statuses.healthy().setFormatVersion(1));

        Result early = run(demote + " --timeout 3");

        assertThat(early.status()).as("%s", early).isOne();
        assertThat(early.err()).contains("Raft log format 10", "waiting for up to", "nothing was changed");
        assertThat(changes).isEmpty();
    }

    private void assertCritical(ClusterStatus.Builder status, ProblemCode code) {
        report(status.addProblems(ProblemList.problem("", code, code.summary())));
        assertThat(run("status").status()).isEqualTo(5);
        assertThat(run("check primary").out()).contains("CRITICAL", code.summary());
        assertThat(UnmetConditions.of(status.build(), AwaitedState.parse("healthy")))
                .containsExactly(code.summary());
    }

    private Result run(String command) {
        return clusterctl.run(command.split(" "));
    }

    private void report(ClusterStatus.Builder status) {
        status.getMembersBuilderList()
                .forEach(member ->
                        member.getMemberBuilder().setApiAddress(agent.endpoint().toString()));
        agent.service().status(FakeClusterService.with(status.build()));
    }

    private final class RoleChanges extends StandbyClusterServiceImplBase {
        @Override
        public void promote(PromoteClusterRequest request, StreamObserver<StandbyClusterReply> reply) {
            if (hasUnloggedRows && !request.getAcceptUnloggedLoss()) {
                reply.onNext(StandbyClusterReply.newBuilder()
                        .setVerdict(Verdict.VERDICT_REFUSED)
                        .setNeedsAcceptUnloggedLoss(request.getDryRun())
                        .setReason("unlogged rows")
                        .build());
                reply.onCompleted();
                return;
            }
            if (request.getSourceIsOff() && !request.getDryRun()) {
                changes.add("promote");
                report(Statuses.healthy());
            }
            answer(reply, request.getSourceIsOff() ? Verdict.VERDICT_ACCEPTED : Verdict.VERDICT_NEEDS_CONFIRMATION);
        }

        @Override
        public void demote(DemoteClusterRequest request, StreamObserver<StandbyClusterReply> reply) {
            if (!request.getDryRun()) {
                changes.add(request.getSource() + request.getConfirmedPlan());
                report(Statuses.following());
            }
            answer(reply, Verdict.VERDICT_ACCEPTED);
        }

        private static void answer(StreamObserver<StandbyClusterReply> reply, Verdict verdict) {
            reply.onNext(StandbyClusterReply.newBuilder()
                    .setVerdict(verdict)
                    .setReason("the plan")
                    .build());
            reply.onCompleted();
        }
    }
}
