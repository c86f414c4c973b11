package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.proto.v1.ReinitServerRequest;
import io.quorate.proto.v1.ReloadServerRequest;
import io.quorate.proto.v1.RestartServerRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests requests for the local server to the agent of node-b, which is not the coordinator. */
final class ServerCallsTest {
    private static final RestartServerRequest RESTART =
            RestartServerRequest.newBuilder().setRequestedBy("anna").build();

    private final ApiFixture agent = new ApiFixture(B, StreamTiming.DEFAULT);

    @BeforeEach
    void followAHealthyCluster() {
        agent.log.ledBy(C);
        agent.setCluster(healthy().sync(waitingFor(1, B, C)));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private static SyncReplication waitingFor(int acknowledgements, NodeId... standbys) {
        Map<NodeId, io.quorate.consensus.model.Incarnation> members = new TreeMap<>();
        List.of(standbys).forEach(node -> members.put(node, ClusterStates.incarnation(node)));
        return SyncReplication.established(
                TestCluster.EPOCH, A, ClusterStates.incarnation(A), members, acknowledgements);
    }

    private String refusal(RestartServerRequest request) {
        StatusRuntimeException refused = catchThrowableOfType(
                StatusRuntimeException.class, () -> agent.call().restartServer(request));
        assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        return String.valueOf(refused.getStatus().getDescription());
    }

    @Test
    void a_standby_is_restarted_and_the_requester_is_recorded() {
        assertThat(agent.call().restartServer(RESTART)).isNotNull();

        assertThat(agent.serverRequests).containsExactly(ServerRequest.RESTART);
        assertThat(agent.notes)
                .startsWith(Note.requested(TestCluster.EPOCH, "restarting PostgreSQL", "anna"))
                .extracting(Note::what)
                .endsWith("the restart of PostgreSQL succeeded");
    }

    @Test
    void a_dry_run_waits_briefly_until_this_node_has_heard_from_the_primary() {
        try (ApiFixture healed = new ApiFixture(B, StreamTiming.DEFAULT)) {
            healed.log.ledBy(C);
            healed.setCluster(healthy().sync(waitingFor(1, B, C)).neverReported(A));
            CompletableFuture<Void> reconnect = CompletableFuture.runAsync(
                    () -> healed.setCluster(healthy().sync(waitingFor(1, B, C))),
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));

            assertThat(healed.call()
                            .reinitServer(ReinitServerRequest.newBuilder()
                                    .setRequestedBy("anna")
                                    .setDryRun(true)
                                    .build()))
                    .isNotNull();

            reconnect.join();
        }
    }

    @Test
    void a_dry_run_changes_nothing() {
        agent.call().restartServer(RESTART.toBuilder().setDryRun(true).build());

        assertThat(agent.serverRequests).isEmpty();
    }

    @Test
    void a_standby_that_commits_need_is_restarted_only_if_writes_may_wait() {
        agent.setCluster(healthy().sync(waitingFor(2, B, C)));
        assertThat(refusal(RESTART))
                .isEqualTo(
                        "writes would block while node-b restarts: each commit needs 2 of node-b, node-c, and the"
                                + " only others that are streaming are node-c (use --few-standbys or --let-writes-wait to restart anyway)");
        agent.setCluster(healthy().sync(waitingFor(1, B, C)).silent(C));
        agent.setCluster(healthy().sync(waitingFor(1, B)));
        assertThat(refusal(RESTART)).contains("none of the others is streaming");

        agent.call().restartServer(RESTART.toBuilder().setLetWritesWait(true).build());

        assertThat(agent.serverRequests).containsExactly(ServerRequest.RESTART);
    }

    @Test
    void a_primary_is_restarted_in_place_only_when_that_is_asked_for() {
        agent.setCluster(healthy().lease(B, 7).promoted(B, 7, 6));
        assertThat(refusal(RESTART)).startsWith("node-b is the primary: perform a switchover");

        agent.call().restartServer(RESTART.toBuilder().setInPlace(true).build());

        assertThat(agent.serverRequests).containsExactly(ServerRequest.RESTART);
    }

    @Test
    void a_restart_is_accepted_in_a_pause() {
        agent.setCluster(healthy().pause(PauseState.Kind.PAUSED));

        agent.call().restartServer(RESTART);

        assertThat(agent.serverRequests).containsExactly(ServerRequest.RESTART);
    }

