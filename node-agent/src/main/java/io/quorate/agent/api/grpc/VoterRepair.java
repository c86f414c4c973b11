package io.quorate.agent.api.grpc;

import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.consensus.codec.AcknowledgementCodec;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One request of a node for a new Raft identity, because its Raft log is damaged. */
record VoterRepair(OperatorCommands commands, RepairVoter command) {
    /** Rejects a request that does not come from the node itself. */
    static VoterRepair of(OperatorCommands commands, JoinRequest request) {
        boolean isItself = JoinProvisioner.currentJoinToken().isEmpty()
                && CallerGate.caller()
                        .map(caller -> caller.name().equals(request.getNode()))
                        .orElse(true);
        NodeId node = RequestChecks.node("node", request.getNode())
                .filter(_ -> isItself)
                .orElseThrow(() -> Refusals.refused("a new Raft identity requires the certificate of the node itself"));
        return new VoterRepair(commands, MemberCodec.fromProto(node, request.getDamaged()));
    }

    /** Records the repair. A node that has missed the response gets it again, until the new identity has become a voter. */
    CompletableFuture<JoinReply> carryOut(CompletableFuture<ClusterState> confirmed) {
        return confirmed.thenCompose(state -> {
            if (repaired(state).isPresent()) {
                return CompletableFuture.completedFuture(reply(state));
            }
            return commands.apply(command, next -> {
                commands.recordRequest(
                        "gave " + command.node() + " a new Raft identity, because its Raft log is damaged",
                        command.node().name());
                return reply(next);
            });
        });
    }

    /** Records that the node, whose agent is about to exit, has commits that the cluster has lost or may still lose. */
    CompletableFuture<JoinReply> recordKept(CompletableFuture<ClusterState> confirmed, JoinRequest request) {
        AcknowledgedWal kept;
        try {
            kept = AcknowledgementCodec.fromProto(request.getKept());
        } catch (CodecException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
        return confirmed.thenCompose(state -> {
            Member member = command.memberIn(state)
                    .filter(each -> each.raftIncarnation() == command.raftIncarnation())
                    .orElseThrow(() -> Refusals.refused(command.node() + " was removed or replaced"));
            boolean isLost = kept.isLostIn(state);
            boolean isUndecided = state.walHistory()
                    .newest()
                    .equals(Optional.of(kept.position().timeline()));
            return commands.apply(
                    new RecordKeptWal(
                            member.id(),
                            isLost || isUndecided,
                            kept.incompleteTimeline(state).filter(_ -> isLost),
                            Optional.of(kept.position()).filter(_ -> isUndecided && !isLost)),
                    next -> JoinReply.getDefaultInstance());
        });
    }

    private Optional<Member> repaired(ClusterState state) {
        return command.memberIn(state)
                .filter(member -> member.isRepairOf(command.raftIncarnation()) && !commands.isVoter(member));
    }

    private JoinReply reply(ClusterState state) {
        Member member = repaired(state)
                .orElseThrow(() -> Refusals.refused(command.node() + " was removed or replaced during its repair"));
        return JoinReply.newBuilder().setMember(MemberCodec.toProto(member)).build();
    }
}
