package io.quorate.agent.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** Says one word to whoever connects, unasked, as the scripts behind inetd do that people check their servers by. */
@SuppressWarnings("FutureReturnValueIgnored") // A client that does not take its answer is its own trouble.
final class RoleWord extends ChannelInboundHandlerAdapter {
    private final Supplier<NodeSnapshot> snapshots;

    RoleWord(Supplier<NodeSnapshot> snapshots) {
        this.snapshots = snapshots;
    }

    /** By the checks {@code /primary} and {@code /replica}. */
    static String of(NodeSnapshot snapshot) {
        if (snapshot.isPrimary()) {
            return "MASTER";
        }
        return snapshot.isStandby() ? "STANDBY" : "OFFLINE";
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        SocketChannel channel = (SocketChannel) context.channel();
        context.writeAndFlush(Unpooled.copiedBuffer(of(snapshots.get()) + "\n", StandardCharsets.UTF_8))
                .addListener(sent -> channel.shutdownOutput());
    }

    /** A socket that is closed with something unread takes the answer back. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
        ReferenceCountUtil.release(read);
    }

    /** Reset by the other side, most of the time. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
