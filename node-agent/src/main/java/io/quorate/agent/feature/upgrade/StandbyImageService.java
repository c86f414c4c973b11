package io.quorate.agent.feature.upgrade;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.standbyupgrade.StandbyImage;
import io.quorate.agent.postgres.standbyupgrade.StandbyUpgrade;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.ReadImageReply;
import io.quorate.proto.v1.ReadImageRequest;
import io.quorate.proto.v1.StandbyImageServiceGrpc;
import java.io.IOException;
import java.util.Optional;

/**
 * Serves this node's {@link StandbyImage} to the other agents, and removes it when none needs it. All disk access runs on
 * the thread {@code standby-image}, because the API threads also forward lease renewals.
 */
public final class StandbyImageService extends StandbyImageServiceGrpc.StandbyImageServiceImplBase
        implements AutoCloseable {

    private final ClusterLog log;
    private final StatusBoard board;
    private final Optional<StandbyImage> image;
    private final TaskRunner task = TaskRunner.of(Task.STANDBY_IMAGE, this::cleanUp);

    StandbyImageService(ClusterLog log, StatusBoard board, Optional<StandbyImage> image) {
        this.log = log;
        this.board = board;
        this.image = image;
    }

    /**
     * Starts the service, and lets this node fetch the images of the others.
     *
     * @param local empty on a witness
     */
    public static StandbyImageService start(
            Scheduler scheduler,
            ClusterLog log,
            StatusBoard board,
            PeerChannels channels,
            Optional<StandbyUpgrade> local) {
        StandbyImageService service = new StandbyImageService(log, board, local.map(StandbyUpgrade::ownImage));
        if (local.isPresent()) {
            local.get().fetchFrom(new PeerImageSource(log, channels));
            scheduler.start(service.task);
        }
        return service;
    }

    @Override
    public void readImage(ReadImageRequest request, StreamObserver<ReadImageReply> reply) {
        if (request.getOffset() < 0) {
            reply.onError(Refusals.invalid(
                    "invalid value \"" + request.getOffset() + "\" for offset: expected zero or more bytes"));
        } else if (image.isEmpty() || CallerGate.caller().isEmpty()) {
            // The image contains password hashes, so a plaintext caller never finds it.
            reply.onNext(ReadImageReply.getDefaultInstance());
            reply.onCompleted();
        } else if (!task.execute(() -> send(request, reply))) {
            reply.onError(
                    Status.UNAVAILABLE.withDescription("the agent is stopping").asRuntimeException());
        }
    }

    private void send(ReadImageRequest request, StreamObserver<ReadImageReply> reply) {
        try {
            ReadImageReply.Builder part = ReadImageReply.newBuilder();
            image.orElseThrow()
                    .read(request.getSystemIdentifier(), request.getOffset())
                    .ifPresent(bytes -> part.setFound(true).setContent(ByteString.copyFrom(bytes)));
            if (reply instanceof ServerCallStreamObserver<ReadImageReply> call) {
                // Catalogs and an almost empty WAL segment compress well, which saves most of the cost of TLS.
                call.setCompression("gzip");
            }
            reply.onNext(part.build());
            reply.onCompleted();
        } catch (IOException e) {
            reply.onError(Status.UNAVAILABLE
                    .withDescription("could not read the standby image: " + e)
                    .asRuntimeException());
        }
    }

    private void cleanUp() throws IOException {
        image.orElseThrow().removeIfObsolete(this::isOnAllNodes);
    }

    private boolean isOnAllNodes(long system) {
        ClusterState state = log.applied().state();
        return state.systemIdentifier().equals(Optional.of(system))
                && state.members().values().stream()
                        .filter(Member::isData)
                        .allMatch(member -> board.last(member.id())
                                .flatMap(seen -> seen.status().systemIdentifier())
                                .equals(Optional.of(system)));
    }

    @Override
    public void close() {
        task.close();
    }
}
