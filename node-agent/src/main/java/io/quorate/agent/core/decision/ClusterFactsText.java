package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.CoordinatorView;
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

/**
 * Describes the coordinator's commands, and the facts behind them, for the event log. This class has no side effects.
 */
public final class ClusterFactsText {
    private ClusterFactsText() {}

    /** Returns a one-sentence description of a command that a coordinator rule has proposed. */
    public static String describe(ClusterState state, ClusterCommand command) {
        if (command instanceof GrantLease grant) {
            return "granted the lease of epoch " + grant.epoch() + " to " + grant.holder() + ": " + grant.reason();
        }
        if (command instanceof ExpireLease expiry) {
            return "expired the lease of epoch " + expiry.epoch()
                    + state.lease().map(lease -> ", held by " + lease.holder()).orElse("");
        }
        if (command instanceof DoubtLease suspicion) {
            return "started an eager failover election: suspecting a failure of the primary of epoch "
                    + suspicion.epoch()
                    + state.lease().map(lease -> ", node " + lease.holder()).orElse("");
        }
        if (command instanceof UseEagerFailover) {
            return "enabled eager failover";
        }
        if (command instanceof EndSwitchover end) {
            return "cancelled switchover " + end.id() + " because it " + end.detail();
        }
        return command instanceof FoundCluster bootstrap
                ? "created cluster " + bootstrap.cluster() + " with "
                        + bootstrap.members().size() + " nodes"
                : command.toString();
    }

    /**
     * Returns the operator who requested the switchover or failover to the grantee, or an empty string if the grant is
     * automatic.
     */
    public static String requestedBy(ClusterState state, ClusterCommand command) {
        return command instanceof GrantLease grant
                ? state.switchover()
                        .filter(switchover -> switchover.to().equals(grant.holder()))
                        .map(Switchover::requestedBy)
                        .orElse("")
                : "";
    }

    /**
     * Returns the facts behind a decision. While a node holds the lease they describe the lease; otherwise they
     * describe each data node's standing in the election.
     */
    public static List<String> facts(CoordinatorView view) {
        if (view.state().lease().isEmpty()) {
            return election(view);
        }
        List<String> facts =
                new ArrayList<>(List.of(lease(view, view.state().lease().get())));
        if (view.state().settings().eagerFailover()) {
            facts.addAll(SuspicionRules.facts(view));
        }
        return facts;
    }

    private static String lease(CoordinatorView view, Lease lease) {
        return "no lease renewal from " + lease.holder() + " was applied for "
                + view.leaseSilence().toMillis() + " ms; the lease duration is "
                + lease.duration().toMillis() + " ms";
    }

    private static List<String> election(CoordinatorView view) {
        Candidacy candidacy = Candidacy.of(view.cluster());
        List<String> facts = new ArrayList<>();
        candidacy.candidates().forEach(candidate -> {
            Member member = Objects.requireNonNull(view.state().members().get(candidate.node()));
            facts.add(candidate.node() + " made a promise, with WAL up to " + candidate.position() + " and priority "
                    + member.priority());
        });
        candidacy
                .obstacles()
                .forEach((node, all) -> facts.add(node + " " + all.get(0).what()));
        view.state()
                .sync()
                .ifPresent(sync -> facts.add("every acknowledged write is on " + sync.holder()
                        + (sync.isAlone()
                                ? ", but not necessarily on any standby"
                                : ", and on at least one of any " + sync.promises() + " of "
                                        + sync.members().keySet())));
        return facts;
    }
}
