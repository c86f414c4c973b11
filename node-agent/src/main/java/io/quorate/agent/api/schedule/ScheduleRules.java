package io.quorate.agent.api.schedule;

import io.quorate.agent.core.decision.operator.SwitchoverPostconditions;
import io.quorate.common.status.RestartChecks;
import io.quorate.consensus.command.ClusterCommand.UpdateSchedule;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledOperation.Phase;
import io.quorate.consensus.model.ScheduledOperation.Progress;
import io.quorate.consensus.model.ScheduledPlan;
import io.quorate.consensus.model.ScheduledPlan.Action;
import io.quorate.consensus.model.ScheduledTask;
import io.quorate.proto.v1.ServerFigures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides the next state of one scheduled operation. A node starts its own restart, and the coordinator makes every other
 * decision. This class has no side effects.
 */
final class ScheduleRules {
    /** How long after the scheduled time, or after the end of the previous step, a step may still start. */
    static final Duration MAX_DELAY = Duration.ofMinutes(5);

    private final NodeId self;
    private final SchedulePlanner planner;
    private final ClusterState state;
    private final ScheduledOperation operation;
    private final ScheduledTask task;
    private final long nowMs;

    /** Creates the rules for an agent that is the coordinator, or that is {@linkplain #restartedNode restarted next}. */
    ScheduleRules(NodeId self, SchedulePlanner planner, ScheduledOperation operation, long nowMs) {
        this.self = self;
        this.planner = planner;
        this.state = planner.view().state();
        this.operation = operation;
        this.task = operation.request().task();
        this.nowMs = nowMs;
    }

    /** Returns the node whose agent must start or finish the current step. Empty if it is the coordinator's turn. */
    static Optional<NodeId> restartedNode(ScheduledOperation operation) {
        boolean isActive = operation.phase() == Phase.READY || operation.phase() == Phase.STARTED;
        return isActive && !operation.step().isSwitchover()
                ? Optional.of(operation.step().node())
                : Optional.empty();
    }

    /** Returns the update to propose, or empty if nothing changes. */
    Optional<UpdateSchedule> next() {
        ScheduledOperation next = switch (operation.phase()) {
            case PENDING -> nowMs < operation.request().atMs() ? waiting("") : plan();
            case READY -> start();
            case STARTED -> operation.step().isSwitchover() ? watchSwitchover() : watchRestart();
            case VERIFYING -> verify();
            case SUCCEEDED, FAILED, CANCELLED -> operation;
        };
        if (next.equals(operation)) {
            return Optional.empty();
        }
        boolean beginsSwitchover =
                next.progress().switchoverId() != operation.progress().switchoverId();
        return Optional.of(new UpdateSchedule(
                state.schedule().revision(),
                next,
                beginsSwitchover ? Optional.of(planner.target(task)) : Optional.empty()));
    }

    private ScheduledOperation plan() {
        if (isLate()) {
            return missed("the cluster had no coordinator at that time");
        }
        Optional<String> obstacle = state.schedule()
                .running()
                .map(other -> other.describe() + " is still running")
                .or(() -> planner.obstacle(task));
        if (obstacle.isPresent()) {
            return waiting(obstacle.get());
        }
        NodeId primary = planner.view().primary().orElseThrow();
        if (task.target().equals(Optional.of(primary))) {
            return operation.in(Phase.SUCCEEDED, primary + " was already the primary");
        }
        // An operator who scheduled the restart of a standby did not agree to an interruption of writes.
        boolean dependsOnPrimary = task.isSwitchover() || task.node().equals(Optional.of(primary));
        if (dependsOnPrimary && !primary.equals(operation.request().primary())) {
            return failed("the primary has changed from " + operation.request().primary() + " to " + primary
                    + " since the operation was scheduled");
        }
        ScheduledPlan plan = planner.plan(task);
        if (plan.steps().isEmpty()) {
            return operation.in(Phase.SUCCEEDED, "no node needed a restart");
        }
        return planner.refusal(task, plan).map(this::waiting).orElseGet(() -> operation.planned(plan));
    }

