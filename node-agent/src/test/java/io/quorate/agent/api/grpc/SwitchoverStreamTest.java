package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.aToB;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Status;
import io.quorate.agent.core.decision.operator.SwitchoverPostconditions;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.events.AuditLines;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Switchover;
import io.quorate.proto.v1.FailoverRequest;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lengthy")
final class SwitchoverStreamTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Switchover REQUEST = aToB(1);

    private final TestCluster cluster = healthy();
    private final Progress progress = new Progress();
    private ApiFixture agent = new ApiFixture(C, new StreamTiming(ApiFixture.POLL, LONG, LONG));

    @BeforeEach
    void coordinate() {
        agent.setCluster(cluster);
        agent.log.leading(C).answering(this::accept);
    }

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void a_switchover_is_reported_phase_by_phase_until_all_previous_standbys_stream_again() {
        switchover();
        awaitPhase("accepted");
        assertThat(agent.log.proposed())
                .containsExactly(
                        new ClusterCommand.BeginSwitchover(1, Switchover.Kind.SWITCHOVER, Optional.of(A), B, "anna"));

        agent.setCluster(cluster.reports(StatusBuilder.primary("node-a").operation("fast stop")));
        awaitPhase("stopping");
        agent.setCluster(cluster.withoutHolder(true));
        awaitPhase("released");
        agent.setCluster(cluster.lease(B, 8));
        awaitPhase("granted");
        agent.setCluster(cluster.promoted(B, 8, 6).ended(REQUEST, true, "node-b is primary in epoch 8"));
        awaitPhase("promoted");
        assertThat(progress.isCompleted).isFalse();
        agent.setCluster(
                cluster.reports(StatusBuilder.primary("node-b")).reports(StatusBuilder.standby("node-a", "node-b")));
        awaitPhase("following");
        assertThat(progress.isCompleted).isFalse();
        agent.setCluster(cluster.reports(StatusBuilder.standby("node-c", "node-b")));
        awaitCompleted();

        assertThat(progress.phases())
                .containsExactly("accepted", "stopping", "released", "granted", "promoted", "following", "finished");
        SwitchoverProgress last = progress.received.get(6);
        assertThat(last.getFinished() && last.getSucceeded()).isTrue();
        assertThat(last.getPrimary()).isEqualTo("node-b");
        assertThat(last.getEpoch()).isEqualTo(8);
        assertThat(last.getElapsedMs()).isNotNegative();
    }

    @Test
    void a_switchover_that_failed_ends_with_the_old_primary_and_the_reason() {
        switchover();
        awaitPhase("accepted");

        agent.setCluster(cluster.ended(REQUEST, false, "node-b fell behind"));
        awaitCompleted();

        SwitchoverProgress last = progress.received.getLast();
        assertThat(last.getFinished()).isTrue();
        assertThat(last.getSucceeded()).isFalse();
        assertThat(last.getPrimary()).isEqualTo("node-a");
        assertThat(last.getDetail()).isEqualTo("node-b fell behind");
    }

    @Test
    void a_lease_that_expires_during_a_switchover_is_named_in_the_result() {
        switchover();
        awaitPhase("accepted");
        agent.setCluster(cluster.withoutHolder(false));
        awaitPhase("released");

        agent.setCluster(cluster.lease(C, 8).promoted(C, 8, 6).ended(REQUEST, false, "node-c was promoted instead"));
        awaitCompleted();

        assertThat(progress.received.getLast().getDetail())
                .isEqualTo("node-c was promoted instead; the lease of node-a expired during the switchover");
    }

    @Test
    void a_primary_that_reports_the_expiry_of_its_lease_is_not_named_as_primary() {
        switchover();
        awaitPhase("accepted");

        agent.setCluster(cluster.ended(REQUEST, false, "the lease of node-a expired during the switchover"));
        awaitCompleted();

        assertThat(progress.received.getLast().getPrimary()).isEmpty();
    }

    @Test
    void a_failover_is_reported_until_the_new_primary_accepts_connections() {
        agent.setCluster(cluster.withoutHolder(false));
        agent.callLater()
                .failover(
                        FailoverRequest.newBuilder()
                                .setTo("node-b")
                                .setRequestedBy("anna")
                                .build(),
                        progress);
        awaitPhase("accepted");

        Switchover failover = new Switchover(1, Switchover.Kind.FAILOVER, Optional.empty(), B, "anna");
        agent.setCluster(cluster.lease(B, 8)
                .promoted(B, 8, 6)
                .reports(StatusBuilder.primary("node-b").refusesClients())
                .ended(failover, true, "node-b is primary in epoch 8"));
        awaitPhase("promoted");
        assertThat(SwitchoverPostconditions.of(failover, cluster.view()).missing(cluster.view()))
                .singleElement()
                .asString()
                .startsWith("node-b does not accept connections yet");
        assertThat(progress.isCompleted).isFalse();
        agent.setCluster(cluster.reports(StatusBuilder.primary("node-b")));
        awaitCompleted();

        assertThat(progress.phases()).contains("granted", "promoted").endsWith("finished");
    }

    @Test
    void an_old_primary_that_does_not_come_back_does_not_keep_the_caller_for_ever() {
        restart(new StreamTiming(ApiFixture.POLL, LONG, Duration.ofMillis(100)));
        switchover();
        awaitPhase("accepted");

        agent.setCluster(cluster.lease(B, 8)
                .promoted(B, 8, 6)
                .reports(StatusBuilder.primary("node-b"))
                .ended(REQUEST, true, "node-b is primary in epoch 8"));
        awaitCompleted();

        SwitchoverProgress last = progress.received.getLast();
        assertThat(last.getSucceeded()).isTrue();
        assertThat(last.getMissingList())
                .containsExactly(
                        "node-a is not streaming from node-b: its state is running",
                        "node-c is not streaming from node-b: the node streams from node-a");
        assertThat(last.getDetail()).contains("; node-a is not streaming from node-b");
    }

    @Test
    void a_switchover_that_does_not_finish_is_reported_as_unknown() {
        restart(new StreamTiming(ApiFixture.POLL, Duration.ofMillis(200), LONG));
        switchover();

        await().atMost(ApiFixture.TIMEOUT).until(() -> progress.failure.isPresent());

        Status status = Status.fromThrowable(progress.failure.orElseThrow());
        assertThat(status.getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        assertThat(status.getDescription()).contains("outcome unknown");
        assertThat(progress.phases()).containsExactly("accepted");
    }

    @Test
    void when_the_caller_goes_away_nothing_more_is_proposed_and_the_next_caller_is_served() {
        Context.CancellableContext caller = Context.current().withCancellation();
        caller.run(this::switchover);
        awaitPhase("accepted");
        caller.cancel(null);
        await().atMost(ApiFixture.TIMEOUT).until(() -> progress.failure.isPresent());

        agent.setCluster(cluster.ended(REQUEST, false, "given up"));
        assertThat(Progress.of(agent.call()
                        .switchover(
                                SwitchoverRequest.newBuilder().setDryRun(true).build())))
                .isNotEmpty();
        assertThat(agent.log.proposed()).hasSize(1);
    }

    @Test
    void the_audit_trail_has_the_result_of_a_switchover_whose_caller_has_left() {
        try (AuditLines audit = new AuditLines()) {
            Context.CancellableContext caller = Context.current().withCancellation();
            caller.run(this::switchover);
            awaitPhase("accepted");
            caller.cancel(null);
            await().atMost(ApiFixture.TIMEOUT)
                    .until(() -> audit.lines.toString().contains("|cancelled|the"));

            agent.setCluster(cluster.ended(REQUEST, false, "the target fell behind"));

            await().atMost(ApiFixture.TIMEOUT)
                    .untilAsserted(() -> assertThat(audit.lines)
                            .contains("Switchover||127.0.0.1|anna|to=node-b|failed|the target fell behind"));
        }
    }

    private void switchover() {
        agent.callLater()
                .switchover(
                        SwitchoverRequest.newBuilder()
                                .setTo("node-b")
                                .setRequestedBy("anna")
                                .build(),
                        progress);
    }

    private ProposalOutcome accept(ClusterCommand command) {
        agent.log.state(cluster.pending(REQUEST).state());
        return new ProposalOutcome.Applied(9);
    }

    private void restart(StreamTiming timing) {
        agent.close();
        agent = new ApiFixture(C, timing);
        coordinate();
    }

    private void awaitPhase(String name) {
        await().atMost(ApiFixture.TIMEOUT)
                .untilAsserted(() -> assertThat(progress.phases())
                        .as("received so far: %s", progress)
                        .contains(name));
    }

    private void awaitCompleted() {
        await().atMost(ApiFixture.TIMEOUT)
                .untilAsserted(() -> assertThat(progress.isCompleted)
                        .as("received so far: %s", progress)
                        .isTrue());
    }
}
