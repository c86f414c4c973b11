package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.StateBuilder;
import java.util.List;
import java.util.function.UnaryOperator;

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
        boolean getsDefault = command.isNewCluster()
                && state.formatVersion() < ClusterCommand.DEGRADED_FORMAT
                && command.version() >= ClusterCommand.DEGRADED_FORMAT;
        StateBuilder next = getsDefault ? withDegradedSwitchover(state) : state.change();
        return Transition.applied(next.formatVersion(command.version())
                .acknowledgements(
                        command.version() < Acknowledgements.FORMAT
                                ? state.acknowledgements()
                                : AcknowledgementTransitions.migrated(state))
                .build());
    }

    /** Enables the setting in every version of the policy, as if the cluster had been created with it. */
    private static StateBuilder withDegradedSwitchover(ClusterState state) {
        UnaryOperator<PolicyVersion> enable = version -> new PolicyVersion(
                version.number(),
                version.settings().withDegradedSwitchover(true),
                version.requestedBy(),
                version.changedAtMs());
        PolicyLog log = state.policies();
        return state.change()
                .settings(state.settings().withDegradedSwitchover(true))
                .policies(new PolicyLog(
                        log.versions().stream().map(enable).toList(),
                        log.outgoing().map(enable),
                        log.asyncSwitches()));
    }
}
