package io.quorate.agent.api.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.common.LocalApi;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards queries from the Unix socket to the member that they are addressed to, over this agent's open connections.
 * Only the coordinator can have a response confirmed by a majority, so clusterctl would otherwise need a TLS handshake on
 * every other node. Commands are never forwarded.
 */
public final class QueryForwarder implements ServerInterceptor {
    private static final Metadata.Key<String> TARGET =
            Metadata.Key.of(LocalApi.TARGET_HEADER, Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of(LocalApi.FORWARDED_HEADER, Metadata.ASCII_STRING_MARSHALLER);

    /** The limit for a forwarded query. gRPC also applies the deadline and the cancellation of the incoming call. */
    private static final long TIMEOUT_SECONDS = 30;

    /** Leaves most of the calls that a connection allows to lease renewals. clusterctl repeats a refused query over TLS. */
    private static final int MAX_FORWARDED = 16;

    private final Semaphore permits = new Semaphore(MAX_FORWARDED);
    private final String ownAddress;
    private final PeerChannels peers;
    private final BooleanSupplier isEncrypted;

    /**
     * Creates the forwarder.
     *
     * @param isEncrypted returns false during a migration to TLS, when a forwarded query could travel in plaintext
     */
    public QueryForwarder(String ownAddress, PeerChannels peers, BooleanSupplier isEncrypted) {
        this.isEncrypted = isEncrypted;
        this.ownAddress = ownAddress;
        this.peers = peers;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String target = headers.get(TARGET);
        if (ownAddress.equals(target)) {
            return next.startCall(call, headers);
        }
        String method = call.getMethodDescriptor().getFullMethodName();
        Optional<Channel> peer =
                LocalApi.QUERIES.contains(method) && isEncrypted.getAsBoolean() ? channelTo(target) : Optional.empty();
        if (peer.isEmpty() || !permits.tryAcquire()) {
            call.close(
                    Status.UNAVAILABLE.withDescription("the local agent does not forward this request to " + target),
                    new Metadata());
            return new ServerCall.Listener<>() {};
        }
        // gRPC cancels the context when the call ends, whatever its outcome.
        Context.current().addListener(ended -> permits.release(), Runnable::run);
        return forward(call, headers, peer.get());
    }

    private Optional<Channel> channelTo(@Nullable String address) {
        return peers.others().entrySet().stream()
                .filter(member -> member.getValue().equals(address))
                .findFirst()
                .flatMap(member -> peers.channel(member.getKey()));
    }

    private static <Q, A> ServerCall.Listener<Q> forward(ServerCall<Q, A> call, Metadata headers, Channel peer) {
        ServerCall<Q, A> marked = new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendHeaders(Metadata responseHeaders) {
                responseHeaders.put(FORWARDED, "true");
                super.sendHeaders(responseHeaders);
            }
        };
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        ServerCallHandler<Q, A> handler = ServerCalls.asyncUnaryCall((request, reply) ->
                ClientCalls.asyncUnaryCall(peer.newCall(call.getMethodDescriptor(), options), request, reply));
        return handler.startCall(marked, headers);
    }
}
