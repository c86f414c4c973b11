package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Applies the commands of eager failover, which holds an election while the lease is still held. The grant is safe
 * because of the promises, not because time has passed: once the recorded number of standbys have stopped receiving
 * WAL, the old holder has too few standbys left to confirm a commit.
 */
final class SuspicionTransitions {
    private SuspicionTransitions() {}

    /**
     * Enables eager failover. The command is rejected if a lease has already been granted (STALE_EPOCH), or if an
     * operator has changed the policy (POLICY_CHANGED). Repeating the command changes nothing.
     */
    static Transition enable(ClusterState state) {
        Optional<Rejection> changed = PolicyTransitions.isDesired(state, 0);
        if (changed.isPresent()) {
            return CommandPreconditions.refused(state, changed.get());
        }
        if (!state.settings().eagerFailover() && state.hasHadLease()) {
            return Transition.rejected(
                    state,
                    Code.STALE_EPOCH,
                    "eager failover can be enabled only before the first lease grant; the last epoch is "
                            + state.lastEpoch());
        }
        return Transition.applied(state.change()
                .settings(state.settings().withEagerFailover(true))
                .build());
    }

    /**
     * Marks the lease holder as suspected. This requires a lease (NO_LEASE) of the given epoch (STALE_EPOCH) that has
     * not been renewed since the proposer saw it (RENEWED_MEANWHILE). Eager failover must be enabled, and there must be
     * no {@linkplain ClusterState#obstacleToSuspicion obstacle} (NOT_TO_BE_DOUBTED).
     */
    static Transition suspect(ClusterState state, DoubtLease command) {
        Optional<Rejection> refusal = LeaseTransitions.isOfEpoch(state, command.epoch())
                .or(() -> LeaseTransitions.wasNotRenewedSince(state, command.renewalsSeen()))
                .or(() -> (state.settings().eagerFailover()
                                ? state.obstacleToSuspicion()
                                : Optional.of("eager failover is disabled"))
                        .map(why -> new Rejection(Code.NOT_TO_BE_DOUBTED, why)));
        return refusal.map(reason -> CommandPreconditions.refused(state, reason))
                .orElseGet(() -> Transition.applied(state.change()
                        .lease(state.lease().map(Lease::suspected))
                        .build()));
    }

    /**
     * Expires a suspected lease and grants the next one in a single step. The evidence must consist of promises
     * (LEASE_IS_HELD) that were all made during the current suspicion (RENEWED_MEANWHILE). None of them may come from
     * the holder, whose server may start again (EVIDENCE_DOES_NOT_FIT). The promises must satisfy the current
     * synchronous replication record (TOO_FEW_PROMISES), and all preconditions of a normal grant apply.
     */
    static Transition grant(ClusterState state, GrantLease command) {
        Lease lease = state.lease().orElseThrow();
        List<Promise> promises = command.evidence().promises();
        Optional<Rejection> refusal = command.evidence() instanceof Evidence.Promises
                ? areForCurrentSuspicion(lease, promises).or(() -> areEnough(state, promises))
                : CommandPreconditions.refuse(
                        Code.LEASE_IS_HELD,
                        "the suspected lease of " + lease.holder()
                                + " can be ended early only by an election with promises");
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        List<Promise> permanent = promises.stream()
                .map(each -> new Promise(each.node(), each.position(), each.incarnation(), each.epoch()))
                .toList();
        Transition granted = GrantTransitions.grant(
                LeaseTransitions.ended(state, true),
                new GrantLease(
                        command.holder(),
                        command.epoch(),
                        new Evidence.Promises(permanent),
                        command.reason(),
                        command.fields()));
        return granted.rejection()
                .map(reason -> CommandPreconditions.refused(state, reason))
                .orElse(granted);
    }

    private static Optional<Rejection> areForCurrentSuspicion(Lease lease, List<Promise> promises) {
        for (Promise promise : promises) {
            if (promise.node().equals(lease.holder())) {
                return CommandPreconditions.refuse(
                        Code.EVIDENCE_DOES_NOT_FIT,
                        "the promise of " + lease.holder() + " does not count, because that node holds the lease");
            }
            if (!promise.renewals().equals(Optional.of(lease.renewals()))) {
                return CommandPreconditions.refuse(
                        Code.RENEWED_MEANWHILE,
                        "the promise of " + promise.node()
                                + " was not made during the current suspicion (renewal count " + lease.renewals()
                                + ")");
            }
        }
        return Optional.empty();
    }

    private static Optional<Rejection> areEnough(ClusterState state, List<Promise> promises) {
        Map<NodeId, Incarnation> incarnations = new TreeMap<>();
        promises.forEach(promise -> incarnations.put(promise.node(), promise.incarnation()));
        return state.established()
                        .filter(record -> record.isSatisfiedBy(incarnations))
                        .isPresent()
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.TOO_FEW_PROMISES,
                        "the lease holder could still acknowledge writes without the promising standbys "
                                + incarnations.keySet());
    }
}
