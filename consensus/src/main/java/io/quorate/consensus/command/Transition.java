package io.quorate.consensus.command;

import io.quorate.consensus.model.ClusterState;
import java.util.List;
import java.util.Optional;

/**
 * The result of applying a command: either the next state, or the unchanged state with the reason for the rejection.
 *
 * <p>Code that applies commands must check {@link #breaksInvariant} first. If it returns true, the Raft log of this
 * node has failed, and the agent fences PostgreSQL and exits.
 */
public record Transition(ClusterState state, Optional<Rejection> rejection) {
    public static Transition applied(ClusterState next) {
        return new Transition(next, Optional.empty());
    }

    public static Transition rejected(ClusterState unchanged, Rejection.Code code, String detail) {
        return new Transition(unchanged, Optional.of(new Rejection(code, detail)));
    }

    /**
     * Returns the result for a command that passed its preconditions but would have violated an invariant. The state is
     * unchanged.
     */
    public static Transition broken(ClusterState unchanged, List<String> violations) {
        return rejected(unchanged, Rejection.Code.INVARIANT_BROKEN, String.join("; ", violations));
    }

    public boolean isApplied() {
        return rejection.isEmpty();
    }

    public boolean breaksInvariant() {
        return rejection
                .filter(reason -> reason.code() == Rejection.Code.INVARIANT_BROKEN)
                .isPresent();
    }
}
