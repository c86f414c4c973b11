package io.quorate.agent.decision;

import io.quorate.agent.decision.ClusterAction.Propose;
import io.quorate.agent.decision.ClusterAction.Wait;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.CoordinatorView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The coordinator's rules of eager failover. They say when it is worth it; that a grant is safe, the log judges. */
final class Doubts {
    /** For a standby that misses the primary and has not promised, when the others are enough. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(1);

    private Doubts() {}

    /** A cluster is founded in the first format, which does not know the setting. */
    static Optional<ClusterAction> switchOn(CoordinatorView view) {
        ClusterState state = view.state();
        if (!view.isEagerAsked()
                || state.settings().eagerFailover()
                || !state.lastEpoch().equals(Epoch.NONE)) {
            return Optional.empty();
        }
        return Optional.of(
                state.formatVersion() >= EagerFormat.VERSION
                        ? new Propose(new UseEagerFailover())
                        : new Wait("eager_failover needs format " + EagerFormat.VERSION
                                + " of the log, which every member has to know"));
    }

    static Optional<ClusterAction> doubt(CoordinatorView view) {
        return due(view)
                .filter(lease -> view.state().settings().eagerFailover())
                .map(lease -> new Propose(new DoubtLease(lease.epoch(), lease.renewals())));
    }

    /** Comes after {@link #doubt}: only without the setting is something left to note. */
    static Optional<ClusterAction> note(CoordinatorView view) {
        return due(view)
                .map(lease ->
                        new Wait("would doubt the lease of " + lease.holder() + " now, if eager_failover were on"));
    }

    private static Optional<Lease> due(CoordinatorView view) {
        return view.state()
                .lease()
                .filter(lease -> view.hearing().isPatienceOver() && !lease.isDoubted())
                .filter(lease -> view.state().obstacleToDoubt().isEmpty() && couldChoose(view));
    }

    /** Among those alone who miss the primary. With strict the next one needs standbys of its own, or nothing is gained. */
    private static boolean couldChoose(CoordinatorView view) {
        ClusterSettings settings = view.state().settings();
        Candidacy candidacy = Candidacy.of(new ClusterView(view.state(), missing(view), SeenStatus.FRESH));
        boolean couldAcknowledge = settings.durability() != Durability.STRICT
                || candidacy.promises().size() > settings.acknowledgements();
        return couldAcknowledge && chosen(candidacy).isPresent();
    }

    /** Whom an operator has named, or wants to be left alone, is chosen only when the lease has run out. */
    private static Optional<Promise> chosen(Candidacy candidacy) {
        return candidacy
                .choice()
                .chosen()
                .filter(best -> candidacy.named().isEmpty() && !candidacy.isLastResort(best.node()));
    }

    private static Map<NodeId, SeenStatus> missing(CoordinatorView view) {
        Map<NodeId, SeenStatus> missing = new TreeMap<>(view.statuses());
        missing.values()
                .removeIf(seen -> !seen.isFresh()
                        || !seen.status()
                                .missedEpoch()
                                .equals(Optional.of(view.state().lastEpoch())));
        return missing;
    }

    static Optional<ClusterAction> grant(CoordinatorView view) {
        if (view.state().doubtedAt().isEmpty()) {
            return Optional.empty();
        }
        Candidacy candidacy = Candidacy.inDoubt(view.cluster());
        boolean isOneAwaited = view.hearing().doubtedFor().compareTo(LONGEST_WAIT) < 0
                && missing(view).values().stream()
                        .map(SeenStatus::status)
                        .anyMatch(status -> status.replayDelay().isEmpty()
                                && candidacy.promise(status.node()).isEmpty());
        Optional<Promise> best = chosen(candidacy).filter(promise -> !isOneAwaited);
        if (best.isEmpty()) {
            return Optional.of(new Wait("promises are awaited, or the holder's next renewal"));
        }
        Lease lease = view.state().lease().orElseThrow();
        return Optional.of(new Propose(new ClusterCommand.GrantLease(
                best.get().node(),
                lease.epoch().next(),
                new Evidence.Promises(candidacy.promisesFor(best.get())),
                "the lease of " + lease.holder() + " was doubted")));
    }

    /** For people: what a doubt, or a grant in it, rests on. */
    static List<String> facts(CoordinatorView view) {
        List<String> facts = new ArrayList<>();
        missing(view)
                .keySet()
                .forEach(node -> facts.add(node + " gets no answer from the primary's postmaster, and no WAL"));
        if (view.state().doubtedAt().isPresent()) {
            Candidacy.inDoubt(view.cluster())
                    .promises()
                    .forEach(promise -> facts.add(promise.node() + " promised, with WAL up to " + promise.position()));
        }
        return facts;
    }
}
