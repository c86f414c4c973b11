package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.common.Quantities;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SitePolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Implements rule O10, which checks a change of the policy, and describes the consequences of that change.
 *
 * @param next the requested policy
 * @param mayWritesWait whether the operator accepts that commits wait until more standbys stream
 */
public record PolicyChange(ClusterView view, ClusterSettings next, boolean mayWritesWait) {
    private static final Conditions<PolicyChange> CHANGE = ClusterConditions.ANY_CHANGE
            .within(PolicyChange::view)
            .then(new Condition<>("the members are in the sites that the policy needs", PolicyChange::missingSites))
            .then(Condition.single(
                    "with durability strict, the cluster has enough members that can be synchronous standbys",
                    PolicyChange::missingMembers))
            .then(Condition.single(
                    "with durability strict, enough standbys have caught up, unless --few-standbys is given",
                    PolicyChange::missingStandbys))
            .and(new Condition<>(
                    "a new lease timing leaves enough time for the guard of every data node", PolicyChange::slowGuards))
            .then(Condition.checkedBy(
                    "the Raft log", "the policy has not changed meanwhile, and the primary is not suspected"));

    static final List<Conditions<?>> CONDITIONS = List.of(CHANGE);

    public List<String> refusals() {
        return CHANGE.refusals(this);
    }

    /** Returns the guarantees that the change weakens, each of which the operator has to confirm. */
    public List<String> warnings() {
        ClusterSettings now = current();
        return Stream.of(
                        when(
                                next.isAsync() && !now.isAsync(),
                                "with durability async, a failover can lose acknowledged writes, including writes from before this change"),
                        when(
                                now.requiredStandbys() > 0 && next.requiredStandbys() == 0,
                                "without durability strict, a commit can exist only on the primary; this includes commits that are waiting now"),
                        when(
                                !next.isAsync() && !now.isAsync() && next.acknowledgements() < now.acknowledgements(),
                                "each commit will be on " + next.acknowledgements() + " instead of "
                                        + now.acknowledgements()
                                        + " standbys, and a failover will need more of the standbys"),
                        when(
                                (next.isAsync() || view.state().activeSettings().isAsync())
                                        && next.maxLagOnFailoverBytes() > now.maxLagOnFailoverBytes(),
                                "a failover can promote a standby that is known to lack up to "
                                        + Quantities.ofBytes(next.maxLagOnFailoverBytes()) + " of WAL"),
                        when(
                                next.eagerFailover() && (!now.eagerFailover() || lengthensLease()),
                                "with eager failover, the old primary can return stale reads for up to "
                                        + Quantities.of(next.leaseDuration()) + " after a failover"),
                        when(
                                next.sites().synchronousSite() != now.sites().synchronousSite()
                                        && (now.sites().requiresRemote()
                                                || next.sites().synchronousSite() == SitePolicy.SynchronousSite.ANY),
                                "a commit can then exist only in the primary's site, so the loss of that site can lose acknowledged writes"),
                        when(
                                next.leaseMargin().compareTo(now.leaseMargin()) < 0,
                                "a smaller lease.margin leaves less time to stop the old primary before another node is promoted"),
                        when(
                                toleratedDelay(next).compareTo(toleratedDelay(now)) < 0,
                                "the primary will be stopped if a lease renewal is "
                                        + Quantities.of(toleratedDelay(next)) + " late, instead of "
                                        + Quantities.of(toleratedDelay(now)) + observedDelay()))
                .flatMap(Optional::stream)
                .toList();
    }

    /** Returns the other consequences that the operator should know about. */
    public List<String> notes() {
        List<NodeId> unmeasured =
                dataNodes().filter(node -> report(node).isEmpty()).toList();
        return Stream.of(
                        when(
                                lengthensLease() && !next.eagerFailover(),
                                "after the loss of the primary's host, a failover will wait for up to "
                                        + Quantities.of(next.leaseDuration())),
                        when(
                                next.durability() == Durability.QUORUM && readyStandbys() < next.acknowledgements(),
                                standbyShortage()
                                        + ": commits wait only for the standbys that have caught up, and a failover needs at least one"),
                        when(
                                next.sites().requiresRemote()
                                        && dataNodes()
                                                        .map(view.state().layout()::siteOf)
                                                        .distinct()
                                                        .count()
                                                == 2,
                                "with data nodes in only two sites, commits wait after the loss of either site"),
                        when(
                                changesTiming() && !unmeasured.isEmpty(),
                                "could not check the lease against the guard on " + Wording.list(unmeasured)
                                        + ": run 'clusterctl lease' when all nodes are up"))
                .flatMap(Optional::stream)
                .toList();
    }

