package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how many unauthenticated connections the agent API port keeps open, and for how long. Uses real sockets and
 * certificates.
 */
@Tag("lengthy")
class ApiConnectionLimitTest {
    private static final long DEADLINE_SECONDS = 30;

    /** More than the port's limit of 50 unauthenticated connections. */
    private static final int MANY = 60;

    /** A timeout that is longer than any wait in these tests, so it never closes a connection. */
    private static final Duration LONG = Duration.ofMinutes(10);

    /** A short timeout. A handshake can exceed it on a busy machine, in which case the client retries. */
    private static final Duration SHORT = Duration.ofSeconds(2);

    @TempDir
    private Path directory;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private TestCertificateAuthority own;
    private NodeIdentity foreign;
    private Optional<Server> server = Optional.empty();

    @BeforeEach
    void createAuthorities() throws Exception {
        own = TestCertificateAuthority.in(directory.resolve("own"));
        foreign = TestCertificateAuthority.in(directory.resolve("others")).node("n2");
    }

    @AfterEach
    void tearDown() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.ifPresent(Server::shutdownNow);
    }

    @Test
    void unauthenticated_clients_that_complete_the_handshake_do_not_block_agents() throws Exception {
        listen(LONG);
        ManagedChannel agent = agent("n2");
        List<ManagedChannel> unauthenticatedClients = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            unauthenticatedClients.add(unauthenticatedClient(i));
        }

        awaitClosed(unauthenticatedClients.get(0));
        assertThat(unauthenticatedClients.get(MANY - 1).getState(false)).isEqualTo(ConnectivityState.READY);
        assertThat(agent.getState(false)).as("the agent that came first").isEqualTo(ConnectivityState.READY);
        agent("n3");
    }

    @Test
    void an_unauthenticated_connection_is_closed_after_a_timeout() throws Exception {
        listen(SHORT);
        ManagedChannel agent = agent("n2");

        List<ManagedChannel> unauthenticatedClients =
                List.of(unauthenticatedClient(0), unauthenticatedClient(1), unauthenticatedClient(2));

        for (ManagedChannel unauthenticatedClient : unauthenticatedClients) {
            awaitClosed(unauthenticatedClient);
        }
        assertThat(agent.getState(false)).as("the agent that came first").isEqualTo(ConnectivityState.READY);
    }

    /** Returns a channel of an agent whose call has succeeded. */
    private ManagedChannel agent(String name) throws Exception {
        ManagedChannel channel = open(own.agent(name)::dial);
        assertThat(probe(channel).getNode()).isEqualTo("n1");
        return channel;
    }

    /**
     * Returns a channel that stays open after its call was rejected. It has no certificate, has a certificate of
     * another cluster, or does not use TLS.
     */
    private ManagedChannel unauthenticatedClient(int number) {
        ManagedChannel channel = switch (number % 3) {
            case 0 -> open(dialled -> encrypted(dialled, client()));
            case 1 -> open(dialled -> encrypted(dialled, client().keyManager(foreign.key())));
            default -> open(NettyChannelBuilder::usePlaintext);
        };
        assertThatThrownBy(() -> probe(channel)).hasMessageStartingWith("UNAUTHENTICATED: ");
        return channel;
    }

    private static void awaitClosed(ManagedChannel channel) throws Exception {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        channel.notifyWhenStateChanged(ConnectivityState.READY, () -> ended.complete(true));
        assertThat(ended.get(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    }

    private static ProbeReply probe(ManagedChannel channel) {
        return PeerServiceGrpc.newBlockingStub(channel)
                .withWaitForReady()
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                .probe(ProbeRequest.getDefaultInstance());
    }

    private void listen(Duration longest) throws Exception {
        NettyServerBuilder builder =
                NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        server = Optional.of(own.agent("n1")
                .protect(builder, longest)
                .addService(new Peers())
                .build()
                .start());
    }

    private ManagedChannel open(UnaryOperator<NettyChannelBuilder> protection) {
        ManagedChannel channel = protection
                .apply(NettyChannelBuilder.forAddress(
                                InetAddress.getLoopbackAddress().getHostAddress(),
                                server.orElseThrow().getPort())
                        .overrideAuthority("node.demo.quorate"))
                .build();
        channels.add(channel);
        return channel;
    }

    private SslContextBuilder client() {
        return GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(own.certificates().toFile());
    }

    private static NettyChannelBuilder encrypted(NettyChannelBuilder channel, SslContextBuilder context) {
        try {
            return channel.sslContext(context.build());
        } catch (SSLException e) {
            throw new AssertionError(e);
        }
    }

    private static final class Peers extends PeerServiceGrpc.PeerServiceImplBase {
        @Override
        public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
            reply.onNext(ProbeReply.newBuilder().setNode("n1").build());
            reply.onCompleted();
        }
    }
}
