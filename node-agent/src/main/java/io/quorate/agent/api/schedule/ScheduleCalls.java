package io.quorate.agent.api.schedule;

import io.quorate.agent.api.grpc.ScheduleEntries;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.common.TimeText;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.ScheduleCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.UpdateSchedule;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledOperation.Phase;
import io.quorate.consensus.model.ScheduledTask;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.AddScheduledRequest;
import io.quorate.proto.v1.CancelScheduledRequest;
import io.quorate.proto.v1.ScheduleEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Validates and records an operator's changes to the schedule. The methods never block. */
record ScheduleCalls(ClusterViews views, OperatorCommands commands, Supplier<CompletableFuture<Survey>> surveys) {
    /** A later time is more likely a mistyped year than a plan. */
    private static final Duration MAX_LEAD = Duration.ofDays(366);

    CompletableFuture<ScheduleEntry> add(AddScheduledRequest request) {
        String requestedBy = requester(request.getRequestedBy());
        ScheduledTask task = task(request);
        Supplier<CompletableFuture<ScheduleEntry>> add = () -> surveys.get().thenCompose(survey -> {
            SchedulePlanner planner = SchedulePlanner.of(views, survey);
            long atMs = time(request, planner.timeMs().orElseThrow(() -> Refusals.refused(Survey.NO_TIME)));
            Refusals.require(planner.obstacle(task).or(() -> planner.refusal(task, planner.plan(task))).stream()
                    .toList());
            ClusterState state = planner.view().state();
            ScheduledOperation operation = ScheduledOperation.pending(
                    state.schedule().lastId() + 1,
                    new ScheduledOperation.Request(
                            task, atMs, planner.view().primary().orElseThrow(), requestedBy));
            return record(
                    state,
                    operation,
                    request.getDryRun(),
                    "added " + operation.describe() + ", due at " + TimeText.utc(atMs),
                    requestedBy);
        });
        return request.getDryRun()
                ? add.get()
                : commands.runAndRecordRejection(
                        task.isSwitchover() ? OperatorRule.SWITCHOVER : OperatorRule.RESTART, requestedBy, add);
    }

    CompletableFuture<ScheduleEntry> cancel(CancelScheduledRequest request) {
        String requestedBy = requester(request.getRequestedBy());
        ClusterState state = views.now().state();
        ScheduledOperation operation = state.schedule()
                .find(request.getId())
                .orElseThrow(() -> Refusals.invalid("scheduled operation " + request.getId()
                        + " does not exist: expected an ID from 'clusterctl schedule list'"));
        if (operation.cancelledBy().isPresent()) {
            return CompletableFuture.completedFuture(ScheduleEntries.of(operation));
        }
        if (operation.phase() == Phase.SUCCEEDED) {
            throw Refusals.refused(operation.describe() + " has already succeeded");
        }
        ScheduledOperation next = operation.cancelled(requestedBy);
        if (next.isRunning() && next.isAtLastStep()) {
            throw Refusals.refused(
                    operation.describe() + " can no longer be cancelled, because its last step has started");
        }
        return record(
                state,
                next,
                request.getDryRun(),
                (operation.isFinished() ? "dismissed the failure of " : "cancelled ") + operation.describe(),
                requestedBy);
    }

    private String requester(String name) {
        commands.requireCoordinator();
        commands.requireFormat(ClusterCommand.RECONFIGURATION_FORMAT);
        return RequestChecks.requestedBy(name);
    }

    private ScheduledTask task(AddScheduledRequest request) {
        if (!request.getTask().getNode().isEmpty()) {
            RequestChecks.requiredNode(request.getTask().getNode(), views.now().state());
        }
        try {
            return ScheduleCodec.fromProto(request.getTask());
        } catch (CodecException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static long time(AddScheduledRequest request, long nowMs) {
        long atMs = switch (request.getTimeCase()) {
            case AT_MS -> request.getAtMs();
            case DELAY_MS -> nowMs + request.getDelayMs();
            case TIME_NOT_SET -> throw Refusals.invalid("the time is missing: expected at_ms or delay_ms");
        };
        if (atMs <= nowMs || atMs > nowMs + MAX_LEAD.toMillis()) {
            throw Refusals.invalid("invalid value \"" + TimeText.utc(atMs) + "\" for --at: expected a time in the next "
                    + MAX_LEAD.toDays() + " days; the cluster's time is " + TimeText.utc(nowMs));
        }
        return atMs;
    }

    private CompletableFuture<ScheduleEntry> record(
            ClusterState state, ScheduledOperation operation, boolean isDryRun, String event, String requestedBy) {
        UpdateSchedule update = UpdateSchedule.of(state, operation);
        if (isDryRun) {
            Refusals.require(ClusterStateMachine.apply(state, update).rejection().map(Rejection::detail).stream()
                    .toList());
            return CompletableFuture.completedFuture(ScheduleEntries.of(operation));
        }
        return commands.apply(update, applied -> {
            commands.recordRequest(event, requestedBy);
            return ScheduleEntries.of(operation);
        });
    }
}
