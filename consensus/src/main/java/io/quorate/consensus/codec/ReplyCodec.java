package io.quorate.consensus.codec;

import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.proto.v1.CommandReply;

/**
 * Encodes and decodes the result of a committed command, which the Raft log returns to the proposer and agents forward
 * to each other. The other two outcomes of a proposal (not submitted, and unknown) have no reply. This class is
 * stateless.
 */
public final class ReplyCodec {
    private ReplyCodec() {}

    public static CommandReply toProto(ProposalOutcome.Applied outcome) {
        return CommandReply.newBuilder().setLogIndex(outcome.index()).build();
    }

    public static CommandReply toProto(ProposalOutcome.Rejected outcome) {
        return CommandReply.newBuilder()
                .setLogIndex(outcome.index())
                .setRejection(io.quorate.proto.v1.Rejection.newBuilder()
                        .setCode(outcome.rejection().code().name())
                        .setDetail(outcome.rejection().detail()))
                .build();
    }

    /**
     * Converts a reply to the outcome of the proposal.
     *
     * @return {@link ProposalOutcome.Applied} or {@link ProposalOutcome.Rejected}
     * @throws CodecException if the log index is missing or the rejection code is unknown
     */
    public static ProposalOutcome fromProto(CommandReply message) throws CodecException {
        // An empty reply must never be interpreted as "applied".
        long index = Fields.atLeast(1, "Raft log index of the reply", message.getLogIndex());
        if (!message.hasRejection()) {
            return new ProposalOutcome.Applied(index);
        }
        String name = message.getRejection().getCode();
        Rejection.Code code = Fields.checked("rejection code", () -> Rejection.Code.valueOf(name));
        return new ProposalOutcome.Rejected(
                index, new Rejection(code, message.getRejection().getDetail()));
    }

    public static byte[] encode(ProposalOutcome.Applied outcome) {
        return toProto(outcome).toByteArray();
    }

    public static byte[] encode(ProposalOutcome.Rejected outcome) {
        return toProto(outcome).toByteArray();
    }

    /** Decodes a reply from bytes. The result and the errors are those of {@link #fromProto}. */
    public static ProposalOutcome decode(byte[] bytes) throws CodecException {
        CommandReply message = Fields.parse("reply", CommandReply.parser(), bytes);
        UnknownContent.reject(message);
        return fromProto(message);
    }
}
