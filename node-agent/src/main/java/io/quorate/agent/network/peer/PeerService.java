package io.quorate.agent.network.peer;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.common.LegacyText;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.codec.ReplyCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.CommandReply;
import io.quorate.proto.v1.Group;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import io.quorate.proto.v1.ProposeReply;
import io.quorate.proto.v1.ProposeRequest;
import io.quorate.proto.v1.ReportReply;
import io.quorate.proto.v1.ReportRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The gRPC service that other agents call. No method blocks. */
public final class PeerService extends PeerServiceGrpc.PeerServiceImplBase {
    private static final Duration MAX_PROPOSAL_TIME = Duration.ofSeconds(30);

    private final ClusterLog log;
    private final StatusBoard board;
    private final OldCopyFilter oldCopies;
    private final PeerChannels channels;
    private final ProbeAnswers probeAnswers;
    private final GroupWatch group;

    public PeerService(
            ClusterLog log, StatusBoard board, PeerChannels channels, ProbeAnswers probeAnswers, GroupWatch group) {
        this.log = log;
        this.board = board;
        this.oldCopies = OldCopyFilter.start(log, board);
        this.channels = channels;
        this.probeAnswers = probeAnswers;
        this.group = group;
    }

    @Override
    public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
        reply.onNext(probeAnswers.answer(request));
        reply.onCompleted();
    }

    /**
     * Submits a forwarded command to the Raft log. FAILED_PRECONDITION and INVALID_ARGUMENT mean that nothing was
     * submitted. ABORTED means that the command was submitted and its outcome is unknown. The caller must treat any
     * other failure like ABORTED.
     */
    @Override
    public void propose(ProposeRequest request, StreamObserver<ProposeReply> reply) {
        if (!group.isOwn(request.getGroup())) {
            reply.onError(Status.FAILED_PRECONDITION
                    .withDescription("the command is addressed to a different Raft group than this node's: "
                            + describe(request.getGroup()))
                    .asRuntimeException());
            return;
        }
        if (oldCopies
                .successorOf(request.getFrom(), request.getRaftIncarnation())
                .isPresent()) {
            reply.onError(Status.FAILED_PRECONDITION
                    .withDescription("the sender is an old copy of " + request.getFrom() + ", which has moved")
                    .asRuntimeException());
            return;
        }
        ClusterCommand command;
        try {
            command = CommandCodec.decode(request.getCommand().toByteArray());
        } catch (CodecException e) {
            reply.onError(
                    Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
            return;
        }
        // Without a cancel handler, responding to a caller that has disconnected would throw an exception.
        ((ServerCallStreamObserver<ProposeReply>) reply).setOnCancelHandler(() -> {});
        CompletableFuture<Void> _ = log.propose(command, remaining())
                .thenAccept(outcome -> outcome.accept(new ProposeAnswer(reply)).run());
    }

    @Override
    public void report(ReportRequest request, StreamObserver<ReportReply> reply) {
        try {
            reply.onNext(accept(request));
            reply.onCompleted();
        } catch (StatusException rejected) {
            reply.onError(rejected);
        }
    }

    @Override
    public StreamObserver<ReportRequest> streamReports(StreamObserver<ReportReply> replies) {
        return ReportReceiver.open(replies, this::accept, System::nanoTime);
    }

    private ReportReply accept(ReportRequest request) throws StatusException {
        NodeStatus status;
        try {
            status = NodeStatusCodec.decode(request.getStatus());
        } catch (CodecException e) {
            throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException();
        }
        if (!group.isOfCluster(request.getGroup())) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "this node does not belong to the sender's Raft group: " + describe(request.getGroup()))
                    .asException();
        }
        if (!group.isOwn(request.getGroup())) {
            observeGroup(status.node(), request.getGroup());
            // Ignore the status of a node in another group, and respond only with this node's group.
            return ReportReply.newBuilder().setGroup(group.own()).build();
        }
        // Accept only the status that another member reports about itself. This bounds the size of the board, and no
        // peer can report in this node's name.
        boolean isItself = CallerGate.caller()
                .map(caller -> caller.name().equals(status.node().name()))
                .orElse(true);
        if (!isItself || !channels.others().containsKey(status.node())) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "invalid value \"" + status.node() + "\" for node: expected one of the other members "
                                    + channels.others().keySet())
                    .asException();
        }
        Optional<Member> successor = oldCopies.put(status, request.getRaftIncarnation());
        return ReportReply.newBuilder()
                .setSilent(board.last(channels.self())
                        .filter(own -> own.isFresh(ReportReceiver.MAX_SILENCE))
                        .isEmpty())
                .setMovedTo(successor.map(Member::apiAddress).orElse(""))
                .setCoordinator(log.leadership().isSelfReady())
                .setGroup(group.own())
                .build();
    }

    /**
     * Passes on the group that a member reports. Surviving nodes are members of every earlier group, so a report from a
     * non-member is never a reason to fence.
     */
    private void observeGroup(NodeId sender, Group other) {
        if (channels.others().containsKey(sender)) {
            group.observe(other);
        }
    }

    private static String describe(Group other) {
        return "cluster '" + other.getCluster() + "', recovery " + other.getRecovery() + " " + other.getOrder();
    }

    /** Returns the time left until the caller's deadline, capped at the maximum for a proposal. */
    private static Duration remaining() {
        Deadline deadline = Context.current().getDeadline();
        if (deadline == null) {
            return MAX_PROPOSAL_TIME;
        }
        long left = Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS));
        return Duration.ofMillis(Math.min(left, MAX_PROPOSAL_TIME.toMillis()));
    }

    private record ProposeAnswer(StreamObserver<ProposeReply> reply) implements ProposalOutcome.Handler<Runnable> {
        @Override
        public Runnable applied(ProposalOutcome.Applied outcome) {
            return () -> answer(ReplyCodec.toProto(outcome));
        }

        @Override
        public Runnable rejected(ProposalOutcome.Rejected outcome) {
            return () -> answer(ReplyCodec.toProto(outcome));
        }

        @Override
        public Runnable notLeader(ProposalOutcome.NotLeader outcome) {
            return () ->
                    fail(Status.FAILED_PRECONDITION, "this node is not the Raft leader; the command was not submitted");
        }

        @Override
        public Runnable unknown(ProposalOutcome.Unknown outcome) {
            return () -> fail(Status.ABORTED, LegacyText.OUTCOME_UNKNOWN + outcome.reason());
        }

        private void answer(CommandReply commandReply) {
            reply.onNext(ProposeReply.newBuilder().setReply(commandReply).build());
            reply.onCompleted();
        }

        private void fail(Status status, String description) {
            reply.onError(status.withDescription(description).asRuntimeException());
        }
    }
}
