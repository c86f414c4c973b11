package io.quorate.agent.api.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.monitor.LastWalMessage;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.DeclareDownReply;
import io.quorate.proto.v1.DeclareDownRequest;
import io.quorate.proto.v1.DeclareDownServiceGrpc;
import io.quorate.proto.v1.ProbeMemberReply;
import io.quorate.proto.v1.ProbeMemberRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves {@code clusterctl declare-down}, and the checks that the coordinator requests from the agents for it. */
public final class DeclareDownService extends DeclareDownServiceGrpc.DeclareDownServiceImplBase
        implements AutoCloseable {
    private static final Duration PORT_TIMEOUT = Duration.ofSeconds(4);

    /** Allows for the longest {@code status_interval}, twice the port timeout, a slow name server and a keepalive. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(20).plus(LastWalMessage.LONGEST_SILENCE);

    private final NamedPool threads = new NamedPool("member-probe", 4);
    private final NodeId self;
    private final Optional<ServerContext> server;
    private final ClusterViews views;
    private final PeerChannels channels;
    private final DeclareDownCalls calls;

    public DeclareDownService(
            NodeId self,
            Optional<ServerContext> server,
            ClusterViews views,
            OperatorCommands commands,
            PeerChannels channels) {
        this.self = self;
        this.server = server;
        this.views = views;
        this.channels = channels;
        this.calls = new DeclareDownCalls(self, views::now, commands, this::probeFrom);
    }

    @Override
    public void declareDown(DeclareDownRequest request, StreamObserver<DeclareDownReply> reply) {
        GrpcResponses.send(
                reply, "DeclareDown", CompletableFuture.completedFuture(request).thenCompose(calls::declare));
    }

    @Override
    public void probeMember(ProbeMemberRequest request, StreamObserver<ProbeMemberReply> reply) {
        GrpcResponses.send(
                reply,
                "ProbeMember",
                CompletableFuture.completedFuture(request.getNode())
                        .thenCompose(this::probe)
                        .thenApply(found -> ProbeMemberReply.newBuilder()
                                .addAllObjections(found)
                                .build()));
    }

    private CompletableFuture<List<String>> probe(String node) {
        ClusterState state = views.now().state();
        Member member = Objects.requireNonNull(state.members().get(RequestChecks.requiredNode(node, state)));
        if (!member.isData()) {
            throw Refusals.invalid("invalid value \"" + node + "\" for node: expected a data node");
        }
        return new MemberProbe(self, views::now, this::lastMessage, threads.executor(), PORT_TIMEOUT)
                .objections(member);
    }

    private Optional<LastWalMessage> lastMessage(NodeId member) throws IOException {
        return server.isPresent()
                ? LastWalMessage.read(server.get(), member, Deadline.in(PORT_TIMEOUT))
                : Optional.empty();
    }

    private CompletableFuture<List<String>> probeFrom(NodeId agent, NodeId member) {
        if (agent.equals(self)) {
            return probe(member.name());
        }
        CompletableFuture<List<String>> answer = new CompletableFuture<>();
        channels.channel(agent)
                .ifPresentOrElse(
                        channel -> DeclareDownServiceGrpc.newStub(channel)
                                .withDeadlineAfter(PROBE_TIMEOUT)
                                .probeMember(
                                        ProbeMemberRequest.newBuilder()
                                                .setNode(member.name())
                                                .build(),
                                        new Receiver(answer)),
                        () -> answer.completeExceptionally(new IllegalStateException(agent + " is not a member")));
        return answer;
    }

    @Override
    public void close() {
        threads.close();
    }

    private record Receiver(CompletableFuture<List<String>> answer) implements StreamObserver<ProbeMemberReply> {
        @Override
        public void onNext(ProbeMemberReply reply) {
            answer.complete(reply.getObjectionsList());
        }

        @Override
        public void onError(Throwable failure) {
            answer.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            answer.completeExceptionally(new IllegalStateException("the call ended without a response"));
        }
    }
}
