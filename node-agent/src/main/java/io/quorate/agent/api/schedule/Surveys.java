package io.quorate.agent.api.schedule;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.CheckCalls;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.ClusterServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects a {@link Survey} with the call that {@code clusterctl check} uses. */
record Surveys(NodeId self, CheckCalls local, PeerChannels channels) {
    private static final Logger LOG = LoggerFactory.getLogger(Surveys.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Queries all members in parallel. The future completes within {@link #TIMEOUT}, and never exceptionally. */
    CompletableFuture<Survey> take() {
        Map<NodeId, CheckNodeReply> replies = new ConcurrentHashMap<>();
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        calls.add(local.check().thenAccept(reply -> replies.put(self, reply)));
        for (NodeId node : channels.others().keySet()) {
            channels.channel(node).ifPresent(channel -> {
                Receiver receiver = new Receiver(node, replies, new CompletableFuture<>());
                calls.add(receiver.ended());
                ClusterServiceGrpc.newStub(channel)
                        .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .checkNode(CheckNodeRequest.getDefaultInstance(), receiver);
            });
        }
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> new Survey(Map.copyOf(replies), SwitchoverLosses.NONE));
    }

    private record Receiver(NodeId node, Map<NodeId, CheckNodeReply> replies, CompletableFuture<Void> ended)
            implements StreamObserver<CheckNodeReply> {
        @Override
        public void onNext(CheckNodeReply reply) {
            replies.put(node, reply);
        }

        @Override
        public void onError(Throwable failure) {
            LOG.atDebug().setCause(failure).log("{} did not report its clock", node);
            ended.complete(null);
        }

        @Override
        public void onCompleted() {
            ended.complete(null);
        }
    }
}
