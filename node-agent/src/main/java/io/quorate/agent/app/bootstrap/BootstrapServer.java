package io.quorate.agent.app.bootstrap;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.NetworkThreads;
import io.quorate.agent.config.Address;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.ClusterState;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A temporary server on the API address. It responds to probes and to machines with a join token, until the agent's
 * regular API server takes over the address.
 */
final class BootstrapServer {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final Server server;
    private final NetworkThreads threads;

    private BootstrapServer(Server server, NetworkThreads threads) {
        this.server = server;
        this.threads = threads;
    }

    /**
     * Starts the server, which is listening when this method returns.
     *
     * @param minFormat the Raft log format that each voter needs to read the first command, or 0 for any
     * @param joins the services for machines that join during the bootstrap; their requests are too rare to need a
     *     separate thread
     */
    static BootstrapServer start(
            Address address,
            ProbeResponder responder,
            int minFormat,
            AgentTransport transport,
            BindableService... joins)
            throws IOException {
        NetworkThreads threads = new NetworkThreads();
        try {
            NettyServerBuilder builder = transport
                    .protect(threads.builder(address.toSocketAddress()))
                    .addService(ServerInterceptors.intercept(
                            new ProbeService(responder, minFormat), new RemoteAddressInterceptor()))
                    // Responses come from memory, so no separate thread is needed.
                    .directExecutor();
            List.of(joins).forEach(builder::addService);
            return new BootstrapServer(builder.build().start(), threads);
        } catch (IOException e) {
            threads.shutdown();
            throw e;
        }
    }

    /**
     * Completes the pending calls and stops the server. The address is free when this method returns. This method is
     * idempotent.
     */
    void stop() throws InterruptedException {
        server.shutdown();
        if (!server.awaitTermination(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
            server.shutdownNow();
        }
        threads.awaitShutdown(server, STOP_TIMEOUT);
    }

    /** Stores the source address of a call, as seen by this machine, in the gRPC context. */
    private static final class RemoteAddressInterceptor implements ServerInterceptor {
        static final Context.Key<String> KEY = Context.keyWithDefault("quorate-asker-address", "");

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            String address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress from
                    ? from.getHostString()
                    : "";
            return Contexts.interceptCall(Context.current().withValue(KEY, address), call, headers, next);
        }
    }

    private static final class ProbeService extends PeerServiceGrpc.PeerServiceImplBase {
        private final ProbeResponder responder;
        private final int minFormat;

        private ProbeService(ProbeResponder responder, int minFormat) {
            this.minFormat = minFormat;
            this.responder = responder;
        }

        @Override
        public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
            if (!request.getClaimant().isEmpty() && request.getFormatVersion() < minFormat) {
                reply.onError(Status.FAILED_PRECONDITION
                        .withDescription(
                                "all nodes of a new standby cluster need its version of Quorate: upgrade this node")
                        .asException());
                return;
            }
            responder.recordProbe(request, RemoteAddressInterceptor.KEY.get());
            reply.onNext(responder.answer(request).toBuilder()
                    .setFormatVersion(ClusterState.FORMAT_VERSION)
                    .build());
            reply.onCompleted();
        }
    }
}
