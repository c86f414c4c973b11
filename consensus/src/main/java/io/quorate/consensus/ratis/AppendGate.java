package io.quorate.consensus.ratis;

import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** Connects the gRPC calls of other voters to {@link FollowerRequests}. It refuses all calls until the server has started. */
final class AppendGate implements ServerInterceptor {
    private volatile @Nullable FollowerRequests opened;

    void open(FollowerRequests requests) {
        opened = requests;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        FollowerRequests requests = opened;
        if (requests == null) {
            call.close(Status.UNAVAILABLE.withDescription("the Raft server is starting"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        // The streaming methods are those for entries and for snapshots.
        if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.BIDI_STREAMING) {
            return ServerCalls.<Q, A>asyncBidiStreamingCall(replies -> new LeaderStream<>(requests, replies))
                    .startCall(call, headers);
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private @Nullable RequestVoteRequestProto vote;

            @Override
            public void onMessage(Q request) {
                vote = request instanceof RequestVoteRequestProto asked ? asked : null;
                super.onMessage(request);
            }

            /* Runs the handler of a call with a single request. */
            @Override
            public void onHalfClose() {
                try {
                    if (vote == null) {
                        requests.elect(super::onHalfClose);
                    } else if (vote.getPreVote()) {
                        requests.requireQualified();
                        super.onHalfClose();
                    } else {
                        requests.vote(vote, super::onHalfClose);
                    }
                } catch (IOException e) {
                    call.close(Status.ABORTED.withDescription(FailureText.of(e)), new Metadata());
                }
            }
        };
    }

    /** Answers one stream of a leader, until a request fails. */
    private static final class LeaderStream<Q, A> implements StreamObserver<Q> {
        private final FollowerRequests requests;
        private final StreamObserver<A> replies;
        private CompletableFuture<?> answered = CompletableFuture.completedFuture(null);
        private volatile boolean isClosed;

        LeaderStream(FollowerRequests requests, StreamObserver<A> replies) {
            this.requests = requests;
            this.replies = replies;
            // Without a handler, a reply to a leader that has disconnected would throw an exception.
            ((ServerCallStreamObserver<A>) replies).setOnCancelHandler(() -> {});
        }

        @Override
        public void onNext(Q request) {
            if (isClosed) {
                return;
            }
            CompletableFuture<?> reply = handle(request);
            if (request instanceof AppendEntriesRequestProto append && append.getEntriesCount() == 0) {
                // Heartbeats stay out of the chain of replies, which would otherwise grow while the disk hangs.
                var _ = reply.whenComplete((value, failure) -> send(request, value, failure));
            } else {
                answered = answered.thenCompose(earlier -> reply)
                        .whenComplete((value, failure) -> send(request, value, failure));
            }
        }

        private CompletableFuture<?> handle(Q request) {
            try {
                return request instanceof AppendEntriesRequestProto append
                        ? requests.append(append)
                        : requests.install((InstallSnapshotRequestProto) request);
            } catch (IOException | RuntimeException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        @SuppressWarnings("unchecked")
        private synchronized void send(Q request, Object reply, @Nullable Throwable failure) {
            if (isClosed) {
                return;
            }
            if (failure == null) {
                replies.onNext((A) reply);
                return;
            }
            isClosed = true;
            replies.onError(
                    request instanceof AppendEntriesRequestProto append
                            ? GrpcUtil.wrapException(
                                    failure, append.getServerRequest().getCallId(), append.getEntriesCount() == 0)
                            : GrpcUtil.wrapException(failure));
        }

        @Override
        public void onError(Throwable cancelled) {
            isClosed = true;
        }

        @Override
        public void onCompleted() {
            answered = answered.thenRun(this::complete);
        }

        private synchronized void complete() {
            if (!isClosed) {
                isClosed = true;
                replies.onCompleted();
            }
        }
    }
}
