package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.postgres.monitor.LastWalMessage;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what node-b finds out about node-a, on real sockets. */
final class MemberProbeTest {
    private static final Duration LONG = Duration.ofSeconds(20);
    private static final Duration SHORT = Duration.ofMillis(200);

    private final NamedPool threads = new NamedPool("test-probe", 4);

    /** A socket that is bound but does not listen refuses connections, and reserves its port. */
    private final Socket closed = new Socket();

    private final ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    private Supplier<TestCluster> cluster = () -> healthy().silent(A);

    private MemberProbe.Receiver receiver = member -> Optional.empty();

    MemberProbeTest() throws IOException {
        closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    @AfterEach
    void close() throws IOException {
        threads.close();
        closed.close();
        listener.close();
    }

    @Test
    void closed_ports_and_frozen_processes_are_silent() {
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .isEmpty();
        assertThat(probe(listener.getLocalPort(), listener.getLocalPort(), SHORT)
                        .join())
                .isEmpty();
    }

    @Test
    void a_server_that_rejects_the_connection_has_responded() throws IOException {
        CompletableFuture<List<String>> found = probe(closed.getLocalPort(), listener.getLocalPort(), LONG);
        listener.setSoTimeout((int) LONG.toMillis());
        try (Socket client = listener.accept()) {
            client.getOutputStream().write('E');
        }

        assertThat(found.join())
                .singleElement()
                .asString()
                .startsWith("PostgreSQL on node-a")
                .endsWith("responds when node-b connects");
    }

    @Test
    void an_agent_that_does_not_report_still_responds_on_its_port() {
        try (ApiFixture agent = new ApiFixture(A, StreamTiming.DEFAULT)) {
            assertThat(probe(agent.port(), closed.getLocalPort(), LONG).join())
                    .singleElement()
                    .asString()
                    .startsWith("the agent of node-a (");
        }
    }

    @Test
    void status_reports_and_wal_count_although_no_connection_can_be_opened() {
        cluster = () -> healthy().reports(StatusBuilder.primary("node-a"), Duration.ZERO);
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .containsExactly("the agent of node-a is reporting its status");

        AtomicLong lsn = new AtomicLong(10_000);
        cluster = () -> healthy()
                .silent(A)
                .reports(StatusBuilder.standby("node-b", "node-a").position(5, lsn.addAndGet(8)));
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .containsExactly("node-b still receives WAL from node-a");
    }

    @Test
    void keepalives_count_but_a_connection_without_them_does_not() {
        AtomicLong polls = new AtomicLong();
        receiver = member -> Optional.of(new LastWalMessage("time " + polls.incrementAndGet(), Duration.ZERO));
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .containsExactly("node-b still receives keepalives from node-a");

        AtomicLong age = new AtomicLong();
        receiver = member -> Optional.of(new LastWalMessage("time", Duration.ofSeconds(age.addAndGet(20))));
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .isEmpty();

        receiver = member -> {
            throw new IOException("timeout");
        };
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .containsExactly("node-b could not check its WAL receiver: timeout");
    }

    @Test
    void a_failed_query_is_not_silence_whatever_this_node_last_reported() {
        cluster = () -> healthy().silent(A).silent(B);
        receiver = member -> {
            throw new IOException("timeout");
        };
        assertThat(probe(closed.getLocalPort(), closed.getLocalPort(), LONG).join())
                .containsExactly("node-b could not check its WAL receiver: timeout");
    }

    @Test
    void a_check_that_fails_on_this_node_is_not_silence() {
        assertThat(PortProbe.objection(InetSocketAddress.createUnresolved("node-a", 5432), SHORT))
                .hasValueSatisfying(text -> assertThat(text).startsWith("could not be checked"));
    }

    private CompletableFuture<List<String>> probe(int api, int postgres, Duration timeout) {
        Member member =
                new Member(A, MemberKind.DATA, "127.0.0.1:1", "127.0.0.1:" + api, "127.0.0.1:" + postgres, 50, 1);
        Supplier<ClusterView> views = () -> {
            TestCluster now = cluster.get();
            return new ClusterView(now.state(), now.statuses(), Duration.ofMillis(400));
        };
        return new MemberProbe(B, views, receiver, threads.executor(), timeout).objections(member);
    }
}
