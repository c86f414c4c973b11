package io.quorate.consensus.codec;

import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Completeness;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.FinishedSwitchover;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.SitePolicy;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import io.quorate.proto.v1.SwitchoverKind;
import io.quorate.proto.v1.SynchronousSite;
import java.time.Duration;
import java.util.Optional;

/**
 * Converts individual model records to and from protobuf, for snapshots, commands and the gRPC services. This class is
 * stateless.
 */
public final class ModelCodec {
    private ModelCodec() {}

    public static io.quorate.proto.v1.WalPosition toProto(WalPosition position) {
        return io.quorate.proto.v1.WalPosition.newBuilder()
                .setTimeline(Fields.timeline(position.timeline()))
                .setLsn(position.lsn().value())
                .build();
    }

    public static WalPosition fromProto(io.quorate.proto.v1.WalPosition message) throws CodecException {
        return new WalPosition(
                Fields.timeline("timeline of a WAL position", message.getTimeline()), new Lsn(message.getLsn()));
    }

    public static io.quorate.proto.v1.Lease toProto(Lease lease) {
        io.quorate.proto.v1.Lease.Builder message = io.quorate.proto.v1.Lease.newBuilder()
                .setHolder(lease.holder().name())
                .setEpoch(lease.epoch().number())
                .setDurationMs(lease.duration().toMillis())
                .setRenewals(lease.renewals())
                .setReason(lease.reason())
                .setPossibleLossBytes(lease.possibleLossBytes())
                .setIsDoubted(lease.isSuspected());
        ReasonCodec.toProto(lease.fields()).ifPresent(message::setReasonFields);
        lease.position().ifPresent(position -> message.setPosition(toProto(position)));
        lease.predecessor().ifPresent(predecessor -> message.setPredecessor(toProto(predecessor)));
        lease.incarnation().ifPresent(incarnation -> message.setIncarnation(incarnation.id()));
        lease.completeness().ifPresent(completeness -> message.setCompleteness(toProto(completeness)));
        return message.build();
    }

