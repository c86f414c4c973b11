package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.codec.ReplyCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.statemachine.ClusterStateMachine;

/**
 * Holds this node's copy of the cluster state. One thread applies commands, and any thread may read the state.
 *
 * <p>The result of a command depends only on the state and the bytes of the log entry, so it is the same on every
 * replica.
 */
final class Replica {
    private static final byte[] NO_REPLY = {};

    private final LogEvents events;
    private volatile AppliedState applied = new AppliedState(0, ClusterState.EMPTY);
    private volatile boolean isValid = true;

    Replica(LogEvents events) {
        this.events = events;
    }

    AppliedState applied() {
        return applied;
    }

    void restore(AppliedState snapshot) {
        applied = snapshot;
        events.changed();
    }

    /**
     * Returns false after an invariant was violated. From then on no commands are applied, and the state must not be
     * written to a snapshot.
     */
    boolean isValid() {
        return isValid;
    }

    /**
     * Applies a committed command. This method never throws because of the command's content, since an exception would
     * stop every Ratis server that reads the entry.
     *
     * @return the reply for the proposer; empty if this replica has stopped applying commands
     */
    byte[] apply(long index, byte[] command) {
        if (!isValid) {
            return NO_REPLY;
        }
        Transition transition = transition(applied.state(), command);
        if (transition.breaksInvariant()) {
            isValid = false;
            events.died("invariant violated: "
                    + transition.rejection().orElseThrow().detail() + " (Raft log entry " + index + ")");
        } else {
            applied = new AppliedState(index, transition.state());
            events.changed();
        }
        return reply(index, transition);
    }

    private static Transition transition(ClusterState state, byte[] bytes) {
        ClusterCommand command;
        try {
            command = CommandCodec.decode(bytes);
        } catch (CodecException e) {
            return Transition.rejected(state, Rejection.Code.NOT_UNDERSTOOD, String.valueOf(e.getMessage()));
        }
        return ClusterStateMachine.apply(state, command);
    }

    private static byte[] reply(long index, Transition transition) {
        return transition
                .rejection()
                .map(rejection -> ReplyCodec.encode(new ProposalOutcome.Rejected(index, rejection)))
                .orElseGet(() -> ReplyCodec.encode(new ProposalOutcome.Applied(index)));
    }
}
