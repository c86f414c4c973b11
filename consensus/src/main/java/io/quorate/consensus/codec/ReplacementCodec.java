package io.quorate.consensus.codec;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.proto.v1.ReplaceDatabase;
import java.util.Optional;

/** Converts a database replacement (a change of the system identifier, as in a major upgrade) to and from protobuf. */
final class ReplacementCodec {
    private ReplacementCodec() {}

    static ClusterCommand fromProto(ReplaceDatabase message) throws CodecException {
        String incarnation = message.getIncarnationWithoutPrimary();
        return new ClusterCommand.ReplaceDatabase(
                Fields.required(
                        "replacement", message.hasReplacement(), message.getReplacement(), ReplacementCodec::fromProto),
                incarnation.isEmpty()
                        ? Optional.empty()
                        : Optional.of(Fields.incarnation("incarnation of the restored data", incarnation)));
    }

    static io.quorate.proto.v1.DatabaseReplacement toProto(DatabaseReplacement replacement) {
        return io.quorate.proto.v1.DatabaseReplacement.newBuilder()
                .setHolder(replacement.holder().name())
                .setEpoch(replacement.epoch().number())
                .setBefore(replacement.before())
                .setAfter(replacement.after())
                .setRelease(replacement.majorVersion())
                .setRequestedBy(replacement.requestedBy())
                .build();
    }

    static DatabaseReplacement fromProto(io.quorate.proto.v1.DatabaseReplacement message) throws CodecException {
        var holder = Fields.node("lease holder of the database replacement", message.getHolder());
        var epoch = Fields.epoch("epoch of the database replacement", message.getEpoch());
        return Fields.checked(
                "database replacement",
                () -> new DatabaseReplacement(
                        holder,
                        epoch,
                        message.getBefore(),
                        message.getAfter(),
                        message.getRelease(),
                        message.getRequestedBy()));
    }
}
