package io.quorate.agent.core.decision.standbycluster;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.standbycluster.RoleChange.Verdict;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether the cluster may begin to follow the surveyed hosts. This class has no side effects.
 *
 * @param slots the logical slots that the primary has now or, without a primary, that this node knows of; empty if the
 *     primary could not be asked
 */
public record DemotionCheck(SourceSurvey survey, Source source, boolean acceptsSlotLoss, Optional<List<String>> slots) {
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
        if (slots.isEmpty() && !acceptsSlotLoss) {
            return RoleChange.of(
                    Verdict.NOT_YET,
                    "could not list the primary's logical replication slots: see 'clusterctl status', or add --accept-slot-loss",
                    findings);
        }
        SourceCommand command = new SourceCommand.Follow(state.lastEpoch(), source, primary.isPresent());
        logicalSlots().forEach(slot -> findings.add("the logical replication slot " + slot + " is dropped"));
        if (!logicalSlots().isEmpty() && survey.known().anyMatch(host -> !host.isManaged())) {
            findings.add(
                    "warning: a server without Quorate does not block the names of these slots: stop their consumers, or they can create them again and miss changes");
        }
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
                    "no source host has caught up with this cluster's primary, which is at " + end.get()
                            + (survey.live().isPresent()
                                    ? "; if the source has a primary of its own, name it in --source, because a rewind needs it"
                                    : ""),
                    findings);
        }
        if (source.hosts().size() > 1) {
            findings.add(
                    "a standby cluster can take over without a confirmation only if more than half of these hosts are its members");
        }
        return RoleChange.accepted(
                command,
                "no server accepts writes until the source is promoted, and unlogged tables are emptied"
                        + survey.possiblePrimaries().stream()
                                .map(
                                        host -> "; but if " + host.address()
                                                + " is a primary already, the commits that it lacks are discarded from this cluster")
                                .collect(Collectors.joining()),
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

    /** Returns the slots that the demotion drops. Unless the primary has listed them, those that any node has reported count too. */
    private List<String> logicalSlots() {
        ClusterView view = survey.view();
        if (view.primary().isPresent() && slots.isPresent()) {
            return slots.get();
        }
        Stream<String> reported = view.state().members().keySet().stream()
                .flatMap(node -> slotsOf(node).stream())
                .flatMap(report -> report.slots().stream())
                .filter(slot -> !slot.plugin().isEmpty() && slot.status() != SlotReport.Status.LOST)
                .map(SlotReport.Slot::name);
        return Stream.concat(slots.orElse(List.of()).stream(), reported)
                .distinct()
                .toList();
    }

    private Optional<SlotReport> slotsOf(NodeId node) {
        return survey.view().fresh(node).flatMap(status -> status.remarks().slots());
    }
}
