package io.quorate.agent.api.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/**
 * Sends the node's role as one word to every client that connects, without reading a request. This mimics the inetd
 * scripts that are commonly used for health checks.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure to deliver the response affects only the client.
final class RolePortHandler extends ChannelInboundHandlerAdapter {
    private final Supplier<NodeSnapshot> snapshots;

    RolePortHandler(Supplier<NodeSnapshot> snapshots) {
        this.snapshots = snapshots;
    }

    /** Returns the role keyword, using the conditions of {@code /primary} and {@code /replica}. */
    static String of(NodeSnapshot snapshot) {
        if (snapshot.isPrimary()) {
            return "MASTER";
        }
        return snapshot.isLoadBalancedStandby() ? "STANDBY" : "OFFLINE";
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        SocketChannel channel = (SocketChannel) context.channel();
        context.writeAndFlush(Unpooled.copiedBuffer(of(snapshots.get()) + "\n", StandardCharsets.UTF_8))
                .addListener(sent -> channel.shutdownOutput());
    }

    /** Discards input, because closing a socket with unread data can lose the response. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
        ReferenceCountUtil.release(read);
    }

    /** Closes the connection. The usual cause is a connection reset by the peer. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
