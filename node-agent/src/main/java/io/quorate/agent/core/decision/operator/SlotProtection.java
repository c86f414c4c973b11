package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Slot;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Determines from the nodes' reports which replication slots would survive a change of the primary. This class has no
 * side effects.
 */
public final class SlotProtection {

    private static final String NOT_CHECKED = "the node has not checked its copy yet";

    private SlotProtection() {}

    /**
     * A slot of the primary.
     *
     * @param missingOn the copies that are not usable, by standby
     */
    public record Evaluation(Slot slot, Map<NodeId, Slot> missingOn) {
        public Status status() {
            return missingOn.isEmpty() ? slot.status() : Status.NOT_READY;
        }
    }

    /** Evaluates each slot of the primary. A delayed standby is left out, because it is never elected. */
    public static List<Evaluation> evaluate(ClusterView view) {
        List<Evaluation> all = new ArrayList<>();
        for (Slot slot : onPrimary(view).slots()) {
            Map<NodeId, Slot> missingOn = new TreeMap<>();
            for (Member standby : view.promotableExcept(view.primary())) {
                boolean isDelayed = view.seen(standby.id())
                        .flatMap(seen -> seen.status().replayDelay())
                        .isPresent();
                if (slot.status() == Status.PROTECTED && !isDelayed) {
                    unusableCopy(view, standby.id(), slot.name()).ifPresent(copy -> missingOn.put(standby.id(), copy));
                }
            }
            all.add(new Evaluation(slot, missingOn));
        }
        return all;
    }

    /** Returns the primary's report, unless the node made it while it was still a standby. */
    public static SlotReport onPrimary(ClusterView view) {
        return view.primary()
                .flatMap(view::fresh)
                .flatMap(status -> status.remarks().slots())
                .filter(report -> report.epoch().equals(view.state().lastEpoch()))
                .orElse(SlotReport.NONE);
    }

    /** Returns why a switchover to the target would lose some of the given protected slots, if it would. */
    public static Optional<String> obstacle(ClusterView view, NodeId target, List<String> slots) {
        return slots.stream()
                .flatMap(slot -> unusableCopy(view, target, slot).stream())
                .map(copy -> target + " has no usable copy of slot " + copy.name() + ": " + copy.detail())
                .reduce((first, second) -> first + "; " + second);
    }

    /** Works like the other method, for the slots that the primary has reported. */
    public static Optional<String> obstacle(ClusterView view, NodeId target) {
        return obstacle(view, target, onPrimary(view).names(Status.PROTECTED));
    }

    /** Returns the node that would take over if the primary were stopped now: by a switchover, or else by an election. */
    public static Optional<NodeId> successorOnStop(ClusterView view) {
        if (SwitchoverPreflight.checkAutomatic(view, Optional.empty()) instanceof Preflight.Ready ready) {
            return Optional.of(ready.to());
        }
        return view.state().pause().blocksLeaseChanges()
                ? Optional.empty()
                : Candidacy.of(view).choice().chosen().map(Promise::node);
    }

    /** Returns true if the primary is out of disk space. Its switchover then waits for no slot. */
    public static boolean isUrgent(ClusterView view) {
        return view.holder()
                .flatMap(view::fresh)
                .flatMap(status -> status.remarks().health())
                .filter(HealthReport::isOutOfSpace)
                .isPresent();
    }

    /** Returns a warning for each slot that any switchover loses. */
    public static List<String> warnings(ClusterView view) {
        return onPrimary(view).names(Status.UNPROTECTED).stream()
                .map(slot -> "slot " + slot + " is not protected, so its consumer will need a new copy of the data")
                .toList();
    }

    private static Optional<Slot> unusableCopy(ClusterView view, NodeId node, String name) {
        Optional<NodeStatus> status = view.fresh(node);
        if (status.isEmpty()) {
            return missing(name, "the node is unreachable");
        }
        Optional<SlotReport> report = status.get().remarks().slots();
        if (report.isEmpty()) {
            // An agent of an earlier version copies the permanent slots, and does not report them.
            boolean isPermanent = view.state().postgresSettings().settings().slots().stream()
                    .anyMatch(slot -> slot.name().equals(name));
            return isPermanent ? Optional.empty() : missing(name, "the node's agent does not support failover slots");
        }
        return report.filter(checked -> checked.epoch().equals(view.state().lastEpoch()))
                .flatMap(checked -> checked.find(name))
                .or(() -> missing(name, NOT_CHECKED))
                .filter(copy -> copy.status() != Status.PROTECTED);
    }

    private static Optional<Slot> missing(String name, String reason) {
        return Optional.of(new Slot(name, "", "", Status.NOT_READY, reason));
    }

    /** Returns the problems for the status. The primary itself reports lost slots, and other rules report absent standbys. */
    static Stream<Finding> problems(ClusterView view) {
        if (view.promotableExcept(view.primary()).isEmpty()) {
            return Stream.empty();
        }
        List<Finding> findings = new ArrayList<>();
        for (Evaluation each : evaluate(view)) {
            String name = each.slot().name();
            String protect = "clusterctl slot protect " + name;
            if (each.status() == Status.UNPROTECTED) {
                findings.add(Finding.of(
                                view.primary().orElseThrow(),
                                ProblemCode.SLOT_UNPROTECTED,
                                "logical replication slot " + name + " would be lost in a switchover or failover")
                        .withHint(Hint.of("run '" + protect + "'", protect)));
            }
            each.missingOn().forEach((node, copy) -> {
                if (view.streamsFromPrimary(node)) {
                    findings.add(Finding.of(
                                    node,
                                    ProblemCode.SLOT_NOT_READY,
                                    "slot " + name + " would be lost in a failover to this node: " + copy.detail())
                            .withHint(Hint.of("if this persists, run '" + protect + "'", protect)));
                }
            });
        }
        return findings.stream();
    }
}
