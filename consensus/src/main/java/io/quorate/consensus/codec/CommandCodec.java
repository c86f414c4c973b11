package io.quorate.consensus.codec;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.Lsn;
import io.quorate.proto.v1.AddMember;
import io.quorate.proto.v1.BeginSwitchover;
import io.quorate.proto.v1.ChangeSettings;
import io.quorate.proto.v1.EndSwitchover;
import io.quorate.proto.v1.ExpireLease;
import io.quorate.proto.v1.FoundCluster;
import io.quorate.proto.v1.GrantLease;
import io.quorate.proto.v1.RecordSystemIdentifier;
import io.quorate.proto.v1.RecoverCluster;
import io.quorate.proto.v1.ReleaseLease;
import io.quorate.proto.v1.RemoveMember;
import io.quorate.proto.v1.RenewLease;
import io.quorate.proto.v1.RenewLeaseFor;
import io.quorate.proto.v1.ReportPromoted;
import io.quorate.proto.v1.ReserveTimeline;
import io.quorate.proto.v1.UseFormat;
import java.time.Duration;
import java.util.Optional;

/** Encodes commands as the bytes of a Raft log entry, and decodes them. This class is stateless. */
public final class CommandCodec {
    private static final CommandWriter WRITER = new CommandWriter();

    private CommandCodec() {}

    public static byte[] encode(ClusterCommand command) {
        return command.accept(WRITER).toByteArray();
    }

    /**
     * Decodes a command from the bytes of a Raft log entry.
     *
     * @throws CodecException if the bytes are corrupt or incomplete, or contain anything that this version does not
     *     support
     */
    public static ClusterCommand decode(byte[] bytes) throws CodecException {
        var message = Fields.parse("command", io.quorate.proto.v1.ClusterCommand.parser(), bytes);
        UnknownContent.reject(message);
        return switch (message.getCommandCase()) {
            case FOUND_CLUSTER -> foundCluster(message.getFoundCluster());
            case RECOVER_CLUSTER -> recoverCluster(message.getRecoverCluster());
            case GRANT_LEASE -> grantLease(message.getGrantLease());
            case RENEW_LEASE -> renewLease(message.getRenewLease());
            case RENEW_LEASE_FOR -> renewLeaseFor(message.getRenewLeaseFor());
            case RELEASE_LEASE -> releaseLease(message.getReleaseLease());
            case EXPIRE_LEASE -> expireLease(message.getExpireLease());
            case DOUBT_LEASE -> doubtLease(message.getDoubtLease());
            case FOLLOW_SOURCE -> SourceCodec.fromProto(message.getFollowSource());
            case RECORD_SOURCE -> SourceCodec.fromProto(message.getRecordSource());
            case PROMOTE_CLUSTER -> SourceCodec.fromProto(message.getPromoteCluster());
            case FORGET_SOURCE ->
                new SourceCommand.Forget(
                        Fields.epoch("last epoch", message.getForgetSource().getLastEpoch()));
            case USE_EAGER_FAILOVER -> new UseEagerFailover();
            case CHANGE_POLICY -> PolicyCodec.fromProto(message.getChangePolicy());
            case ACTIVATE_POLICY -> PolicyCodec.fromProto(message.getActivatePolicy());
            case RESERVE_TIMELINE -> reserveTimeline(message.getReserveTimeline());
            case REPORT_PROMOTED -> reportPromoted(message.getReportPromoted());
            case RECORD_SYSTEM_IDENTIFIER -> recordSystemIdentifier(message.getRecordSystemIdentifier());
            case BEGIN_SWITCHOVER -> beginSwitchover(message.getBeginSwitchover());
            case UPDATE_SCHEDULE -> ScheduleCodec.fromProto(message.getUpdateSchedule());
            case RECORD_CERTIFICATE -> AccessCodec.fromProto(message.getRecordCertificate());
            case REVOKE_ACCESS -> new RevokeAccess(AccessCodec.fromProto(message.getRevokeAccess()));
            case UPDATE_ROTATION -> AccessCodec.fromProto(message.getUpdateRotation());
            case END_SWITCHOVER -> endSwitchover(message.getEndSwitchover());
            case PAUSE_CLUSTER ->
                new ClusterCommand.PauseCluster(
                        message.getPauseCluster().getRequestedBy(),
                        message.getPauseCluster().getStop());
            case RESUME_CLUSTER ->
                new ClusterCommand.ResumeCluster(message.getResumeCluster().getRequestedBy());
            case OBSERVE -> new ClusterCommand.Observe();
            case ESTABLISH_EPOCH -> SyncCodec.fromProto(message.getEstablishEpoch());
            case RECORD_SYNC -> SyncCodec.fromProto(message.getRecordSync());
            case RECORD_DECISIONS -> DecisionCodec.fromProto(message.getRecordDecisions());
            case ADD_MEMBER -> addMember(message.getAddMember());
            case REPAIR_VOTER ->
                MemberCodec.fromProto(
                        Fields.node("repaired member", message.getRepairVoter().getNode()),
                        message.getRepairVoter().getDamaged());
            case RECORD_KEPT_WAL -> AcknowledgementCodec.fromProto(message.getRecordKeptWal());
            case REMOVE_MEMBER -> removeMember(message.getRemoveMember());
            case CHANGE_MEMBER -> MemberCodec.fromProto(message.getChangeMember());
            case CHANGE_SETTINGS -> changeSettings(message.getChangeSettings());
            case USE_FORMAT -> useFormat(message.getUseFormat());
            case RELEASE_CLUSTER -> ReleaseCodec.fromProto(message.getReleaseCluster());
            case CANCEL_CLUSTER_RELEASE -> ReleaseCodec.fromProto(message.getCancelClusterRelease());
            case FINISH_CLUSTER_RELEASE -> ReleaseCodec.fromProto(message.getFinishClusterRelease());
            case REPLACE_DATABASE -> ReplacementCodec.fromProto(message.getReplaceDatabase());
            case COMMAND_NOT_SET ->
                throw new CodecException("command type is missing or not supported by this version");
        };
    }

