package io.quorate.agent.api.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * Starts TLS when a client of the HTTPS port sends a handshake. Any other client gets a constant error response, and
 * its request is neither parsed nor logged. {@link Connections} limits the time for a handshake.
 */
final class TlsGate extends ByteToMessageDecoder {
    /** The content type of a handshake record (RFC 8446, section 5.1). */
    private static final byte HANDSHAKE = 22;

    private static final String REFUSAL = """
            HTTP/1.1 400 Bad Request\r
            connection: close\r
            content-type: text/plain\r
            \r
            this port requires HTTPS: use an https:// URL
            """;

    private final Supplier<SSLContext> tls;
    private boolean isRefused;

    TlsGate(Supplier<SSLContext> tls) {
        this.tls = tls;
    }

    /** Ends the output after the last response. With TLS, a client can then verify that the response is complete. */
    @SuppressWarnings("FutureReturnValueIgnored") // A failure to deliver the response affects only the client.
    static void endOutput(SocketChannel channel) {
        SslHandler handler = channel.pipeline().get(SslHandler.class);
        if (handler == null) {
            channel.shutdownOutput();
        } else {
            handler.closeOutbound().addListener(sent -> channel.shutdownOutput());
        }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    protected void decode(ChannelHandlerContext context, ByteBuf read, List<Object> out) {
        if (!isRefused && read.getByte(read.readerIndex()) == HANDSHAKE) {
            SSLEngine engine = tls.get().createSSLEngine();
            engine.setUseClientMode(false);
            engine.setEnabledProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
            context.pipeline().replace(this, "tls", new SslHandler(engine));
            return;
        }
        read.skipBytes(read.readableBytes());
        if (!isRefused) {
            isRefused = true;
            context.writeAndFlush(Unpooled.copiedBuffer(REFUSAL, StandardCharsets.US_ASCII))
                    .addListener(sent -> endOutput((SocketChannel) context.channel()));
        }
    }
}
