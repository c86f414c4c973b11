package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.agent.network.transport.TestCertificateAuthority;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ReportReply;
import io.quorate.proto.v1.ReportRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StatusReporterTest {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");
    private static final NodeId C = new NodeId("node-c");
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration OFTEN = Duration.ofMillis(20);
    private static final Duration NEVER = Duration.ofHours(1);

    private final LoopbackAgents agents = new LoopbackAgents();
    private final LoopbackAgents.Agent a = agents.start(A, new ScriptedLog());
    private final LoopbackAgents.Agent b = agents.start(B, new ScriptedLog());
    private final AtomicReference<Optional<NodeStatus>> statusOfA =
            new AtomicReference<>(Optional.of(StatusBuilder.primary("node-a").build()));
    private final AtomicInteger leftBehindBy = new AtomicInteger();
    private final StatusReporter reporter =
            new StatusReporter(a.board(), a.channels(), statusOfA::get, group(0, leftBehindBy::set));

    private static GroupWatch group(int recovery, IntConsumer whenLeftBehind) {
        return new GroupWatch("", recovery, recovery == 0 ? "" : "an order", whenLeftBehind, order -> {});
    }

    @AfterEach
    void close() {
        reporter.close();
        agents.close();
    }

    @Test
    void reports_reach_every_other_agent_and_the_own_board() {
        LoopbackAgents.Agent c = agents.start(C, new ScriptedLog());

        reporter.start(OFTEN);

        awaitState(a, NodeState.RUNNING);
        awaitState(b, NodeState.RUNNING);
        awaitState(c, NodeState.RUNNING);
    }

    @Test
    void a_node_that_reports_to_a_recovered_group_is_ignored_and_learns_that_its_group_is_obsolete() {
        LoopbackAgents.Agent recovered = agents.start(C, new ScriptedLog(), group(1, recovery -> {}));

        reporter.start(OFTEN);

        await().atMost(TIMEOUT).until(() -> leftBehindBy.get() == 1);
        assertThat(recovered.board().all()).isEmpty();
    }

    @Test
    void a_report_from_a_recovered_group_shows_that_the_own_group_is_obsolete() {
        AtomicInteger seenRecovery = new AtomicInteger();
        agents.start(C, new ScriptedLog(), group(0, seenRecovery::set));
        StatusReporter ofRecovered =
                new StatusReporter(a.board(), a.channels(), statusOfA::get, group(2, recovery -> {}));

        ofRecovered.start(OFTEN);

        await().atMost(TIMEOUT).until(() -> seenRecovery.get() == 2);
        ofRecovered.close();
    }

    @Test
    void two_conflicting_groups_of_the_same_recovery_detect_each_other() {
        AtomicReference<String> seenByC = new AtomicReference<>("");
        AtomicReference<String> seenByA = new AtomicReference<>("");
        agents.start(C, new ScriptedLog(), new GroupWatch("", 1, "1-c", recovery -> {}, seenByC::set));
        StatusReporter ofAnotherOrder = new StatusReporter(
                a.board(), a.channels(), statusOfA::get, new GroupWatch("", 1, "1-a", recovery -> {}, seenByA::set));

        ofAnotherOrder.start(OFTEN);

        await().atMost(TIMEOUT).until(() -> "1-a".equals(seenByC.get()) && "1-c".equals(seenByA.get()));
        ofAnotherOrder.close();
    }

    /** The operator must copy the secrets, and without this message the other agent would only appear to be down. */
    @Test
    void an_agent_with_another_certificate_authority_is_reported_with_the_reason(@TempDir Path directory)
            throws Exception {
        TestCertificateAuthority own = TestCertificateAuthority.in(directory.resolve("own"));
        AgentTransport others =
                TestCertificateAuthority.in(directory.resolve("others")).agent("node-b");
        ExecutorService callbacks = Executors.newSingleThreadExecutor();
        try (ApiServer untrusted = ApiServer.start(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "listen.api", List.of(), others);
                PeerChannels channels = new PeerChannels(
                        A,
                        () -> ClusterState.EMPTY,
                        Map.of(B, "127.0.0.1:" + untrusted.port()),
                        callbacks,
                        own.agent("node-a"));
                StatusReporter distrusting =
                        new StatusReporter(a.board(), channels, statusOfA::get, group(0, leftBehindBy::set))) {
            distrusting.start(OFTEN);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(distrusting.problems())
                            .singleElement()
                            .asString()
                            .startsWith(
                                    "the agent cannot communicate with the agent of node-b: the peer's certificate was not signed by"
                                            + " this node's certificate authority (" + own.fingerprint() + ")"));
        } finally {
            callbacks.shutdownNow();
        }
    }

    @Test
    void reports_are_repeated_so_that_they_stay_fresh() {
        reporter.start(OFTEN);

        await().atMost(TIMEOUT).until(() -> sequenceAt(b) > 5);
    }

    @Test
    void a_change_is_reported_at_once_when_asked_for() {
        reporter.start(NEVER);
        awaitState(b, NodeState.RUNNING);

        statusOfA.set(Optional.of(
                StatusBuilder.primary("node-a").state(NodeState.STOPPED).build()));
        reporter.reportNow();

        awaitState(b, NodeState.STOPPED);
    }

    @Test
    void a_node_without_a_status_reports_nothing() {
        statusOfA.set(Optional.empty());
        reporter.start(OFTEN);
        statusOfA.set(Optional.of(StatusBuilder.primary("node-a").build()));

        awaitState(b, NodeState.RUNNING);
        assertThat(a.board().last(A)).isPresent();
    }

    @Test
    void an_agent_that_cannot_be_reached_does_not_keep_reports_from_the_others() {
        agents.start(C, new ScriptedLog()).close();

        reporter.start(OFTEN);

        await().atMost(TIMEOUT).until(() -> sequenceAt(b) > 5);
    }

    @Test
    void an_agent_that_has_moved_gets_reports_at_its_new_address() {
        agents.start(C, new ScriptedLog()).close();
        reporter.start(OFTEN);
        await().atMost(TIMEOUT).until(() -> sequenceAt(b) > 5);

        LoopbackAgents.Agent moved = agents.start(C, new ScriptedLog());

        awaitState(moved, NodeState.RUNNING);
    }

    @Test
    void a_slow_agent_gets_one_call_at_a_time_followed_by_the_newest_status() {
        SlowPeer slow = new SlowPeer();
        try (ApiServer server = agents.serve(C, List.of(slow))) {
            reporter.start(OFTEN);
            await().atMost(TIMEOUT).until(() -> slow.requests.size() == 1 && sequenceAt(b) > 10);

            slow.answer(0);
            await().atMost(TIMEOUT).until(() -> slow.requests.size() >= 2);

            assertThat(server.port()).isPositive();
            assertThat(slow.requests.get(1).getStatus().getSequence()).isGreaterThan(10);
        }
    }

    @Test
    void reports_still_arrive_when_every_response_is_too_late() {
        SlowPeer silent = new SlowPeer() {
            @Override
            public StreamObserver<ReportRequest> streamReports(StreamObserver<ReportReply> replies) {
                return new CallCompletionObserver<>(request -> {}, failure -> {});
            }
        };
        ApiServer server = agents.serve(C, List.of(silent));
        try (server) {
            reporter.start(OFTEN);

            await().atMost(TIMEOUT).until(() -> silent.requests.size() >= 2);
        }
    }

    private void awaitState(LoopbackAgents.Agent agent, NodeState expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(agent.board().last(A))
                        .hasValueSatisfying(
                                seen -> assertThat(seen.status().state()).isEqualTo(expected)));
    }

    private static long sequenceAt(LoopbackAgents.Agent agent) {
        return agent.board().last(A).map(seen -> seen.status().sequence()).orElse(0L);
    }

    /** A peer that responds only when the test calls {@code answer}. */
    private static class SlowPeer extends PeerServiceGrpc.PeerServiceImplBase {
        private final List<ReportRequest> requests = new CopyOnWriteArrayList<>();
        private final List<StreamObserver<ReportReply>> callers = new CopyOnWriteArrayList<>();

        @Override
        public void report(ReportRequest request, StreamObserver<ReportReply> caller) {
            callers.add(caller);
            requests.add(request);
        }

        void answer(int call) {
            callers.get(call).onNext(ReportReply.getDefaultInstance());
            callers.get(call).onCompleted();
        }
    }
}
