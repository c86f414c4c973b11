package io.quorate.client;

import io.grpc.BindableService;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A {@link FakeClusterService} on a free port of the loopback interface. */
public final class FakeAgent implements AutoCloseable {
    // Warm up gRPC, which the first call in a JVM loads. On a busy machine loading takes longer than the clusterctl
    // timeout, which would break unrelated tests.
    static {
        try (FakeAgent agent = new FakeAgent();
                ClusterClient client = new ClusterClient(List.of(agent.endpoint()))) {
            agent.service.status(FakeClusterService.with(ClusterStatus.getDefaultInstance()));
            Outcome<ClusterStatus> warm = client.status(Duration.ofMinutes(2));
            if (!(warm instanceof Outcome.Done)) {
                throw new AssertionError("a fake agent does not respond: " + warm);
            }
        }
    }

    private final FakeClusterService service = new FakeClusterService();
    private final Server server;
    private final Endpoint endpoint;

    public FakeAgent(BindableService... others) {
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try {
            server = OkHttpServerBuilder.forPort(anyPort, InsecureServerCredentials.create())
                    .addService(service)
                    .addServices(
                            Stream.of(others).map(BindableService::bindService).toList())
                    .build()
                    .start();
            endpoint = new Endpoint(InetAddress.getLoopbackAddress().getHostAddress(), server.getPort());
        } catch (IOException failure) {
            throw new UncheckedIOException("starting a fake agent on " + anyPort, failure);
        }
    }

    public FakeClusterService service() {
        return service;
    }

    public Endpoint endpoint() {
        return endpoint;
    }

    /** Breaks every connection and refuses new ones, as a killed agent does. */
    @Override
    public void close() {
        server.shutdownNow();
    }
}
