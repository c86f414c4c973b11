package io.quorate.agent.api.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Responds only to the first request of a connection. Health checks and scrapes arrive seconds apart, and a client that
 * pipelines many requests without reading must not cause as many responses.
 */
final class SingleRequestHandler extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(SingleRequestHandler.class);

    private final HttpRouter router;
    private boolean isAnswered;

    SingleRequestHandler(HttpRouter router) {
        this.router = router;
    }

    /**
     * Responds to the first request and discards all further input, because closing a socket with unread data can lose
     * the response (RFC 9112, section 9.6). The client closes the connection when it has the response, or the
     * connection times out.
     */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // A failure to deliver the response affects only the client.
    protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
        if (isAnswered || !(message instanceof HttpRequest request)) {
            return;
        }
        isAnswered = true;
        SocketChannel channel = (SocketChannel) context.channel();
        context.writeAndFlush(response(answer(request))).addListener(sent -> TlsGate.endOutput(channel));
    }

    private HttpAnswer answer(HttpRequest request) {
        if (request.decoderResult().isFailure()) {
            String why = String.valueOf(request.decoderResult().cause().getMessage());
            return HttpAnswer.plainText(HttpAnswer.MALFORMED, "malformed HTTP request: " + why);
        }
        try {
            return router.answer(request.method().name(), request.uri());
        } catch (RuntimeException bug) {
            LOG.atError().setCause(bug).addKeyValue("path", request.uri()).log("could not process an HTTP request");
            return HttpAnswer.plainText(
                    HttpAnswer.INTERNAL_ERROR, "internal error in Quorate: see the agent log for details");
        }
    }

    private static FullHttpResponse response(HttpAnswer answer) {
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(answer.code()),
                Unpooled.copiedBuffer(answer.text(), StandardCharsets.UTF_8));
        response.headers()
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
                .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        if (!answer.text().isEmpty()) {
            response.headers().set(HttpHeaderNames.CONTENT_TYPE, answer.type());
        }
        if (answer.code() == HttpAnswer.METHOD_NOT_ALLOWED) {
            response.headers().set(HttpHeaderNames.ALLOW, String.join(", ", HttpRouter.METHODS));
        }
        return response;
    }

    /** Closes the connection. The usual cause is a connection reset by the peer. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
