package io.quorate.agent.feature.settings;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.TrySettingsReply;
import io.quorate.proto.v1.TrySettingsRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Asks the nodes' servers to validate settings that are not yet in effect. The methods never block.
 *
 * @param channels returns the gRPC channel to another agent; empty for an unknown node
 * @param local validates the settings on this node's own server; the future fails if that server is unavailable
 */
public record SettingsValidator(
        NodeId self,
        Function<NodeId, Optional<ManagedChannel>> channels,
        Function<TrySettingsRequest, CompletableFuture<TrySettingsReply>> local) {
    private static final Duration LIMIT = Duration.ofSeconds(6);

    /**
     * Validates the settings on the given node. The future fails if the node does not respond.
     *
     * @param extraTime the additional time that the node gets for testing a backup repository
     */
    CompletableFuture<TrySettingsReply> validateOn(NodeId node, TrySettingsRequest request, Duration extraTime) {
        if (node.equals(self)) {
            return local.apply(request);
        }
        CompletableFuture<TrySettingsReply> answer = new CompletableFuture<>();
        channels.apply(node)
                .ifPresentOrElse(
                        channel -> ClusterServiceGrpc.newStub(channel)
                                .withDeadlineAfter(LIMIT.plus(extraTime).toMillis(), TimeUnit.MILLISECONDS)
                                .trySettings(request, new Receiver(answer)),
                        () -> answer.completeExceptionally(new IllegalStateException("the node's address is unknown")));
        return answer;
    }

    private record Receiver(CompletableFuture<TrySettingsReply> answer) implements StreamObserver<TrySettingsReply> {
        @Override
        public void onNext(TrySettingsReply reply) {
            answer.complete(reply);
        }

        @Override
        public void onError(Throwable failure) {
            answer.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            answer.completeExceptionally(new IllegalStateException("the node closed the call without a response"));
        }
    }
}
