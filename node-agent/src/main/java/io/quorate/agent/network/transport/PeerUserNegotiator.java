package io.quorate.agent.network.transport;

import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.attribute.UserPrincipal;
import java.util.Objects;
import jdk.net.ExtendedSocketOptions;

/** Accepts plaintext connections on a Unix socket, and makes the peer's operating system user available to each call. */
final class PeerUserNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final Attributes.Key<SocketChannel> SOCKET = Attributes.Key.create("quorate-unix-socket");

    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
            InternalProtocolNegotiators.serverPlaintext();

    /**
     * Returns the user who opened the connection (SO_PEERCRED in unix(7)). The JDK looks up the user's name, which can
     * block, so this is not done during the negotiation on a network thread.
     */
    static UserPrincipal userOf(Attributes call) throws IOException {
        return Objects.requireNonNull(call.get(SOCKET))
                .getOption(ExtendedSocketOptions.SO_PEERCRED)
                .user();
    }

    @Override
    public AsciiString scheme() {
        return plaintext.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void userEventTriggered(ChannelHandlerContext context, Object event) {
                if (event instanceof ProtocolNegotiationEvent start) {
                    context.pipeline().replace(this, null, plaintext.newHandler(connection));
                    context.fireUserEventTriggered(withSocket(start, (AbstractNioChannel) context.channel()));
                } else {
                    context.fireUserEventTriggered(event);
                }
            }
        };
    }

    private static ProtocolNegotiationEvent withSocket(ProtocolNegotiationEvent start, AbstractNioChannel channel) {
        Attributes attributes = InternalProtocolNegotiationEvent.getAttributes(start).toBuilder()
                .set(SOCKET, (SocketChannel) channel.unsafe().ch())
                .build();
        return InternalProtocolNegotiationEvent.withAttributes(start, attributes);
    }

    @Override
    public void close() {
        plaintext.close();
    }
}
