package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.ClusterAction.Propose;
import io.quorate.agent.core.decision.ClusterAction.Wait;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.LeaseArithmetic;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The coordinator's rule table for the cluster. The first rule that returns an action wins. Every proposed command
 * carries preconditions, so the Raft log rejects the commands of a coordinator that is mistaken, late or no longer the
 * leader.
 */
public final class ClusterRules {
    /** A pending switchover is cancelled when the lease holder has reported no progress for this long. */
    static final Duration SWITCHOVER_STALL_TIMEOUT = Duration.ofSeconds(45);

    private static final List<ClusterRule> RULES = List.of(
            new ClusterRule(
                    "C16",
                    "a switchover in a pause has made no progress for too long: cancel the switchover",
                    view -> view.state().isLeasePaused() ? cancelSwitchover(view) : Optional.empty()),
            new ClusterRule(
                    "C01",
                    "the cluster is paused or resuming, and the primary has not released its lease for a switchover: take no action",
                    view -> view.state().isLeasePaused()
                            ? Optional.of(new Wait("the cluster is paused"))
                            : Optional.empty()),
            new ClusterRule(
                    "C11",
                    "the cluster is being detached or has been detached: take no action",
                    view -> view.state().release().map(release -> new Wait(release.describe()))),
            new ClusterRule(
                    "C20",
                    "the status reports of a majority to the coordinator are delayed or lost, although those voters are running: give up Raft leadership",
                    LeadershipRules::leaveWhenPartitioned),
            new ClusterRule(
                    "C21",
                    "the Raft disk or the network of the coordinator is degraded, and healthy voters are a majority: hand Raft leadership to one of them",
                    LeadershipRules::leaveWhenDegraded),
            new ClusterRule(
                    "C02",
                    "a newly granted lease was not renewed within the maximum Raft election time: expire the lease",
                    ClusterRules::expireUnused),
            new ClusterRule(
                    "C03",
                    "the lease was not renewed within the lease duration: expire the lease",
                    ClusterRules::expire),
            new ClusterRule(
                    "C04",
                    "a switchover has made no progress for too long: cancel the switchover",
                    ClusterRules::cancelSwitchover),
            new ClusterRule(
                    "C12",
                    "the new cluster is configured for eager failover: enable it before the first lease grant",
                    SuspicionRules::enable),
            new ClusterRule(
                    "C18",
                    "this is a standby cluster: grant no lease",
                    view -> view.state().isFollowing()
                            ? Optional.of(new Wait("the cluster follows its source"))
                            : Optional.empty()),
            new ClusterRule(
                    "C22",
                    "an election or a new primary keeps waiting, and a healthy voter reaches the same voters as the coordinator and at least one more: hand Raft leadership to that voter",
                    LeadershipRules::leaveWhenBlocking),
            new ClusterRule(
                    "C05",
                    "the cluster has no first primary yet: choose one when every data member has reported whether it has data",
                    view -> FirstPrimary.choose(view.cluster())),
            new ClusterRule(
                    "C06",
                    "an operator requested a failover: grant the lease to the chosen node, even if it lacks WAL",
                    GrantRules::toOperatorsChoice),
            new ClusterRule(
                    "C07",
                    "the previous primary handed over to a standby that has all its WAL: grant the lease to that standby",
                    GrantRules::toSuccessor),
            new ClusterRule(
                    "C17",
                    "the cluster is starting after a stop, and its last primary has not made its election promise yet: wait for a limited time",
                    GrantRules::awaitLastPrimary),
            new ClusterRule(
                    "C08",
                    "some nodes have not made their election promise yet: wait for a limited time",
                    GrantRules::awaitPositions),
            new ClusterRule(
                    "C09",
                    "no node holds the lease: grant it to the candidate with the most advanced WAL, using priority to break ties",
                    GrantRules::toMostAdvanced),
            new ClusterRule(
                    "C13",
                    "the lease holder is not renewing, and enough standbys cannot reach it either: suspect a failure and start an election",
                    SuspicionRules::suspect),
            new ClusterRule(
                    "C14",
                    "the lease holder is suspected of having failed: grant the next lease as soon as there are enough promises",
                    SuspicionRules::grant),
            new ClusterRule(
                    "C15",
                    "eager failover is disabled, but would start an election now: record this",
                    SuspicionRules::reportIfDisabled),
            new ClusterRule(
                    "C10",
                    "the coordinator runs on the node or in the site of a primary that accepts clients, and the healthy other voters are a majority: hand Raft leadership to another voter",
                    LeadershipRules::leavePrimary),
            new ClusterRule("C99", "no action is needed", view -> Optional.of(new Wait("no action is needed"))));

    private ClusterRules() {}

    /** Returns the rules in evaluation order. */
    public static List<ClusterRule> rules() {
        return RULES;
    }

    /** Returns the decision of the first matching rule. The cluster must have been created. */
    public static ClusterDecision decide(CoordinatorView view) {
        for (ClusterRule rule : RULES) {
            Optional<ClusterAction> action = rule.evaluator().apply(view);
            if (action.isPresent()) {
                return new ClusterDecision(rule.id(), rule.sentence(), action.get());
            }
        }
        throw new IllegalStateException("no coordinator rule matched: " + view);
    }

    private static Optional<ClusterAction> expireUnused(CoordinatorView view) {
        return view.state()
                .lease()
                .filter(lease -> !lease.isRenewed())
                .filter(lease -> view.leaseSilence().compareTo(LeaseArithmetic.LONGEST_ELECTION) > 0)
                .map(ClusterRules::expiry);
    }

    private static Optional<ClusterAction> expire(CoordinatorView view) {
        return view.state()
                .lease()
                .filter(lease -> view.leaseSilence().compareTo(lease.duration()) > 0)
                .map(ClusterRules::expiry);
    }

    private static ClusterAction expiry(Lease lease) {
        return new Propose(new ExpireLease(lease.epoch(), lease.renewals()));
    }

    private static Optional<ClusterAction> cancelSwitchover(CoordinatorView view) {
        return view.state()
                .switchover()
                .filter(pending -> view.switchoverFor().compareTo(SWITCHOVER_STALL_TIMEOUT) > 0)
                .map(pending -> new Propose(new EndSwitchover(
                        pending.id(), false, "made no progress for " + SWITCHOVER_STALL_TIMEOUT.toSeconds() + " s")));
    }
}
