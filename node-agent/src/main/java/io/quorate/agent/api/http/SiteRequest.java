package io.quorate.agent.api.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles requests for the {@link Site}, and responds when rendering has finished. All other requests go to
 * {@link SingleRequestHandler}. A browser that sends {@code keep-alive} may reuse the connection after the response, because a
 * new connection would be most of the cost of a request.
 */
final class SiteRequest extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(SiteRequest.class);

    private final Site site;
    private final Runnable onKeepAlive;
    private boolean isBusy;
    private boolean isKeepAlive;

    /**
     * Creates the handler for one connection.
     *
     * @param onKeepAlive restarts the timeout of a connection that is kept alive
     */
    SiteRequest(Site site, Runnable onKeepAlive) {
        this.site = site;
        this.onKeepAlive = onKeepAlive;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            if (isBusy) {
                // Ignore pipelined requests, so that many requests at once do not cause as many responses.
                isKeepAlive = false;
            } else if (!tryHandle(context, request)) {
                context.pipeline().remove(this);
                context.fireChannelRead(message);
                return;
            }
        }
        ReferenceCountUtil.release(message);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failure to deliver the response affects only the client.
    private boolean tryHandle(ChannelHandlerContext context, HttpRequest request) {
        Optional<CompletableFuture<Site.Response>> page = page(request);
        if (page.isEmpty()) {
            return false;
        }
        isBusy = true;
        isKeepAlive = request.headers().containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE, true);
        // Respond in a separate task, so that all input that arrived with the request has been read by then.
        page.get()
                .exceptionally(SiteRequest::internalError)
                .thenAcceptAsync(
                        written -> context.writeAndFlush(response(written, isKeepAlive))
                                .addListener(sent -> answered((SocketChannel) context.channel())),
                        context.executor());
        return true;
    }

    private void answered(SocketChannel channel) {
        if (isKeepAlive && channel.isActive()) {
            isBusy = false;
            onKeepAlive.run();
        } else {
            TlsGate.endOutput(channel);
        }
    }

    /**
     * Starts rendering if the request is for the site. A malformed request is left to the handler that reports the
     * error. The codec omits the body in a response to HEAD.
     */
    private Optional<CompletableFuture<Site.Response>> page(HttpRequest request) {
        boolean isReading =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        if (request.decoderResult().isFailure() || !isReading || !request.uri().startsWith(Site.PATH)) {
            return Optional.empty();
        }
        QueryStringDecoder decoder = new QueryStringDecoder(request.uri());
        String path;
        Map<String, List<String>> parameters;
        try {
            path = decoder.path();
            parameters = decoder.parameters();
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
        return site.render(path, parameters);
    }

    private static Site.Response internalError(Throwable bug) {
        LOG.atError().setCause(bug).addKeyValue("path", Site.PATH).log("could not process an HTTP request");
        HttpAnswer answer = HttpAnswer.plainText(
                HttpAnswer.INTERNAL_ERROR, "internal error in Quorate: see the agent log for details");
        return new Site.Response(answer.code(), Map.of("content-type", answer.type()), answer.text());
    }

    private static FullHttpResponse response(Site.Response page, boolean isKeepAlive) {
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(page.code()),
                Unpooled.wrappedBuffer(page.text().getBytes(StandardCharsets.UTF_8)));
        page.headers().forEach(response.headers()::set);
        response.headers()
                .set("x-content-type-options", "nosniff")
                .set(HttpHeaderNames.CONNECTION, isKeepAlive ? HttpHeaderValues.KEEP_ALIVE : HttpHeaderValues.CLOSE)
                .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
                .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        return response;
    }
}
