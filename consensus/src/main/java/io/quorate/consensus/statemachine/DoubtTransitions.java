package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Eager failover: an election while the lease is held. The promises make its grant safe, not time: once as many standbys as are recorded receive
 * nothing more, the holder finds too few to confirm a commit.
 */
final class DoubtTransitions {
    private DoubtTransitions() {}

    /** Guard: nothing has been granted (STALE_EPOCH). Effect: the setting is on. Again it applies without change. */
    static Transition use(ClusterState state) {
        if (!state.settings().eagerFailover() && !state.lastEpoch().equals(Epoch.NONE)) {
            return Transition.rejected(
                    state,
                    Code.STALE_EPOCH,
                    "eager failover is chosen before the first grant; the last epoch is " + state.lastEpoch());
        }
        return Transition.applied(state.change()
                .settings(state.settings().withEagerFailover(true))
                .build());
    }

    /**
     * Guard: there is a lease (NO_LEASE) of this epoch (STALE_EPOCH), with no renewal after those that were seen (RENEWED_MEANWHILE); the setting is
     * on, and there is no {@linkplain ClusterState#obstacleToDoubt obstacle} (NOT_TO_BE_DOUBTED). Effect: it is doubted.
     */
    static Transition doubt(ClusterState state, DoubtLease command) {
        Optional<Rejection> refusal = LeaseTransitions.isOfEpoch(state, command.epoch())
                .or(() -> LeaseTransitions.wasNotRenewedSince(state, command.renewalsSeen()))
                .or(() -> (state.settings().eagerFailover()
                                ? state.obstacleToDoubt()
                                : Optional.of("eager failover is off"))
                        .map(why -> new Rejection(Code.NOT_TO_BE_DOUBTED, why)));
        return refusal.map(reason -> Guards.refused(state, reason))
                .orElseGet(() -> Transition.applied(
                        state.change().lease(state.lease().map(Lease::doubted)).build()));
    }

    /**
     * Of a doubted lease. Guard: the evidence is promises (LEASE_IS_HELD), all of this very doubt (RENEWED_MEANWHILE), none of them the holder's,
     * whose server may start again (EVIDENCE_DOES_NOT_FIT); they satisfy the record as it is now (TOO_FEW_PROMISES); and all that a grant in a
     * vacancy needs. Effect: that of an expiry and that of the grant.
     */
    static Transition grant(ClusterState state, GrantLease command) {
        Lease lease = state.lease().orElseThrow();
        List<Promise> promises = command.evidence().promises();
        Optional<Rejection> refusal = command.evidence() instanceof Evidence.Promises
                ? areOfDoubt(lease, promises).or(() -> areEnough(state, promises))
                : Guards.refuse(Code.LEASE_IS_HELD, "only promises end the doubted lease of " + lease.holder());
        if (refusal.isPresent()) {
            return Guards.refused(state, refusal.get());
        }
        List<Promise> forGood = promises.stream()
                .map(each -> new Promise(each.node(), each.position(), each.incarnation(), each.epoch()))
                .toList();
        Transition granted = GrantTransitions.grant(
                LeaseTransitions.ended(state, Vacancy.DOUBTED),
                new GrantLease(command.holder(), command.epoch(), new Evidence.Promises(forGood), command.reason()));
        return granted.rejection().map(reason -> Guards.refused(state, reason)).orElse(granted);
    }

    private static Optional<Rejection> areOfDoubt(Lease lease, List<Promise> promises) {
        for (Promise promise : promises) {
            if (promise.node().equals(lease.holder())) {
                return Guards.refuse(
                        Code.EVIDENCE_DOES_NOT_FIT,
                        lease.holder() + " holds the lease: its promise counts for nothing");
            }
            if (!promise.renewals().equals(Optional.of(lease.renewals()))) {
                return Guards.refuse(
                        Code.RENEWED_MEANWHILE,
                        promise.node() + " has not promised in this doubt, after " + lease.renewals() + " renewals");
            }
        }
        return Optional.empty();
    }

    private static Optional<Rejection> areEnough(ClusterState state, List<Promise> promises) {
        Map<NodeId, Incarnation> lives = new TreeMap<>();
        promises.forEach(promise -> lives.put(promise.node(), promise.incarnation()));
        return state.established().filter(record -> record.isSatisfiedBy(lives)).isPresent()
                ? Optional.empty()
                : Guards.refuse(
                        Code.TOO_FEW_PROMISES, "the holder could still acknowledge writes without " + lives.keySet());
    }
}
