package io.quorate.agent.settings;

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
 * Has the nodes' servers try settings that are not in force. Never blocks.
 *
 * @param channels to the other agents; empty for who is not known
 * @param here tries them on this node's own server; fails when that cannot be asked
 */
public record SettingsTrials(
        NodeId self,
        Function<NodeId, Optional<ManagedChannel>> channels,
        Function<TrySettingsRequest, CompletableFuture<TrySettingsReply>> here) {
    private static final Duration LIMIT = Duration.ofSeconds(6);

    /** Fails when the node does not answer. */
    CompletableFuture<TrySettingsReply> on(NodeId node, TrySettingsRequest request) {
        if (node.equals(self)) {
            return here.apply(request);
        }
        CompletableFuture<TrySettingsReply> answer = new CompletableFuture<>();
        channels.apply(node)
                .ifPresentOrElse(
                        channel -> ClusterServiceGrpc.newStub(channel)
                                .withDeadlineAfter(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                                .trySettings(request, new Receiver(answer)),
                        () -> answer.completeExceptionally(new IllegalStateException("its address is not known")));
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
            answer.completeExceptionally(new IllegalStateException("it ended the call without an answer"));
        }
    }
}
