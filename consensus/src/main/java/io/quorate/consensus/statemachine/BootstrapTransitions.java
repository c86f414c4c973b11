package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.command.ClusterCommand.RecordSystemIdentifier;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.StandbyCluster;
import java.util.Optional;

/**
 * Applies the bootstrap commands, which set the cluster's initial members and its system identifier. Each is set only
 * once.
 */
final class BootstrapTransitions {
    private BootstrapTransitions() {}

    /**
     * Creates the cluster with its name, members and settings. The cluster must not exist yet (ALREADY_FOUNDED, even
     * for an identical command). It needs a name and members with unique names, at least one of which runs PostgreSQL
     * (TOPOLOGY_NOT_VALID). A cluster whose members have a placement starts in the format for sites, because an earlier
     * agent cannot read the configuration file that names one. The same applies to a source.
     */
    static Transition bootstrap(ClusterState state, FoundCluster command) {
        if (state.isBootstrapped()) {
            return Transition.rejected(
                    state,
                    Code.ALREADY_FOUNDED,
                    "the cluster has already been created with the name \"" + state.cluster() + "\"");
        }
        if (command.cluster().isBlank()) {
            return Transition.rejected(state, Code.TOPOLOGY_NOT_VALID, "the cluster has no name");
        }
        long names = command.members().stream().map(Member::id).distinct().count();
        if (names < command.members().size()) {
            return Transition.rejected(
                    state, Code.TOPOLOGY_NOT_VALID, "a member name appears more than once in " + command.members());
        }
        if (command.members().stream().noneMatch(Member::isPromotable)) {
            return Transition.rejected(state, Code.TOPOLOGY_NOT_VALID, "no member runs PostgreSQL");
        }
        Optional<String> defect = Layout.of(command.members()).defect();
        if (defect.isPresent()) {
            return Transition.rejected(state, Code.TOPOLOGY_NOT_VALID, defect.get());
        }
        boolean hasPlacement = command.members().stream()
                .anyMatch(member -> !member.placement().equals(Placement.DEFAULT));
        int format = command.source()
                .map(SourceCommand::formatOf)
                .orElse(hasPlacement ? ClusterCommand.SITES_FORMAT : state.formatVersion());
        return Transition.applied(state.change()
                .cluster(command.cluster())
                .standby(command.source()
                        .map(source -> new StandbyCluster(StandbyCluster.Phase.FOLLOWING, source, Epoch.NONE)))
                .formatVersion(format)
                .members(command.members())
                // Other new clusters get this default when they switch to that format.
                .settings(
                        format >= ClusterCommand.DEGRADED_FORMAT
                                ? command.settings().withDegradedSwitchover(true)
                                : command.settings())
                .build());
    }

    /**
     * Records the cluster's system identifier. The node must hold the lease in this epoch, and no different identifier
     * may be recorded (SYSTEM_IDENTIFIER_DIFFERS). Repeating the command changes nothing.
     */
    static Transition recordSystemIdentifier(ClusterState state, RecordSystemIdentifier command) {
        Optional<Rejection> notHolder = CommandPreconditions.holdsLease(state, command.holder(), command.epoch());
        if (notHolder.isPresent()) {
            return CommandPreconditions.refused(state, notHolder.get());
        }
        if (state.systemIdentifier().isEmpty()) {
            return Transition.applied(state.change()
                    .systemIdentifier(Optional.of(command.systemIdentifier()))
                    .build());
        }
        long recorded = state.systemIdentifier().get();
        if (recorded == command.systemIdentifier()) {
            return Transition.applied(state);
        }
        return Transition.rejected(
                state,
                Code.SYSTEM_IDENTIFIER_DIFFERS,
                "the cluster's system identifier is " + Long.toUnsignedString(recorded) + ", but " + command.holder()
                        + " has " + Long.toUnsignedString(command.systemIdentifier()));
    }
}
