package io.quorate.agent.api.grpc;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.netty.NettyServerBuilder;
import io.quorate.agent.network.rpc.ErrorBarrier;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.agent.network.transport.SocketGate;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.proto.v1.PeerServiceGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The agent's gRPC server. It serves both other agents and clients on one address, and clusterctl on a Unix socket. */
public final class ApiServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);
    private static final int THREADS = 4;
    private static final int SOCKET_THREADS = 2;
    private static final int MAX_QUEUED = 1000;
    private static final int MAX_CALLS_PER_CONNECTION = 100;
    private static final int MAX_UNREAD_BYTES_PER_CALL = 1 << 16;
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final Duration FASTEST_KEEPALIVE = Duration.ofSeconds(5);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final Server server;
    private final int port;
    private final NetworkThreads threads;
    private final ThreadPoolExecutor executor;

    /** Calls on the socket look up a user and read a file. If that hangs, it must not delay forwarded lease renewals. */
    private final ExecutorService socketExecutor =
            Executors.newFixedThreadPool(SOCKET_THREADS, DaemonThreads.numbered("api-socket"));

    private volatile Optional<Server> socketServer = Optional.empty();

    private ApiServer(Server server, NetworkThreads threads, ThreadPoolExecutor executor) {
        this.server = server;
        this.port = server.getPort();
        this.threads = threads;
        this.executor = executor;
    }

    /**
     * Starts the server, which is listening when this method returns.
     *
     * @param address the address to listen on; port 0 selects a free port, see {@link #port}
     * @param setting the name of the setting that the address comes from, for the error message
     * @throws ListenException if the server cannot listen on the address
     */
    public static ApiServer start(
            InetSocketAddress address, String setting, List<BindableService> services, AgentTransport transport)
            throws ListenException {
        ThreadPoolExecutor executor = boundedExecutor();
        NetworkThreads threads = new NetworkThreads();
        // Authentication runs before the error barrier, so a rejected caller never reaches a service.
        NettyServerBuilder builder = transport.protect(configure(threads.builder(address), executor));
        builder.callExecutor(ApiServer::directExecutorFor);
        services.forEach(builder::addService);
        try {
            return new ApiServer(builder.build().start(), threads, executor);
        } catch (IOException e) {
            threads.shutdown();
            executor.shutdownNow();
            throw new ListenException(address, setting, e);
        }
    }

    /** Keeps status reports on the network thread, because storing one costs less than handing it to another thread. */
    private static <Q, A> @Nullable Executor directExecutorFor(ServerCall<Q, A> call, Metadata headers) {
        return call.getMethodDescriptor().equals(PeerServiceGrpc.getStreamReportsMethod()) ? Runnable::run : null;
    }

    private static NettyServerBuilder configure(NettyServerBuilder builder, ExecutorService executor) {
        return builder.intercept(new ErrorBarrier())
                .executor(executor)
                .permitKeepAliveTime(FASTEST_KEEPALIVE.toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveWithoutCalls(true)
                // A fixed window turns off the pings with which gRPC estimates the bandwidth when it receives data.
                .flowControlWindow(MAX_UNREAD_BYTES_PER_CALL)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES);
    }

    /**
     * Also serves the methods for operators on a Unix socket. A failure is only logged, because
     * clusterctl then uses TLS. The caller must hold the agent's lock, so that an existing socket file is a leftover.
     */
    public void listenLocally(SocketGate gate, QueryForwarder forwarder) {
        Path socket = gate.socket();
        NettyServerBuilder builder =
                gate.protect(configure(threads.builder(socket), socketExecutor).intercept(forwarder));
        server.getServices().forEach(service -> builder.addService(SocketGate.operatorMethodsOf(service)));
        try {
            Files.deleteIfExists(socket);
            socketServer = Optional.of(builder.build().start());
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
        } catch (IOException e) {
            socketServer.ifPresent(Server::shutdownNow);
            LOG.atWarn()
                    .log(
                            "could not create socket {}, so clusterctl on this node uses TLS and starts more slowly: {}",
                            socket,
                            Objects.requireNonNullElse(e.getCause(), e).toString());
        }
    }

    /** Returns the port on which the server listens, or listened before it was closed. */
    public int port() {
        return port;
    }

    /**
     * Cancels all calls and frees the address. This method is idempotent and waits at most four seconds; see
     * {@link NetworkThreads#awaitShutdown}.
     */
    @Override
    public void close() {
        socketServer.ifPresent(Server::shutdownNow);
        server.shutdownNow();
        try {
            threads.awaitShutdown(server, STOP_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        executor.shutdown();
        socketExecutor.shutdown();
    }

    /**
     * Creates the executor for calls. When its queue is full, the network thread runs the call itself and reads no
     * further calls meanwhile, which provides backpressure.
     */
    private static ThreadPoolExecutor boundedExecutor() {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(MAX_QUEUED),
                DaemonThreads.numbered("api"),
                new ThreadPoolExecutor.CallerRunsPolicy());
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }
}
