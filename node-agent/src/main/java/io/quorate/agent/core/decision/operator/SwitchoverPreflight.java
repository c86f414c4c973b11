package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.CatchUpTime;
import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.LossLimit;
import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.WrongData;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Implements rule O01, which checks whether a switchover is possible now and selects its target. */
public final class SwitchoverPreflight {
    private static final Conditions<ClusterView> PRIMARY = ClusterConditions.CHANGE_IN_PAUSE
            .after(ClusterConditions.NOT_STANDBY_CLUSTER)
            .and(Condition.single(
                    "in a pause, all agents support Raft log format " + ClusterCommand.PAUSE_FORMAT,
                    view -> ClusterConditions.when(
                            view.state().pause().kind() == PauseState.Kind.PAUSED
                                    && view.state().formatVersion() < ClusterCommand.PAUSE_FORMAT,
                            "the cluster is paused, and a switchover in a pause requires Raft log format "
                                    + ClusterCommand.PAUSE_FORMAT + ", but the cluster uses format "
                                    + view.state().formatVersion() + ": run 'clusterctl resume' first")))
            .and(Condition.single("the cluster has a primary that responds", SwitchoverPreflight::primary))
            .and(ClusterConditions.PRIMARY_HAS_PROGRAMS);

    /**
     * The conditions for the target. It must receive all WAL of the primary, so it must be streaming from the primary
     * now.
     */
    private static final Conditions<Target> TARGET = Conditions.<Target>of(Condition.single(
                    "the target is not the current primary",
                    target -> ClusterConditions.when(
                            target.view().primary().equals(Optional.of(target.node())),
                            target.node() + " is already the primary")))
            .then(Target.NO_MAINTENANCE_REQUESTED)
            .then(new Condition<>(
                    "the target is eligible: it runs PostgreSQL with this cluster's data, responds, has a priority above 0, replays WAL without a delay, and its agent reports no obstacle",
                    target -> target.obstacles(obstacle -> !WrongData.isObstacle(obstacle))))
            .and(Condition.single(
                    "the target's agent can start PostgreSQL's programs",
                    target -> ClusterConditions.unavailablePrograms(target.view(), target.node())))
            .and(Condition.single(
                    "the target's PostgreSQL port is not known to be blocked, for most nodes or for a standby that durability strict needs",
                    target -> PortProblems.ofTarget(target.view(), target.node())))
            .and(Condition.single("the target streams from the primary", SwitchoverPreflight::streaming))
            .and(Condition.single(
                    "the target can receive the remaining WAL within 3 s at its current rate, or lacks at most 16 MB",
                    SwitchoverPreflight::lag));

    private static final Conditions<Target> FIT_TARGET = TARGET.and(Condition.single(
            "the target is as fit as the primary, unless the request has --accept-unfit; if the primary's node is stopped or its disk is full, it suffices that the target gives no wrong data",
            target -> FitnessProblems.ofTarget(target.view(), target.node())
                    .map(reason -> reason + " (--accept-unfit overrides this)")));

    private static final Conditions<Target> AUTOMATIC_TARGET = TARGET.and(
            new Condition<>("the target gives no wrong data", target -> target.obstacles(WrongData::isObstacle)));

    static final List<Conditions<?>> CONDITIONS = List.of(PRIMARY, FIT_TARGET);

    private SwitchoverPreflight() {}

    /**
     * Checks whether a switchover to the target is possible.
     *
     * @param target a cluster member, or empty to choose a standby: one that is fit, then one without known damage,
     *     then one that can catch up in time, then one with
     *     usable copies of the replication slots, then under strict durability one that all standbys can reach,
     *     then one that is not degraded, then by site, then by highest priority, then by least WAL to replay, then by name
     */
    public static Preflight check(ClusterView view, Optional<NodeId> target) {
        return check(view, target, FIT_TARGET);
    }

    /** Works like {@link #check}, but also accepts a standby that is less fit than the primary. It is chosen only if no other can be. */
    static Preflight checkAcceptingUnfit(ClusterView view, Optional<NodeId> target) {
        return check(view, target, TARGET);
    }

    private static Preflight check(ClusterView view, Optional<NodeId> target, Conditions<Target> conditions) {
        List<String> refusals = PRIMARY.refusals(view);
        if (!refusals.isEmpty()) {
            return new Preflight.Refused(refusals);
        }
        return target.isPresent()
                ? checkTarget(Target.of(view, target.get()), conditions)
                : chooseBestTarget(view, conditions, member -> true, "the cluster has no standby");
    }

    /** Checks a switchover to the best standby of a site, including its conflicts with other operations. */
    public static Preflight checkSite(ClusterView view, String site) {
        Layout layout = view.state().layout();
        List<String> refusals = new ArrayList<>(PRIMARY.refusals(view));
        view.primary()
                .filter(primary -> layout.isInSite(primary, site))
                .ifPresent(primary -> refusals.add("the primary " + primary + " is already in site " + site));
        Preflight best = refusals.isEmpty()
                ? chooseBestTarget(
                        view,
                        FIT_TARGET,
                        member -> layout.isInSite(member.id(), site),
                        "site " + site + " has no standby that can be promoted")
                : new Preflight.Refused(refusals);
        return best instanceof Preflight.Ready ready
                ? OperationConflicts.checkSwitchover(view, Optional.of(ready.to()))
                : best;
    }

