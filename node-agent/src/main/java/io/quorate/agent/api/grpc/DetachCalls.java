package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.operator.DetachPreflight;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.common.OperationKind;
import io.quorate.consensus.codec.ReleaseCodec;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.ReleaseReply;
import io.quorate.proto.v1.ReleaseRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Handles the API call that detaches the cluster from Quorate or cancels a detach. Only the coordinator accepts this
 * call.
 */
final class DetachCalls {
    private final ClusterViews views;
    private final OperatorCommands commands;

    DetachCalls(ClusterViews views, OperatorCommands commands) {
        this.views = views;
        this.commands = commands;
    }

    CompletableFuture<ReleaseReply> detach(ReleaseRequest request) {
        commands.requireCoordinator();
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        if (request.getCancel()) {
            return commands.runAndRecordRejection(
                    OperatorRule.RELEASE,
                    requestedBy,
                    () -> commands.apply(new CancelClusterRelease(requestedBy), DetachCalls::reply));
        }
        return request.getDryRun()
                ? CompletableFuture.completedFuture(reply(dryRun(command(requestedBy))))
                : commands.runAndRecordRejection(
                        OperatorRule.RELEASE,
                        requestedBy,
                        () -> commands.apply(command(requestedBy), DetachCalls::reply));
    }

    private ReleaseCluster command(String requestedBy) {
        ClusterView view = views.now();
        List<NodeId> joining = view.state().members().values().stream()
                .filter(member -> !commands.isVoter(member))
                .map(Member::id)
                .toList();
        Refusals.require(OperationConflicts.refusals(
                view, OperationKind.DETACH, view.holder().stream().toArray(NodeId[]::new)));
        Refusals.require(DetachPreflight.check(view, joining));
        Lease lease = view.state().lease().orElseThrow();
        return new ReleaseCluster(lease.holder(), lease.epoch(), requestedBy);
    }

    /**
     * Applies the command to a copy of the current state, for a dry run. This also detects that an agent is too old to
     * support the command.
     */
    private ClusterState dryRun(ReleaseCluster command) {
        ClusterState state = views.now().state();
        Transition transition = ClusterStateMachine.apply(state, command);
        transition.rejection().ifPresent(rejection -> {
            throw Refusals.refused(rejection, command, state);
        });
        return transition.state();
    }

    private static ReleaseReply reply(ClusterState state) {
        ReleaseReply.Builder reply = ReleaseReply.newBuilder();
        state.release().map(ReleaseCodec::toProto).ifPresent(reply::setRelease);
        return reply.build();
    }
}
