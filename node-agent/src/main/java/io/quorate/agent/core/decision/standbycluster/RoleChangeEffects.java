package io.quorate.agent.core.decision.standbycluster;

import io.quorate.agent.core.decision.operator.ClusterPools;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.ConnectedPools;
import io.quorate.common.OperationKind;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks what a promotion or a demotion means for other operations and for the pools. This class has no side effects. */
public final class RoleChangeEffects {
    private RoleChangeEffects() {}

    /** Refuses an accepted change that conflicts with an operation, and otherwise names the pools that it affects. */
    public static RoleChange check(RoleChange change, ClusterView view) {
        SourceCommand command = change.command().orElse(null);
        List<String> refusals = List.of();
        List<String> findings = new ArrayList<>();
        if (command instanceof SourceCommand.Follow follow && !view.state().isFollowing()) {
            // Nothing may keep a second primary writable. The recorded demotion cancels the conflicting operations.
            refusals = follow.sourceHasPrimary()
                    ? List.of()
                    : OperationConflicts.refusals(
                            view, OperationKind.DEMOTE, view.holder().stream().toArray(NodeId[]::new));
            pools(view, true)
                    .filter(names -> !follow.sourceHasPrimary())
                    .ifPresent(names -> findings.add(
                            "these pools hold their clients until the promotion, for at most their --max-pause: "
                                    + names));
            pools(view, false)
                    .ifPresent(names -> findings.add(
                            "warning: these pools stay on this read-only cluster, unless 'clusterctl pgbouncer setup --other-access' gives them the other one: "
                                    + names));
        } else if (command instanceof SourceCommand.Promote promote) {
            refusals = OperationConflicts.refusals(view, OperationKind.PROMOTE);
            pools(view, true)
                    .filter(names -> promote.isConfirmed())
                    .ifPresent(names -> findings.add(
                            "warning: no pool changes its cluster after this promotion; to move one here, run 'clusterctl pgbouncer use' on its host: "
                                    + names));
        }
        return refusals.isEmpty()
                ? change.withFindings(findings)
                : RoleChange.of(RoleChange.Verdict.REFUSED, String.join("; ", refusals), change.findings());
    }

    private static Optional<String> pools(ClusterView view, boolean hasOtherCluster) {
        return ClusterPools.of(view).stream()
                .flatMap(pools -> pools.entries().stream())
                .filter(pool -> pool.hasOtherCluster() == hasOtherCluster)
                .map(ConnectedPools.Entry::name)
                .distinct()
                .reduce((names, name) -> names + ", " + name);
    }
}
