package io.quorate.consensus.statemachine;

import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.PauseState.Kind;
import java.util.Optional;

/** Applies the commands that pause and resume automatic actions. */
final class PauseTransitions {
    private PauseTransitions() {}

    /**
     * Pauses the cluster, even while it is still resuming. The cluster must not be paused already (PAUSED), unless the command turns that pause into a stop. No
     * switchover may be pending (SWITCHOVER_PENDING). The lease holder must not be suspected (LEASE_IS_DOUBTED),
     * because no renewal would clear the suspicion during a pause. The lease must not be shorter than the desired duration
     * (POLICY_CHANGED), because the renewal that ends the pause subtracts the desired margin from it.
     */
    static Transition pause(ClusterState state, PauseCluster command) {
        boolean beginsStop = command.isStop() && !state.pause().isStopped();
        if (state.pause().kind() == Kind.PAUSED && !beginsStop) {
            return Transition.rejected(
                    state,
                    Code.PAUSED,
                    "the cluster is already paused by " + state.pause().requestedBy());
        }
        Optional<Rejection> refusal = CommandPreconditions.keepsPrimary(state);
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        boolean isLeaseTooShort = state.lease()
                .filter(lease -> lease.duration().compareTo(state.settings().leaseDuration()) < 0)
                .isPresent();
        if (isLeaseTooShort) {
            return Transition.rejected(state, Code.POLICY_CHANGED, LegacyText.DURATION_NOT_RENEWED);
        }
        PauseState paused =
                new PauseState(Kind.PAUSED, state.pause().resumeNumber(), command.requestedBy(), command.isStop());
        return Transition.applied(state.change().pause(paused).build());
    }

    /**
     * Resumes a paused cluster (NOT_PAUSED otherwise, including while it is already resuming). The cluster gets the
     * next resume number and stays in the resuming state until the holder renews the lease with that number. If no node
     * holds a paused lease, the cluster is running immediately. A resume also ends a stop.
     */
    static Transition resume(ClusterState state, ResumeCluster command) {
        if (state.pause().kind() != Kind.PAUSED) {
            return Transition.rejected(state, Code.NOT_PAUSED, "the cluster is not paused");
        }
        PauseState resuming = new PauseState(Kind.RESUMING, state.pause().resumeNumber() + 1, command.requestedBy());
        PauseState next = state.lease().isPresent() && state.isLeasePaused() ? resuming : running(resuming);
        return Transition.applied(state.change().pause(next).build());
    }

    static PauseState running(PauseState resuming) {
        return new PauseState(Kind.RUNNING, resuming.resumeNumber(), "");
    }
}
