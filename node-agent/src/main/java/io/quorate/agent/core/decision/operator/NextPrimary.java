package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Candidacy.Choice;
import io.quorate.agent.core.decision.ClusterAction;
import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.FirstPrimary;
import io.quorate.agent.core.decision.Obstacle;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.Remark;
import io.quorate.common.status.SourceStatus;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Explains whether a node would be elected if the current primary failed now or, while no node holds the lease, whether
 * it is being elected. It presents the coordinator's own evaluation ({@link Candidacy}) as messages for operators. This
 * class has no side effects.
 *
 * @param reasons at least one message
 */
public record NextPrimary(boolean wouldBeElected, List<String> reasons) {
    public NextPrimary {
        reasons = List.copyOf(reasons);
    }

    public static NextPrimary of(ClusterView view, NodeId node) {
        Member member = Objects.requireNonNull(view.state().members().get(node), "the node is not a cluster member");
        if (view.primary().filter(node::equals).isPresent()) {
            return notElected(List.of(node + " is the current primary"));
        }
        if (view.holder().filter(node::equals).isPresent()) {
            return notElected(List.of(node + " currently holds the lease"));
        }
        if (view.state().release().isPresent()) {
            return notElected(
                    List.of(view.state().release().get().describe() + "; the lease is not granted to any other node"));
        }
        if (view.state().isFollowing()) {
            return notElected(List.of(SourceStatus.NO_PRIMARY));
        }
        Set<String> obstacles = new LinkedHashSet<>();
        if (view.state().pause().blocksLeaseChanges()) {
            obstacles.add("the cluster is paused or resuming: the lease is not granted until it is running again");
            PausedLease.ofUnreachableHolder(view).ifPresent(hint -> obstacles.add(hint.text()));
        }
        if (!member.isPromotable()) {
            Eligibility.obstacles(view, member).forEach(obstacle -> obstacles.add(obstacle.message()));
        }
        if (view.state().systemIdentifier().isEmpty()) {
            return obstacles.isEmpty() ? first(view, node) : notElected(obstacles);
        }
        return evaluate(view, member, obstacles);
    }

    private static NextPrimary evaluate(ClusterView view, Member member, Set<String> obstacles) {
        NodeId node = member.id();
        Candidacy candidacy = Candidacy.of(view);
        Choice choice = candidacy.choice();
        Optional<Promise> chosen = choice.chosen();
        boolean wouldBeElected = chosen.filter(best -> best.node().equals(node)).isPresent();
        if (wouldBeElected && obstacles.isEmpty()) {
            List<String> reasons = new ArrayList<>(List.of(node + " would be elected" + why(view, candidacy, member)));
            FitnessProblems.ofTarget(view, node).ifPresent(reasons::add);
            return new NextPrimary(true, reasons);
        }
        if (candidacy.manualFailover().isPresent() || !candidacy.candidates().isEmpty()) {
            choice.obstacle().map(Obstacle::message).ifPresent(obstacles::add);
        }
        chosen.flatMap(best -> candidacy.manualFailover()).map(Wording::pending).ifPresent(obstacles::add);
        List<Obstacle> own = candidacy.obstacles().getOrDefault(node, List.of());
        own.forEach(obstacle -> obstacles.add(obstacle.message()));
        view.fresh(node)
                .filter(status -> !own.isEmpty())
                .flatMap(status -> status.remarks().cause())
                .map(Remark::text)
                .ifPresent(
                        why -> obstacles.add(why + "; " + Remedies.of(node, why).text()));
        return notElected(
                obstacles.isEmpty()
                        ? List.of(new Preference(view, candidacy).of(chosen.orElseThrow(), member))
                        : obstacles);
    }

    private static NextPrimary notElected(Iterable<String> reasons) {
        List<String> all = new ArrayList<>();
        reasons.forEach(all::add);
        return new NextPrimary(false, all);
    }

    /** Explains the choice of the first primary, for a cluster that has never had one. */
    private static NextPrimary first(ClusterView view, NodeId node) {
        Optional<ClusterAction> action = FirstPrimary.choose(Candidacy.withoutLease(view));
        if (action.isPresent()
                && action.get() instanceof ClusterAction.Propose proposal
                && proposal.command() instanceof GrantLease grant) {
            boolean wouldBeElected = grant.holder().equals(node);
            return new NextPrimary(
                    wouldBeElected,
                    List.of(grant.holder() + " would be " + (wouldBeElected ? "elected: " : "preferred: ")
                            + grant.reason()));
        }
        return notElected(List.of(
                action.isPresent() && action.get() instanceof ClusterAction.Wait wait
                        ? wait.reason()
                        : "no data node can be the first primary"));
    }

    private static String why(ClusterView view, Candidacy candidacy, Member member) {
        if (candidacy.manualFailover().isPresent()) {
            return ": an operator requested a failover to it";
        }
        if (view.state().lease().isEmpty()) {
            return ": no other candidate ranks higher";
        }
        if (view.streamsFromPrimary(member.id())) {
            return ": it is streaming and has priority " + member.priority();
        }
        return candidacy.candidates().size() == 1
                ? ": it is not streaming, but it is the only candidate"
                : ": it is not streaming, but no other candidate ranks higher";
    }
}
