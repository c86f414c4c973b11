package io.quorate.agent.api.grpc;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the threads on which one gRPC server accepts connections, reads and writes. Each server has its own threads,
 * because only stopping them reliably frees the address: the JDK closes a listening socket only when its selector runs
 * again, and gRPC reports termination before that. A server that bound the address in between would find it in use.
 */
public final class NetworkThreads {
    private static final Logger LOG = LoggerFactory.getLogger(NetworkThreads.class);
    private static final int THREADS = 2;

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            THREADS, new DefaultThreadFactory("network", true), NioIoHandler.newFactory());

    /** Returns a builder for a server that listens on the given address. Call this only once per instance. */
    public NettyServerBuilder builder(InetSocketAddress address) {
        return NettyServerBuilder.forAddress(address)
                .channelType(NioServerSocketChannel.class)
                .bossEventLoopGroup(group)
                .workerEventLoopGroup(group);
    }

    /** Returns a builder for an additional server on a Unix socket, which must be shut down before the threads. */
    NettyServerBuilder builder(Path socket) {
        return NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
                .channelType(NioServerDomainSocketChannel.class)
                // gRPC sets this TCP option by default, and Netty would log a warning for each connection.
                .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                .bossEventLoopGroup(group)
                .workerEventLoopGroup(group);
    }

    /**
     * Waits for a server that is shutting down to terminate, and then stops the threads. The address is free when this
     * method returns, unless it logs a warning. This method is idempotent and waits at most twice the limit.
     *
     * @throws InterruptedException as soon as the caller is interrupted; the threads are stopped anyway
     */
    public void awaitShutdown(Server server, Duration limit) throws InterruptedException {
        try {
            if (!server.awaitTermination(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                warn(server, "calls of the gRPC server", limit);
            }
        } finally {
            shutdown();
        }
        if (!group.terminationFuture().await(limit.toMillis())) {
            warn(server, "network threads of the gRPC server", limit);
        }
    }

    /** Stops the threads without waiting. This is used directly when a server could not start listening. */
    @SuppressWarnings("FutureReturnValueIgnored") // Callers that need to wait use the group's termination future.
    public void shutdown() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private static void warn(Server server, String what, Duration limit) {
        LOG.atWarn()
                .addKeyValue("operation", "close")
                .log(what + " on port " + server.getPort() + " did not terminate within " + limit.toMillis()
                        + " ms; the port may stay in use until this process exits");
    }
}
