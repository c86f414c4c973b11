package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState.Kind;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.DeclareDownReply;
import io.quorate.proto.v1.DeclareDownRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the coordinator node-c, with the real state machine in the first Raft log format. node-a holds the lease. */
final class DeclareDownCallsTest {
    private static final DeclareDownRequest REQUEST = DeclareDownRequest.newBuilder()
            .setNode("node-a")
            .setEpoch(7)
            .setRequestedBy("anna")
            .build();

    private final ScriptedLog log = new ScriptedLog().leading(C).answering(this::apply);
    private final List<Note> notes = new ArrayList<>();
    private final Map<NodeId, CompletableFuture<List<String>>> probes = new HashMap<>();
    private TestCluster cluster = healthy();

    private final DeclareDownCalls calls = new DeclareDownCalls(
            C,
            () -> new ClusterView(state(), cluster.statuses(), TestCluster.REACHABLE_WITHIN),
            new OperatorCommands(log, notes::add),
            (agent, member) -> probes.getOrDefault(agent, CompletableFuture.completedFuture(List.of())));

    @ParameterizedTest
    @EnumSource(names = {"PAUSED", "RESUMING"})
    void a_declaration_ends_the_lease_and_the_pause_and_is_safe_to_repeat(Kind pause) {
        lose(pause);

        DeclareDownReply reply = declare(REQUEST);

        assertThat(reply.getAlreadyDeclared()).isFalse();
        assertThat(reply.getFindings(0)).endsWith("responds to node-b, node-c");
        assertThat(state().pause().kind()).isEqualTo(Kind.RUNNING);
        Vacancy vacancy = state().vacancy().orElseThrow();
        assertThat(vacancy.reason()).isEqualTo("its host was declared down by anna");
        assertThat(vacancy.positionIsFinal())
                .as("an election needs all promises")
                .isFalse();
        assertThat(vacancy.wasReleasedByHolder()).isFalse();
        assertThat(notes)
                .contains(Note.requested(
                        TestCluster.EPOCH,
                        "declared that the host of node-a is off, which ended its lease of epoch 7",
                        "anna"));
        ClusterState declared = state();
        assertThat(declare(REQUEST).getAlreadyDeclared()).isTrue();
        assertThat(state()).isEqualTo(declared);
    }

    @Test
    void a_dry_run_reports_the_epoch_and_changes_nothing() {
        ClusterState before = lose(Kind.PAUSED);

        assertThat(declare(REQUEST.toBuilder().clearEpoch().setDryRun(true).build())
                        .getEpoch())
                .isEqualTo(7);

        assertThat(state()).isEqualTo(before);
        assertThat(notes).isEmpty();
    }

    @Test
    void a_declaration_must_name_the_holder_and_the_epoch_of_a_paused_lease() {
        lose(Kind.PAUSED);
        assertRefused(REQUEST.toBuilder().clearEpoch().build(), "invalid value \"0\" for epoch");
        assertRefused(REQUEST.toBuilder().setEpoch(6).build(), "the current epoch is 7");
        assertRefused(REQUEST.toBuilder().setNode("node-b").build(), "its lease holder is node-a");
        assertRefused(REQUEST.toBuilder().setNode("node-x").build(), "does not exist");
        lose(Kind.RUNNING);
        assertRefused(REQUEST, "the cluster is not paused");
        log.state(healthy().pause(Kind.PAUSED).withoutHolder(true).state());
        assertRefused(REQUEST, "run 'clusterctl resume'");
    }

    @Test
    void a_response_to_any_agent_and_a_check_that_was_not_made_both_refuse_it() {
        lose(Kind.PAUSED);
        probes.put(B, CompletableFuture.completedFuture(List.of("PostgreSQL on node-a responds")));
        assertRefused(REQUEST, "node-a may still be running: PostgreSQL on node-a responds");
        probes.put(B, CompletableFuture.failedFuture(Status.DEADLINE_EXCEEDED.asRuntimeException()));
        assertRefused(REQUEST, "the agent of node-b could not check node-a");
        probes.put(B, CompletableFuture.failedFuture(Status.UNIMPLEMENTED.asRuntimeException()));
        assertRefused(REQUEST, "must be upgraded");
        cluster.silent(B);
        assertRefused(REQUEST, "not a majority");
    }

    @Test
    void a_renewal_during_the_checks_refuses_it() {
        lose(Kind.PAUSED);
        CompletableFuture<List<String>> slow = new CompletableFuture<>();
        probes.put(B, slow);
        CompletableFuture<DeclareDownReply> reply = calls.declare(REQUEST);

        apply(new ClusterCommand.RenewLease(A, TestCluster.EPOCH, Optional.empty(), Optional.empty()));
        slow.complete(List.of());

        assertThatThrownBy(reply::join).hasMessageContaining("it has renewed its lease");
        assertThat(state().pause().kind()).isEqualTo(Kind.PAUSED);
    }

    @Test
    void an_interrupted_declaration_is_completed_by_repeating_it() {
        lose(Kind.PAUSED);
        log.answering(command -> command instanceof ClusterCommand.ReleaseLease
                ? new ProposalOutcome.NotLeader(Optional.empty())
                : apply(command));
        assertThatThrownBy(() -> declare(REQUEST)).hasMessageContaining("not the coordinator");
        assertThat(state().lease()).isPresent();

        log.answering(this::apply);
        declare(REQUEST);

        assertThat(state().lease()).isEmpty();
        assertThat(state().pause().kind()).isEqualTo(Kind.RUNNING);
    }

    @Test
    void with_async_the_operator_is_warned_that_the_lag_limit_does_not_cover_the_pause() {
        cluster = healthy().async().pause(Kind.PAUSED).silent(A);
        log.state(cluster.state());

        DeclareDownReply reply = declare(REQUEST.toBuilder().setDryRun(true).build());

        assertThat(reply.getFindingsList())
                .anyMatch(finding -> finding.contains("max_lag_on_failover does not limit the loss"));
    }

    private ClusterState lose(Kind pause) {
        cluster = healthy().pause(pause).silent(A);
        log.state(cluster.state());
        return state();
    }

    private void assertRefused(DeclareDownRequest request, String reason) {
        ClusterState before = state();
        assertThatThrownBy(() -> declare(request)).hasMessageContaining(reason);
        assertThat(state()).isEqualTo(before);
    }

    private DeclareDownReply declare(DeclareDownRequest request) {
        return calls.declare(request).join();
    }

    private ClusterState state() {
        return log.applied().state();
    }

    private ProposalOutcome apply(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(state(), command);
        log.state(transition.state());
        long index = log.applied().index();
        return transition
                .rejection()
                .<ProposalOutcome>map(reason -> new ProposalOutcome.Rejected(index, reason))
                .orElse(new ProposalOutcome.Applied(index));
    }
}