    private ClusterSettings current() {
        return view.state().settings();
    }

    private boolean lengthensLease() {
        return next.leaseDuration().compareTo(current().leaseDuration()) > 0;
    }

    /** Returns true if the change can block commits. Any other change stays possible while commits are blocked. */
    private boolean requiresMoreStandbys() {
        return next.requiredStandbys() > current().requiredStandbys()
                || (next.sites().requiresRemote() && !current().sites().requiresRemote());
    }

    private List<String> missingSites() {
        List<String> conflicts = new ArrayList<>(view.state().layout().conflictsWith(next.sites()));
        conflicts.removeAll(view.state().layout().conflictsWith(current().sites()));
        return conflicts;
    }

    private Optional<String> missingMembers() {
        long standbys = view.promotableExcept(view.holder()).stream()
                        .filter(Member::mayAcknowledge)
                        .count()
                - (view.holder().isEmpty() ? 1 : 0);
        return when(
                requiresMoreStandbys() && standbys < next.requiredStandbys(),
                "durability strict with acknowledgements " + next.acknowledgements()
                        + " would block all commits, because only " + Math.max(0, standbys)
                        + " member(s) can be synchronous standbys: add a member first");
    }

    private Optional<String> missingStandbys() {
        return when(
                requiresMoreStandbys()
                        && !mayWritesWait
                        && !view.state().isFollowing()
                        && readyStandbys() < next.requiredStandbys(),
                standbyShortage()
                        + ", so durability strict would block all commits: repair the standbys, or add --few-standbys or --let-writes-wait");
    }

    private String standbyShortage() {
        return "only " + readyStandbys() + " of " + next.acknowledgements()
                + " required standby(s) are streaming and have caught up";
    }

    private long readyStandbys() {
        List<NodeId> ready = view.promotableExcept(view.holder()).stream()
                .filter(Member::canBeSynchronous)
                .map(Member::id)
                .filter(view::streamsFromPrimary)
                .filter(node -> view.state().isReliedOn(node)
                        || view.lagOf(node)
                                .filter(lag -> lag <= StandbySelection.CAUGHT_UP_LAG_BYTES)
                                .isPresent())
                .toList();
        boolean hasRemote = view.holder()
                .filter(primary ->
                        ready.stream().anyMatch(node -> view.state().layout().areRemote(primary, node)))
                .isPresent();
        return next.sites().requiresRemote() && !hasRemote ? 0 : ready.size();
    }

    private List<String> slowGuards() {
        return dataNodes()
                .filter(node -> changesTiming())
                .flatMap(node -> report(node)
                        .map(report -> report.minDurationUnder(next))
                        .filter(needed -> needed.compareTo(next.leaseDuration()) > 0)
                        .map(needed ->
                                "the guard on " + node + " needs a lease.duration of at least " + Quantities.of(needed)
                                        + ", not " + Quantities.of(next.leaseDuration()) + ": see 'clusterctl lease'")
                        .stream())
                .toList();
    }

    private boolean changesTiming() {
        return !next.leaseDuration().equals(current().leaseDuration())
                || !next.leaseMargin().equals(current().leaseMargin())
                || !next.renewalInterval().equals(current().renewalInterval());
    }

    private static Duration toleratedDelay(ClusterSettings policy) {
        return policy.leaseDuration().minus(policy.leaseMargin()).minus(policy.renewalInterval());
    }

    private String observedDelay() {
        return view.holder()
                .flatMap(this::report)
                .flatMap(LeaseReport::longestRenewalDelay)
                .map(delay -> "; the longest recent delay was " + Wording.seconds(delay))
                .orElse("");
    }

    private Stream<NodeId> dataNodes() {
        return view.promotableExcept(Optional.empty()).stream().map(Member::id);
    }

    /** Returns the node's last report, however old, because the speed of its guard is a property of its host. */
    private Optional<LeaseReport> report(NodeId node) {
        return view.seen(node).flatMap(seen -> seen.status().leaseReport());
    }
}
