package io.quorate.agent.decision.operator;

import io.quorate.agent.decision.Candidacy;
import io.quorate.agent.decision.Candidacy.Choice;
import io.quorate.agent.decision.ClusterAction;
import io.quorate.agent.decision.Eligibility;
import io.quorate.agent.decision.FirstPrimary;
import io.quorate.agent.decision.Obstacle;
import io.quorate.agent.decision.Wording;
import io.quorate.agent.observation.ClusterView;
import io.quorate.common.Remark;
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
 * Whether a node would be chosen if the present primary were lost now; while nobody holds the lease, whether it is chosen now. The
 * coordinator's own judgement ({@link Candidacy}) in sentences for operators. Pure.
 *
 * @param reasons at least one sentence
 */
public record NextPrimary(boolean isIt, List<String> reasons) {
    public NextPrimary {
        reasons = List.copyOf(reasons);
    }

    public static NextPrimary of(ClusterView view, NodeId node) {
        Member member = Objects.requireNonNull(view.state().members().get(node), "node is a member");
        if (view.primary().filter(node::equals).isPresent()) {
            return no(List.of(node + " is the primary now"));
        }
        if (view.holder().filter(node::equals).isPresent()) {
            return no(List.of(node + " holds the lease now"));
        }
        if (view.state().release().isPresent()) {
            return no(List.of(view.state().release().get().words() + "; nobody else is given the lease"));
        }
        Set<String> obstacles = new LinkedHashSet<>();
        if (view.state().pause().holdsDecisions()) {
            obstacles.add("the cluster is paused or resuming: nothing is granted until that has ended");
        }
        if (!member.isData()) {
            obstacles.add(Eligibility.witness(node).sentence());
        }
        if (view.state().systemIdentifier().isEmpty()) {
            return obstacles.isEmpty() ? first(view, node) : no(obstacles);
        }
        return judge(view, member, obstacles);
    }

    private static NextPrimary judge(ClusterView view, Member member, Set<String> obstacles) {
        NodeId node = member.id();
        Candidacy candidacy = Candidacy.of(view);
        Choice choice = candidacy.choice();
        Optional<Promise> chosen = choice.chosen();
        boolean isIt = chosen.filter(best -> best.node().equals(node)).isPresent();
        if (isIt && obstacles.isEmpty()) {
            return new NextPrimary(true, List.of(node + " would be chosen" + why(view, candidacy, member)));
        }
        if (candidacy.named().isPresent() || !candidacy.candidates().isEmpty()) {
            choice.obstacle().map(Obstacle::sentence).ifPresent(obstacles::add);
        }
        chosen.flatMap(best -> candidacy.named()).map(Wording::pending).ifPresent(obstacles::add);
        List<Obstacle> own = candidacy.obstacles().getOrDefault(node, List.of());
        own.forEach(obstacle -> obstacles.add(obstacle.sentence()));
        view.fresh(node)
                .filter(status -> !own.isEmpty())
                .flatMap(status -> status.remarks().cause())
                .map(Remark::text)
                .ifPresent(
                        why -> obstacles.add(why + "; " + Remedies.of(node, why).text()));
        return no(
                obstacles.isEmpty()
                        ? List.of(new Preference(view, candidacy).of(chosen.orElseThrow(), member))
                        : obstacles);
    }

    private static NextPrimary no(Iterable<String> reasons) {
        List<String> all = new ArrayList<>();
        reasons.forEach(all::add);
        return new NextPrimary(false, all);
    }

    /** Before there has been any primary. */
    private static NextPrimary first(ClusterView view, NodeId node) {
        Optional<ClusterAction> action = FirstPrimary.choose(Candidacy.vacancy(view));
        if (action.isPresent()
                && action.get() instanceof ClusterAction.Propose proposal
                && proposal.command() instanceof GrantLease grant) {
            boolean isIt = grant.holder().equals(node);
            return new NextPrimary(
                    isIt,
                    List.of(grant.holder() + " would be " + (isIt ? "chosen: " : "preferred: ") + grant.reason()));
        }
        return no(List.of(
                action.isPresent() && action.get() instanceof ClusterAction.Wait wait
                        ? wait.reason()
                        : "no data node can be the first primary"));
    }

    private static String why(ClusterView view, Candidacy candidacy, Member member) {
        if (candidacy.named().isPresent()) {
            return ": an operator named it";
        }
        if (view.state().lease().isEmpty()) {
            return ": no other candidate goes before it";
        }
        if (view.streamsFromPrimary(member.id())) {
            return ": it streams, and has priority " + member.priority();
        }
        return candidacy.candidates().size() == 1
                ? ": nobody else can be, though it does not stream"
                : ": no other candidate goes before it, though it does not stream";
    }
}
