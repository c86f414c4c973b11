package io.quorate.agent.api.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Implements HAProxy's {@code agent-check} (HAProxy manual, section 5.2). HAProxy sends a line with the path of a
 * health check, as configured in {@code agent-send}, and receives a line with the state to set for the server. An HTTP
 * request never starts with a slash, so all other input is passed to the next handler.
 */
final class AgentCheck extends ByteToMessageDecoder {
    private static final byte SLASH = '/';
    private static final byte LINE_FEED = '\n';

    private final HeldChecks checks;
    private final int maxLineLength;
    private boolean isAnswered;

    AgentCheck(HeldChecks checks, int maxLineLength) {
        this.checks = checks;
        this.maxLineLength = maxLineLength;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf read, List<Object> out) {
        if (!isAnswered && read.getByte(read.readerIndex()) != SLASH) {
            context.pipeline().remove(this);
            return;
        }
        int length = read.bytesBefore(LINE_FEED);
        if (!isAnswered && length >= 0) {
            String line = read.toString(read.readerIndex(), length, StandardCharsets.UTF_8);
            isAnswered = true;
            checks.handle(line.strip(), context.channel(), response -> respond(context, response));
        } else if (!isAnswered && read.readableBytes() > maxLineLength) {
            respond(context, "fail #the request line is longer than " + maxLineLength + " bytes");
        }
        if (isAnswered) {
            // Discard further input, because closing a socket with unread data resets the connection and can lose the
            // response.
            read.skipBytes(read.readableBytes());
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failure to deliver the response affects only the client.
    private void respond(ChannelHandlerContext context, String response) {
        isAnswered = true;
        SocketChannel channel = (SocketChannel) context.channel();
        context.writeAndFlush(Unpooled.copiedBuffer(response + "\n", StandardCharsets.UTF_8))
                .addListener(sent -> channel.shutdownOutput());
    }

    /** Closes the connection. The usual cause is a connection reset by the peer. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
