package io.quorate.agent.feature.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.standbyupgrade.StandbyImage;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.proto.v1.ReadImageReply;
import io.quorate.proto.v1.ReadImageRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class StandbyImageServiceIT {
    @Test
    void a_plaintext_caller_does_not_get_the_image() throws IOException {
        try (TestServers servers = TestServers.create(1)) {
            ServerContext context = servers.node(0).server().context();
            Files.writeString(
                    Files.createDirectory(context.files().sibling(".standby-image"))
                            .resolve("7"),
                    "catalogs");
            StandbyImage image = new StandbyImage(context);
            assertThat(image.read(7, 0)).isPresent();
            CompletableFuture<ReadImageReply> reply = new CompletableFuture<>();

            try (StandbyImageService service = new StandbyImageService(
                    new StateLog(ClusterStates.bootstrapped()),
                    new StatusBoard(System::nanoTime),
                    Optional.of(image))) {
                service.readImage(
                        ReadImageRequest.newBuilder().setSystemIdentifier(7).build(), new StreamObserver<>() {
                            @Override
                            public void onNext(ReadImageReply value) {
                                reply.complete(value);
                            }

                            @Override
                            public void onError(Throwable failure) {
                                reply.completeExceptionally(failure);
                            }

                            @Override
                            public void onCompleted() {}
                        });

                assertThat(reply)
                        .succeedsWithin(TestServers.OPERATION_LIMIT)
                        .isEqualTo(ReadImageReply.getDefaultInstance());
            }
        }
    }
}
