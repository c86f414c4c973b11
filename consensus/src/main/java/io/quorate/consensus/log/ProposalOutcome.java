package io.quorate.consensus.log;

import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/** The outcome of proposing a command to the Raft log. */
public sealed interface ProposalOutcome {

    <R> R accept(Handler<R> handler);

    /** Returns true only if the command is known to have been applied. */
    default boolean isApplied() {
        return this instanceof Applied;
    }

    /** The command was committed by a majority and applied successfully at this Raft log index. */
    record Applied(long index) implements ProposalOutcome {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.applied(this);
        }
    }

    /** The command was committed by a majority, but the state machine rejected it because a precondition failed. */
    record Rejected(long index, Rejection rejection) implements ProposalOutcome {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.rejected(this);
        }
    }

    /** The command was not submitted, because this node is not the Raft leader or is transferring leadership. */
    record NotLeader(Optional<NodeId> leader) implements ProposalOutcome {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.notLeader(this);
        }
    }

    /** The command was submitted, but its outcome is unknown. It may have been applied, or may be applied later. */
    record Unknown(String reason) implements ProposalOutcome {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.unknown(this);
        }
    }

    /** A visitor with one method for each outcome. */
    interface Handler<R> {
        R applied(Applied outcome);

        R rejected(Rejected outcome);

        R notLeader(NotLeader outcome);

        R unknown(Unknown outcome);
    }
}
