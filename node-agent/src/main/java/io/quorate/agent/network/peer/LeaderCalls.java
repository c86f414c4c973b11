package io.quorate.agent.network.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.codec.ReplyCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProposeReply;
import io.quorate.proto.v1.ProposeRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Forwards a proposal to another agent, at most once.
 *
 * <p>gRPC cannot determine whether a failed call was sent. A call is therefore made only over an established
 * connection. Without one, nothing was submitted. Any failure of a call that was made has an unknown outcome, unless
 * the peer's response says otherwise.
 */
final class LeaderCalls {
    private final NodeId self;
    private final PeerChannels channels;
    private final GroupWatch group;

    LeaderCalls(NodeId self, PeerChannels channels, GroupWatch group) {
        this.self = self;
        this.channels = channels;
        this.group = group;
    }

    /**
     * Forwards the command. The result {@link ProposalOutcome.NotLeader} means that nothing was submitted. The future
     * never completes exceptionally.
     */
    CompletableFuture<ProposalOutcome> propose(NodeId leader, ClusterCommand command, Duration deadline) {
        ProposalOutcome notSubmitted = new ProposalOutcome.NotLeader(Optional.of(leader));
        Optional<ManagedChannel> connected =
                channels.channel(leader).filter(channel -> channel.getState(true) == ConnectivityState.READY);
        if (connected.isEmpty()) {
            return CompletableFuture.completedFuture(notSubmitted);
        }
        ProposeRequest request = ProposeRequest.newBuilder()
                .setFrom(self.name())
                .setGroup(group.own())
                .setRaftIncarnation(group.raftIncarnation())
                .setCommand(UnsafeByteOperations.unsafeWrap(CommandCodec.encode(command)))
                .build();
        CompletableFuture<ProposalOutcome> result = new CompletableFuture<>();
        PeerServiceGrpc.newStub(connected.get())
                .withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS)
                .propose(request, new ReplyObserver(leader, notSubmitted, result));
        return result;
    }

    private record ReplyObserver(NodeId leader, ProposalOutcome notSubmitted, CompletableFuture<ProposalOutcome> result)
            implements StreamObserver<ProposeReply> {
        @Override
        public void onNext(ProposeReply reply) {
            try {
                result.complete(ReplyCodec.fromProto(reply.getReply()));
            } catch (CodecException e) {
                result.complete(unknown("could not decode the response: " + e.getMessage()));
            }
        }

        @Override
        public void onError(Throwable failure) {
            Status status = Status.fromThrowable(failure);
            result.complete(
                    switch (status.getCode()) {
                        case FAILED_PRECONDITION, INVALID_ARGUMENT, UNIMPLEMENTED -> notSubmitted;
                        case OK,
                                CANCELLED,
                                UNKNOWN,
                                DEADLINE_EXCEEDED,
                                NOT_FOUND,
                                ALREADY_EXISTS,
                                PERMISSION_DENIED,
                                RESOURCE_EXHAUSTED,
                                ABORTED,
                                OUT_OF_RANGE,
                                INTERNAL,
                                UNAVAILABLE,
                                DATA_LOSS,
                                UNAUTHENTICATED -> unknown(status.getCode() + " " + status.getDescription());
                    });
        }

        @Override
        public void onCompleted() {
            result.complete(unknown("the call completed without a response"));
        }

        private ProposalOutcome unknown(String reason) {
            return new ProposalOutcome.Unknown("agent of " + leader + ": " + reason);
        }
    }
}
