package io.quorate.consensus.codec;

import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.NodeId;

/** Converts the records of acknowledged commits to and from protobuf. */
public final class AcknowledgementCodec {
    private AcknowledgementCodec() {}

    static io.quorate.proto.v1.Acknowledgements toProto(Acknowledgements known) {
        var message = io.quorate.proto.v1.Acknowledgements.newBuilder()
                .addAllKeptBy(known.keptBy().stream().map(NodeId::name).toList());
        known.position().ifPresent(position -> message.setPosition(ModelCodec.toProto(position)));
        known.abandoned().forEach(timeline -> message.addAbandonedTimelines(Fields.timeline(timeline)));
        known.incomplete().forEach(timeline -> message.addIncompleteTimelines(Fields.timeline(timeline)));
        return message.build();
    }

    static Acknowledgements fromProto(io.quorate.proto.v1.Acknowledgements message) throws CodecException {
        return new Acknowledgements(
                Fields.optional(message.hasPosition(), message.getPosition(), ModelCodec::fromProto),
                Fields.list(message.getAbandonedTimelinesList(), each -> Fields.timeline("abandoned timeline", each)),
                Fields.list(message.getIncompleteTimelinesList(), each -> Fields.timeline("incomplete timeline", each)),
                Fields.list(message.getKeptByList(), each -> Fields.node("node that keeps WAL", each)));
    }

    static io.quorate.proto.v1.RecordKeptWal toProto(RecordKeptWal command) {
        var message = io.quorate.proto.v1.RecordKeptWal.newBuilder()
                .setNode(command.node().name())
                .setKept(command.isKept())
                .setIncompleteTimeline(
                        command.incomplete().map(Fields::timeline).orElse(0));
        command.position().ifPresent(position -> message.setPosition(ModelCodec.toProto(position)));
        return message.build();
    }

    static RecordKeptWal fromProto(io.quorate.proto.v1.RecordKeptWal message) throws CodecException {
        int timeline = message.getIncompleteTimeline();
        return new RecordKeptWal(
                Fields.node("node that keeps WAL", message.getNode()),
                message.getKept(),
                Fields.optional(timeline != 0, timeline, number -> Fields.timeline("incomplete timeline", number)),
                Fields.optional(message.hasPosition(), message.getPosition(), ModelCodec::fromProto));
    }

    public static io.quorate.proto.v1.AcknowledgedWal toProto(AcknowledgedWal wal) {
        return io.quorate.proto.v1.AcknowledgedWal.newBuilder()
                .setPosition(ModelCodec.toProto(wal.position()))
                .setEpoch(wal.epoch().number())
                .setPolicy(wal.policy())
                .setPromotionId(wal.promotionId())
                .build();
    }

    public static AcknowledgedWal fromProto(io.quorate.proto.v1.AcknowledgedWal message) throws CodecException {
        return new AcknowledgedWal(
                ModelCodec.fromProto(message.getPosition()),
                Fields.epoch("epoch of the acknowledged position", message.getEpoch()),
                message.getPromotionId(),
                message.getPolicy());
    }
}
