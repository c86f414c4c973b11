package io.quorate.agent.feature.certificates;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.AccessServiceGrpc.AccessServiceStub;
import io.quorate.proto.v1.ApplyRotationStepReply;
import io.quorate.proto.v1.ApplyRotationStepRequest;
import io.quorate.proto.v1.StoreAuthorityReply;
import io.quorate.proto.v1.StoreAuthorityRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** Calls the agent of another member at its recorded address. */
record RemoteParticipant(NodeId node, PeerChannels channels) implements RotationParticipant {

    @Override
    public CompletableFuture<StoreAuthorityReply> store(StoreAuthorityRequest request) {
        return call((stub, reply) -> stub.storeAuthority(request, reply));
    }

    @Override
    public CompletableFuture<Void> apply(ApplyRotationStepRequest request) {
        return this.<ApplyRotationStepReply>call((stub, reply) -> stub.applyRotationStep(request, reply))
                .thenAccept(reply -> {});
    }

    private <T> CompletableFuture<T> call(BiConsumer<AccessServiceStub, StreamObserver<T>> method) {
        CompletableFuture<T> result = new CompletableFuture<>();
        channels.channel(node)
                .ifPresentOrElse(
                        channel -> method.accept(
                                AccessServiceGrpc.newStub(channel)
                                        .withDeadlineAfter(Participants.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS),
                                new Receiver<>(result)),
                        () -> result.completeExceptionally(Status.UNAVAILABLE.asRuntimeException()));
        return result;
    }

    private record Receiver<T>(CompletableFuture<T> result) implements StreamObserver<T> {
        @Override
        public void onNext(T reply) {
            result.complete(reply);
        }

        @Override
        public void onError(Throwable failure) {
            result.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {}
    }
}
