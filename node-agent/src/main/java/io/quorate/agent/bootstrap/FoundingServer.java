package io.quorate.agent.bootstrap;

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
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.NetworkThreads;
import io.quorate.agent.config.Address;
import io.quorate.agent.transport.AgentTransport;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Answers probes on the api address, and machines that are invited, until the agent's full service takes the address over. */
final class FoundingServer {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final Server server;
    private final NetworkThreads threads;

    private FoundingServer(Server server, NetworkThreads threads) {
        this.server = server;
        this.threads = threads;
    }

    /**
     * Listens when it returns.
     *
     * @param joins for machines that are invited to the founding, who are few: no thread of its own is worth their questions either
     */
    static FoundingServer start(
            Address address, ProbeResponder responder, AgentTransport transport, BindableService... joins)
            throws IOException {
        NetworkThreads threads = new NetworkThreads();
        try {
            NettyServerBuilder builder = transport
                    .protect(threads.builder(address.toSocketAddress()))
                    .addService(ServerInterceptors.intercept(new ProbeService(responder), new AskerAddress()))
                    // The answer lies in memory: no thread of its own is worth it.
                    .directExecutor();
            List.of(joins).forEach(builder::addService);
            return new FoundingServer(builder.build().start(), threads);
        } catch (IOException e) {
            threads.end();
            throw e;
        }
    }

    /** Answers what it has been asked already. The address is free when it returns. Idempotent. */
    void stop() throws InterruptedException {
        server.shutdown();
        if (!server.awaitTermination(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
            server.shutdownNow();
        }
        threads.awaitEnd(server, STOP_TIMEOUT);
    }

    /** Where a call comes from, as far as this machine can tell. */
    private static final class AskerAddress implements ServerInterceptor {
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

        private ProbeService(ProbeResponder responder) {
            this.responder = responder;
        }

        @Override
        public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
            responder.asked(request, AskerAddress.KEY.get());
            reply.onNext(responder.answer(request));
            reply.onCompleted();
        }
    }
}
