package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.SettingsVersion;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies the command that changes the cluster-wide PostgreSQL configuration. The proposer checks beforehand that
 * PostgreSQL accepts the configuration.
 */
final class SettingsTransitions {
    private SettingsTransitions() {}

    /**
     * Makes the given settings version the current one, and drops the oldest version if the list is full. The version
     * number must be the next one (RECORDED_MEANWHILE).
     */
    static Transition change(ClusterState state, ChangeSettings command) {
        long last = state.postgresSettings().number();
        if (command.version().number() != last + 1) {
            return Transition.rejected(
                    state,
                    Code.RECORDED_MEANWHILE,
                    "the current settings version is " + last + ", not "
                            + (command.version().number() - 1));
        }
        List<SettingsVersion> versions = new ArrayList<>(state.settingsVersions());
        versions.add(command.version());
        return Transition.applied(state.change().settingsVersions(versions).build());
    }
}
