package io.quorate.agent.network.transport;

import io.grpc.Metadata;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.pki.JoinToken;
import javax.net.ssl.SSLException;

/**
 * Configures the connections of a machine that has only a join token. The token is presented only to nodes of the
 * cluster that issued it.
 */
public final class JoinTokenTransport {
    private final SslContext context;
    private final Metadata headers = new Metadata();

    public JoinTokenTransport(JoinToken joinToken) {
        try {
            this.context = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                    .trustManager(joinToken.trustManager())
                    .protocols(AgentTransport.PROTOCOL)
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException(AgentTransport.PROTOCOL + " must be available in every JDK", e);
        }
        headers.put(CallerGate.JOIN_TOKEN_HEADER, joinToken.text());
    }

    public NettyChannelBuilder dial(NettyChannelBuilder channel) {
        return channel.sslContext(context).intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
    }
}
