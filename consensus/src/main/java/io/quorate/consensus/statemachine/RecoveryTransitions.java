package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import java.util.List;

/** Applies the first command of a Raft group that the surviving nodes formed in a quorum recovery. */
final class RecoveryTransitions {
    private RecoveryTransitions() {}

    /**
     * Replaces the empty state with the recovered state. The cluster must not exist yet (ALREADY_FOUNDED, even for an
     * identical command), and the recovered state must be valid (RECOVERY_NOT_VALID).
     */
    static Transition recover(ClusterState state, RecoverCluster command) {
        if (state.isBootstrapped()) {
            return Transition.rejected(
                    state,
                    Code.ALREADY_FOUNDED,
                    "the cluster has already been created with the name \"" + state.cluster() + "\"");
        }
        List<String> wrong = QuorumRecovery.violations(command.state());
        return wrong.isEmpty()
                ? Transition.applied(command.state())
                : Transition.rejected(state, Code.RECOVERY_NOT_VALID, String.join("; ", wrong));
    }
}
