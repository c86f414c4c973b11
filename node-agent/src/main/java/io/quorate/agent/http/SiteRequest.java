package io.quorate.agent.http;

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
 * Takes a request if it is for the {@link Site}, and answers when the sheet is written. All else goes to {@link OneRequest}. A browser that says
 * {@code keep-alive} may ask again when it has its answer: a new connection would be most of what its question costs.
 */
final class SiteRequest extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(SiteRequest.class);

    private final Site site;
    private final Runnable onKept;
    private boolean isTaken;
    private boolean isKept;

    /** @param onKept the connection's time begins anew */
    SiteRequest(Site site, Runnable onKept) {
        this.site = site;
        this.onKept = onKept;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            if (isTaken) {
                // Whoever sends a thousand at once makes no thousand answers.
                isKept = false;
            } else if (!take(context, request)) {
                context.pipeline().remove(this);
                context.fireChannelRead(message);
                return;
            }
        }
        ReferenceCountUtil.release(message);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A client that does not take its answer is its own trouble.
    private boolean take(ChannelHandlerContext context, HttpRequest request) {
        Optional<CompletableFuture<Site.Sheet>> sheet = sheet(request);
        if (sheet.isEmpty()) {
            return false;
        }
        isTaken = true;
        isKept = request.headers().containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE, true);
        // As a task of its own: by then all has been read that came with the request.
        sheet.get()
                .exceptionally(SiteRequest::defect)
                .thenAcceptAsync(
                        written -> context.writeAndFlush(response(written, isKept))
                                .addListener(sent -> answered((SocketChannel) context.channel())),
                        context.executor());
        return true;
    }

    @SuppressWarnings("FutureReturnValueIgnored")
    private void answered(SocketChannel channel) {
        if (isKept && channel.isActive()) {
            isTaken = false;
            onKept.run();
        } else {
            channel.shutdownOutput();
        }
    }

    /** What is malformed is left to whoever explains that. The codec leaves the text out of an answer to HEAD. */
    private Optional<CompletableFuture<Site.Sheet>> sheet(HttpRequest request) {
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
        return site.at(path, parameters);
    }

    private static Site.Sheet defect(Throwable bug) {
        LOG.atError().setCause(bug).addKeyValue("path", Site.PATH).log("an HTTP request could not be answered");
        Answer answer = Answer.sentence(Answer.DEFECT, "a defect of Quorate: the agent's log has the details");
        return new Site.Sheet(answer.code(), Map.of("content-type", answer.type()), answer.text());
    }

    private static FullHttpResponse response(Site.Sheet sheet, boolean isKept) {
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(sheet.code()),
                Unpooled.wrappedBuffer(sheet.text().getBytes(StandardCharsets.UTF_8)));
        sheet.headers().forEach(response.headers()::set);
        response.headers()
                .set("x-content-type-options", "nosniff")
                .set(HttpHeaderNames.CONNECTION, isKept ? HttpHeaderValues.KEEP_ALIVE : HttpHeaderValues.CLOSE)
                .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
                .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        return response;
    }
}
