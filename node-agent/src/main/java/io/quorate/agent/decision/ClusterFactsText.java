package io.quorate.agent.decision;

import io.quorate.agent.observation.CoordinatorView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.Switchover;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** What the coordinator proposes, and on which facts, in words for people. Pure. */
public final class ClusterFactsText {
    private ClusterFactsText() {}

    /** One sentence for a command of the coordinator's book. */
    public static String words(ClusterState state, ClusterCommand command) {
        if (command instanceof GrantLease grant) {
            return "grants the lease of epoch " + grant.epoch() + " to " + grant.holder() + ": " + grant.reason();
        }
        if (command instanceof ExpireLease expiry) {
            return "ends the lease of epoch " + expiry.epoch()
                    + state.lease()
                            .map(lease -> ", which " + lease.holder() + " held")
                            .orElse("");
        }
        if (command instanceof DoubtLease doubt) {
            return "doubts the lease of epoch " + doubt.epoch()
                    + state.lease()
                            .map(lease -> ", which " + lease.holder() + " holds")
                            .orElse("");
        }
        if (command instanceof UseEagerFailover) {
            return "switches eager failover on";
        }
        if (command instanceof EndSwitchover end) {
            return "calls off switchover " + end.id() + ": it " + end.detail();
        }
        return command instanceof FoundCluster founding
                ? "founds the cluster " + founding.cluster() + " of "
                        + founding.members().size() + " nodes"
                : command.toString();
    }

    /** Who named the node that a grant goes to; empty where nobody did. */
    public static String requestedBy(ClusterState state, ClusterCommand command) {
        return command instanceof GrantLease grant
                ? state.switchover()
                        .filter(asked -> asked.to().equals(grant.holder()))
                        .map(Switchover::requestedBy)
                        .orElse("")
                : "";
    }

    /** Of the lease while somebody holds it, else what speaks for and against each data node. */
    public static List<String> facts(CoordinatorView view) {
        if (view.state().lease().isEmpty()) {
            return election(view);
        }
        List<String> facts =
                new ArrayList<>(List.of(lease(view, view.state().lease().get())));
        if (view.state().settings().eagerFailover()) {
            facts.addAll(Doubts.facts(view));
        }
        return facts;
    }

    private static String lease(CoordinatorView view, Lease lease) {
        return "no renewal of " + lease.holder() + " was applied for "
                + view.leaseSilence().toMillis() + " ms; the lease lasts "
                + lease.duration().toMillis() + " ms";
    }

    private static List<String> election(CoordinatorView view) {
        Candidacy candidacy = Candidacy.of(view.cluster());
        List<String> facts = new ArrayList<>();
        candidacy.candidates().forEach(candidate -> {
            Member member = Objects.requireNonNull(view.state().members().get(candidate.node()));
            facts.add(candidate.node() + " promised, with WAL up to " + candidate.position() + " and priority "
                    + member.priority());
        });
        candidacy
                .obstacles()
                .forEach((node, all) -> facts.add(node + " " + all.get(0).what()));
        view.state()
                .sync()
                .ifPresent(sync -> facts.add("every acknowledged write is on " + sync.holder()
                        + (sync.isAlone()
                                ? " alone"
                                : ", and on one of any " + sync.promises() + " of "
                                        + sync.members().keySet())));
        return facts;
    }
}
