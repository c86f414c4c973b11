package io.quorate.agent.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.rpc.ListenException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Listens for HTTP. One thread, {@code http}, accepts, reads, answers and writes: it never waits, and all that strangers can wear out is
 * this thread.
 */
public final class HttpServer implements AutoCloseable {
    private static final int READ_BYTES = 2048;

    /** All that the kernel keeps for a client that asks and does not read. */
    private static final int UNREAD_BYTES = 64 << 10;

    private static final Duration LONGEST_END = Duration.ofSeconds(2);

    private final NioEventLoopGroup thread;
    private final int port;
    private final Connections connections;
    private final AtomicBoolean isChangeWaiting = new AtomicBoolean();

    private HttpServer(NioEventLoopGroup thread, Channel listener, Connections connections) {
        this.connections = connections;
        this.thread = thread;
        this.port = ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /**
     * Listens from the return on.
     *
     * @param address port 0 takes a free one, see {@link #port}
     * @param setting name of the setting that the address comes from, for the message
     * @throws ListenException if the address cannot be listened on
     */
    public static HttpServer start(InetSocketAddress address, String setting, Answers answers) throws ListenException {
        return start(address, setting, new Connections(answers));
    }

    /** The same for a port that speaks no HTTP: whoever connects is told the node's role in one word. */
    public static HttpServer startForRole(InetSocketAddress address, String setting, Supplier<NodeSnapshot> snapshots)
            throws ListenException {
        return start(address, setting, Connections.forRole(snapshots));
    }

    static HttpServer start(InetSocketAddress address, String setting, Connections connections) throws ListenException {
        NioEventLoopGroup thread = new NioEventLoopGroup(1, DaemonThreads.named("http"));
        // What is read and written is little and short-lived: a pool would hold megabytes for it.
        ChannelFuture bound = new ServerBootstrap()
                .group(thread)
                .channel(NioServerSocketChannel.class)
                .childHandler(connections)
                .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.RCVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(READ_BYTES))
                .childOption(ChannelOption.SO_SNDBUF, UNREAD_BYTES)
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            end(thread);
            throw new ListenException(address, setting, bound.cause());
        }
        return new HttpServer(thread, bound.channel(), connections);
    }

    /** The node has said something new: checks that wait are looked at. Never blocks; from any thread. */
    public void changed() {
        if (isChangeWaiting.getAndSet(true)) {
            return;
        }
        try {
            thread.execute(() -> {
                isChangeWaiting.set(false);
                connections.changed();
            });
        } catch (RejectedExecutionException closed) {
            // Every connection has ended with the thread: nobody waits.
        }
    }

    /** The port that is, or was, listened on. */
    public int port() {
        return port;
    }

    /** Ends every connection and gives the address back. Idempotent; waits at most two seconds. */
    @Override
    public void close() {
        end(thread);
        // The address is free when the thread has ended, and not before.
        boolean unused = thread.terminationFuture().awaitUninterruptibly(LONGEST_END.toMillis());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Who wants to know asks the group itself.
    private static void end(NioEventLoopGroup thread) {
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
