package io.quorate.consensus.codec;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import io.quorate.proto.v1.ChangeMember;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.DamagedVoter;
import java.util.Optional;

/**
 * Converts members and member changes to and from protobuf, for snapshots, the Raft log and client requests. This class
 * is stateless.
 */
public final class MemberCodec {
    private MemberCodec() {}

    public static io.quorate.proto.v1.Member toProto(Member member) {
        return io.quorate.proto.v1.Member.newBuilder()
                .setName(member.id().name())
                .setKind(toProto(member.kind()))
                .setRaftAddress(member.raftAddress())
                .setApiAddress(member.apiAddress())
                .setPostgresAddress(member.postgresAddress())
                .setPriority(member.priority())
                .setRaftIncarnation(member.raftIncarnation())
                .setNeverAcknowledges(!member.mayAcknowledge())
                .setMaintenanceAsked(member.isMaintenanceRequested())
                .setMoves(member.moves())
                .setSite(member.placement().site())
                .setUpstream(member.placement().upstream().map(NodeId::name).orElse(""))
                .setNonVoting(!member.isVoter())
                .setJoinedRaftIncarnation(
                        member.repair().map(Member.Repair::joined).orElse(0))
                .setRepairedRaftIncarnation(
                        member.repair().map(Member.Repair::replaced).orElse(0))
                .build();
    }

    public static Member fromProto(io.quorate.proto.v1.Member message) throws CodecException {
        NodeId id = Fields.node("member", message.getName());
        MemberKind kind = fromProto(message.getKind());
        return Fields.checked(
                "member",
                () -> new Member(
                        id,
                        kind,
                        message.getRaftAddress(),
                        message.getApiAddress(),
                        message.getPostgresAddress(),
                        message.getPriority(),
                        message.getRaftIncarnation(),
                        !message.getNeverAcknowledges(),
                        message.getMaintenanceAsked(),
                        message.getMoves(),
                        new Placement(
                                message.getSite(),
                                Optional.of(message.getUpstream())
                                        .filter(name -> !name.isEmpty())
                                        .map(NodeId::new),
                                !message.getNonVoting()),
                        Optional.of(new Member.Repair(
                                        message.getJoinedRaftIncarnation(), message.getRepairedRaftIncarnation()))
                                .filter(repair -> repair.replaced() > 0)));
    }

    private static io.quorate.proto.v1.MemberKind toProto(MemberKind kind) {
        return switch (kind) {
            case DATA -> io.quorate.proto.v1.MemberKind.MEMBER_KIND_DATA;
            case WITNESS -> io.quorate.proto.v1.MemberKind.MEMBER_KIND_WITNESS;
        };
    }

    private static MemberKind fromProto(io.quorate.proto.v1.MemberKind kind) throws CodecException {
        return switch (kind) {
            case MEMBER_KIND_DATA -> MemberKind.DATA;
            case MEMBER_KIND_WITNESS -> MemberKind.WITNESS;
            case MEMBER_KIND_UNSPECIFIED, UNRECOGNIZED -> throw Fields.unknownValue("member kind", kind);
        };
    }

    static ChangeMember toProto(ClusterCommand.ChangeMember command) {
        Member.Change change = command.change();
        ChangeMember.Builder message =
                ChangeMember.newBuilder().setNode(change.node().name()).setRequestedBy(command.requestedBy());
        change.priority().ifPresent(message::setPriority);
        change.mayAcknowledge().ifPresent(message::setMayAcknowledge);
        change.maintenance().ifPresent(message::setMaintenance);
        change.site().ifPresent(message::setSite);
        change.upstream().ifPresent(message::setUpstream);
        return message.build();
    }

    static ClusterCommand.ChangeMember fromProto(ChangeMember message) throws CodecException {
        NodeId node = Fields.node("changed member", message.getNode());
        return new ClusterCommand.ChangeMember(
                Fields.checked("member change", () -> change(node, message)), message.getRequestedBy());
    }

    private static Member.Change change(NodeId node, ChangeMember message) {
        Member.Change change = Member.Change.of(node);
        change = message.hasPriority() ? change.withPriority(message.getPriority()) : change;
        change = message.hasMayAcknowledge() ? change.withMayAcknowledge(message.getMayAcknowledge()) : change;
        change = message.hasSite() ? change.withSite(message.getSite()) : change;
        change = message.hasUpstream() ? change.withUpstream(message.getUpstream()) : change;
        return message.hasMaintenance() ? change.withMaintenance(message.getMaintenance()) : change;
    }

    /**
     * Converts a client's request to a member change.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public static Member.Change change(NodeId node, ChangeMemberRequest message) {
        Member.Change change = Member.Change.of(node);
        change = message.hasPriority() ? change.withPriority(message.getPriority()) : change;
        change = message.hasMayAcknowledge() ? change.withMayAcknowledge(message.getMayAcknowledge()) : change;
        change = message.hasSite() ? change.withSite(message.getSite()) : change;
        change = message.hasUpstream() ? change.withUpstream(message.getUpstream()) : change;
        return message.hasMaintenance() ? change.withMaintenance(message.getMaintenance()) : change;
    }

    public static DamagedVoter toProto(RepairVoter command) {
        return DamagedVoter.newBuilder()
                .setRecovery(command.recovery())
                .setRaftIncarnation(command.raftIncarnation())
                .setRaftAddress(command.raftAddress())
                .build();
    }

    public static RepairVoter fromProto(NodeId node, DamagedVoter message) {
        return new RepairVoter(node, message.getRecovery(), message.getRaftIncarnation(), message.getRaftAddress());
    }
}
