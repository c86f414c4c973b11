package io.quorate.agent.decision;

import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.observation.ClusterView;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalHistory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Who could be the next primary, in which order, and why each other member could not: the one answer that the coordinator's choice,
 * estimates and operators' questions share. It rests on promises where nobody holds the lease, and else on those that the nodes would
 * make ({@link PromiseSource}); all the rest is the same.
 *
 * @param state without a lease
 * @param candidates those that may be chosen, the best first: the most advanced WAL, then those that have replayed it, priority, and the name
 * @param promises all of them, by candidates or not
 * @param obstacles of every data member that is no candidate, at least one each
 * @param introduction see {@link PromiseSource#introduction}
 */
public record Candidacy(
        ClusterState state,
        List<Promise> candidates,
        List<Promise> promises,
        Map<NodeId, List<Obstacle>> obstacles,
        String introduction) {
    public Candidacy {
        candidates = List.copyOf(candidates);
        promises = List.copyOf(promises);
        obstacles = Collections.unmodifiableMap(new TreeMap<>(obstacles));
    }

    /** For the present vacancy; while somebody holds the lease, as if that one were lost now. */
    public static Candidacy of(ClusterView view) {
        return of(
                vacancy(view),
                view.state().lease().isEmpty() ? new GivenPromises(view.state()) : new ForeseenPromises(view));
    }

    /** By what has been promised in the present doubt; its holder has no say. */
    static Candidacy inDoubt(ClusterView view) {
        return of(vacancy(view), new GivenPromises(view.state()));
    }

    /** The cluster without a lease: as it is, or as it would be if the holder were lost now. */
    public static ClusterView vacancy(ClusterView view) {
        return view.state().lease().isEmpty() ? view : ForeseenPromises.vacancy(view);
    }

    private static Candidacy of(ClusterView vacant, PromiseSource source) {
        List<Promise> candidates = new ArrayList<>();
        List<Promise> promises = new ArrayList<>();
        Map<NodeId, List<Obstacle>> refusals = new TreeMap<>();
        for (Member member : vacant.dataMembersBut(Optional.empty())) {
            List<Obstacle> obstacles = new ArrayList<>(Eligibility.obstacles(vacant, member));
            if (!vacant.state().isInMaintenance(member.id())) {
                Optional<Promise> promise = vacant.fresh(member.id()).flatMap(source::promise);
                promise.ifPresent(promises::add);
                if (promise.isEmpty() && obstacles.stream().allMatch(Obstacle::isWaivable)) {
                    vacant.fresh(member.id()).map(source::missing).ifPresent(obstacles::add);
                }
                promise.filter(given -> obstacles.isEmpty()).ifPresent(candidates::add);
            }
            if (!obstacles.isEmpty()) {
                refusals.put(member.id(), obstacles);
            }
        }
        candidates.sort(order(vacant));
        return new Candidacy(vacant.state(), candidates, promises, refusals, source.introduction());
    }

    private static Comparator<Promise> order(ClusterView vacant) {
        ClusterState state = vacant.state();
        WalHistory history = state.walHistory();
        Comparator<Promise> byPosition = (left, right) -> history.compare(right.position(), left.position());
        Comparator<Promise> byPriority = Comparator.comparingInt(candidate -> priority(state, candidate.node()));
        return Comparator.comparing((Promise candidate) -> priority(state, candidate.node()) == 0)
                .thenComparing(byPosition)
                .thenComparing(candidate -> hasMuchToReplay(vacant, candidate.node()))
                .thenComparing(byPriority.reversed())
                .thenComparing(Promise::node);
    }

    /** Nobody could write before it has. */
    private static boolean hasMuchToReplay(ClusterView vacant, NodeId node) {
        return vacant.fresh(node)
                .filter(status -> status.bytesToReplay() > StandbySelection.CLOSE_BYTES)
                .isPresent();
    }

    /** An operator wants it to be chosen never, or to leave: it is taken where nobody else can be. */
    public boolean isLastResort(NodeId node) {
        return priority(state, node) == 0;
    }

    private static int priority(ClusterState state, NodeId node) {
        Member member = state.members().get(node);
        return member == null || member.isMaintenanceAsked() ? 0 : member.priority();
    }

    /** Who gets the lease; else why nobody does. Whom an operator named goes before all others, whatever it lacks. */
    public Choice choice() {
        return named().map(this::named).orElseGet(this::best);
    }

    /** The failover that is under way. */
    public Optional<Switchover> named() {
        return state.switchover().filter(pending -> pending.kind() == Switchover.Kind.FAILOVER);
    }

    private Choice named(Switchover asked) {
        NodeId to = asked.to();
        Optional<Obstacle> obstacle = obstacles.getOrDefault(to, List.of()).stream()
                .filter(each -> !each.isWaivable())
                .findFirst();
        Optional<Promise> promise = promise(to);
        if (obstacle.isPresent() || promise.isEmpty()) {
            return Choice.nobody(Obstacle.firm(
                    "the operator named " + to + ", which "
                            + obstacle.map(Obstacle::what).orElse("is no candidate"),
                    obstacle.map(Obstacle::sentence).orElse(to + " is no candidate")));
        }
        Optional<NodeId> last = state.vacancy()
                .map(Vacancy::lastHolder)
                .filter(holder -> state.hasJustBeenRecovered()
                        && state.members().containsKey(holder)
                        && promise(holder).isEmpty());
        return last.map(
                        holder -> Choice.nobody(
                                holder
                                        + " held the lease when the quorum was lost: it has to promise first, or be counted as lost, too"))
                .orElseGet(() -> new Choice(promise, Optional.empty()));
    }

    private Choice best() {
        if (candidates.isEmpty()) {
            return Choice.nobody("no node can be chosen: " + reasons());
        }
        Optional<Obstacle> first = Optional.empty();
        for (Promise candidate : candidates) {
            Optional<Obstacle> loss = lossOf(candidate);
            if (loss.isEmpty()) {
                return new Choice(Optional.of(candidate), Optional.empty());
            }
            first = first.or(() -> loss);
        }
        return new Choice(Optional.empty(), first);
    }

    /** Why the choice of this candidate might give up more than it may; empty when it does not. */
    public Optional<Obstacle> lossOf(Promise candidate) {
        return new LossLimit(this, candidate).check();
    }

    public Optional<Promise> promise(NodeId node) {
        return promises.stream().filter(each -> each.node().equals(node)).findFirst();
    }

    /** Those of nodes that this candidate is not behind: a grant to it can rest on them. */
    List<Promise> promisesFor(Promise candidate) {
        WalHistory history = state.walHistory();
        return promises.stream()
                .filter(promise -> history.compare(candidate.position(), promise.position()) >= 0)
                .toList();
    }

    /** Why each data member that is no candidate is none, in one line. */
    String reasons() {
        return obstacles.entrySet().stream()
                .map(refusal ->
                        refusal.getKey() + " " + refusal.getValue().get(0).what())
                .collect(Collectors.joining("; "));
    }

    /** @param obstacle why nobody is chosen; empty when somebody is */
    public record Choice(Optional<Promise> chosen, Optional<Obstacle> obstacle) {
        private static Choice nobody(String why) {
            return nobody(Obstacle.firm(why, why));
        }

        private static Choice nobody(Obstacle why) {
            return new Choice(Optional.empty(), Optional.of(why));
        }
    }
}
