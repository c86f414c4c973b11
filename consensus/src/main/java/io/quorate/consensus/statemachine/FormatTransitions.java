package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import java.util.List;

/**
 * Applies the command that changes the cluster's format version. The proposer checks beforehand that every member
 * supports the version.
 */
final class FormatTransitions {
    private FormatTransitions() {}

    /**
     * Switches the cluster to the given format version, so that the commands of that version are accepted. The version
     * must not be earlier than the current one (RECORDED_MEANWHILE).
     *
     * <p>An agent that does not support the version would reject commands that the others apply, so it stops applying
     * commands altogether.
     */
    static Transition use(ClusterState state, UseFormat command) {
        if (command.version() > ClusterState.FORMAT_VERSION) {
            return Transition.broken(
                    state,
                    List.of("the cluster has switched to format version " + command.version()
                            + ", but this agent supports only 1 to " + ClusterState.FORMAT_VERSION
                            + ": upgrade the agent"));
        }
        if (command.version() < state.formatVersion()) {
            return Transition.rejected(
                    state, Code.RECORDED_MEANWHILE, "the cluster already uses format version " + state.formatVersion());
        }
        return Transition.applied(state.change()
                .formatVersion(command.version())
                .acknowledgements(
                        command.version() < Acknowledgements.FORMAT
                                ? state.acknowledgements()
                                : AcknowledgementTransitions.migrated(state))
                .build());
    }
}
