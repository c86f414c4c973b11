package io.quorate.agent.core.decision.standbycluster;

import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Cause;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.ByteText;
import io.quorate.common.OperationKind;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Predicts what a promotion will need once the running source has stopped. This class has no side effects. */
record CutoverOutlook(PromotionCheck check) {
    List<String> findings() {
        ClusterView view = check.survey().view();
        Known source = check.survey().live().orElseThrow();
        List<String> gaps = gapsInProof(source);
        List<String> findings = new ArrayList<>();
        check.best().ifPresent(node -> findings.add("at the cutover: " + node + " can become the primary"));
        findings.add("at the cutover: "
                + (gaps.isEmpty()
                        ? "no confirmation is needed if the source "
                                + (source.isManaged() ? "is demoted to follow" : "restarts cleanly as a standby of")
                                + " only this cluster; if it just stops, --source-is-off is needed"
                        : "--source-is-off will be needed, because the source cannot show its demotion"));
        Stream.concat(gaps.stream(), obstacles(view, source).stream())
                .forEach(text -> findings.add("obstacle: " + text));
        // The service lists this node's differences in full.
        view.state()
                .members()
                .keySet()
                .forEach(node -> findings.addAll(check.warningsOf(
                        node, !node.equals(check.self()) && check.best().equals(Optional.of(node)))));
        return findings;
    }

    /** Returns what would keep a demotion from being verified. */
    private List<String> gapsInProof(Known source) {
        List<String> gaps = new ArrayList<>();
        if (!check.isAfterOwnPromotions(source.server().position())) {
            gaps.add("the source's position " + source.server().position() + " is part of this cluster's own history");
        }
        if (!source.isManaged()) {
            check.survey().known().forEach(host -> host.flaw().ifPresent(gaps::add));
        }
        check.survey()
                .unknown()
                .filter(host -> !source.isManaged() || host.cause() == Cause.ERROR)
                .forEach(host -> gaps.add(host.address()
                        + (host.cause() == Cause.ERROR || host.cause() == Cause.IN_TRANSITION
                                ? " does not show its role, which also requires --ignore-unknown-role"
                                : " does not answer with this cluster's data")
                        + ": repair it, or remove it from the source hosts with 'clusterctl standby-cluster demote'"));

        return gaps;
    }

    /** Returns what would prevent or delay the promotion in this cluster. */
    private List<String> obstacles(ClusterView view, Known source) {
        List<String> obstacles = new ArrayList<>(OperationConflicts.refusals(view, OperationKind.PROMOTE));
        if (view.state().isLeasePaused()) {
            obstacles.add(PromotionCheck.PAUSED);
        }
        if (check.best().isEmpty()) {
            obstacles.add(check.noCandidate());
        }
        for (Member member : view.promotableExcept(Optional.empty())) {
            NodeId node = member.id();
            if (view.positionOf(node).isPresent() && !check.sharesHistory(node)) {
                obstacles.add(node + " has not been rewound to the source's timeline");
            } else if (!view.streamsFromPrimary(node)
                    && !member.postgresAddress().equals(source.server().address())) {
                obstacles.add(node + " is not streaming, so it may miss the source's last WAL");
            }
        }
        check.best().flatMap(view::fresh).ifPresent(status -> {
            long lag = view.lagOf(status.node()).orElse(0L) + status.bytesToReplay();
            if (lag > StandbySelection.CAUGHT_UP_LAG_BYTES) {
                obstacles.add(status.node() + " has yet to replay " + ByteText.of(lag)
                        + " of WAL, which adds to the downtime");
            }
        });
        return obstacles;
    }
}