    /**
     * Works like {@link #checkAcceptingUnfit} for a primary that cannot continue, and whose switchover a pause forbids. No operator has
     * chosen the target, so it must not give wrong data.
     */
    public static Preflight checkAutomatic(ClusterView view, Optional<NodeId> target) {
        List<String> refusals = ClusterConditions.refusalsIfPaused(view);
        return refusals.isEmpty() ? check(view, target, AUTOMATIC_TARGET) : new Preflight.Refused(refusals);
    }

    private static Optional<String> primary(ClusterView view) {
        return ClusterConditions.when(
                view.primary().isEmpty(),
                view.holder()
                        .map(holder -> holder + " holds the lease but is not known to be running as the primary")
                        .orElse("there is no primary to switch over from: use failover instead"));
    }

    private static Preflight checkTarget(Target target, Conditions<Target> conditions) {
        List<String> refusals = conditions.refusals(target);
        return refusals.isEmpty() ? ready(target) : new Preflight.Refused(refusals);
    }

    private static Preflight chooseBestTarget(
            ClusterView view, Conditions<Target> conditions, Predicate<Member> isWanted, String ifNone) {
        List<Target> standbys = view.promotableExcept(view.primary()).stream()
                .filter(isWanted)
                .map(member -> new Target(view, member))
                .toList();
        return standbys.stream()
                .filter(target -> conditions.refusals(target).isEmpty())
                .min(Comparator.comparing(Target::member, byRank(view)))
                .map(SwitchoverPreflight::ready)
                .orElseGet(() -> new Preflight.Refused(
                        standbys.isEmpty()
                                ? List.of(ifNone)
                                : standbys.stream()
                                        .flatMap(target -> conditions.refusals(target).stream())
                                        .toList()));
    }

    /** Orders the standbys from the best target to the worst. */
    static Comparator<Member> byRank(ClusterView view) {
        Unfitness unfitness = Unfitness.in(view);
        return Comparator.comparing((Member member) -> unfitness.isLessFit(member.id()))
                .thenComparing(member -> view.isDamaged(member.id()))
                .thenComparing(member -> CatchUpTime.obstacle(view, member.id()).isPresent())
                .thenComparing(
                        member -> SlotProtection.obstacle(view, member.id()).isPresent())
                .thenComparing(member -> PortProblems.losesStrictStandby(view, member.id()))
                .thenComparing(member -> !Degradation.of(view, member.id()).isEmpty())
                .thenComparingInt(member -> Candidacy.siteRank(view.state(), member.id()))
                .thenComparing(Member::priority, Comparator.reverseOrder())
                .thenComparing(member -> CatchUpTime.of(view, member.id())
                        .map(CatchUpTime::bytesToReplay)
                        .orElse(LossLimit.UNKNOWN_BYTES))
                .thenComparing(Member::id);
    }

    private static Preflight ready(Target target) {
        ClusterView view = target.view();
        NodeId primary = view.primary().orElseThrow();
        String epoch =
                view.state().lease().map(Lease::epoch).map(Object::toString).orElse("");
        List<String> findings = new ArrayList<>(List.of(
                primary + " is the primary in epoch " + epoch,
                target.node() + " streams from "
                        + view.cascadesFrom(target.node()).orElse(primary) + ", "
                        + view.lagOf(target.node()).map(Object::toString).orElse("unknown")
                        + " bytes behind, priority " + target.member().priority()));
        CatchUpTime.obstacle(view, target.node())
                .or(() -> SlotProtection.obstacle(view, target.node()))
                .ifPresent(reason -> findings.add("the switchover would wait, because " + reason));
        if (view.isDamaged(target.node())) {
            findings.add(target.node() + " has damaged table or index files, so queries may fail or miss rows");
        }
        FitnessProblems.ofTarget(view, target.node()).ifPresent(findings::add);
        return new Preflight.Ready(Optional.of(primary), target.node(), findings);
    }

    private static Optional<String> streaming(Target target) {
        return fresh(target)
                .filter(status -> !target.view().streamsFromPrimary(target.node()))
                .map(status -> status.state() == NodeState.STREAMING
                        ? target.node() + " is not streaming from the primary but from "
                                + status.upstream().map(NodeId::name).orElse("an unknown node")
                        : target.node() + " is not streaming: its state is "
                                + Wording.word(status.state()).replace('_', ' '));
    }

    /** Ignores slow replay. It is usually caused by a query and ends soon, so the primary waits for it instead. */
    private static Optional<String> lag(Target target) {
        return fresh(target).flatMap(status -> CatchUpTime.receiveObstacle(target.view(), target.node()));
    }

    /**
     * Returns the recent status of the target. The result is empty if the node does not respond or runs no PostgreSQL
     * server, so that no further refusal is reported for it.
     */
    private static Optional<NodeStatus> fresh(Target target) {
        return target.view()
                .fresh(target.node())
                .filter(status -> target.member().isData());
    }
}
