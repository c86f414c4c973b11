package io.quorate.consensus.codec;

import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.SourceLogin.ClearText;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.proto.v1.ClusterCommand;
import io.quorate.proto.v1.FollowSource;
import io.quorate.proto.v1.ForgetSource;
import io.quorate.proto.v1.PromoteCluster;
import io.quorate.proto.v1.RecordSource;
import java.util.Optional;

/** Converts the state and the commands of standby clusters to and from their messages. */
public final class SourceCodec {
    private static final String LAST_EPOCH = "last epoch";

    private SourceCodec() {}

    public static io.quorate.proto.v1.StandbyCluster toProto(StandbyCluster standby) {
        var message = io.quorate.proto.v1.StandbyCluster.newBuilder()
                .setPhase(io.quorate.proto.v1.StandbyCluster.Phase.valueOf("PHASE_" + standby.phase()))
                .setSource(toProto(standby.source()))
                .setSinceEpoch(standby.since().number());
        standby.upstream().ifPresent(server -> message.setUpstream(toProto(server)));
        standby.demotedAt().ifPresent(end -> message.setDemotedAt(ModelCodec.toProto(end)));
        standby.provenDemotion().ifPresent(timeline -> message.setProvenDemotionTimeline((int) timeline.number()));
        return message.build();
    }

    static io.quorate.proto.v1.Source toProto(Source source) {
        var message = io.quorate.proto.v1.Source.newBuilder()
                .addAllHosts(source.hosts())
                .setRequiresTls(source.requiresTls())
                .setStanza(source.stanza())
                .setRepository(source.repository());
        SourceLogin login = source.login();
        if (!login.equals(SourceLogin.UNSPECIFIED)) {
            var fields = io.quorate.proto.v1.SourceLogin.newBuilder()
                    .setVerification(io.quorate.proto.v1.SourceLogin.Verification.valueOf(
                            "VERIFICATION_" + login.verification()))
                    .setRootCertificate(login.rootCertificate())
                    .setCertificate(login.certificate())
                    .setKey(login.key());
            if (login.clearText() != ClearText.UNSPECIFIED) {
                fields.setAllowsClearText(login.clearText() == ClearText.ALLOWED);
            }
            message.setLogin(fields);
        }
        return message.build();
    }

    private static io.quorate.proto.v1.SourceServer toProto(SourceServer server) {
        var message = io.quorate.proto.v1.SourceServer.newBuilder()
                .setAddress(server.address())
                .setPrimary(server.isPrimary())
                .setUnlistedPrimary(server.hasUnlistedPrimary())
                .setRelay(server.isRelay())
                .setPosition(ModelCodec.toProto(server.position()));
        server.forks().forEach(fork -> message.addForks(ModelCodec.toProto(fork)));
        return message.build();
    }

    static ClusterCommand.Builder write(SourceCommand command, ClusterCommand.Builder envelope) {
        long epoch = command.lastEpoch().number();
        if (command instanceof SourceCommand.Follow follow) {
            return envelope.setFollowSource(FollowSource.newBuilder()
                    .setLastEpoch(epoch)
                    .setSource(toProto(follow.source()))
                    .setSourceHasPrimary(follow.sourceHasPrimary()));
        }
        if (command instanceof SourceCommand.Report report) {
            return envelope.setRecordSource(RecordSource.newBuilder()
                    .setLastEpoch(epoch)
                    .setSystemIdentifier(report.systemIdentifier())
                    .setServer(toProto(report.server())));
        }
        if (command instanceof SourceCommand.Promote promote) {
            return envelope.setPromoteCluster(PromoteCluster.newBuilder()
                    .setLastEpoch(epoch)
                    .addAllCopies(EvidenceCodec.toProto(promote.copies()))
                    .setConfirmed(promote.isConfirmed())
                    .setLostBytes(promote.lostBytes())
                    .setReason(promote.reason()));
        }
        return envelope.setForgetSource(ForgetSource.newBuilder().setLastEpoch(epoch));
    }

    static StandbyCluster fromProto(io.quorate.proto.v1.StandbyCluster message) throws CodecException {
        return new StandbyCluster(
                Fields.constant("phase", StandbyCluster.Phase.values(), message.getPhase()),
                fromProto(message.getSource()),
                Fields.epoch("epoch", message.getSinceEpoch()),
                Fields.optional(message.hasUpstream(), message.getUpstream(), SourceCodec::fromProto),
                Fields.optional(message.hasDemotedAt(), message.getDemotedAt(), ModelCodec::fromProto),
                Optional.of(Integer.toUnsignedLong(message.getProvenDemotionTimeline()))
                        .filter(number -> number != 0)
                        .map(Timeline::new));
    }

    static Source fromProto(io.quorate.proto.v1.Source message) throws CodecException {
        return new Source(
                message.getHostsList(),
                message.getRequiresTls(),
                message.getStanza(),
                message.getRepository(),
                message.hasLogin() ? login(message.getLogin()) : SourceLogin.UNSPECIFIED);
    }

    private static SourceLogin login(io.quorate.proto.v1.SourceLogin message) throws CodecException {
        ClearText specified = message.getAllowsClearText() ? ClearText.ALLOWED : ClearText.REFUSED;
        return new SourceLogin(
                Fields.constant("verification", SourceLogin.Verification.values(), message.getVerification()),
                message.getRootCertificate(),
                message.getCertificate(),
                message.getKey(),
                message.hasAllowsClearText() ? specified : ClearText.UNSPECIFIED);
    }

    private static SourceServer fromProto(io.quorate.proto.v1.SourceServer message) throws CodecException {
        return new SourceServer(
                Fields.text("address", message.getAddress()),
                message.getPrimary(),
                ModelCodec.fromProto(message.getPosition()),
                Fields.list(message.getForksList(), ModelCodec::fromProto),
                message.getRelay(),
                message.getUnlistedPrimary());
    }

    static SourceCommand fromProto(FollowSource message) throws CodecException {
        return new SourceCommand.Follow(
                Fields.epoch(LAST_EPOCH, message.getLastEpoch()),
                fromProto(message.getSource()),
                message.getSourceHasPrimary());
    }

    static SourceCommand fromProto(RecordSource message) throws CodecException {
        if (message.getSystemIdentifier() == 0) {
            throw new CodecException("the system identifier of the source is missing");
        }
        return new SourceCommand.Report(
                Fields.epoch(LAST_EPOCH, message.getLastEpoch()),
                message.getSystemIdentifier(),
                fromProto(message.getServer()));
    }

    static SourceCommand fromProto(PromoteCluster message) throws CodecException {
        return new SourceCommand.Promote(
                Fields.epoch(LAST_EPOCH, message.getLastEpoch()),
                Fields.list(message.getCopiesList(), EvidenceCodec::fromProto),
                message.getConfirmed(),
                Fields.count("lost bytes", message.getLostBytes()),
                message.getReason());
    }
}
