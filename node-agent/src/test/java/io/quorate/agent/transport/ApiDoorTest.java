package io.quorate.agent.transport;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how many unauthenticated connections the agent API port keeps open, and for how long. Uses real sockets and
 * certificates.
 */
class ApiDoorTest {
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
    private TestAuthority own;
    private NodeIdentity foreign;
    private Optional<Server> server = Optional.empty();

    @BeforeEach
    void make() throws Exception {
        own = TestAuthority.in(directory.resolve("own"));
        foreign = TestAuthority.in(directory.resolve("others")).node("n2");
    }

    @AfterEach
    void end() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.ifPresent(Server::shutdownNow);
    }

    @Test
    void strangers_who_finish_their_handshakes_keep_nobody_out() throws Exception {
        listen(LONG);
        ManagedChannel agent = agent("n2");
        List<ManagedChannel> strangers = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            strangers.add(stranger(i));
        }

        awaitEnd(strangers.get(0));
        assertThat(strangers.get(MANY - 1).getState(false)).isEqualTo(ConnectivityState.READY);
        assertThat(agent.getState(false)).as("the agent that came first").isEqualTo(ConnectivityState.READY);
        agent("n3");
    }

    @Test
    void who_does_not_show_who_he_is_has_to_go_after_a_while() throws Exception {
        listen(SHORT);
        ManagedChannel agent = agent("n2");

        List<ManagedChannel> strangers = List.of(stranger(0), stranger(1), stranger(2));

        for (ManagedChannel stranger : strangers) {
            awaitEnd(stranger);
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
    private ManagedChannel stranger(int number) {
        ManagedChannel channel = switch (number % 3) {
            case 0 -> open(dialled -> encrypted(dialled, client()));
            case 1 -> open(dialled -> encrypted(dialled, client().keyManager(foreign.key())));
            default -> open(NettyChannelBuilder::usePlaintext);
        };
        assertThatThrownBy(() -> probe(channel)).hasMessageStartingWith("UNAUTHENTICATED: ");
        return channel;
    }

    private static void awaitEnd(ManagedChannel channel) throws Exception {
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
