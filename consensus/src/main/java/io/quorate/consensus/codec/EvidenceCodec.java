package io.quorate.consensus.codec;

import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import java.util.List;
import java.util.Optional;

/** Converts the evidence that justifies a lease grant to and from protobuf. */
public final class EvidenceCodec {
    private static final Writer WRITER = new Writer();

    private EvidenceCodec() {}

    static io.quorate.proto.v1.Evidence toProto(Evidence evidence) {
        return evidence.accept(WRITER);
    }

    static Evidence fromProto(io.quorate.proto.v1.Evidence message) throws CodecException {
        return switch (message.getKindCase()) {
            case FIRST_PRIMARY -> new Evidence.FirstPrimary();
            case PROMISES ->
                new Evidence.Promises(Fields.list(message.getPromises().getPromisesList(), EvidenceCodec::fromProto));
            case OPERATOR_CHOICE ->
                new Evidence.OperatorChoice(
                        Fields.count(
                                "switchover ID of the manual failover",
                                message.getOperatorChoice().getSwitchoverId()),
                        Fields.list(message.getOperatorChoice().getPromisesList(), EvidenceCodec::fromProto));
            case KIND_NOT_SET ->
                throw new CodecException(
                        "evidence type of the lease grant is missing or not supported by this version");
        };
    }

    static Promise fromProto(io.quorate.proto.v1.Promise message) throws CodecException {
        return new Promise(
                Fields.node("node of the election promise", message.getNode()),
                Fields.required(
                        "WAL position of the election promise",
                        message.hasPosition(),
                        message.getPosition(),
                        ModelCodec::fromProto),
                Fields.incarnation("incarnation of the election promise", message.getIncarnation()),
                Fields.epoch("epoch of the election promise", message.getEpoch()),
                message.hasRenewals()
                        ? Optional.of(Fields.count("renewal count of the election promise", message.getRenewals()))
                        : Optional.empty());
    }

    static List<io.quorate.proto.v1.Promise> toProto(List<Promise> promises) {
        return promises.stream().map(EvidenceCodec::toProto).toList();
    }

    private static io.quorate.proto.v1.Promise toProto(Promise promise) {
        io.quorate.proto.v1.Promise.Builder message = io.quorate.proto.v1.Promise.newBuilder()
                .setNode(promise.node().name())
                .setPosition(ModelCodec.toProto(promise.position()))
                .setIncarnation(promise.incarnation().id())
                .setEpoch(promise.epoch().number());
        promise.renewals().ifPresent(message::setRenewals);
        return message.build();
    }

    private static final class Writer implements Evidence.Handler<io.quorate.proto.v1.Evidence> {
        @Override
        public io.quorate.proto.v1.Evidence firstPrimary(Evidence.FirstPrimary evidence) {
            return io.quorate.proto.v1.Evidence.newBuilder()
                    .setFirstPrimary(io.quorate.proto.v1.Evidence.FirstPrimary.getDefaultInstance())
                    .build();
        }

        @Override
        public io.quorate.proto.v1.Evidence promises(Evidence.Promises evidence) {
            return io.quorate.proto.v1.Evidence.newBuilder()
                    .setPromises(io.quorate.proto.v1.Evidence.Promises.newBuilder()
                            .addAllPromises(toProto(evidence.promises())))
                    .build();
        }

        @Override
        public io.quorate.proto.v1.Evidence operatorChoice(Evidence.OperatorChoice evidence) {
            return io.quorate.proto.v1.Evidence.newBuilder()
                    .setOperatorChoice(io.quorate.proto.v1.Evidence.OperatorChoice.newBuilder()
                            .setSwitchoverId(evidence.switchoverId())
                            .addAllPromises(toProto(evidence.promises())))
                    .build();
        }
    }
}
