package io.quorate.agent.network.peer;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AgentRestartServiceGrpc;
import io.quorate.proto.v1.AnnounceRestartReply;
import io.quorate.proto.v1.AnnounceRestartRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps an exiting agent in the Raft group until the lease holder has extended its lease, so that all agents can restart at once. */
public final class AgentRestarts extends AgentRestartServiceGrpc.AgentRestartServiceImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(AgentRestarts.class);

    /** How long an exiting agent waits for the extension. It allows for a Raft election. */
    public static final Duration TIMEOUT = Duration.ofSeconds(4);

    private final PeerChannels channels;
    private final BiFunction<NodeId, String, CompletableFuture<Void>> extension;

    /**
     * Creates the service.
     *
     * @param extension extends this node's lease for the given node and agent incarnation
     */
    public AgentRestarts(PeerChannels channels, BiFunction<NodeId, String, CompletableFuture<Void>> extension) {
        this.channels = channels;
        this.extension = extension;
    }

    /** Announces the exit of this agent, and waits for the lease holder. Does nothing if no other node is the primary. */
    public void announce(NodeStatus own, ClusterState state) {
        AnnounceRestartRequest request = AnnounceRestartRequest.newBuilder()
                .setNode(own.node().name())
                .setAgentIncarnation(own.agentIncarnation())
                .build();
        try {
            state.primary()
                    .flatMap(primary -> channels.channel(primary.holder()))
                    .ifPresent(holder -> AgentRestartServiceGrpc.newBlockingStub(holder)
                            .withDeadlineAfter(TIMEOUT)
                            .announceRestart(request));
        } catch (StatusRuntimeException e) {
            // A holder that is restarting too has already extended its lease.
            LOG.atInfo()
                    .addKeyValue("reason", e.getMessage())
                    .log("could not announce the restart to the lease holder");
        }
    }

    @Override
    public void announceRestart(AnnounceRestartRequest request, StreamObserver<AnnounceRestartReply> reply) {
        String node = request.getNode();
        if (!NodeId.isValid(node) || !channels.others().containsKey(new NodeId(node))) {
            reply.onError(Status.INVALID_ARGUMENT
                    .withDescription("invalid value \"" + node + "\" for node: expected another member")
                    .asException());
            return;
        }
        ((ServerCallStreamObserver<AnnounceRestartReply>) reply).setOnCancelHandler(() -> {});
        CompletableFuture<Void> _ = extension
                .apply(new NodeId(node), request.getAgentIncarnation())
                .thenRun(() -> {
                    reply.onNext(AnnounceRestartReply.getDefaultInstance());
                    reply.onCompleted();
                });
    }
}
