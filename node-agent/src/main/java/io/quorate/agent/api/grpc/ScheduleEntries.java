package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.Wording;
import io.quorate.consensus.codec.ScheduleCodec;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledPlan;
import io.quorate.proto.v1.ScheduleEntry;
import java.util.ArrayList;
import java.util.List;

/** Describes scheduled operations for clients. */
public final class ScheduleEntries {
    private ScheduleEntries() {}

    public static ScheduleEntry of(ScheduledOperation operation) {
        ScheduleEntry.Builder entry = ScheduleEntry.newBuilder()
                .setId(operation.id())
                .setTask(ScheduleCodec.toProto(operation.request().task()))
                .setAtMs(operation.request().atMs())
                .setDescription(operation.request().describe())
                .setState(operation.isRunning() ? "running" : Wording.word(operation.phase()))
                .setDetail(detail(operation))
                .setRequestedBy(operation.request().requestedBy());
        operation.cancelledBy().ifPresent(entry::setCancelledBy);
        return entry.build();
    }

    /** Returns the reason for a wait or a failure, followed by the steps that are done and those that are not. */
    public static String detail(ScheduledOperation operation) {
        List<String> steps = operation.plan().steps().stream()
                .map(ScheduledPlan.Step::describe)
                .toList();
        int done = operation.progress().step();
        List<String> parts = new ArrayList<>();
        if (!operation.detail().isEmpty()) {
            parts.add((operation.isFinished() ? "" : "waiting: ") + operation.detail());
        }
        if (done > 0) {
            parts.add("completed: " + String.join(", ", steps.subList(0, done)));
        }
        if (done < steps.size()) {
            parts.add("not completed: " + String.join(", ", steps.subList(done, steps.size())));
        }
        return String.join("; ", parts);
    }
}
