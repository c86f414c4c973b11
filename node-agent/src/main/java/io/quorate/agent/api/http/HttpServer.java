package io.quorate.agent.api.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.os.DaemonThreads;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * The agent's HTTP server. A single thread, {@code http}, accepts connections, reads requests and writes responses. It
 * never blocks, and it is the only resource that unauthenticated clients can exhaust.
 */
public final class HttpServer implements AutoCloseable {
    private static final int READ_BYTES = 2048;

    /**
     * The size of the socket send buffer, which limits what the kernel holds for a client that does not read its
     * responses.
     */
    private static final int SEND_BUFFER_BYTES = 64 << 10;

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final EventLoopGroup thread;
    private final int port;
    private final Connections connections;
    private final AtomicBoolean isChangeWaiting = new AtomicBoolean();

    private HttpServer(EventLoopGroup thread, Channel listener, Connections connections) {
        this.connections = connections;
        this.thread = thread;
        this.port = ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /**
     * Starts the server, which is listening when this method returns.
     *
     * @param address the listen address; port 0 selects a free port, see {@link #port}
     * @param setting the name of the setting that specifies the address, for the error message
     * @throws ListenException if the address cannot be bound
     */
    public static HttpServer start(InetSocketAddress address, String setting, HttpRouter router)
            throws ListenException {
        return start(address, setting, router, Optional.empty());
    }

    /**
     * Starts the server, with HTTPS if {@code tls} is present.
     *
     * @param tls supplies the certificate for each new connection, and must not block
     */
    public static HttpServer start(
            InetSocketAddress address, String setting, HttpRouter router, Optional<Supplier<SSLContext>> tls)
            throws ListenException {
        return start(address, setting, new Connections(router, tls));
    }

    /**
     * Starts a server for the role port, which does not use HTTP. Every client that connects receives the node's role
     * as one word.
     */
    public static HttpServer startForRole(InetSocketAddress address, String setting, Supplier<NodeSnapshot> snapshots)
            throws ListenException {
        return start(address, setting, Connections.forRole(snapshots));
    }

    static HttpServer start(InetSocketAddress address, String setting, Connections connections) throws ListenException {
        EventLoopGroup thread =
                new MultiThreadIoEventLoopGroup(1, DaemonThreads.named("http"), NioIoHandler.newFactory());
        // The buffers are small and short-lived, and a pooled allocator would reserve megabytes for them.
        ChannelFuture bound = new ServerBootstrap()
                .group(thread)
                .channel(NioServerSocketChannel.class)
                .childHandler(connections)
                .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(READ_BYTES))
                .childOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES)
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            shutDown(thread);
            throw new ListenException(address, setting, bound.cause());
        }
        return new HttpServer(thread, bound.channel(), connections);
    }

    /**
     * Re-evaluates the waiting checks after a change of the node's status. Never blocks, and may be called from any
     * thread.
     */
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
            // The thread has stopped and closed all connections, so no check is waiting.
        }
    }

    /** Returns the port on which the server is or was listening. */
    public int port() {
        return port;
    }

    /** Closes all connections and frees the address. This method is idempotent and waits at most two seconds. */
    @Override
    public void close() {
        shutDown(thread);
        // The address is free only after the thread has exited.
        var _ = thread.terminationFuture().awaitUninterruptibly(STOP_TIMEOUT.toMillis());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A caller that needs to wait uses the group's termination future.
    private static void shutDown(EventLoopGroup thread) {
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
