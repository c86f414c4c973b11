package io.quorate.agent.api.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Tracks the open connections, oldest first. A request takes milliseconds, so an old connection belongs to a slow
 * client. The oldest connection is closed when there are too many, and any connection is closed after a few seconds,
 * without affecting other clients. Confined to the server's thread.
 */
final class Connections extends ChannelInitializer<SocketChannel> {
    private static final int MAX_LINE_LENGTH = 4096;
    private static final int MAX_HEADER_SIZE = 8192;
    private static final int MAX_CONNECTIONS = 100;
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    private final Protocol protocol;
    private final Runnable onChange;
    private final int maxConnections;
    private final Duration maxAge;
    /** The open connections, each with the timer that closes it. */
    private final Map<Channel, Future<?>> open = new LinkedHashMap<>();

    /**
     * The keep-alive connections of the web page. They are closed first, because a browser reconnects automatically,
     * whereas a closed health check counts as failed.
     */
    private final Set<Channel> keepAlive = new LinkedHashSet<>();

    private interface Protocol {
        /**
         * Installs the protocol's handlers on a new connection.
         *
         * @param renew restarts the connection's timer and makes it the newest connection
         */
        void install(ChannelPipeline pipeline, Runnable renew);
    }

    Connections(HttpRouter answers, Optional<Supplier<SSLContext>> tls) {
        this(answers, new HeldChecks(answers), tls, MAX_CONNECTIONS, MAX_AGE);
    }

    /**
     * Creates a tracker for HTTP connections with the given limits.
     *
     * @param maxConnections the maximum number of concurrent connections
     * @param maxAge the maximum age of a connection, measured from its first packet or from the last response to the
     *     web page
     */
    Connections(HttpRouter answers, int maxConnections, Duration maxAge) {
        this(answers, new HeldChecks(answers), Optional.empty(), maxConnections, maxAge);
    }

    Connections(
            HttpRouter answers,
            HeldChecks checks,
            Optional<Supplier<SSLContext>> tls,
            int maxConnections,
            Duration maxAge) {
        this(
                (pipeline, renew) -> installHttp(pipeline, answers, checks, tls, renew),
                checks::changed,
                maxConnections,
                maxAge);
    }

    private Connections(Protocol protocol, Runnable onChange, int maxConnections, Duration maxAge) {
        this.protocol = protocol;
        this.onChange = onChange;
        this.maxConnections = maxConnections;
        this.maxAge = maxAge;
    }

    /** Creates the tracker for the role port, whose clients receive the node's role without sending a request. */
    static Connections forRole(Supplier<NodeSnapshot> snapshots) {
        return new Connections(
                (pipeline, renew) -> pipeline.addLast(new RolePortHandler(snapshots)),
                () -> {},
                MAX_CONNECTIONS,
                MAX_AGE);
    }

    void changed() {
        onChange.run();
    }

    @Override
    protected void initChannel(SocketChannel channel) {
        if (open.size() >= maxConnections) {
            close((keepAlive.isEmpty() ? open.keySet() : keepAlive).iterator().next());
        }
        track(channel);
        channel.closeFuture().addListener(closed -> untrack(channel));
        protocol.install(channel.pipeline(), () -> {
            untrack(channel);
            track(channel);
            keepAlive.add(channel);
        });
    }

    private void track(Channel channel) {
        open.put(channel, channel.eventLoop().schedule(() -> close(channel), maxAge.toMillis(), TimeUnit.MILLISECONDS));
    }

    private void untrack(Channel channel) {
        keepAlive.remove(channel);
        Future<?> timer = open.remove(channel);
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private static void installHttp(
            ChannelPipeline pipeline,
            HttpRouter answers,
            HeldChecks checks,
            Optional<Supplier<SSLContext>> tls,
            Runnable renew) {
        // The agent check precedes TLS, because HAProxy cannot encrypt it.
        pipeline.addLast(new AgentCheck(checks, MAX_LINE_LENGTH));
        tls.ifPresent(context -> pipeline.addLast(new TlsGate(context)));
        pipeline.addLast(new HttpServerCodec(MAX_LINE_LENGTH, MAX_HEADER_SIZE, MAX_HEADER_SIZE))
                .addLast(new SiteRequest(answers.site(), renew))
                .addLast(new SingleRequestHandler(answers));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // There is no need to wait for the close to complete.
    private static void close(Channel channel) {
        // Bypass the TLS handler, which would keep the connection while it waits for the client to read.
        ChannelHandlerContext first = channel.pipeline().firstContext();
        (first == null ? channel : first).close();
    }
}
