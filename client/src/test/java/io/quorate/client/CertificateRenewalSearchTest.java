package io.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.RenewCertificateReply;
import io.quorate.proto.v1.RenewCertificateRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CertificateRenewalSearchTest {
    private final List<Server> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.forEach(Server::shutdownNow);
    }

    @Test
    void a_renewal_reaches_an_unlisted_coordinator_without_the_status() throws IOException {
        Endpoint witness = agent(reply -> {
            reply.onNext(RenewCertificateReply.newBuilder().setFile("renewed").build());
            reply.onCompleted();
        });
        Metadata hint = new Metadata();
        hint.put(CallResult.COORDINATOR, "w1 " + witness);
        Endpoint follower = agent(reply -> reply.onError(Status.FAILED_PRECONDITION.asException(hint)));
        Endpoint removed = agent(reply -> reply.onError(Status.UNAUTHENTICATED.asException()));

        try (ClusterClient client = new ClusterClient(List.of(removed, follower))) {
            assertThat(client.renewCertificate(Duration.ofSeconds(60))).isEqualTo(new Outcome.Done<>("renewed"));
        }
    }

    private Endpoint agent(Consumer<StreamObserver<RenewCertificateReply>> handler) throws IOException {
        Server server = OkHttpServerBuilder.forPort(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), InsecureServerCredentials.create())
                .addService(new AccessServiceGrpc.AccessServiceImplBase() {
                    @Override
                    public void renewCertificate(
                            RenewCertificateRequest request, StreamObserver<RenewCertificateReply> reply) {
                        handler.accept(reply);
                    }
                })
                .build()
                .start();
        servers.add(server);
        return new Endpoint("127.0.0.1", server.getPort());
    }
}
