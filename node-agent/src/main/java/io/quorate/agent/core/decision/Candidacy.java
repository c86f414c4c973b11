package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.common.Hint;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Ranks the members that could become the next primary, and records why each other member could not. The coordinator's
 * election, its predictions and the answers to operators all use this one evaluation. If no node holds the lease, it is
 * based on the actual promises; otherwise it is based on the promises that the nodes would make
 * ({@link PromiseSource}).
 *
 * @param state the cluster state without a lease
 * @param candidates the promises of the nodes that can be elected, best first. Nodes with priority 0 come last, after unreachable
 *     and unfit nodes that the sync record does not need. Each group is ordered by most advanced WAL, then by having been primary when the cluster was stopped, then by
 *     having no blocked port, then by being as fit as the primary,
 *     then by having no known damage, then by the number of usable copies of replication slots, then by having replayed that WAL, then by site, then by priority, then by name
 * @param promises all promises, including those of nodes that are not candidates
 * @param obstacles at least one reason for every data member that is not a candidate
 * @param affectedByLostWal the nodes that report a {@link LostWal#obstacle}; they are ignored when a candidate's lag is computed
 * @param unranked the positions of the nodes on a timeline that the cluster has no record of, which therefore give no promise
 * @param introduction see {@link PromiseSource#introduction}
 */
public record Candidacy(
        ClusterState state,
        List<Promise> candidates,
        List<Promise> promises,
        Map<NodeId, List<Obstacle>> obstacles,
        Set<NodeId> affectedByLostWal,
        Map<NodeId, WalPosition> unranked,
        String introduction) {
    public Candidacy {
        candidates = List.copyOf(candidates);
        promises = List.copyOf(promises);
        affectedByLostWal = Set.copyOf(affectedByLostWal);
        unranked = Collections.unmodifiableMap(new TreeMap<>(unranked));
        obstacles = Collections.unmodifiableMap(new TreeMap<>(obstacles));
    }

    /**
     * Evaluates the current election. If a node holds the lease, evaluates the election that would follow if that node
     * failed now.
     */
    public static Candidacy of(ClusterView view) {
        return of(
                withoutLease(view),
                Unfitness.in(view),
                view.state().lease().isEmpty() ? new ActualPromises(view.state()) : new PredictedPromises(view));
    }

    /**
     * Predicts the election after the loss of the lease holder and the given nodes. A cascaded standby receives WAL until
     * that moment, so its promise is predicted with the report of its lost upstream.
     */
    public static Candidacy afterLossOf(ClusterView view, Set<NodeId> lost) {
        ClusterView vacant = PredictedPromises.afterHolderFailure(view);
        Map<NodeId, SeenStatus> remaining = new TreeMap<>(vacant.statuses());
        remaining.keySet().removeAll(lost);
        return of(
                new ClusterView(vacant.state(), remaining, view.reachableWithin()),
                Unfitness.in(view),
                new PredictedPromises(view));
    }

    /**
     * Evaluates an eager failover, using the promises made during the current suspicion. The suspected lease holder is
     * excluded.
     */
    static Candidacy duringSuspicion(ClusterView view) {
        return of(withoutLease(view), Unfitness.in(view), new ActualPromises(view.state()));
    }

    /**
     * Returns a view of the cluster without a lease: the actual view if no node holds the lease, or else the view that
     * would result if the holder failed now.
     */
    public static ClusterView withoutLease(ClusterView view) {
        return view.state().lease().isEmpty() ? view : PredictedPromises.afterHolderFailure(view);
    }

    private static Candidacy of(ClusterView vacant, Unfitness unfitness, PromiseSource source) {
        List<Promise> candidates = new ArrayList<>();
        List<Promise> promises = new ArrayList<>();
        Map<NodeId, List<Obstacle>> refusals = new TreeMap<>();
        for (Member member : vacant.promotableExcept(Optional.empty())) {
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
        candidates.sort(order(vacant, unfitness));
        Set<NodeId> affected = refusals.keySet().stream()
                .filter(node -> vacant.fresh(node)
                        .flatMap(NodeStatus::notElectable)
                        .filter(LostWal::isObstacle)
                        .isPresent())
                .collect(Collectors.toSet());
        Map<NodeId, WalPosition> unranked = new TreeMap<>();
        for (NodeId node : affected.isEmpty() ? Set.<NodeId>of() : refusals.keySet()) {
            vacant.fresh(node)
                    .flatMap(status -> vacant.positionOf(node))
                    .filter(at -> !Eligibility.mayPromise(vacant.state(), node, at.timeline()))
                    .ifPresent(at -> unranked.put(node, at));
        }
        return new Candidacy(vacant.state(), candidates, promises, refusals, affected, unranked, source.introduction());
    }

    private static Comparator<Promise> order(ClusterView vacant, Unfitness unfitness) {
        ClusterState state = vacant.state();
        WalHistory history = state.walHistory();
        Optional<NodeId> stopped =
                state.vacancy().filter(Vacancy::expectsLastHolder).map(Vacancy::lastHolder);
        Comparator<Promise> byPosition = (left, right) -> history.compare(right.position(), left.position());
        Comparator<Promise> byPriority = Comparator.comparingInt(candidate -> priority(state, candidate.node()));
        return Comparator.comparing((Promise candidate) -> priority(state, candidate.node()) == 0)
                .thenComparing(candidate -> isImpairedAndNotNeeded(vacant, candidate.node()))
                .thenComparing(candidate -> isUnfitAndNotNeeded(state, unfitness, candidate.node()))
                .thenComparing(byPosition)
                .thenComparing(candidate -> !stopped.equals(Optional.of(candidate.node())))
                .thenComparing(candidate -> PortEvidence.seemsBlocked(vacant, candidate.node()))
                .thenComparing(candidate -> unfitness.isLessFit(candidate.node()))
                .thenComparing(candidate -> vacant.isDamaged(candidate.node()))
                .thenComparingInt(candidate -> -usableSlots(vacant, candidate.node()))
                .thenComparing(candidate -> hasMuchToReplay(vacant, candidate.node()))
                .thenComparingInt(candidate -> siteRank(state, candidate.node()))
                .thenComparing(byPriority.reversed())
                .thenComparing(Promise::node);
    }

    private static boolean isImpairedAndNotNeeded(ClusterView vacant, NodeId node) {
        boolean isBlocked = PortEvidence.seemsBlocked(vacant, node) || PortEvidence.hasJustGivenWay(vacant, node);
        boolean hasDefectiveDisk = vacant.state()
                .vacancy()
                .filter(last -> last.lastHolder().equals(node) && GivingWay.wasForDisk(vacant, last))
                .isPresent();
        return (isBlocked || hasDefectiveDisk) && isNotNeeded(vacant.state(), node);
    }

    /** The last primary is never less fit than itself, but it may have booted with an empty disk. {@link LossLimit} still applies. */
    private static boolean isUnfitAndNotNeeded(ClusterState state, Unfitness unfitness, NodeId node) {
        return (unfitness.isLessFit(node) && isNotNeeded(state, node))
                || (unfitness.isOnlyPrimaryWithoutVolume(node) && doStandbysHaveEveryWrite(state));
    }

    /** Returns true if the other synchronous standbys have every acknowledged write, so that an election can pass the node over. */
    public static boolean isNotNeeded(ClusterState state, NodeId node) {
        return doStandbysHaveEveryWrite(state) && !state.isReliedOn(node);
    }

    private static boolean doStandbysHaveEveryWrite(ClusterState state) {
        return !state.activeSettings().isAsync()
                && state.sync().filter(record -> !record.isAlone()).isPresent();
    }

    /** Returns 0 for a node in the preferred site, 1 for a node in the site of the last primary, and 2 otherwise. */
    public static int siteRank(ClusterState state, NodeId node) {
        Layout layout = state.layout();
        if (layout.isInSite(node, state.settings().sites().preferredSite())) {
            return 0;
        }
        return state.sync()
                        .filter(last -> layout.isInSite(node, layout.siteOf(last.holder())))
                        .isPresent()
                ? 1
                : 2;
    }

    /** Returns how many replication slots of the last primary would survive on the node. */
    public static int usableSlots(ClusterView view, NodeId node) {
        List<Promotion> history = view.state().history();
        return view.fresh(node)
                .flatMap(status -> status.remarks().slots())
                .filter(report -> !history.isEmpty()
                        && report.epoch().equals(history.getLast().epoch()))
                .map(report -> report.names(SlotReport.Status.PROTECTED).size())
                .orElse(0);
    }

    /**
     * Returns true if the node has a large amount of WAL left to replay. If it were elected, clients could not write
     * until the replay had finished.
     */
    private static boolean hasMuchToReplay(ClusterView vacant, NodeId node) {
        return vacant.fresh(node)
                .filter(status -> status.bytesToReplay() > StandbySelection.CAUGHT_UP_LAG_BYTES)
                .isPresent();
    }

    /**
     * Returns true if the node has priority 0 or is entering maintenance mode. Such a node is elected only if no other
     * node can be, and with a configured priority of 0 only if it was the last lease holder.
     */
    public boolean isLastResort(NodeId node) {
        return priority(state, node) == 0;
    }

    private static int priority(ClusterState state, NodeId node) {
        Member member = state.members().get(node);
        return member == null || member.isMaintenanceRequested() ? 0 : member.priority();
    }

    /**
     * Returns the node that gets the lease, or the reason why none does. A node that an operator chose takes precedence
     * over all others, even if it lacks WAL.
     */
    public Choice choice() {
        return manualFailover().map(this::manualFailover).orElseGet(() -> withLostWalHint(best()));
    }

    /** Adds the command that accepts the loss to an election that is blocked while a node is affected by lost WAL. */
    private Choice withLostWalHint(Choice choice) {
        if (choice.obstacle().isEmpty() || affectedByLostWal.isEmpty()) {
            return choice;
        }
        return promises.stream()
                .filter(promise -> obstacles.getOrDefault(promise.node(), List.of()).stream()
                        .allMatch(Obstacle::isWaivable))
                .max(Comparator.comparing(Promise::position, state.walHistory()::compare)
                        .thenComparing(promise -> !affectedByLostWal.contains(promise.node())))
                .map(best -> Choice.none(choice.obstacle().get().withHint(lostWalHint(best))))
                .orElse(choice);
    }

    /** Also names a node that cannot be ranked, because an interrupted promotion may have left the last copy there. */
    private Hint lostWalHint(Promise best) {
        String failover = "clusterctl failover --to ";
        String accept = "otherwise run '" + failover + best.node() + "' to accept the loss";
        return unranked.entrySet().stream()
                .filter(node -> node.getValue().lsn().isAfter(best.position().lsn()))
                .map(Map.Entry::getKey)
                .findFirst()
                .map(node -> Hint.of(
                        node + " has more WAL on an unrecorded timeline: run '" + failover + node
                                + "' if it has the latest rows; " + accept,
                        failover + node,
                        failover + best.node()))
                .orElseGet(() -> Hint.of(
                        "start any data node that is down, because it may have the lost WAL; " + accept,
                        failover + best.node()));
    }

    /** Returns the pending manual failover, if there is one. */
    public Optional<Switchover> manualFailover() {
        return state.switchover().filter(pending -> pending.kind() == Switchover.Kind.FAILOVER);
    }

    private Choice manualFailover(Switchover failover) {
        NodeId to = failover.to();
        Optional<Obstacle> obstacle = obstacles.getOrDefault(to, List.of()).stream()
                .filter(each -> !each.isWaivable())
                .findFirst();
        Optional<Promise> promise = promise(to);
        if (obstacle.isPresent() || promise.isEmpty()) {
            return Choice.none(Obstacle.blocking(
                    "the operator requested a failover to " + to + ", which "
                            + obstacle.map(Obstacle::what).orElse("is not a candidate"),
                    obstacle.map(Obstacle::message).orElse(to + " is not a candidate")));
        }
        Optional<NodeId> last = state.vacancy()
                .map(Vacancy::lastHolder)
                .filter(holder -> state.hasJustBeenRecovered()
                        && state.members().containsKey(holder)
                        && promise(holder).isEmpty());
        return last.map(
                        holder -> Choice.blocked(
                                holder
                                        + " held the lease when the quorum was lost: that node must make a promise first, or be declared lost as well"))
                .orElseGet(() -> new Choice(promise, Optional.empty()));
    }

    private Choice best() {
        if (candidates.isEmpty()) {
            return Choice.blocked("no node can be elected: " + reasons());
        }
        Optional<Obstacle> first = Optional.empty();
        for (Promise candidate : candidates) {
            Optional<Obstacle> loss = dataLossObstacle(candidate);
            if (loss.isEmpty()) {
                return new Choice(Optional.of(candidate), Optional.empty());
            }
            first = first.or(() -> loss);
        }
        return new Choice(Optional.empty(), first);
    }

    /**
     * Returns the reason why electing this candidate could lose more data than is allowed, or empty if the election is
     * safe.
     */
    public Optional<Obstacle> dataLossObstacle(Promise candidate) {
        return new LossLimit(this, candidate).check();
    }

    public Optional<Promise> promise(NodeId node) {
        return promises.stream().filter(each -> each.node().equals(node)).findFirst();
    }

    /**
     * Returns the promises of the nodes that are not ahead of this candidate. A grant to the candidate can use them as
     * evidence.
     */
    List<Promise> promisesFor(Promise candidate) {
        WalHistory history = state.walHistory();
        return promises.stream()
                .filter(promise -> history.compare(candidate.position(), promise.position()) >= 0)
                .toList();
    }

    /** Returns one line that gives the main reason why each remaining data member is not a candidate. */
    String reasons() {
        return obstacles.entrySet().stream()
                .map(refusal ->
                        refusal.getKey() + " " + refusal.getValue().get(0).what())
                .collect(Collectors.joining("; "));
    }

    /**
     * The result of an election.
     *
     * @param obstacle the reason why no node is elected; empty if a node is elected
     */
    public record Choice(Optional<Promise> chosen, Optional<Obstacle> obstacle) {
        private static Choice blocked(String why) {
            return none(Obstacle.blocking(why, why));
        }

        private static Choice none(Obstacle why) {
            return new Choice(Optional.empty(), Optional.of(why));
        }
    }
}
