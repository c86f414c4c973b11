package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.common.TimeText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.Switchover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Lists the operations of a cluster: those that the Raft log records, and those that the reachable agents report. This
 * class has no side effects.
 */
public final class ClusterOperations {
    private ClusterOperations() {}

    public static List<RunningOperation> of(ClusterView view) {
        List<RunningOperation> all = new ArrayList<>(recorded(view));
        for (NodeId node : view.state().members().keySet()) {
            view.fresh(node).map(ClusterOperations::reported).ifPresent(all::addAll);
        }
        return all;
    }

    /**
     * Returns the operations of one node. A clone or a rewind runs in the control loop, also without a request, and reports
     * its progress in a note.
     */
    private static List<RunningOperation> reported(NodeStatus status) {
        List<RunningOperation> all =
                new ArrayList<>(status.remarks().operations().orElse(List.of()));
        Optional<Operation> rebuild = status.operation()
                .filter(step -> step.code() == OperationCode.CLONE || step.code() == OperationCode.REWIND);
        if (rebuild.isPresent()) {
            String node = status.node().name();
            String id = OperationKind.REINIT.on(node);
            Optional<RunningOperation> requested =
                    all.stream().filter(each -> each.id().equals(id)).findFirst();
            requested.ifPresent(all::remove);
            all.add(requested
                    .orElse(new RunningOperation(
                            id,
                            OperationKind.REINIT.id(),
                            node,
                            "automatic " + rebuild.get().id(),
                            "",
                            0,
                            "",
                            false))
                    .withProgress(
                            status.remarks().progress().orElse(rebuild.get().text())));
        }
        return all;
    }

    /** Returns the operations that the Raft log records. They continue if an agent exits. */
    public static List<RunningOperation> recorded(ClusterView view) {
        ClusterState state = view.state();
        List<RunningOperation> all = new ArrayList<>();
        state.switchover().ifPresent(each -> all.add(switchover(view, each)));
        if (state.pause().isStopped()) {
            String progress = state.lease().isPresent()
                    ? "the primary is shutting down"
                    : "PostgreSQL stays down until 'clusterctl start'";
            all.add(entry(
                    OperationKind.CLUSTER_STOP,
                    "",
                    "stop of the cluster",
                    state.pause().requestedBy(),
                    progress,
                    false));
        } else if (state.pause().blocksLeaseChanges()) {
            boolean isPaused = state.pause().kind() == PauseState.Kind.PAUSED;
            String progress = isPaused ? "failover is disabled until 'clusterctl resume'" : "resuming";
            all.add(entry(OperationKind.PAUSE, "", "pause", state.pause().requestedBy(), progress, isPaused));
        }
        state.release()
                .filter(each -> !each.isFinished())
                .ifPresent(each -> all.add(entry(
                        OperationKind.DETACH,
                        "",
                        "detach of the cluster",
                        each.requestedBy(),
                        "releasing the data on " + each.holder(),
                        true)));
        if (state.isDemoting()) {
            all.add(entry(
                    OperationKind.DEMOTE,
                    "",
                    "demotion of the cluster",
                    "",
                    "the primary has not stopped yet; 'clusterctl standby-cluster promote' cancels the demotion",
                    false));
        }
        if (state.policies().isPending() && !state.isFollowing()) {
            PolicyVersion policy = state.desiredPolicy();
            all.add(entry(
                    OperationKind.POLICY_CHANGE,
                    "",
                    "change to policy version " + policy.number(),
                    policy.requestedBy(),
                    "waiting for the primary to activate it",
                    false));
        }
        state.access()
                .rotation()
                .ifPresent(each -> all.add(entry(
                        OperationKind.CA_ROTATION,
                        "",
                        "rotation of the certificate authority",
                        "",
                        Wording.word(each.step()),
                        each.canBeCancelled())));
        state.members().values().stream()
                .filter(member -> isMoving(view, member))
                .forEach(member -> all.add(entry(
                        OperationKind.MEMBER_MOVE,
                        member.id().name(),
                        "move of " + member.id(),
                        "",
                        "waiting for its agent to start at " + member.apiAddress(),
                        false)));
        state.schedule().unfinished().forEach(each -> all.add(scheduled(each)));
        return all;
    }

    /** Returns true if the last change of the member was a move, and no agent has reported from the new address. */
    private static boolean isMoving(ClusterView view, Member member) {
        return view.seen(member.id()).isEmpty()
                && view.state()
                        .formerMember(member.id())
                        .filter(former -> former.moves() < member.moves())
                        .isPresent();
    }

    private static RunningOperation switchover(ClusterView view, Switchover pending) {
        return entry(
                pending.kind() == Switchover.Kind.FAILOVER ? OperationKind.FAILOVER : OperationKind.SWITCHOVER,
                "",
                Wording.word(pending.kind()) + " to " + pending.to(),
                pending.requestedBy(),
                view.holder()
                        .flatMap(view::fresh)
                        .flatMap(NodeStatus::operation)
                        .map(Operation::text)
                        .orElse("pending"),
                false);
    }

    private static RunningOperation scheduled(ScheduledOperation operation) {
        String progress = operation.isRunning()
                ? "step " + (operation.progress().step() + 1) + " of "
                        + operation.plan().steps().size() + ": "
                        + operation.step().describe()
                : "due at " + TimeText.utc(operation.request().atMs());
        return entry(
                OperationKind.SCHEDULED,
                String.valueOf(operation.id()),
                "scheduled " + operation.request().describe(),
                operation.request().requestedBy(),
                progress + (operation.detail().isEmpty() ? "" : "; waiting: " + operation.detail()),
                operation.cancelledBy().isEmpty() && !(operation.isRunning() && operation.isAtLastStep()));
    }

    /** Creates an entry. The subject distinguishes several operations of one kind, and is otherwise empty. */
    private static RunningOperation entry(
            OperationKind kind,
            String subject,
            String description,
            String requestedBy,
            String progress,
            boolean isCancellable) {
        String id = subject.isEmpty() ? kind.id() : kind.on(subject);
        return new RunningOperation(id, kind.id(), "", description, requestedBy, 0, progress, isCancellable);
    }
}
