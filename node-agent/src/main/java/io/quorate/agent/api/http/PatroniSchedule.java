package io.quorate.agent.api.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.common.TimeText;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledTask;
import java.util.Optional;
import java.util.function.Predicate;

/** Adds the scheduled operations that have not started to the documents, in Patroni's format. */
final class PatroniSchedule {
    private PatroniSchedule() {}

    static void addSwitchover(ObjectNode json, NodeSnapshot snapshot) {
        first(snapshot, ScheduledTask::isSwitchover).ifPresent(request -> {
            ObjectNode switchover = json.putObject("scheduled_switchover")
                    .put("at", TimeText.utc(request.atMs()))
                    .put("from", request.primary().name());
            request.task().target().ifPresent(target -> switchover.put("to", target.name()));
        });
    }

    /** Adds the earliest restart that would select the node in its current role. */
    static void addRestart(ObjectNode json, NodeSnapshot snapshot, NodeId node) {
        Member member = snapshot.state().members().get(node);
        if (member == null || !member.isData() || member.isMaintenanceRequested()) {
            return;
        }
        boolean isPrimary = snapshot.state().lease().map(Lease::holder).equals(Optional.of(node));
        // Patroni shows a conditional restart together with its condition, whether or not the condition holds now.
        first(snapshot, task -> task.restarts(node, isPrimary, true)).ifPresent(request -> {
            ObjectNode restart = json.putObject("scheduled_restart").put("schedule", TimeText.utc(request.atMs()));
            if (request.task().kind() == ScheduledTask.Kind.RESTART_PENDING) {
                restart.put("restart_pending", true);
            }
        });
    }

    private static Optional<ScheduledOperation.Request> first(NodeSnapshot snapshot, Predicate<ScheduledTask> filter) {
        return snapshot.state().schedule().unfinished().stream()
                .filter(operation -> !operation.isRunning())
                .map(ScheduledOperation::request)
                .filter(request -> filter.test(request.task()))
                .findFirst();
    }
}
