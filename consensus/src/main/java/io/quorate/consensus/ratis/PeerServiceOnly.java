package io.quorate.consensus.ratis;

import java.util.EnumSet;
import java.util.Optional;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Rejects calls to the client and admin services of Ratis, which would allow any caller to reconfigure or delete the
 * Raft group. The agent calls its server in-process and does not need these services. (Ratis could move them to another
 * port, but not to an ephemeral one.)
 *
 * <p>This class also rejects requests for another Raft identity at the same address, which Ratis does not check.
 * Otherwise the old incarnation of a node could answer requests for its new incarnation.
 */
final class PeerServiceOnly implements GrpcServices.Customizer, ServerInterceptor {
    private static final String ALLOWED = "ratis.grpc.RaftServerProtocolService";

    private final RaftPeerId self;

    PeerServiceOnly(RaftPeerId self) {
        this.self = self;
    }

    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        return builder.intercept(this);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (ALLOWED.equals(call.getMethodDescriptor().getServiceName())) {
            return new AddresseeCheck<>(call, next.startCall(call, headers));
        }
        call.close(
                Status.PERMISSION_DENIED.withDescription("this port serves only Raft requests between voters"),
                new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /** Returns the Raft peer to which the request is addressed, or empty if the request names none. */
    private static Optional<RaftPeerId> addressee(Object request) {
        RaftRpcRequestProto header = switch (request) {
            case AppendEntriesRequestProto append -> append.getServerRequest();
            case RequestVoteRequestProto vote -> vote.getServerRequest();
            case InstallSnapshotRequestProto snapshot -> snapshot.getServerRequest();
            default -> RaftRpcRequestProto.getDefaultInstance();
        };
        return header.getReplyId().isEmpty() ? Optional.empty() : Optional.of(RaftPeerId.valueOf(header.getReplyId()));
    }

    /** Closes the call at the first request that is addressed to another Raft peer. */
    private final class AddresseeCheck<Q, A> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, A> call;
        private boolean isRefused;

        private AddresseeCheck(ServerCall<Q, A> call, ServerCall.Listener<Q> delegate) {
            super(delegate);
            this.call = call;
        }

        @Override
        public void onMessage(Q request) {
            if (isRefused) {
                return;
            }
            Optional<RaftPeerId> addressee = addressee(request);
            if (addressee.isPresent() && !addressee.get().equals(self)) {
                isRefused = true;
                call.close(
                        Status.FAILED_PRECONDITION.withDescription(
                                "the request reached Raft peer " + self + ", but is addressed to " + addressee.get()),
                        new Metadata());
                return;
            }
            super.onMessage(request);
        }

        @Override
        public void onHalfClose() {
            if (!isRefused) {
                super.onHalfClose();
            }
        }
    }
}
