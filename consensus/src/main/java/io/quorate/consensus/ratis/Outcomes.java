package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.ReplyCodec;
import io.quorate.consensus.log.ProposalOutcome;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.jspecify.annotations.Nullable;

/**
 * Converts the Ratis reply for a submitted command to a {@link ProposalOutcome}. Only a reply written by the replica is
 * definitive. Anything else leaves the outcome unknown, including a refusal by a server that is no longer the leader,
 * because the entry may still commit. The only exception is a leader that is transferring leadership, which refuses
 * before it appends (RaftServerImpl.checkLeaderState).
 */
final class Outcomes {
    private Outcomes() {}

    static ProposalOutcome of(@Nullable RaftClientReply reply, @Nullable Throwable failure) {
        if (failure != null) {
            return unknown(failure);
        }
        if (reply == null) {
            return new ProposalOutcome.Unknown("Ratis returned no reply");
        }
        if (reply.getException() instanceof LeaderSteppingDownException) {
            return new ProposalOutcome.NotLeader(Optional.empty());
        }
        if (!reply.isSuccess()) {
            Throwable exception = reply.getException();
            return exception == null
                    ? new ProposalOutcome.Unknown("Ratis rejected the request without giving a reason")
                    : unknown(exception);
        }
        return decode(reply);
    }

    static ProposalOutcome unknown(Throwable failure) {
        Throwable cause = failure instanceof CompletionException
                ? Optional.ofNullable(failure.getCause()).orElse(failure)
                : failure;
        return new ProposalOutcome.Unknown(cause.getClass().getSimpleName() + ": " + cause.getMessage());
    }

    private static ProposalOutcome decode(RaftClientReply reply) {
        if (reply.getMessage() == null) {
            return new ProposalOutcome.Unknown("the reply from the Raft log is empty");
        }
        try {
            return ReplyCodec.decode(reply.getMessage().getContent().toByteArray());
        } catch (CodecException e) {
            return new ProposalOutcome.Unknown("could not decode the reply from the Raft log: " + e.getMessage());
        }
    }
}
