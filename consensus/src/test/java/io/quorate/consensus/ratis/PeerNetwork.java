package io.quorate.consensus.ratis;

import io.quorate.consensus.model.NodeId;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * Injects faults into the real gRPC traffic between peers in one process. A message on a partitioned link is dropped
 * silently before its receiver sees it. A stream that has lost a message is aborted once the link works again.
 */
final class PeerNetwork {
    private static final int MESSAGES_PER_FAULT = 40;

    private final Set<Link> partitioned = ConcurrentHashMap.newKeySet();
    private final Map<NodeId, Duration> delays = new ConcurrentHashMap<>();
    private final Map<NodeId, Hold> holds = new ConcurrentHashMap<>();
    private final Map<Link, Set<SocketAddress>> connections = new ConcurrentHashMap<>();
    private final Map<Fault, Integer> injected = new ConcurrentHashMap<>();
    private final Queue<ServerCall<?, ?>> unanswered = new ConcurrentLinkedQueue<>();
    private final AtomicInteger installedSnapshots = new AtomicInteger();
    private volatile Optional<Random> disturbance = Optional.empty();
    private volatile long unacknowledgedTerm = -1;

    /** A fault that affects a single message. */
    enum Fault {
        CUT_REQUEST,
        DELAYED_REQUEST,
        REPEATED_REQUEST,
        LOST_REPLY
    }

    /** Injects each {@link Fault} into randomly chosen messages, until {@link #stopDisturbing} is called. */
    void disturb(long seed) {
        disturbance = Optional.of(new Random(seed));
    }

    /** Loses the replies to all entries of the term, but not those to heartbeats. */
    void loseAcknowledgements(long term) {
        unacknowledgedTerm = term;
    }

    /** Holds back the node's replies to the entries and heartbeats of the term, until {@code release} completes. */
    void holdReplies(NodeId receiver, long term, CompletableFuture<?> release) {
        holds.put(receiver, new Hold(term, release));
    }

    void stopDisturbing() {
        disturbance = Optional.empty();
    }

    Map<Fault, Integer> injected() {
        return new TreeMap<>(injected);
    }

    /** Returns the number of accepted snapshot chunks. The snapshot of a small cluster state has one chunk. */
    int installedSnapshots() {
        return installedSnapshots.get();
    }

    /** Returns the number of TCP connections on which a request of the sender has ever reached the receiver. */
    int connections(NodeId sender, NodeId receiver) {
        return connections.getOrDefault(new Link(sender, receiver), Set.of()).size();
    }

    /** Partitions the two nodes from each other, in both directions. */
    void partition(NodeId one, NodeId other) {
        partitioned.add(new Link(one, other));
        partitioned.add(new Link(other, one));
    }

    void heal() {
        partitioned.clear();
        delays.clear();
        abortUnanswered();
    }

    /** Aborts the calls whose last message was dropped. A leader waits for the reply to a snapshot until its stream fails. */
    private void abortUnanswered() {
        for (ServerCall<?, ?> call = unanswered.poll(); call != null; call = unanswered.poll()) {
            call.close(Status.UNAVAILABLE.withDescription("the stream has lost a message"), new Metadata());
        }
    }

    /** Delays every message to the node by the given time. */
    void slowDown(NodeId receiver, Duration delay) {
        delays.put(receiver, delay);
    }

    /** Returns the customizer that installs the fault injection in the receiver's server. */
    GrpcServices.Customizer at(NodeId receiver) {
        return (builder, types) -> builder.intercept(new ReceivingEnd(receiver));
    }

    static ManagedChannel connect(SocketAddress receiver) {
        return NettyChannelBuilder.forAddress(receiver)
                .usePlaintext()
                .directExecutor()
                .build();
    }

    /** Sends one request on a new stream, and returns the reply. */
    static <Q, A> CompletableFuture<A> send(ManagedChannel channel, MethodDescriptor<Q, A> method, Q request) {
        CompletableFuture<A> reply = new CompletableFuture<>();
        StreamObserver<Q> stream = ClientCalls.asyncBidiStreamingCall(
                channel.newCall(
                        method,
                        CallOptions.DEFAULT.withDeadlineAfter(RatisNodes.TIMEOUT.toSeconds(), TimeUnit.SECONDS)),
                new StreamObserver<A>() {
                    @Override
                    public void onNext(A value) {
                        reply.complete(value);
                    }

                    @Override
                    public void onError(Throwable error) {
                        reply.completeExceptionally(error);
                    }

                    @Override
                    public void onCompleted() {
                        reply.cancel(false);
                    }
                });
        stream.onNext(request);
        if (method.getType().clientSendsOneMessage()) {
            stream.onCompleted();
            return reply;
        }
        // Ratis discards the pending replies of a stream that the sender has completed.
        return reply.whenComplete((value, failure) -> stream.onError(Status.CANCELLED.asException()));
    }

    private boolean injects(Fault fault) {
        boolean isDue = disturbance
                .filter(random -> random.nextInt(MESSAGES_PER_FAULT) == 0)
                .isPresent();
        if (isDue) {
            injected.merge(fault, 1, Integer::sum);
        }
        return isDue;
    }

