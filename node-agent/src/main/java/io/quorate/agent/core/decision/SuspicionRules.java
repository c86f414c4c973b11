package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.ClusterAction.Propose;
import io.quorate.agent.core.decision.ClusterAction.Wait;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The coordinator's rules for eager failover. They decide when an early election is worthwhile; the state machine
 * checks that the resulting grant is safe.
 */
final class SuspicionRules {
    /**
     * How long to wait for the promise of a standby that has lost contact with the primary, when the other promises are
     * already sufficient.
     */
    private static final Duration MAX_WAIT = Duration.ofSeconds(1);

    private SuspicionRules() {}

    /**
     * Enables eager failover on a new cluster. This is a separate step, because a cluster is created in the first
     * format version, which does not support the setting.
     */
    static Optional<ClusterAction> enable(CoordinatorView view) {
        ClusterState state = view.state();
        if (!view.isEagerFailoverConfigured()
                || state.settings().eagerFailover()
                || state.policies().number() > 0
                || state.hasHadLease()) {
            return Optional.empty();
        }
        return Optional.of(
                state.formatVersion() >= EagerFormat.VERSION
                        ? new Propose(new UseEagerFailover())
                        : new Wait("eager_failover requires Raft log format " + EagerFormat.VERSION
                                + ", which every member must support"));
    }

    static Optional<ClusterAction> suspect(CoordinatorView view) {
        return due(view)
                .filter(lease -> view.state().settings().eagerFailover())
                .map(lease -> new Propose(new DoubtLease(lease.epoch(), lease.renewals())));
    }

    /**
     * Reports that eager failover would have started an election. This rule comes after {@link #suspect}, so it matches
     * only if the setting is disabled.
     */
    static Optional<ClusterAction> reportIfDisabled(CoordinatorView view) {
        return due(view)
                .map(lease -> new Wait("would suspect a failure of " + lease.holder()
                        + " and start an election now, if eager_failover were enabled"));
    }

    private static Optional<Lease> due(CoordinatorView view) {
        return view.state()
                .lease()
                .filter(lease -> view.detectorResult().isTimedOut() && !lease.isSuspected())
                .filter(lease -> view.state().obstacleToSuspicion().isEmpty() && couldChoose(view));
    }

    /**
     * Returns true if a new primary could be elected from the standbys that have lost contact with the primary. In
     * strict mode the new primary also needs enough standbys of its own, or the failover gains nothing.
     */
    private static boolean couldChoose(CoordinatorView view) {
        ClusterSettings settings = view.state().settings();
        Candidacy candidacy = Candidacy.of(new ClusterView(view.state(), nodesMissingPrimary(view), SeenStatus.FRESH));
        boolean couldAcknowledge = settings.durability() != Durability.STRICT
                || candidacy.promises().size() > settings.acknowledgements();
        return couldAcknowledge && chosen(candidacy).isPresent();
    }

    /**
     * Returns the candidate to elect in an eager failover. The target of a manual failover and a node of last resort
     * are elected only after the lease has expired.
     */
    private static Optional<Promise> chosen(Candidacy candidacy) {
        return candidacy
                .choice()
                .chosen()
                .filter(best -> candidacy.manualFailover().isEmpty() && !candidacy.isLastResort(best.node()));
    }

    private static Map<NodeId, SeenStatus> nodesMissingPrimary(CoordinatorView view) {
        Map<NodeId, SeenStatus> nodesMissingPrimary = new TreeMap<>(view.statuses());
        nodesMissingPrimary
                .values()
                .removeIf(seen -> !seen.isFresh()
                        || !seen.status()
                                .unreachableEpoch()
                                .equals(Optional.of(view.state().lastEpoch())));
        return nodesMissingPrimary;
    }

    static Optional<ClusterAction> grant(CoordinatorView view) {
        if (view.state().suspectedAtRenewal().isEmpty()) {
            return Optional.empty();
        }
        Candidacy candidacy = Candidacy.duringSuspicion(view.cluster());
        boolean isOneAwaited = view.detectorResult().suspectedFor().compareTo(MAX_WAIT) < 0
                && nodesMissingPrimary(view).values().stream()
                        .map(SeenStatus::status)
                        .anyMatch(status -> status.replayDelay().isEmpty()
                                && candidacy.promise(status.node()).isEmpty());
        Optional<Promise> best = chosen(candidacy).filter(promise -> !isOneAwaited);
        if (best.isEmpty()) {
            return Optional.of(new Wait("waiting for election promises, or for the lease holder's next renewal"));
        }
        Lease lease = view.state().lease().orElseThrow();
        return Optional.of(GrantRules.grant(
                view,
                best.get().node(),
                new Evidence.Promises(candidacy.promisesFor(best.get())),
                "the primary " + lease.holder() + " was suspected of having failed",
                ReasonFields.of(PromotionCause.LEASE_EXPIRED)
                        .relyingOn(Optional.empty(), GrantRules.expectedWal(view.state(), best.get()))));
    }

    /** Returns the facts behind a suspicion, or behind a grant during a suspicion, for the event log. */
    static List<String> facts(CoordinatorView view) {
        List<String> facts = new ArrayList<>();
        nodesMissingPrimary(view)
                .keySet()
                .forEach(node ->
                        facts.add(node + " receives neither a response from the primary's postmaster nor any WAL"));
        if (view.state().suspectedAtRenewal().isPresent()) {
            Candidacy.duringSuspicion(view.cluster())
                    .promises()
                    .forEach(promise ->
                            facts.add(promise.node() + " made a promise, with WAL up to " + promise.position()));
        }
        return facts;
    }
}
