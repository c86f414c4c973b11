package io.quorate.agent.transport;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.transport.PeerTls;
import io.quorate.consensus.transport.Strangers;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** How the connections of this agent are protected, on both of its ports and towards the other agents. */
public final class AgentTransport {
    static final String PROTOCOL = "TLSv1.3";

    private final Optional<Tls> tls;

    private AgentTransport(Optional<Tls> tls) {
        this.tls = tls;
    }

    private record Tls(PeerTls peers, SslContext server, SslContext client, CallerGate gate) {}

    /** Whoever reaches a port can do everything. */
    public static AgentTransport plaintext() {
        return new AgentTransport(Optional.empty());
    }

    /**
     * @param dialsTls false while some of the other agents take plaintext only
     * @param takesPlaintext whether a call or connection that begins now may do without TLS
     */
    public static AgentTransport tls(
            NodeIdentity identity, String node, boolean dialsTls, BooleanSupplier takesPlaintext) {
        try {
            // The JDK's own, and no native code in the process that fences PostgreSQL.
            SslContext server = GrpcSslContexts.configure(SslContextBuilder.forServer(identity.key()), SslProvider.JDK)
                    .trustManager(identity.anyCaller())
                    .clientAuth(ClientAuth.OPTIONAL)
                    .protocols(PROTOCOL)
                    .build();
            SslContext client = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                    .keyManager(identity.key())
                    .trustManager(identity.nodesOnly())
                    .protocols(PROTOCOL)
                    .build();
            return new AgentTransport(Optional.of(new Tls(
                    new PeerTls(identity.key(), identity.nodesOnly(), dialsTls, takesPlaintext),
                    server,
                    client,
                    new CallerGate(identity.trust(), node, takesPlaintext, InstantSource.system()))));
        } catch (SSLException e) {
            throw new IllegalStateException("every JDK speaks " + PROTOCOL, e);
        }
    }

    /** For a server whose calls are answered by role. */
    public NettyServerBuilder protect(NettyServerBuilder server) {
        return protect(server, Strangers.LONGEST);
    }

    /** @param longest that a connection lasts whose other side does not show who it is */
    NettyServerBuilder protect(NettyServerBuilder server, Duration longest) {
        return tls.map(own -> server.protocolNegotiator(new ApiDoor(own.server(), own.gate(), longest))
                        .intercept(own.gate()))
                .orElse(server);
    }

    /** For a connection to another agent. */
    public NettyChannelBuilder dial(NettyChannelBuilder channel) {
        return tls.filter(own -> own.peers().dialsTls())
                .map(own -> channel.sslContext(own.client()))
                .orElseGet(channel::usePlaintext);
    }

    /** What a certificate was refused for, on this side of a connection that came to nothing; empty when that is not why. */
    public static Optional<String> refusalIn(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return Optional.ofNullable(cause.getMessage());
            }
        }
        return Optional.empty();
    }

    /** For the replicated log. */
    public Optional<PeerTls> ofLog() {
        return tls.map(Tls::peers);
    }
}
