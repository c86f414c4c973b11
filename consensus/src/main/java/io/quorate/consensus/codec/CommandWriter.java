package io.quorate.consensus.codec;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.CommandHandler;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.RecordCertificate;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.UpdateRotation;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AddMember;
import io.quorate.proto.v1.BeginSwitchover;
import io.quorate.proto.v1.CancelClusterRelease;
import io.quorate.proto.v1.ChangeSettings;
import io.quorate.proto.v1.EndSwitchover;
import io.quorate.proto.v1.ExpireLease;
import io.quorate.proto.v1.FoundCluster;
import io.quorate.proto.v1.GrantLease;
import io.quorate.proto.v1.Observe;
import io.quorate.proto.v1.PauseCluster;
import io.quorate.proto.v1.RecordSystemIdentifier;
import io.quorate.proto.v1.RecoverCluster;
import io.quorate.proto.v1.ReleaseLease;
import io.quorate.proto.v1.RemoveMember;
import io.quorate.proto.v1.RenewLease;
import io.quorate.proto.v1.RenewLeaseFor;
import io.quorate.proto.v1.ReplaceDatabase;
import io.quorate.proto.v1.ReportPromoted;
import io.quorate.proto.v1.ReserveTimeline;
import io.quorate.proto.v1.ResumeCluster;
import io.quorate.proto.v1.UseFormat;

