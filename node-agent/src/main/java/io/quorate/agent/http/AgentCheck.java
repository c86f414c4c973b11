package io.quorate.agent.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * HAProxy's {@code agent-check} (its manual, section 5.2): a line with the path of a health check, as its {@code agent-send} says, is answered
 * by a line that says what to do with the server. No request in HTTP begins with a slash: all others are left to the next handler.
 */
final class AgentCheck extends ByteToMessageDecoder {
    private static final byte SLASH = '/';
    private static final byte LINE_FEED = '\n';

    private final HeldChecks checks;
    private final int longestLine;
    private boolean isAnswered;

    AgentCheck(HeldChecks checks, int longestLine) {
        this.checks = checks;
        this.longestLine = longestLine;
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
            checks.ask(line.strip(), context.channel(), word -> answer(context, word));
        } else if (!isAnswered && read.readableBytes() > longestLine) {
            answer(context, "fail #the line is longer than " + longestLine + " bytes");
        }
        if (isAnswered) {
            // A socket that is closed with something unread takes the answer back.
            read.skipBytes(read.readableBytes());
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A client that does not take its answer is its own trouble.
    private void answer(ChannelHandlerContext context, String word) {
        isAnswered = true;
        SocketChannel channel = (SocketChannel) context.channel();
        context.writeAndFlush(Unpooled.copiedBuffer(word + "\n", StandardCharsets.UTF_8))
                .addListener(sent -> channel.shutdownOutput());
    }

    /** Reset by the other side, most of the time. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
