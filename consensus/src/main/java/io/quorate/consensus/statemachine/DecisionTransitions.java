package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.RecordDecisions;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;

/** Applies the command that appends decisions to the event log. */
final class DecisionTransitions {
    private DecisionTransitions() {}

    /**
     * Appends the decisions to the event log, and drops the oldest ones if the log is full. The command is rejected if
     * another decision was recorded after the one that it names (RECORDED_MEANWHILE), so a command with an unknown
     * outcome can safely be resent.
     */
    static Transition record(ClusterState state, RecordDecisions command) {
        long last = state.decisions().count();
        if (command.after() != last) {
            return Transition.rejected(
                    state, Code.RECORDED_MEANWHILE, "the last event has number " + last + ", not " + command.after());
        }
        return Transition.applied(state.change()
                .decisions(state.decisions().with(command.decisions()))
                .build());
    }
}
