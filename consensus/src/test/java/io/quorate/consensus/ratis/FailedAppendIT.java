package io.quorate.consensus.ratis;

import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower that could not append an entry, which happens if two requests of its leader overtake each other. */
class FailedAppendIT {
    @TempDir
    static Path root;

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @Test
    void a_follower_catches_up_after_a_failed_append() throws Exception {
        try (RatisNodes nodes = RatisNodes.bootstrapped(root, RatisNodes.TUNING)) {
            nodes.awaitEqualStates(nodes.apply(RENEWAL));
            NodeId leader = nodes.awaitLeader();
            NodeId follower = nodes.other(leader);
            // The leader stops last, so that no election separates the follower's term from that of its last entry.
            List<NodeId> others = List.of(nodes.other(leader, follower), leader);
            others.forEach(nodes::stop);

            failAnAppend(nodes, leader, follower);

            // The isolation keeps the follower from becoming the leader, which appends in another way.
            nodes.isolate(follower);
            for (NodeId node : others) {
                nodes.start(node);
            }
            nodes.leaderAmong(others);
            nodes.heal();
            nodes.awaitEqualStates(nodes.apply(RENEWAL));
        }
    }

    /** Sends an entry with an outdated term, because the order of two requests cannot be forced from outside. */
    private static void failAnAppend(RatisNodes nodes, NodeId leader, NodeId follower) throws Exception {
        RatisSettings settings = nodes.settings(follower);
        long term = nodes.log(follower).leadership().term();
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(RaftNames.peerId(leader, 1).toByteString())
                        .setReplyId(RaftNames.peerId(follower, 1).toByteString())
                        .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                .setId(RaftNames.group(settings.cluster(), settings.recovery())
                                        .toByteString())))
                .setLeaderTerm(term);
        TermIndexProto.Builder previous = TermIndexProto.newBuilder().setTerm(term);
        request.setPreviousLog(previous.setIndex(Integer.MAX_VALUE));
        long next = send(settings, request.build()).getNextIndex();

        request.setPreviousLog(previous.setIndex(next - 1))
                .addEntries(LogEntryProto.newBuilder()
                        .setTerm(0)
                        .setIndex(next)
                        .setMetadataEntry(MetadataProto.getDefaultInstance()));
        assertThatThrownBy(() -> send(settings, request.build()))
                .hasMessageContaining("is larger than the new entry's term");
    }

    private static AppendEntriesReplyProto send(RatisSettings receiver, AppendEntriesRequestProto request)
            throws Exception {
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", receiver.listenPort())
                .usePlaintext()
                .build();
        try {
            CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
            RaftServerProtocolServiceGrpc.newStub(channel)
                    .appendEntries(new StreamObserver<>() {
                        @Override
                        public void onNext(AppendEntriesReplyProto value) {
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
                    })
                    .onNext(request);
            return reply.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } finally {
            channel.shutdownNow();
        }
    }
}