    private static ClusterCommand foundCluster(FoundCluster message) throws CodecException {
        return new ClusterCommand.FoundCluster(
                Fields.text("cluster name", message.getCluster()),
                Fields.list(message.getMembersList(), MemberCodec::fromProto),
                Fields.required("settings", message.hasSettings(), message.getSettings(), ModelCodec::fromProto),
                Fields.optional(message.hasSource(), message.getSource(), SourceCodec::fromProto));
    }

    private static ClusterCommand changeSettings(ChangeSettings message) throws CodecException {
        return new ClusterCommand.ChangeSettings(Fields.required(
                "settings version", message.hasVersion(), message.getVersion(), SettingsCodec::fromProto));
    }

    private static ClusterCommand useFormat(UseFormat message) throws CodecException {
        return new ClusterCommand.UseFormat(
                (int) Fields.atLeast(1, "format", message.getVersion()), message.getNewCluster());
    }

    private static ClusterCommand recoverCluster(RecoverCluster message) throws CodecException {
        return new ClusterCommand.RecoverCluster(
                Fields.required("recovered state", message.hasState(), message.getState(), StateCodec::fromProto),
                message.getRequestedBy(),
                Fields.count("Raft log term of the quorum recovery", message.getLogTerm()),
                Fields.count("Raft log index of the quorum recovery", message.getLogIndex()));
    }

    private static ClusterCommand addMember(AddMember message) throws CodecException {
        return new ClusterCommand.AddMember(
                Fields.required("new member", message.hasMember(), message.getMember(), MemberCodec::fromProto),
                Fields.optionalNode("replaced member", message.getInPlaceOf()),
                message.getRequestedBy());
    }

    private static ClusterCommand removeMember(RemoveMember message) throws CodecException {
        return new ClusterCommand.RemoveMember(
                Fields.node("removed member", message.getNode()), message.getRequestedBy());
    }

