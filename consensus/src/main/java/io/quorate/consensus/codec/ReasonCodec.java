package io.quorate.consensus.codec;

import io.quorate.common.PromotionCause;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import java.util.Optional;
import java.util.Set;

/** Converts {@link ReasonFields} to and from protobuf. */
final class ReasonCodec {
    private static final String FLAG_PREFIX = "FLAG_";

    private ReasonCodec() {}

    /** Returns empty for fields that were parsed from a sentence, so that earlier formats keep their bytes. */
    static Optional<io.quorate.proto.v1.ReasonFields> toProto(ReasonFields fields) {
        if (!fields.isStored()) {
            return Optional.empty();
        }
        var message = io.quorate.proto.v1.ReasonFields.newBuilder()
                .setCause(fields.cause().code())
                .setReliedOn(fields.reliedOn().map(NodeId::name).orElse(""));
        fields.flags()
                .forEach(flag ->
                        message.addFlags(io.quorate.proto.v1.ReasonFields.Flag.valueOf(FLAG_PREFIX + flag.name())));
        fields.expectsAllWalOf().forEach(node -> message.addExpectsAllWalOf(node.name()));
        return Optional.of(message.build());
    }

    static Optional<ReasonFields> fromProto(boolean isPresent, io.quorate.proto.v1.ReasonFields stored)
            throws CodecException {
        return Fields.optional(
                isPresent,
                stored,
                message -> new ReasonFields(
                        PromotionCause.fromCode(message.getCause()),
                        Set.copyOf(Fields.list(
                                message.getFlagsList(),
                                flag -> Fields.checked(
                                        "flag of a reason",
                                        () -> Flag.valueOf(flag.name().replace(FLAG_PREFIX, ""))))),
                        Fields.optionalNode("node that an election relied on", message.getReliedOn()),
                        Fields.list(message.getExpectsAllWalOfList(), node -> Fields.node("standby of a reason", node)),
                        true));
    }
}
