package io.quorate.agent.network.transport;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.quorate.consensus.transport.UnauthenticatedConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;

/**
 * Accepts both TLS and plaintext on the API port, and distinguishes them by the first byte. A client that must not use
 * plaintext is rejected per call, with a readable message ({@link CallerGate}). Every completed handshake is therefore
 * accepted, but an unauthenticated connection is closed after a timeout, or when there are too many of them. That
 * leaves enough time to receive a rejection, or to join with a join token.
 *
 * <p>The consensus module has a similar negotiator for the Raft port. It uses the gRPC classes bundled with Ratis, and
 * rejects certificates and plaintext itself.
 */
final class ApiProtocolNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
    /** The content type of the first TLS record. */
    private static final byte HANDSHAKE = 0x16;

    private final UnauthenticatedConnections unauthenticated = new UnauthenticatedConnections();
    private final CallerGate gate;
    private final Duration unauthenticatedTimeout;
    private final InternalProtocolNegotiator.ProtocolNegotiator encrypted;
    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
            InternalProtocolNegotiators.serverPlaintext();

    /**
     * Creates the negotiator.
     *
     * @param gate decides which connections are authenticated and may stay open
     * @param unauthenticatedTimeout how long other connections may stay open
     */
    ApiProtocolNegotiator(SslContext context, CallerGate gate, Duration unauthenticatedTimeout) {
        this.gate = gate;
        this.unauthenticatedTimeout = unauthenticatedTimeout;
        this.encrypted = InternalProtocolNegotiators.serverTls(context);
    }

    @Override
    public AsciiString scheme() {
        return encrypted.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
        return new FirstByte(connection);
    }

    @Override
    public void close() {
        encrypted.close();
        plaintext.close();
    }

    /** Waits for the first byte, and then replaces itself with the TLS or plaintext negotiation handler. */
    @SuppressWarnings("FutureReturnValueIgnored") // Results are handled by listeners, so the futures are not awaited.
    private final class FirstByte extends ByteToMessageDecoder {
        private final GrpcHttp2ConnectionHandler connection;
        private Optional<Object> startEvent = Optional.empty();
        private Optional<Future<?>> timeout = Optional.empty();

        private FirstByte(GrpcHttp2ConnectionHandler connection) {
            this.connection = connection;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            Channel channel = context.channel();
            unauthenticated.register(channel, channel::close);
            timeout = Optional.of(channel.eventLoop()
                    .schedule(() -> channel.close(), unauthenticatedTimeout.toMillis(), TimeUnit.MILLISECONDS));
            channel.closeFuture().addListener(closed -> stopTracking(channel));
        }

        /**
         * Saves the event with which gRPC starts the negotiation, so that it can be forwarded to the chosen handler.
         */
        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            startEvent = startEvent.or(() -> Optional.of(event));
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            boolean isTls = in.getByte(in.readerIndex()) == HANDSHAKE;
            ChannelPipeline pipeline = context.pipeline();
            pipeline.addAfter(context.name(), null, (isTls ? encrypted : plaintext).newHandler(connection));
            startEvent.ifPresent(context::fireUserEventTriggered);
            Channel channel = context.channel();
            if (isTls) {
                SslHandler tls = pipeline.get(SslHandler.class);
                // Closing the channel itself would start a graceful HTTP/2 shutdown, which lets open streams continue.
                ChannelHandlerContext belowHttp2 = pipeline.context(tls);
                tls.handshakeFuture().addListener(done -> {
                    SSLSession session = tls.engine().getSession();
                    if (done.isSuccess() && gate.register(session, belowHttp2::close)) {
                        stopTracking(channel);
                        channel.closeFuture().addListener(closed -> gate.unregister(session));
                    }
                });
            } else if (gate.acceptsPlaintext()) {
                stopTracking(channel);
            }
            pipeline.remove(this);
        }

        private void stopTracking(Channel channel) {
            unauthenticated.unregister(channel);
            timeout.ifPresent(due -> due.cancel(false));
        }
    }
}