    public static Lease fromProto(io.quorate.proto.v1.Lease message) throws CodecException {
        return new Lease(
                Fields.node("lease holder", message.getHolder()),
                Fields.epoch("lease epoch", message.getEpoch()),
                Fields.duration("lease duration", message.getDurationMs()),
                Fields.count("renewal count of the lease", message.getRenewals()),
                message.getReason(),
                Fields.optional(message.hasPosition(), message.getPosition(), ModelCodec::fromProto),
                Fields.count("possible WAL loss of the lease", message.getPossibleLossBytes()),
                Fields.optional(message.hasPredecessor(), message.getPredecessor(), ModelCodec::fromProto),
                message.getIncarnation().isEmpty()
                        ? Optional.empty()
                        : Optional.of(Fields.incarnation("incarnation of the lease holder", message.getIncarnation())),
                Fields.optional(message.hasCompleteness(), message.getCompleteness(), ModelCodec::fromProto),
                message.getIsDoubted(),
                StoredSentences.ofGrant(
                        ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()),
                        message.getReason()));
    }

    static io.quorate.proto.v1.Completeness toProto(Completeness completeness) {
        return io.quorate.proto.v1.Completeness.newBuilder()
                .setIncarnation(completeness.incarnation().id())
                .setPosition(toProto(completeness.position()))
                .build();
    }

    static Completeness fromProto(io.quorate.proto.v1.Completeness message) throws CodecException {
        return new Completeness(
                Fields.incarnation("incarnation of the lease holder at its election", message.getIncarnation()),
                Fields.required(
                        "WAL position of the lease holder at its election",
                        message.hasPosition(),
                        message.getPosition(),
                        ModelCodec::fromProto));
    }

    public static io.quorate.proto.v1.Promotion toProto(Promotion promotion) {
        var message = io.quorate.proto.v1.Promotion.newBuilder()
                .setEpoch(promotion.epoch().number())
                .setNumber(promotion.number())
                .setHolder(promotion.holder().name())
                .setTimeline(Fields.timeline(promotion.timeline()))
                .setParentTimeline(Fields.timeline(promotion.parentTimeline()))
                .setForkLsn(promotion.forkLsn().value())
                .setReason(promotion.reason())
                .setLostBytes(promotion.lostBytes())
                .setId(promotion.id())
                .setForeign(promotion.isForeign());
        ReasonCodec.toProto(promotion.fields()).ifPresent(message::setReasonFields);
        return message.build();
    }

    public static Promotion fromProto(io.quorate.proto.v1.Promotion message) throws CodecException {
        return new Promotion(
                Fields.epoch("epoch of the promotion", message.getEpoch()),
                (int) Fields.atLeast(1, "promotion number", message.getNumber()),
                Fields.node("lease holder of the promotion", message.getHolder()),
                Fields.timeline("timeline of the promotion", message.getTimeline()),
                Fields.timeline("parent timeline of the promotion", message.getParentTimeline()),
                new Lsn(message.getForkLsn()),
                message.getReason(),
                Fields.count("WAL bytes lost in the promotion", message.getLostBytes()),
                message.getId(),
                message.getForeign(),
                StoredSentences.ofGrant(
                        ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()),
                        message.getReason()));
    }

    public static io.quorate.proto.v1.ReservedTimeline toProto(ReservedTimeline reserved) {
        return io.quorate.proto.v1.ReservedTimeline.newBuilder()
                .setEpoch(reserved.epoch().number())
                .setTimeline(Fields.timeline(reserved.timeline()))
                .build();
    }

    public static ReservedTimeline fromProto(io.quorate.proto.v1.ReservedTimeline message) throws CodecException {
        return new ReservedTimeline(
                Fields.epoch("epoch of the last reserved timeline", message.getEpoch()),
                Fields.timeline("last reserved timeline", message.getTimeline()));
    }

    public static io.quorate.proto.v1.ClusterSettings toProto(ClusterSettings settings) {
        return io.quorate.proto.v1.ClusterSettings.newBuilder()
                .setLeaseDurationMs(settings.leaseDuration().toMillis())
                .setLeaseMarginMs(settings.leaseMargin().toMillis())
                .setRenewalIntervalMs(settings.renewalInterval().toMillis())
                .setDurability(toProto(settings.durability()))
                .setAcknowledgements(settings.acknowledgements())
                .setMaxLagOnFailoverBytes(settings.maxLagOnFailoverBytes())
                .setDegradedSwitchover(settings.degradedSwitchover())
                .setEagerFailover(settings.eagerFailover())
                .setSynchronousSite(
                        switch (settings.sites().synchronousSite()) {
                            case PREFER_REMOTE -> SynchronousSite.SYNCHRONOUS_SITE_PREFER_REMOTE;
                            case REQUIRE_REMOTE -> SynchronousSite.SYNCHRONOUS_SITE_REQUIRE_REMOTE;
                            case ANY -> SynchronousSite.SYNCHRONOUS_SITE_ANY;
                        })
                .setPreferredSite(settings.sites().preferredSite())
                .setFailbackAfterMs(settings.sites().failbackAfter().toMillis())
                .build();
    }

    public static ClusterSettings fromProto(io.quorate.proto.v1.ClusterSettings message) throws CodecException {
        var duration = Fields.duration("lease", message.getLeaseDurationMs());
        var margin = Fields.duration("lease_margin", message.getLeaseMarginMs());
        var interval = Fields.duration("renewal_interval", message.getRenewalIntervalMs());
        Durability durability = fromProto(message.getDurability());
        var failbackAfter = Duration.ofMillis(Fields.count("failback_after", message.getFailbackAfterMs()));
        var synchronousSite = switch (message.getSynchronousSite()) {
            case SYNCHRONOUS_SITE_PREFER_REMOTE -> SitePolicy.SynchronousSite.PREFER_REMOTE;
            case SYNCHRONOUS_SITE_REQUIRE_REMOTE -> SitePolicy.SynchronousSite.REQUIRE_REMOTE;
            case SYNCHRONOUS_SITE_ANY -> SitePolicy.SynchronousSite.ANY;
            case UNRECOGNIZED -> throw Fields.unknownValue("synchronous_site", message.getSynchronousSite());
        };
        return Fields.checked(
                "cluster settings",
                () -> new ClusterSettings(
                        duration,
                        margin,
                        interval,
                        durability,
                        message.getAcknowledgements(),
                        message.getMaxLagOnFailoverBytes(),
                        message.getEagerFailover(),
                        new SitePolicy(synchronousSite, message.getPreferredSite(), failbackAfter),
                        message.getDegradedSwitchover()));
    }

    public static io.quorate.proto.v1.Durability toProto(Durability durability) {
        return switch (durability) {
            case ASYNC -> io.quorate.proto.v1.Durability.DURABILITY_ASYNC;
            case QUORUM -> io.quorate.proto.v1.Durability.DURABILITY_QUORUM;
            case STRICT -> io.quorate.proto.v1.Durability.DURABILITY_STRICT;
        };
    }

    public static Durability fromProto(io.quorate.proto.v1.Durability durability) throws CodecException {
        return switch (durability) {
            case DURABILITY_ASYNC -> Durability.ASYNC;
            case DURABILITY_QUORUM -> Durability.QUORUM;
            case DURABILITY_STRICT -> Durability.STRICT;
            case DURABILITY_UNSPECIFIED, UNRECOGNIZED -> throw Fields.unknownValue("durability", durability);
        };
    }

    public static io.quorate.proto.v1.PauseState toProto(PauseState pause) {
        io.quorate.proto.v1.PauseState.Kind kind = switch (pause.kind()) {
            case RUNNING -> io.quorate.proto.v1.PauseState.Kind.KIND_RUNNING;
            case PAUSED -> io.quorate.proto.v1.PauseState.Kind.KIND_PAUSED;
            case RESUMING -> io.quorate.proto.v1.PauseState.Kind.KIND_RESUMING;
        };
        return io.quorate.proto.v1.PauseState.newBuilder()
                .setKind(kind)
                .setResumeNumber(pause.resumeNumber())
                .setRequestedBy(pause.requestedBy())
                .setStopped(pause.isStopped())
                .build();
    }

    public static PauseState fromProto(io.quorate.proto.v1.PauseState message) throws CodecException {
        PauseState.Kind kind = switch (message.getKind()) {
            case KIND_RUNNING -> PauseState.Kind.RUNNING;
            case KIND_PAUSED -> PauseState.Kind.PAUSED;
            case KIND_RESUMING -> PauseState.Kind.RESUMING;
            case KIND_UNSPECIFIED, UNRECOGNIZED -> throw Fields.unknownValue("pause", message.getKind());
        };
        return new PauseState(
                kind,
                Fields.count("resume number", message.getResumeNumber()),
                message.getRequestedBy(),
                message.getStopped());
    }

    public static io.quorate.proto.v1.Switchover toProto(Switchover switchover) {
        var message = io.quorate.proto.v1.Switchover.newBuilder()
                .setId(switchover.id())
                .setKind(toProto(switchover.kind()))
                .setFrom(switchover.from().map(NodeId::name).orElse(""))
                .setTo(switchover.to().name())
                .setRequestedBy(switchover.requestedBy());
        ReasonCodec.toProto(switchover.fields()).ifPresent(message::setReasonFields);
        return message.build();
    }

    public static Switchover fromProto(io.quorate.proto.v1.Switchover message) throws CodecException {
        return new Switchover(
                Fields.atLeast(1, "switchover ID", message.getId()),
                fromProto(message.getKind()),
                Fields.optionalNode("switchover source", message.getFrom()),
                Fields.node("switchover target", message.getTo()),
                message.getRequestedBy(),
                StoredSentences.ofSwitchover(
                        ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()),
                        message.getRequestedBy()));
    }

    public static SwitchoverKind toProto(Switchover.Kind kind) {
        return switch (kind) {
            case SWITCHOVER -> SwitchoverKind.SWITCHOVER_KIND_SWITCHOVER;
            case FAILOVER -> SwitchoverKind.SWITCHOVER_KIND_FAILOVER;
        };
    }

    public static Switchover.Kind fromProto(SwitchoverKind kind) throws CodecException {
        return switch (kind) {
            case SWITCHOVER_KIND_SWITCHOVER -> Switchover.Kind.SWITCHOVER;
            case SWITCHOVER_KIND_FAILOVER -> Switchover.Kind.FAILOVER;
            case SWITCHOVER_KIND_UNSPECIFIED, UNRECOGNIZED -> throw Fields.unknownValue("switchover kind", kind);
        };
    }

    public static io.quorate.proto.v1.FinishedSwitchover toProto(FinishedSwitchover finished) {
        return io.quorate.proto.v1.FinishedSwitchover.newBuilder()
                .setSwitchover(toProto(finished.switchover()))
                .setSucceeded(finished.succeeded())
                .setDetail(finished.detail())
                .build();
    }

    public static FinishedSwitchover fromProto(io.quorate.proto.v1.FinishedSwitchover message) throws CodecException {
        return new FinishedSwitchover(
                Fields.required(
                        "finished switchover", message.hasSwitchover(), message.getSwitchover(), ModelCodec::fromProto),
                message.getSucceeded(),
                message.getDetail());
    }

    public static io.quorate.proto.v1.Vacancy toProto(Vacancy vacancy) {
        io.quorate.proto.v1.Vacancy.Builder message = io.quorate.proto.v1.Vacancy.newBuilder()
                .setEpoch(vacancy.epoch().number())
                .setLastHolder(vacancy.lastHolder().name())
                .setReleased(vacancy.released())
                .setPositionIsFinal(vacancy.positionIsFinal())
                .setReason(vacancy.reason())
                .setSuccessor(vacancy.successor().map(NodeId::name).orElse(""));
        ReasonCodec.toProto(vacancy.fields()).ifPresent(message::setReasonFields);
        vacancy.position().ifPresent(position -> message.setPosition(toProto(position)));
        vacancy.completeness().ifPresent(completeness -> message.setCompleteness(toProto(completeness)));
        return message.build();
    }

    public static Vacancy fromProto(io.quorate.proto.v1.Vacancy message) throws CodecException {
        if (message.getPositionIsFinal() && !message.hasPosition()) {
            throw new CodecException(
                    "the final WAL position of the previous lease is missing, although the position is marked as final");
        }
        return new Vacancy(
                Fields.epoch("epoch of the previous lease", message.getEpoch()),
                Fields.node("holder of the previous lease", message.getLastHolder()),
                message.getReleased(),
                Fields.optional(message.hasPosition(), message.getPosition(), ModelCodec::fromProto),
                message.getPositionIsFinal(),
                message.getReason(),
                Fields.optionalNode("successor of the previous lease", message.getSuccessor()),
                Fields.optional(message.hasCompleteness(), message.getCompleteness(), ModelCodec::fromProto),
                StoredSentences.ofVacancy(
                        ReasonCodec.fromProto(message.hasReasonFields(), message.getReasonFields()),
                        message.getReason()));
    }
}
