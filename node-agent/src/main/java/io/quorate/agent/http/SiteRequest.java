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

/** Takes the first request of a connection if it is for the {@link Site}, and answers when the sheet is written. All else goes to {@link OneRequest}. */
final class SiteRequest extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(SiteRequest.class);

    private final Site site;
    private boolean isTaken;

    SiteRequest(Site site) {
        this.site = site;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // A client that does not take its answer is its own trouble.
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!isTaken) {
            Optional<CompletableFuture<Site.Sheet>> sheet =
                    message instanceof HttpRequest request ? sheet(request) : Optional.empty();
            if (sheet.isEmpty()) {
                context.pipeline().remove(this);
                context.fireChannelRead(message);
                return;
            }
            isTaken = true;
            SocketChannel channel = (SocketChannel) context.channel();
            sheet.get()
                    .exceptionally(SiteRequest::defect)
                    .thenAccept(written ->
                            context.writeAndFlush(response(written)).addListener(sent -> channel.shutdownOutput()));
        }
        ReferenceCountUtil.release(message);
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

    private static FullHttpResponse response(Site.Sheet sheet) {
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(sheet.code()),
                Unpooled.wrappedBuffer(sheet.text().getBytes(StandardCharsets.UTF_8)));
        sheet.headers().forEach(response.headers()::set);
        response.headers()
                .set("x-content-type-options", "nosniff")
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
                .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        return response;
    }
}
