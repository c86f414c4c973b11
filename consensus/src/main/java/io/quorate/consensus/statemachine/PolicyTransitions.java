package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.PolicyVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies the commands that change the policy. A change takes two steps, because an election must follow the durability
 * under which the last writes were acknowledged, whatever an operator has requested since.
 */
final class PolicyTransitions {
    private PolicyTransitions() {}

    /**
     * Makes the version the desired policy. Its number must be the next one (POLICY_CHANGED), and it must not combine eager
     * failover with durability async (QUORUM_NOT_SAFE). The cluster must not be paused (PAUSED), and the primary must not
     * be about to change (SWITCHOVER_PENDING, LEASE_IS_DOUBTED). Neither a lease holder nor an established epoch is
     * required, so that an operator can unblock a cluster with durability strict.
     */
    static Transition change(ClusterState state, PolicyVersion version) {
        Optional<Rejection> refusal = isDesired(state, version.number() - 1)
                .or(() -> isConsistent(version.settings()))
                .or(() -> CommandPreconditions.isRunning(state))
                .or(() -> CommandPreconditions.keepsPrimary(state));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        List<PolicyVersion> versions = new ArrayList<>(state.policyVersions());
        versions.add(version);
        PolicyVersion active = state.policies().outgoing().orElse(state.desiredPolicy());
        return CommandPreconditions.ifLayoutWorks(
                state,
                state.change()
                        .settings(version.settings())
                        .policies(new PolicyLog(
                                versions, Optional.of(active), state.policies().asyncSwitches()))
                        .build());
    }

    /**
     * Makes the desired policy the active one. The node must hold the lease in this epoch, which must be established
     * (NOT_ESTABLISHED). The command must name the desired policy (POLICY_CHANGED) and the latest synchronous replication
     * record (RECORDED_MEANWHILE). Repeating the command changes nothing.
     */
    static Transition activate(ClusterState state, ActivatePolicy command) {
        Optional<Rejection> refusal = CommandPreconditions.holdsLease(state, command.holder(), command.epoch())
                .or(() -> SyncTransitions.isEstablished(state, command.epoch()))
                .or(() -> isDesired(state, command.number()))
                .or(() -> SyncTransitions.isLatest(state, command.revision()));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        List<Epoch> switches = new ArrayList<>(state.policies().asyncSwitches());
        // Two switches within one epoch cancel each other.
        if (state.settings().isAsync() != state.activeSettings().isAsync() && !switches.remove(command.epoch())) {
            switches.add(command.epoch());
        }
        return Transition.applied(state.change()
                .policies(new PolicyLog(state.policies().versions(), Optional.empty(), switches))
                .build());
    }

    /** Checks that the desired policy has the given version (POLICY_CHANGED). */
    static Optional<Rejection> isDesired(ClusterState state, long number) {
        return number == state.policies().number()
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.POLICY_CHANGED,
                        "the desired policy has version " + state.policies().number() + ", not " + number);
    }

    private static Optional<Rejection> isConsistent(ClusterSettings settings) {
        return settings.eagerFailover() && settings.isAsync()
                ? CommandPreconditions.refuse(
                        Code.QUORUM_NOT_SAFE, "eager failover cannot be combined with durability async")
                : Optional.empty();
    }
}
