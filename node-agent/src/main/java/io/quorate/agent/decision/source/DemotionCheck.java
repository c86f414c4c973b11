package io.quorate.agent.decision.source;

import io.quorate.agent.decision.Wording;
import io.quorate.agent.decision.source.RoleChange.Verdict;
import io.quorate.agent.decision.source.SourceHost.Known;
import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.SlotReport;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides whether the cluster may begin to follow the surveyed hosts. This class has no side effects. */
public record DemotionCheck(SourceSurvey survey, Source source, boolean acceptsSlotLoss) {
    public RoleChange run() {
        ClusterView view = survey.view();
        ClusterState state = view.state();
        Optional<Known> primary = survey.primary();
        List<String> findings = new ArrayList<>(survey.descriptions());
        boolean isUnderWay = state.isFollowing()
                ? primary.map(survey::isCurrent).orElse(true)
                : state.isDemoting() && (primary.isEmpty() || state.lease().isPresent());
        if (isUnderWay && state.standby().orElseThrow().source().equals(source)) {
            return RoleChange.of(Verdict.ALREADY_DONE, "the demotion has already been recorded", findings);
        }
        Optional<String> refusal = refusal();
        if (refusal.isPresent()) {
            return RoleChange.of(Verdict.REFUSED, refusal.get(), findings);
        }
        SourceCommand command = new SourceCommand.Follow(state.lastEpoch(), source, primary.isPresent());
        logicalSlots().forEach(slot -> findings.add("the logical replication slot " + slot + " is dropped"));
        if (primary.isPresent()) {
            return RoleChange.accepted(
                    command,
                    "the commits that " + primary.get().server().address()
                            + " lacks are discarded from this cluster, and each node retains their WAL",
                    findings);
        }
        if (state.isFollowing()) {
            return RoleChange.accepted(command, "the standby cluster gets other source hosts", findings);
        }
        Optional<WalPosition> end = view.primary().flatMap(view::positionOf);
        WalPosition theirs = survey.mostAdvanced().orElseThrow().server().position();
        if (end.isEmpty() || state.switchover().isPresent()) {
            return RoleChange.of(
                    Verdict.NOT_YET, "the cluster has no stable primary: see 'clusterctl status'", findings);
        }
        if (!theirs.timeline().equals(end.get().timeline())
                || end.get().lsn().bytesSince(theirs.lsn()) > StandbySelection.CAUGHT_UP_LAG_BYTES) {
            return RoleChange.of(
                    Verdict.NOT_YET,
                    "no source host has caught up with this cluster's primary, which is at " + end.get(),
                    findings);
        }
        return RoleChange.accepted(
                command,
                "no server accepts writes until the source is promoted, and unlogged tables are emptied",
                findings);
    }

    private Optional<String> refusal() {
        if (survey.view().state().isLeasePaused()) {
            return Optional.of("the cluster is paused or stopped: run 'clusterctl resume' first");
        }
        if (survey.mostAdvanced().isEmpty()) {
            return Optional.of(
                    survey.hosts().isEmpty()
                            ? "--source names only the nodes of this cluster"
                            : "no source host has answered with a copy of this cluster's data");
        }
        return logicalSlots().isEmpty() || acceptsSlotLoss
                ? Optional.empty()
                : Optional.of(
                        "logical replication slots do not move to another cluster: add --accept-slot-loss to drop "
                                + Wording.list(logicalSlots()));
    }

    /** Returns the primary's logical slots, or the copies on all nodes if no primary has checked its slots in this epoch. */
    private List<String> logicalSlots() {
        ClusterView view = survey.view();
        return view.primary()
                .flatMap(this::slotsOf)
                .filter(report -> report.epoch().equals(view.state().lastEpoch()))
                .map(Stream::of)
                .orElseGet(() -> view.state().members().keySet().stream().flatMap(node -> slotsOf(node).stream()))
                .flatMap(report -> report.slots().stream())
                .filter(slot -> !slot.plugin().isEmpty() && slot.status() != SlotReport.Status.LOST)
                .map(SlotReport.Slot::name)
                .distinct()
                .toList();
    }

    private Optional<SlotReport> slotsOf(NodeId node) {
        return survey.view().fresh(node).flatMap(status -> status.remarks().slots());
    }
}