    private ScheduledOperation start() {
        ScheduledPlan.Step step = operation.step();
        Optional<String> changedEpoch = RestartChecks.changedEpoch(
                operation.plan().epoch().number(), state.lastEpoch().number());
        if (changedEpoch.isPresent()) {
            return failed(changedEpoch.get());
        }
        if (isLate()) {
            return missed("the agent of " + step.node() + " or the coordinator was unavailable");
        }
        if (!step.isSwitchover() && !step.node().equals(self)) {
            return operation;
        }
        List<String> refusals = planner.refusals(task, step);
        if (!refusals.isEmpty()) {
            return waiting(String.join("; ", refusals));
        }
        boolean isAfterPrimary = operation.plan().steps().stream()
                .limit(operation.progress().step())
                .anyMatch(done -> done.action() == Action.RESTART_PRIMARY);
        if (isAfterPrimary && (planner.survey().server(self).isEmpty() || hasHigherValues(self))) {
            return waiting(self + " has not yet replayed the lower parameter values of the primary");
        }
        long switchoverId = step.isSwitchover() ? state.lastSwitchoverId() + 1 : 0;
        return operation.with(new Progress(Phase.STARTED, operation.progress().step(), nowMs, switchoverId));
    }

    private ScheduledOperation watchSwitchover() {
        long id = operation.progress().switchoverId();
        if (state.switchover().filter(pending -> pending.id() == id).isPresent()) {
            return operation;
        }
        return state.lastSwitchover()
                .filter(last -> last.switchover().id() == id)
                .map(last -> last.succeeded()
                        ? operation.since(Phase.VERIFYING, nowMs)
                        : failed("the switchover failed: " + last.detail()))
                .orElseGet(() -> failed(
                        "the outcome is unknown, because a later switchover has finished: see 'clusterctl history'"));
    }

    /** Waits for as long as the node's agent responds, because that agent limits the restart and reports its result. */
    private ScheduledOperation watchRestart() {
        NodeId node = operation.step().node();
        boolean responds =
                planner.view().isReachable(node) || planner.survey().replies().containsKey(node);
        return isLate() && !responds
                ? failed("the outcome is unknown, because the agent of " + node + " stopped responding")
                : operation;
    }

    private ScheduledOperation verify() {
        ScheduledPlan.Step step = operation.step();
        NodeId node = step.node();
        if (step.isSwitchover()) {
            List<String> missing = new SwitchoverPostconditions(Set.of(node)).missing(planner.view());
            // After another change of primary, the old primary is no longer expected to become a standby.
            if (!missing.isEmpty() && !planner.view().primary().equals(Optional.of(node))) {
                return waitingUntilLate("the switchover succeeded, but " + String.join("; ", missing));
            }
        }
        if (task.isSwitchover()) {
            return advance();
        }
        Optional<ServerFigures> server = planner.survey().server(node);
        if (server.isEmpty()) {
            return waitingUntilLate(node + " was restarted, but has not reported which settings it uses");
        }
        return RestartChecks.earlierSettings(node.name(), server.get())
                .or(() -> step.action() == Action.RESTART_PRIMARY
                        ? RestartChecks.higherValues(
                                node.name(),
                                operation.plan().lowered(),
                                planner.survey().pending())
                        : Optional.empty())
                .map(this::failed)
                .orElseGet(this::advance);
    }

    /** Keeps the time at which the step ended, so that the operation does not continue after a long outage. */
    private ScheduledOperation advance() {
        Progress done = operation.progress();
        Phase unlessLast = operation.cancelledBy().isPresent() ? Phase.CANCELLED : Phase.READY;
        return operation.with(new Progress(
                operation.isAtLastStep() ? Phase.SUCCEEDED : unlessLast,
                done.step() + 1,
                done.sinceMs(),
                done.switchoverId()));
    }

    private boolean hasHigherValues(NodeId node) {
        return planner.survey()
                .pending()
                .isLoweredWith(node.name(), Set.copyOf(operation.plan().lowered()));
    }

    private boolean isLate() {
        return nowMs - operation.progress().sinceMs() > MAX_DELAY.toMillis();
    }

    private ScheduledOperation missed(String defaultReason) {
        return failed("could not start within " + MAX_DELAY.toMinutes() + " minutes: "
                + (operation.detail().isEmpty() ? defaultReason : operation.detail()));
    }

    private ScheduledOperation waitingUntilLate(String reason) {
        return isLate() ? failed(reason) : waiting(reason);
    }

    private ScheduledOperation waiting(String reason) {
        return operation.in(operation.phase(), reason);
    }

    private ScheduledOperation failed(String reason) {
        return operation.in(Phase.FAILED, reason);
    }
}