    /** Returns a delay of up to a second. Most delays are short enough for a repetition to race with its original. */
    private long delayNanos() {
        return TimeUnit.MILLISECONDS.toNanos(disturbance
                .map(random -> random.nextInt(1 << random.nextInt(11)))
                .orElse(0));
    }

    /** Sends the request again on another connection, as a peer does after it has reconnected. */
    private <Q, A> void repeat(ServerCall<Q, A> call, Q request) {
        SocketAddress receiver = Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR));
        CompletableFuture.delayedExecutor(delayNanos(), TimeUnit.NANOSECONDS).execute(() -> {
            ManagedChannel channel = connect(receiver);
            var _ = send(channel, call.getMethodDescriptor(), request)
                    .whenComplete((reply, failure) -> channel.shutdownNow());
        });
    }

    private record Link(NodeId from, NodeId to) {}

    private record Hold(long term, CompletableFuture<?> release) {}

    private final class ReceivingEnd implements ServerInterceptor {
        private final NodeId receiver;

        ReceivingEnd(NodeId receiver) {
            this.receiver = receiver;
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            ServerCall<Q, A> replies = new LossyReplies<>(receiver, call);
            return new LossyCall<>(receiver, replies, next.startCall(replies, headers));
        }
    }

    /** Discards the replies on an aborted stream, as a broken connection does. */
    private final class LossyReplies<Q, A> extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
        private final NodeId receiver;
        private boolean isClosed;

        LossyReplies(NodeId receiver, ServerCall<Q, A> call) {
            super(call);
            this.receiver = receiver;
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!isClosed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public void sendMessage(A reply) {
            Hold hold = holds.get(receiver);
            if (hold != null
                    && reply instanceof RaftProtos.AppendEntriesReplyProto append
                    && append.getTerm() == hold.term()) {
                var _ = hold.release().thenRun(() -> deliver(reply));
            } else {
                deliver(reply);
            }
        }

        private synchronized void deliver(A reply) {
            if (reply instanceof RaftProtos.InstallSnapshotReplyProto snapshot
                    && snapshot.getResult() == RaftProtos.InstallSnapshotResult.SUCCESS) {
                installedSnapshots.incrementAndGet();
            }
            if (isClosed) {
                return;
            }
            boolean isUnacknowledged = reply instanceof RaftProtos.AppendEntriesReplyProto append
                    && !append.getIsHearbeat()
                    && append.getTerm() == unacknowledgedTerm;
            if (isUnacknowledged || injects(Fault.LOST_REPLY)) {
                close(Status.UNAVAILABLE.withDescription("the stream has lost a reply"), new Metadata());
            } else {
                super.sendMessage(reply);
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                super.close(status, trailers);
            }
        }
    }

    private final class LossyCall<Q, A> extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {
        private final NodeId receiver;
        private final ServerCall<Q, A> call;
        private boolean hasLost;

        LossyCall(NodeId receiver, ServerCall<Q, A> call, ServerCall.Listener<Q> delegate) {
            super(delegate);
            this.receiver = receiver;
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            LockSupport.parkNanos(delays.getOrDefault(receiver, Duration.ZERO).toNanos());
            Link link = new Link(sender(message), receiver);
            connections
                    .computeIfAbsent(link, _ -> ConcurrentHashMap.newKeySet())
                    .add(Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
            if (partitioned.contains(link)) {
                hasLost = true;
                call.request(1);
            } else if (hasLost || injects(Fault.CUT_REQUEST)) {
                hasLost = true;
                super.onCancel();
                call.close(Status.UNAVAILABLE.withDescription("the stream has lost a message"), new Metadata());
            } else {
                if (injects(Fault.REPEATED_REQUEST)) {
                    repeat(call, message);
                }
                if (injects(Fault.DELAYED_REQUEST)) {
                    LockSupport.parkNanos(delayNanos());
                }
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!hasLost) {
                super.onHalfClose();
                return;
            }
            unanswered.add(call);
            if (partitioned.isEmpty()) {
                abortUnanswered();
            }
        }
    }

    private static NodeId sender(Object message) {
        if (message instanceof RaftProtos.AppendEntriesRequestProto append) {
            return node(append.getServerRequest());
        }
        if (message instanceof RaftProtos.RequestVoteRequestProto vote) {
            return node(vote.getServerRequest());
        }
        if (message instanceof RaftProtos.InstallSnapshotRequestProto snapshot) {
            return node(snapshot.getServerRequest());
        }
        if (message instanceof RaftProtos.StartLeaderElectionRequestProto start) {
            return node(start.getServerRequest());
        }
        throw new IllegalStateException("unexpected message type: " + message.getClass());
    }

    private static NodeId node(RaftProtos.RaftRpcRequestProto request) {
        ByteString id = request.getRequestorId();
        return RaftNames.node(RaftPeerId.valueOf(id.toString(StandardCharsets.UTF_8)));
    }
}
