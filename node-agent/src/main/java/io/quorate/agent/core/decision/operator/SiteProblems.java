package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Cascade;
import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the problems that concern sites and cascading standbys. This class has no side effects. */
public final class SiteProblems {
    private SiteProblems() {}

    static Stream<Finding> find(ClusterView view) {
        List<Finding> findings = new ArrayList<>();
        Layout layout = view.state().layout();
        if (layout.voters().stream().anyMatch(node -> !layout.siteOf(node).isEmpty())) {
            layout.voters().stream()
                    .filter(node -> layout.siteOf(node).isEmpty())
                    .forEach(node -> findings.add(Finding.of(
                            node,
                            ProblemCode.SITE_MISSING,
                            "the node has no site, so the predictions assume that it survives the loss of any site")));
        }
        view.primary()
                .filter(primary -> lacksRemoteCopy(view, primary))
                .ifPresent(primary -> findings.add(Finding.of(
                        primary,
                        ProblemCode.NO_REMOTE_STANDBY,
                        "commits do not reach another site, so the loss of site " + layout.siteOf(primary)
                                + " could lose acknowledged writes")));
        for (NodeId node : layout.members().keySet()) {
            Cascade cascade = new Cascade(view, node);
            cascade.configured()
                    .filter(upstream -> view.streamsFromPrimary(node)
                            && view.cascadesFrom(node).isEmpty())
                    .ifPresent(upstream -> findings.add(Finding.of(
                            node,
                            ProblemCode.NOT_CASCADING,
                            "the standby streams from the primary instead of " + upstream + ": "
                                    + cascade.obstacle(upstream).orElse("it has not connected to that server yet"))));
        }
        return findings.stream();
    }

    private static boolean lacksRemoteCopy(ClusterView view, NodeId primary) {
        ClusterState state = view.state();
        SiteSelection sites = new SiteSelection(state, primary);
        return !state.activeSettings().isAsync()
                && state.members().values().stream()
                        .anyMatch(member -> member.canBeSynchronous() && sites.isRemote(member.id()))
                && state.established()
                        .filter(record -> !record.hasCopyOutside(node -> !sites.isRemote(node)))
                        .isPresent();
    }

    /** Returns true if a streaming standby is not meant to be synchronous now, because of its site or its upstream. */
    public static boolean isLeftAsynchronous(ClusterView view, Member standby) {
        List<NodeId> direct = view.promotableExcept(view.holder()).stream()
                .filter(Member::canBeSynchronous)
                .map(Member::id)
                .filter(node -> view.streamsFromPrimary(node)
                        && new Cascade(view, node).upstream().isEmpty())
                .toList();
        return standby.canBeSynchronous()
                && view.holder().isPresent()
                && view.streamsFromPrimary(standby.id())
                && !new SiteSelection(view.state(), view.holder().orElseThrow())
                        .select(direct)
                        .contains(standby.id());
    }
}
