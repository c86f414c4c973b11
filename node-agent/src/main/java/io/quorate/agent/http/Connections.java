package io.quorate.agent.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tracks the open connections, oldest first. A request takes milliseconds, so an old connection belongs to a slow
 * client. The oldest connection is closed when there are too many, and any connection is closed after a few seconds,
 * without affecting other clients. Confined to the server's thread.
 */
final class Connections extends ChannelInitializer<SocketChannel> {
    private static final int LONGEST_LINE = 4096;
    private static final int LONGEST_HEADERS = 8192;
    private static final int MOST = 100;
    private static final Duration LONGEST = Duration.ofSeconds(5);

    private final Protocol protocol;
    private final Runnable onChange;
    private final int most;
    private final Duration longest;
    /** The open connections, each with the timer that closes it. */
    private final Map<Channel, Future<?>> open = new LinkedHashMap<>();

    /**
     * The keep-alive connections of the web page. They are closed first, because a browser reconnects automatically,
     * whereas a closed health check counts as failed.
     */
    private final Set<Channel> kept = new LinkedHashSet<>();

    private interface Protocol {
        /**
         * Installs the protocol's handlers on a new connection.
         *
         * @param renew restarts the connection's timer and makes it the newest connection
         */
        void speak(ChannelPipeline pipeline, Runnable renew);
    }

    Connections(Answers answers) {
        this(answers, MOST, LONGEST);
    }

    /**
     * Creates a tracker for HTTP connections with the given limits.
     *
     * @param most the maximum number of concurrent connections
     * @param longest the maximum age of a connection, measured from its first packet or from the last response to the
     *     web page
     */
    Connections(Answers answers, int most, Duration longest) {
        this(answers, new HeldChecks(answers), most, longest);
    }

    private Connections(Answers answers, HeldChecks checks, int most, Duration longest) {
        this((pipeline, renew) -> speakHttp(pipeline, answers, checks, renew), checks::changed, most, longest);
    }

    private Connections(Protocol protocol, Runnable onChange, int most, Duration longest) {
        this.protocol = protocol;
        this.onChange = onChange;
        this.most = most;
        this.longest = longest;
    }

    /** Creates the tracker for the role port, whose clients receive the node's role without sending a request. */
    static Connections forRole(Supplier<NodeSnapshot> snapshots) {
        return new Connections((pipeline, renew) -> pipeline.addLast(new RoleWord(snapshots)), () -> {}, MOST, LONGEST);
    }

    void changed() {
        onChange.run();
    }

    @Override
    protected void initChannel(SocketChannel channel) {
        if (open.size() >= most) {
            end((kept.isEmpty() ? open.keySet() : kept).iterator().next());
        }
        remember(channel);
        channel.closeFuture().addListener(closed -> forget(channel));
        protocol.speak(channel.pipeline(), () -> {
            forget(channel);
            remember(channel);
            kept.add(channel);
        });
    }

    private void remember(Channel channel) {
        open.put(channel, channel.eventLoop().schedule(() -> end(channel), longest.toMillis(), TimeUnit.MILLISECONDS));
    }

    private void forget(Channel channel) {
        kept.remove(channel);
        Future<?> timer = open.remove(channel);
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private static void speakHttp(ChannelPipeline pipeline, Answers answers, HeldChecks checks, Runnable renew) {
        pipeline.addLast(new AgentCheck(checks, LONGEST_LINE))
                .addLast(new HttpServerCodec(LONGEST_LINE, LONGEST_HEADERS, LONGEST_HEADERS))
                .addLast(new SiteRequest(answers.site(), renew))
                .addLast(new OneRequest(answers));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // There is no need to wait for the close to complete.
    private static void end(Channel channel) {
        channel.close();
    }
}
