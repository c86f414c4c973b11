package io.quorate.client.startup;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.client.Endpoint;
import io.quorate.proto.v1.ClusterServiceGrpc.ClusterServiceImplBase;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.GetVersionRequest;
import io.quorate.proto.v1.VersionReply;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * A fake agent for the training run that creates the class data archive. It runs in this process on a free loopback
 * port, and reports the status of a fictitious cluster.
 */
public final class RehearsalAgent implements AutoCloseable {
    private final Server server;

    /**
     * Starts the fake agent.
     *
     * @param status the cluster status that it returns
     */
    public RehearsalAgent(ClusterStatus status) throws IOException {
        server = OkHttpServerBuilder.forPort(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), InsecureServerCredentials.create())
                .addService(new Service(status))
                .directExecutor()
                .build()
                .start();
    }

    public Endpoint endpoint() {
        return new Endpoint(InetAddress.getLoopbackAddress().getHostAddress(), server.getPort());
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private static final class Service extends ClusterServiceImplBase {
        private final ClusterStatus status;

        Service(ClusterStatus status) {
            this.status = status;
        }

        @Override
        public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> observer) {
            answer(observer, status);
        }

        @Override
        public void getVersion(GetVersionRequest request, StreamObserver<VersionReply> observer) {
            answer(observer, VersionReply.getDefaultInstance());
        }

        private static <P> void answer(StreamObserver<P> observer, P message) {
            observer.onNext(message);
            observer.onCompleted();
        }
    }
}