    @Test
    void nothing_is_restarted_without_a_primary_or_on_a_witness() {
        agent.setCluster(healthy().withoutHolder(false));
        assertThat(refusal(RESTART))
                .isEqualTo("the cluster has no primary, and the election of a new one may need node-b");
        agent.setCluster(healthy().member("node-b", MemberKind.WITNESS, 0));
        assertThat(refusal(RESTART)).isEqualTo("node-b is a witness and does not run PostgreSQL");
        assertThat(agent.serverRequests).isEmpty();
    }

    @Test
    void a_server_that_does_not_come_back_is_a_refusal_with_its_reason() {
        agent.serverResult =
                ActionResult.failed("PostgreSQL was stopped and could not be started again: starting: no space");

        assertThat(refusal(RESTART))
                .isEqualTo("node-b: PostgreSQL was stopped and could not be started again: starting: no space");
    }

    private String refusalToReinit(boolean mayBeLastCopy) {
        ReinitServerRequest request =
                ReinitServerRequest.newBuilder().setLastCopy(mayBeLastCopy).build();
        StatusRuntimeException refused = catchThrowableOfType(
                StatusRuntimeException.class, () -> agent.call().reinitServer(request));
        return String.valueOf(refused.getStatus().getDescription());
    }

    @Test
    void reinit_returns_the_incarnation_that_is_replaced() {
        var reply = agent.call()
                .reinitServer(
                        ReinitServerRequest.newBuilder().setRequestedBy("anna").build());

        assertThat(reply.getIncarnation()).hasSize(16);
        assertThat(agent.serverRequests).containsExactly(ServerRequest.REINIT);
    }

    @Test
    void reinit_is_refused_if_the_data_may_be_needed() {
        agent.setCluster(healthy().sync(waitingFor(1, B)).without(C));
        assertThat(refusalToReinit(false))
                .isEqualTo("the primary would have the only copy of the data until node-b is rebuilt:"
                        + " use --few-standbys or --last-copy to proceed anyway");
        agent.setCluster(healthy()
                .sync(waitingFor(1, B, C))
                .reports(StatusBuilder.standby("node-c", "node-a").leavesSync()));
        assertThat(refusalToReinit(false))
                .startsWith("the primary would have the only copy of the data until node-b")
                .contains("(node-c is about to be stopped or rebuilt)");
        agent.setCluster(healthy().notEstablished());
        assertThat(refusalToReinit(true)).startsWith("no primary is known to have every write");
        agent.setCluster(healthy().lease(B, 7).promoted(B, 7, 6).sync(waitingFor(1, B, C)));
        assertThat(refusalToReinit(true)).startsWith("node-b is the primary");
        assertThat(agent.serverRequests).isEmpty();
    }

    @Test
    void a_reload_reports_pending_restarts() {
        agent.serverResult = ActionResult.done(List.of(new PendingRestart("max_connections", "100", "200", false)));

        var reply = agent.call()
                .reloadServer(
                        ReloadServerRequest.newBuilder().setRequestedBy("anna").build());

        assertThat(agent.serverRequests).containsExactly(ServerRequest.RELOAD);
        assertThat(reply.getPendingRestartsList()).singleElement().satisfies(setting -> {
            assertThat(setting.getParameter()).isEqualTo("max_connections");
            assertThat(setting.getConfigured()).isEqualTo("200");
        });
    }

    @Test
    void reinit_refuses_a_source_that_cannot_be_copied() {
        ReinitServerRequest.Builder request = ReinitServerRequest.newBuilder()
                .setLastCopy(true)
                .setDryRun(true)
                .setSource("node-c");
        assertThat(agent.call().reinitServer(request.build()).getSupportsOptions())
                .isTrue();
        for (StatusBuilder source : List.of(
                StatusBuilder.standby("node-c", "node-b"),
                StatusBuilder.standby("node-c", "node-a").leavesSync(),
                StatusBuilder.standby("node-c", "node-a").replayDelay("1h"))) {
            agent.setCluster(healthy().reports(source));
            assertThatThrownBy(() -> agent.call().reinitServer(request.build()))
                    .hasMessageContaining("node-c cannot be cloned");
        }
        assertThatThrownBy(() ->
                        agent.call().reinitServer(request.setSource("backup").build()))
                .hasMessageContaining("no backup repository");
        assertThatThrownBy(() ->
                        agent.call().reinitServer(request.setSource("a\nb").build()))
                .hasMessageContaining("INVALID_ARGUMENT");
    }
}