    private static ClusterCommand grantLease(GrantLease message) throws CodecException {
        return new ClusterCommand.GrantLease(
                Fields.node("holder of the lease grant", message.getHolder()),
                Fields.epoch("epoch of the lease grant", message.getEpoch()),
                Fields.required("evidence", message.hasEvidence(), message.getEvidence(), EvidenceCodec::fromProto),
                message.getReason(),
                ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()));
    }

    private static ClusterCommand renewLease(RenewLease message) throws CodecException {
        Optional<Long> resumeNumber = message.hasResumeNumber()
                ? Optional.of(Fields.count("resume number of the lease renewal", message.getResumeNumber()))
                : Optional.empty();
        return new ClusterCommand.RenewLease(
                Fields.node("holder of the lease renewal", message.getHolder()),
                Fields.epoch("epoch of the lease renewal", message.getEpoch()),
                Fields.optional(message.hasPosition(), message.getPosition(), ModelCodec::fromProto),
                resumeNumber,
                Fields.optional(message.hasAcknowledged(), message.getAcknowledged(), ModelCodec::fromProto));
    }

    private static ClusterCommand renewLeaseFor(RenewLeaseFor message) throws CodecException {
        return new ClusterCommand.RenewLeaseFor(
                Fields.node("holder of the lease renewal", message.getHolder()),
                Fields.epoch("epoch of the lease renewal", message.getEpoch()),
                Fields.count("renewal count of the lease renewal", message.getRenewalsSeen()),
                Duration.ofMillis(Fields.atLeast(1, "duration of the lease renewal", message.getDurationMs())),
                Fields.optional(message.hasPosition(), message.getPosition(), ModelCodec::fromProto),
                Fields.optional(message.hasAcknowledged(), message.getAcknowledged(), ModelCodec::fromProto));
    }

    private static ClusterCommand releaseLease(ReleaseLease message) throws CodecException {
        return new ClusterCommand.ReleaseLease(
                Fields.node("holder of the released lease", message.getHolder()),
                Fields.epoch("epoch of the released lease", message.getEpoch()),
                Fields.count("renewal count of the released lease", message.getRenewalsSeen()),
                Fields.optional(message.hasFinalPosition(), message.getFinalPosition(), ModelCodec::fromProto),
                Fields.optionalNode("successor of the released lease", message.getSuccessor()),
                message.getReason(),
                ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()));
    }

    private static ClusterCommand expireLease(ExpireLease message) throws CodecException {
        return new ClusterCommand.ExpireLease(
                Fields.epoch("epoch of the expired lease", message.getEpoch()),
                Fields.count("renewal count of the expired lease", message.getRenewalsSeen()));
    }

    private static ClusterCommand doubtLease(io.quorate.proto.v1.DoubtLease message) throws CodecException {
        return new DoubtLease(
                Fields.epoch("epoch of the suspected lease", message.getEpoch()),
                Fields.count("renewal count of the suspected lease", message.getRenewalsSeen()));
    }

    private static ClusterCommand reserveTimeline(ReserveTimeline message) throws CodecException {
        return new ClusterCommand.ReserveTimeline(
                Fields.node("lease holder of the timeline reservation", message.getHolder()),
                Fields.epoch("epoch of the timeline reservation", message.getEpoch()),
                Fields.timeline("reserved timeline", message.getTimeline()));
    }

    private static ClusterCommand reportPromoted(ReportPromoted message) throws CodecException {
        return new ClusterCommand.ReportPromoted(
                Fields.node("lease holder of the promotion", message.getHolder()),
                Fields.epoch("epoch of the promotion", message.getEpoch()),
                Fields.timeline("timeline of the promotion", message.getTimeline()),
                Fields.timeline("parent timeline of the promotion", message.getParentTimeline()),
                new Lsn(message.getForkLsn()),
                message.getId(),
                message.getForeign());
    }

    private static ClusterCommand recordSystemIdentifier(RecordSystemIdentifier message) throws CodecException {
        var holder = Fields.node("lease holder that records the system identifier", message.getHolder());
        var epoch = Fields.epoch("epoch in which the system identifier is recorded", message.getEpoch());
        return Fields.checked(
                "system identifier",
                () -> new ClusterCommand.RecordSystemIdentifier(holder, epoch, message.getSystemIdentifier()));
    }

    private static ClusterCommand beginSwitchover(BeginSwitchover message) throws CodecException {
        return new ClusterCommand.BeginSwitchover(
                Fields.count("switchover ID", message.getId()),
                ModelCodec.fromProto(message.getKind()),
                Fields.optionalNode("switchover source", message.getFrom()),
                Fields.node("switchover target", message.getTo()),
                message.getRequestedBy(),
                message.getInPause(),
                ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()));
    }

    private static ClusterCommand endSwitchover(EndSwitchover message) throws CodecException {
        return new ClusterCommand.EndSwitchover(
                Fields.count("switchover ID", message.getId()), message.getSucceeded(), message.getDetail());
    }
}
