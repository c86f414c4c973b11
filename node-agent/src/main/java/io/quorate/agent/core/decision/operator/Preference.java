package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Obstacle;
import io.quorate.agent.core.decision.PortEvidence;
import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Objects;

/** Explains to operators why one candidate ranks higher than another. */
record Preference(ClusterView view, Candidacy candidacy) {
    String of(Promise best, Member member) {
        Promise own = candidacy.promise(member.id()).orElseThrow();
        if (candidacy.candidates().indexOf(own) < candidacy.candidates().indexOf(best)) {
            return candidacy.dataLossObstacle(own).map(Obstacle::message).orElseThrow();
        }
        NodeId chosen = best.node();
        if (candidacy.isLastResort(member.id()) && !candidacy.isLastResort(chosen)) {
            return chosen + " would be preferred: " + member.id() + " is elected only if no other node can be";
        }
        ClusterView vacant = Candidacy.withoutLease(view);
        if (PortEvidence.seemsBlocked(vacant, member.id()) && !PortEvidence.seemsBlocked(vacant, chosen)) {
            return chosen + " would be preferred: the PostgreSQL port of " + member.id() + " is unreachable";
        }
        Unfitness unfitness = Unfitness.in(view);
        if (unfitness.isLessFit(member.id()) && !unfitness.isLessFit(chosen)) {
            return chosen + " would be preferred: " + member.id() + " cannot serve all its data";
        }
        if (candidacy.state().walHistory().compare(best.position(), own.position()) > 0) {
            return chosen + " would be preferred: it has more WAL than " + member.id()
                    + (view.streamsFromPrimary(member.id()) ? "" : ", which is not streaming");
        }
        if (view.isDamaged(member.id()) && !view.isDamaged(chosen)) {
            return chosen + " would be preferred: " + member.id() + " has damaged table or index files";
        }
        if (Candidacy.usableSlots(view, chosen) > Candidacy.usableSlots(view, member.id())) {
            return chosen + " would be preferred: it has usable copies of more replication slots than " + member.id();
        }
        int siteRank = Candidacy.siteRank(view.state(), chosen);
        if (siteRank < Candidacy.siteRank(view.state(), member.id())) {
            return chosen + " would be preferred: it is in "
                    + (siteRank == 0 ? "the preferred site" : "the site of the last primary");
        }
        int priority =
                Objects.requireNonNull(view.state().members().get(chosen)).priority();
        String reason = priority > member.priority()
                ? "it has priority " + priority + ", and " + member.id() + " has priority " + member.priority()
                : "both nodes have priority " + priority + ", and its name sorts first";
        return chosen + " would be preferred: " + reason
                + (view.state().lease().isEmpty()
                        ? ""
                        : "; if one of the two has more WAL at the time of the election, that node is elected");
    }
}
