package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.operator.ClusterStop;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.common.OperationKind;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PauseState;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.ResumeReply;
import io.quorate.proto.v1.ResumeRequest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Handles the API calls that pause and resume the cluster, or stop and start it. A stop or start that is repeated
 * succeeds without a change.
 */
final class PauseCalls {
    private final ClusterViews views;
    private final OperatorCommands commands;

    PauseCalls(ClusterViews views, OperatorCommands commands) {
        this.views = views;
        this.commands = commands;
    }

    CompletableFuture<PauseReply> pause(PauseRequest request) {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        if (request.getDryRun() && !request.getStop()) {
            throw Refusals.invalid("invalid value \"true\" for dry_run: expected false unless stop is set");
        }
        commands.requireCoordinator();
        OperatorRule rule = request.getStop() ? OperatorRule.STOP : OperatorRule.PAUSE;
        Supplier<CompletableFuture<ClusterState>> call =
                () -> request.getStop() ? stop(requestedBy, request.getDryRun()) : pause(requestedBy);
        return (request.getDryRun() ? call.get() : commands.runAndRecordRejection(rule, requestedBy, call))
                .thenApply(state -> PauseReply.newBuilder()
                        .setPause(ModelCodec.toProto(state.pause()))
                        .build());
    }

    private CompletableFuture<ClusterState> pause(String requestedBy) {
        Refusals.require(ClusterStop.resumeRefusal(views.now(), false).stream().toList());
        Refusals.require(OperationConflicts.refusals(views.now(), OperationKind.PAUSE));
        return apply(new PauseCluster(requestedBy));
    }

    private CompletableFuture<ClusterState> stop(String requestedBy, boolean isDryRun) {
        commands.requireFormat(ClusterCommand.PAUSE_FORMAT);
        Refusals.require(ClusterStop.check(views.now()));
        Refusals.require(OperationConflicts.refusals(views.now(), OperationKind.CLUSTER_STOP));
        return isDryRun || views.now().state().pause().isStopped()
                ? confirmed()
                : apply(new PauseCluster(requestedBy, true));
    }

    CompletableFuture<ResumeReply> resume(ResumeRequest request) {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        commands.requireCoordinator();
        return commands.runAndRecordRejection(OperatorRule.PAUSE, requestedBy, () -> {
                    Refusals.require(ClusterStop.resumeRefusal(views.now(), request.getStart()).stream()
                            .toList());
                    return request.getStart() && views.now().state().pause().kind() != PauseState.Kind.PAUSED
                            ? confirmed()
                            : apply(new ResumeCluster(requestedBy));
                })
                .thenApply(state -> ResumeReply.newBuilder()
                        .setPause(ModelCodec.toProto(state.pause()))
                        .build());
    }

    private CompletableFuture<ClusterState> apply(ClusterCommand command) {
        return commands.apply(command, Function.identity());
    }

    private CompletableFuture<ClusterState> confirmed() {
        return commands.requireConfirmed().thenApply(confirmed -> views.now().state());
    }
}