/** Converts each command to its protobuf message. */
public final class CommandWriter implements CommandHandler<io.quorate.proto.v1.ClusterCommand> {
    @Override
    public io.quorate.proto.v1.ClusterCommand foundCluster(ClusterCommand.FoundCluster command) {
        FoundCluster.Builder message = FoundCluster.newBuilder()
                .setCluster(command.cluster())
                .setSettings(ModelCodec.toProto(command.settings()));
        command.members().forEach(member -> message.addMembers(MemberCodec.toProto(member)));
        command.source().ifPresent(source -> message.setSource(SourceCodec.toProto(source)));
        return envelope().setFoundCluster(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand source(SourceCommand command) {
        return SourceCodec.write(command, envelope()).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand recoverCluster(ClusterCommand.RecoverCluster command) {
        return envelope()
                .setRecoverCluster(RecoverCluster.newBuilder()
                        .setState(StateCodec.toProto(command.state()))
                        .setRequestedBy(command.requestedBy())
                        .setLogTerm(command.logTerm())
                        .setLogIndex(command.logIndex()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand grantLease(ClusterCommand.GrantLease command) {
        var message = GrantLease.newBuilder()
                .setHolder(command.holder().name())
                .setEpoch(command.epoch().number())
                .setEvidence(EvidenceCodec.toProto(command.evidence()))
                .setReason(command.reason());
        command.fields().flatMap(ReasonCodec::toProto).ifPresent(message::setReasonFields);
        return envelope().setGrantLease(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand renewLease(ClusterCommand.RenewLease command) {
        RenewLease.Builder message = RenewLease.newBuilder()
                .setHolder(command.holder().name())
                .setEpoch(command.epoch().number());
        command.position().ifPresent(position -> message.setPosition(ModelCodec.toProto(position)));
        command.acknowledged().ifPresent(position -> message.setAcknowledged(ModelCodec.toProto(position)));
        command.resumeNumber().ifPresent(message::setResumeNumber);
        return envelope().setRenewLease(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand renewLeaseFor(ClusterCommand.RenewLeaseFor command) {
        RenewLeaseFor.Builder message = RenewLeaseFor.newBuilder()
                .setHolder(command.holder().name())
                .setEpoch(command.epoch().number())
                .setRenewalsSeen(command.renewalsSeen())
                .setDurationMs(command.duration().toMillis());
        command.position().ifPresent(position -> message.setPosition(ModelCodec.toProto(position)));
        command.acknowledged().ifPresent(position -> message.setAcknowledged(ModelCodec.toProto(position)));
        return envelope().setRenewLeaseFor(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand releaseLease(ClusterCommand.ReleaseLease command) {
        ReleaseLease.Builder message = ReleaseLease.newBuilder()
                .setHolder(command.holder().name())
                .setEpoch(command.epoch().number())
                .setRenewalsSeen(command.renewalsSeen())
                .setSuccessor(command.successor().map(NodeId::name).orElse(""))
                .setReason(command.reason());
        command.finalPosition().ifPresent(position -> message.setFinalPosition(ModelCodec.toProto(position)));
        command.fields().flatMap(ReasonCodec::toProto).ifPresent(message::setReasonFields);
        return envelope().setReleaseLease(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand expireLease(ClusterCommand.ExpireLease command) {
        return envelope()
                .setExpireLease(ExpireLease.newBuilder()
                        .setEpoch(command.epoch().number())
                        .setRenewalsSeen(command.renewalsSeen()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand changePolicy(ChangePolicy command) {
        return envelope().setChangePolicy(PolicyCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand activatePolicy(ActivatePolicy command) {
        return envelope().setActivatePolicy(PolicyCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand doubtLease(DoubtLease command) {
        return envelope()
                .setDoubtLease(io.quorate.proto.v1.DoubtLease.newBuilder()
                        .setEpoch(command.epoch().number())
                        .setRenewalsSeen(command.renewalsSeen()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand useEagerFailover(UseEagerFailover command) {
        return envelope()
                .setUseEagerFailover(io.quorate.proto.v1.UseEagerFailover.getDefaultInstance())
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand reserveTimeline(ClusterCommand.ReserveTimeline command) {
        return envelope()
                .setReserveTimeline(ReserveTimeline.newBuilder()
                        .setHolder(command.holder().name())
                        .setEpoch(command.epoch().number())
                        .setTimeline(Fields.timeline(command.timeline())))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand reportPromoted(ClusterCommand.ReportPromoted command) {
        return envelope()
                .setReportPromoted(ReportPromoted.newBuilder()
                        .setHolder(command.holder().name())
                        .setEpoch(command.epoch().number())
                        .setTimeline(Fields.timeline(command.timeline()))
                        .setParentTimeline(Fields.timeline(command.parentTimeline()))
                        .setForkLsn(command.forkLsn().value())
                        .setId(command.id())
                        .setForeign(command.isForeign()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand recordSystemIdentifier(ClusterCommand.RecordSystemIdentifier command) {
        return envelope()
                .setRecordSystemIdentifier(RecordSystemIdentifier.newBuilder()
                        .setHolder(command.holder().name())
                        .setEpoch(command.epoch().number())
                        .setSystemIdentifier(command.systemIdentifier()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand establishEpoch(ClusterCommand.EstablishEpoch command) {
        return envelope().setEstablishEpoch(SyncCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand recordSync(ClusterCommand.RecordSync command) {
        return envelope().setRecordSync(SyncCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand beginSwitchover(ClusterCommand.BeginSwitchover command) {
        var message = BeginSwitchover.newBuilder()
                .setId(command.id())
                .setKind(ModelCodec.toProto(command.kind()))
                .setFrom(command.from().map(NodeId::name).orElse(""))
                .setTo(command.to().name())
                .setRequestedBy(command.requestedBy())
                .setInPause(command.isInPause());
        command.fields().flatMap(ReasonCodec::toProto).ifPresent(message::setReasonFields);
        return envelope().setBeginSwitchover(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand endSwitchover(ClusterCommand.EndSwitchover command) {
        return envelope()
                .setEndSwitchover(EndSwitchover.newBuilder()
                        .setId(command.id())
                        .setSucceeded(command.succeeded())
                        .setDetail(command.detail()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand updateSchedule(ClusterCommand.UpdateSchedule command) {
        return envelope().setUpdateSchedule(ScheduleCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand recordCertificate(RecordCertificate command) {
        return envelope().setRecordCertificate(AccessCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand revokeAccess(RevokeAccess command) {
        return envelope()
                .setRevokeAccess(AccessCodec.toProto(command.revocation()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand updateRotation(UpdateRotation command) {
        return envelope().setUpdateRotation(AccessCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand pauseCluster(ClusterCommand.PauseCluster command) {
        return envelope()
                .setPauseCluster(PauseCluster.newBuilder()
                        .setRequestedBy(command.requestedBy())
                        .setStop(command.isStop()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand resumeCluster(ClusterCommand.ResumeCluster command) {
        return envelope()
                .setResumeCluster(ResumeCluster.newBuilder().setRequestedBy(command.requestedBy()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand recordDecisions(ClusterCommand.RecordDecisions command) {
        return envelope().setRecordDecisions(DecisionCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand addMember(ClusterCommand.AddMember command) {
        return envelope()
                .setAddMember(AddMember.newBuilder()
                        .setMember(MemberCodec.toProto(command.member()))
                        .setInPlaceOf(command.inPlaceOf().map(NodeId::name).orElse(""))
                        .setRequestedBy(command.requestedBy()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand recordKeptWal(RecordKeptWal command) {
        return envelope()
                .setRecordKeptWal(AcknowledgementCodec.toProto(command))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand repairVoter(RepairVoter command) {
        return envelope()
                .setRepairVoter(io.quorate.proto.v1.RepairVoter.newBuilder()
                        .setNode(command.node().name())
                        .setDamaged(MemberCodec.toProto(command)))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand removeMember(ClusterCommand.RemoveMember command) {
        return envelope()
                .setRemoveMember(
                        RemoveMember.newBuilder().setNode(command.node().name()).setRequestedBy(command.requestedBy()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand changeMember(ClusterCommand.ChangeMember command) {
        return envelope().setChangeMember(MemberCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand changeSettings(ClusterCommand.ChangeSettings command) {
        return envelope()
                .setChangeSettings(ChangeSettings.newBuilder().setVersion(SettingsCodec.toProto(command.version())))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand useFormat(ClusterCommand.UseFormat command) {
        return envelope()
                .setUseFormat(
                        UseFormat.newBuilder().setVersion(command.version()).setNewCluster(command.isNewCluster()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand releaseCluster(ClusterCommand.ReleaseCluster command) {
        return envelope().setReleaseCluster(ReleaseCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand cancelClusterRelease(ClusterCommand.CancelClusterRelease command) {
        return envelope()
                .setCancelClusterRelease(CancelClusterRelease.newBuilder().setRequestedBy(command.requestedBy()))
                .build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand finishClusterRelease(ClusterCommand.FinishClusterRelease command) {
        return envelope().setFinishClusterRelease(ReleaseCodec.toProto(command)).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand replaceDatabase(ClusterCommand.ReplaceDatabase command) {
        ReplaceDatabase.Builder message =
                ReplaceDatabase.newBuilder().setReplacement(ReplacementCodec.toProto(command.replacement()));
        command.withoutPrimary().ifPresent(incarnation -> message.setIncarnationWithoutPrimary(incarnation.id()));
        return envelope().setReplaceDatabase(message).build();
    }

    @Override
    public io.quorate.proto.v1.ClusterCommand observe(ClusterCommand.Observe command) {
        return envelope().setObserve(Observe.getDefaultInstance()).build();
    }

    private static io.quorate.proto.v1.ClusterCommand.Builder envelope() {
        return io.quorate.proto.v1.ClusterCommand.newBuilder();
    }
}
