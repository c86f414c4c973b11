package io.quorate.agent.api.schedule;

import io.quorate.agent.api.grpc.StatusAnswer;
import io.quorate.agent.core.decision.operator.ClusterConditions;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.Preflight;
import io.quorate.agent.core.decision.operator.RestartPreflight;
import io.quorate.agent.core.decision.operator.SwitchoverPreflight;
import io.quorate.agent.core.decision.operator.TargetServer;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.common.OperationKind;
import io.quorate.common.status.RollingRestartPlan;
import io.quorate.common.status.SourceStatus;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ScheduledPlan;
import io.quorate.consensus.model.ScheduledPlan.Action;
import io.quorate.consensus.model.ScheduledPlan.Step;
import io.quorate.consensus.model.ScheduledTask;
import io.quorate.proto.v1.ClusterStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans and checks the steps of an operation with the same rules as the immediate commands. It has no side effects.
 *
 * @param status the same view in the form from which {@code clusterctl restart} makes its plan
 */
record SchedulePlanner(ClusterView view, ClusterStatus status, Survey survey) {
    static SchedulePlanner of(ClusterViews views, Survey survey) {
        ClusterView view = views.now();
        StatusAnswer answer = new StatusAnswer(view.state().cluster());
        return new SchedulePlanner(
                view,
                answer.statusWithoutProblems(view, views.answerSource(false)).build(),
                survey);
    }

    Optional<Long> timeMs() {
        return survey.timeMs(view.state().members().size());
    }

    /** Returns why the task cannot be planned now, or empty if it can. */
    Optional<String> obstacle(ScheduledTask task) {
        if (view.primary().isEmpty()) {
            return Optional.of(SourceStatus.whyNoPrimary(status, "the cluster has no running primary"));
        }
        Optional<String> unusable = task.node().flatMap(node -> new TargetServer(view, node).refusal());
        if (task.kind() != ScheduledTask.Kind.RESTART_PENDING) {
            return unusable;
        }
        return RollingRestartPlan.managedNodes(status).stream()
                .filter(name -> survey.server(new NodeId(name)).isEmpty())
                .findFirst()
                .map(name -> "could not determine whether " + name
                        + " has a pending restart: its agent or its PostgreSQL server does not respond");
    }

    /** Returns the steps of a task that has no {@link #obstacle}. */
    ScheduledPlan plan(ScheduledTask task) {
        NodeId primary = view.primary().orElseThrow();
        Epoch epoch = view.state().lastEpoch();
        if (task.isSwitchover()) {
            return new ScheduledPlan(epoch, List.of(new Step(Action.SWITCH_OVER, primary)), List.of());
        }
        List<String> managed = RollingRestartPlan.managedNodes(status);
        RollingRestartPlan order = RollingRestartPlan.of(
                status,
                name -> managed.contains(name) && isRestarted(task, name),
                task.isInPlace() || survey.losses().requiresRestartInPlace(),
                survey.pending());
        Action onPrimary = order.isInPlace() ? Action.RESTART_PRIMARY : Action.SWITCH_OVER;
        List<Step> steps = order.nodes().stream()
                .map(NodeId::new)
                .map(node -> new Step(node.equals(primary) ? onPrimary : Action.RESTART_STANDBY, node))
                .toList();
        return new ScheduledPlan(epoch, steps, order.lowered().stream().sorted().toList());
    }

    private boolean isRestarted(ScheduledTask task, String name) {
        return task.restarts(
                new NodeId(name),
                name.equals(status.getPrimary()),
                survey.pending().needsRestart(name, status.getPrimary()));
    }

    /** Checks every step before the first one starts, and returns the first refusal. */
    Optional<String> refusal(ScheduledTask task, ScheduledPlan plan) {
        for (Step step : plan.steps()) {
            List<String> refusals = view.isReachable(step.node())
                    ? refusals(task, step)
                    : List.of("the agent of " + step.node() + " does not respond");
            if (!refusals.isEmpty()) {
                return Optional.of(String.join("; ", refusals));
            }
        }
        return Optional.empty();
    }

    /** Returns the reasons for which the immediate command would refuse the step now. */
    List<String> refusals(ScheduledTask task, Step step) {
        List<String> paused = ClusterConditions.refusalsIfPaused(view);
        if (!paused.isEmpty()) {
            return paused;
        }
        if (!step.isSwitchover()) {
            List<String> conflicts = OperationConflicts.refusals(view, OperationKind.RESTART, step.node());
            return conflicts.isEmpty()
                    ? RestartPreflight.check(
                            view, step.node(), step.action() == Action.RESTART_PRIMARY, task.mayWritesWait())
                    : conflicts;
        }
        return task.target()
                .flatMap(node -> new TargetServer(view, node).refusal())
                .map(List::of)
                .orElseGet(() ->
                        OperationConflicts.checkSwitchover(view, task.target()) instanceof Preflight.Refused refused
                                ? refused.reasons()
                                : lossRefusals());
    }

    /** Refuses every loss. The Raft log stores no acceptance, because the operator cannot know what will exist by then. */
    private List<String> lossRefusals() {
        List<String> refusals = new ArrayList<>(survey.losses().refusals(false, false));
        if (!refusals.isEmpty()) {
            refusals.add("the options that accept a loss cannot be combined with --at");
        }
        return refusals;
    }

    /** Returns the target of a switchover step that has no {@link #refusals}. */
    NodeId target(ScheduledTask task) {
        return ((Preflight.Ready) SwitchoverPreflight.check(view, task.target())).to();
    }
}
