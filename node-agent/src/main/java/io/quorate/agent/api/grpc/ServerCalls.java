package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.RestartTimeline;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.CloneSources;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.decision.operator.ReinitPreflight;
import io.quorate.agent.core.decision.operator.RestartPreflight;
import io.quorate.agent.core.decision.operator.TargetServer;
import io.quorate.agent.core.events.Audit;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.rpc.UpgradeStream;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.CloneOptions;
import io.quorate.common.OperationKind;
import io.quorate.common.RefusalCode;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.proto.v1.AnnounceRollingRestartRequest;
import io.quorate.proto.v1.ReinitServerReply;
import io.quorate.proto.v1.ReinitServerRequest;
import io.quorate.proto.v1.ReloadServerReply;
import io.quorate.proto.v1.ReloadServerRequest;
import io.quorate.proto.v1.RestartServerReply;
import io.quorate.proto.v1.RestartServerRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Handles operator requests for this node's own PostgreSQL server. Any agent accepts them, whether or not it is the
 * coordinator. The methods never block.
 */
final class ServerCalls {
    private final NodeId self;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final RunningOperations operations;
    private final ServerOrders orders;

    ServerCalls(
            NodeId self,
            ClusterViews views,
            OperatorCommands commands,
            RunningOperations operations,
            ServerOrders orders) {
        this.self = self;
        this.views = views;
        this.commands = commands;
        this.operations = operations;
        this.orders = orders;
    }

    CompletableFuture<ReloadServerReply> reload(ReloadServerRequest request) {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        Refusals.require(operations.refusals(OperationKind.RELOAD));
        Refusals.require(new TargetServer(views.now(), self).refusal().stream().toList());
        commands.recordRequest("reloading the PostgreSQL configuration", requestedBy);
        return done(OperationKind.RELOAD, ServerRequest.RELOAD, requestedBy)
                .thenApply(waiting -> ReloadServerReply.newBuilder()
                        .addAllPendingRestarts(
                                waiting.stream().map(ServerCalls::toProto).toList())
                        .build());
    }

    CompletableFuture<RestartServerReply> restart(RestartServerRequest request) {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        require(OperatorRule.RESTART, operations.refusals(OperationKind.RESTART), request.getDryRun(), requestedBy);
        List<String> refusals =
                RestartPreflight.check(views.now(), self, request.getInPlace(), request.getLetWritesWait());
        require(OperatorRule.RESTART, refusals, request.getDryRun(), requestedBy);
        Optional<Timeline> timeline = RestartTimeline.of(views.now().state(), self);
        if (request.getDryRun()) {
            return CompletableFuture.completedFuture(restartReply(timeline));
        }
        commands.recordRequest("restarting PostgreSQL", requestedBy);
        return done(OperationKind.RESTART, ServerRequest.RESTART, requestedBy)
                .thenApply(waiting -> restartReply(timeline));
    }

    /** Lists a rolling restart for as long as its client keeps the call open. */
    void announce(AnnounceRollingRestartRequest request, UpgradeStream caller) {
        CompletableFuture<ActionResult<Void>> end = new CompletableFuture<>();
        caller.observer().setOnCancelHandler(() -> end.complete(ActionResult.done()));
        try {
            String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
            request.getNodesList()
                    .forEach(
                            node -> RequestChecks.requiredNode(node, views.now().state()));
            CompletableFuture<Void> _ = operations
                    .track(OperationKind.ROLLING_RESTART, "rolling restart", requestedBy, caller::sendPhase, entry -> {
                        entry.onCancel(() -> end.complete(ActionResult.failed("cancelled")));
                        entry.phase("restarting " + Wording.list(request.getNodesList()) + " in this order");
                        return end;
                    })
                    .thenAccept(result -> caller.end(self, result));
        } catch (RuntimeException e) {
            GrpcResponses.fail(caller.observer(), "AnnounceRollingRestart", e);
        }
    }

    /** Every recovery of a primary ends in a promotion, so an unchanged timeline shows that there was no recovery. */
    private RestartServerReply restartReply(Optional<Timeline> before) {
        boolean isKept = before.isPresent()
                && before.equals(RestartTimeline.of(views.now().state(), self));
        return RestartServerReply.newBuilder().setKeepsTimeline(isKept).build();
    }

    CompletableFuture<ReinitServerReply> reinit(ReinitServerRequest request) {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        ClusterView view = views.now();
        CloneOptions options = options(request);
        require(OperatorRule.REINIT, operations.refusals(OperationKind.REINIT), request.getDryRun(), requestedBy);
        List<String> refusals = new ArrayList<>(ReinitPreflight.check(view, self, request.getLastCopy()));
        options.node()
                .flatMap(node -> CloneSources.refusal(view, self, new NodeId(node)))
                .ifPresent(refusals::add);
        if (options.isFromBackup() && view.state().isFollowing()) {
            if (BackupPlan.forStandbys(view.state()).isEmpty()) {
                refusals.add(
                        "the source's backup repository is unknown: name it with 'clusterctl standby-cluster demote --source-stanza'");
            }
        } else if (options.isFromBackup()
                && !BackupPlan.isConfigured(
                        view.state().postgresSettings().settings().parameters())) {
            refusals.add("the cluster has no backup repository: run 'clusterctl backup setup' first");
        }
        require(OperatorRule.REINIT, refusals, request.getDryRun(), requestedBy);
        ReinitServerReply reply = ReinitServerReply.newBuilder()
                .setSupportsOptions(true)
                .setSupportsDiscard(true)
                .setIncarnation(view.fresh(self)
                        .flatMap(NodeStatus::incarnation)
                        .map(Incarnation::toString)
                        .orElse(""))
                .build();
        if (request.getDryRun()) {
            return CompletableFuture.completedFuture(reply);
        }
        commands.recordRequest(
                "rebuilding this standby" + (options.equals(CloneOptions.DEFAULT) ? "" : " with" + options.arguments())
                        + "; the old data directory is "
                        + (options.isInPlace() ? "overwritten" : options.discardsOldData() ? "deleted" : "retained"),
                requestedBy);
        // The client follows the clone in the status, so it gets its reply as soon as the clone has begun.
        CompletableFuture<ActionResult<List<PendingRestart>>> begun = new CompletableFuture<>();
        CompletableFuture<?> _ = submit(
                        OperationKind.REINIT,
                        ServerRequest.REINIT,
                        options,
                        requestedBy,
                        entry -> entry.onCommit(() -> begun.complete(ActionResult.done(List.of()))))
                .thenAccept(result -> {
                    if (!begun.complete(result) || !(result instanceof ActionResult.Failed<?>)) {
                        auditRebuild(requestedBy, result);
                    }
                });
        return valueOf(begun).thenApply(none -> reply);
    }

    private void auditRebuild(String requestedBy, ActionResult<?> result) {
        if (result instanceof ActionResult.Failed<?> failed) {
            Audit.operation("rebuild of " + self, requestedBy, Audit.Outcome.FAILED, failed.reason());
        } else {
            Audit.operation("rebuild of " + self, requestedBy, Audit.Outcome.SUCCEEDED, "");
        }
    }

    private static CloneOptions options(ReinitServerRequest request) {
        try {
            return new CloneOptions(
                    request.getSource(), request.getMaxRate(), request.getInPlace(), request.getDiscardOldData());
        } catch (IllegalArgumentException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
    }

    CompletableFuture<ActionResult<List<PendingRestart>>> submit(
            OperationKind kind,
            ServerRequest order,
            CloneOptions options,
            String requestedBy,
            Consumer<OperationHandle> watch) {
        return operations.track(kind, kind.id() + " of PostgreSQL", requestedBy, phase -> {}, entry -> {
            watch.accept(entry);
            entry.phase("in progress");
            return orders.submit(order, options, entry);
        });
    }

    private CompletableFuture<List<PendingRestart>> done(OperationKind kind, ServerRequest order, String requestedBy) {
        return valueOf(submit(kind, order, CloneOptions.DEFAULT, requestedBy, entry -> {}));
    }

    private CompletableFuture<List<PendingRestart>> valueOf(CompletableFuture<ActionResult<List<PendingRestart>>> end) {
        return end.thenApply(result -> {
            if (result instanceof ActionResult.Failed<List<PendingRestart>> failed) {
                throw Refusals.refused(self + ": " + failed.reason());
            }
            return ((ActionResult.Done<List<PendingRestart>>) result).value();
        });
    }

    private void require(OperatorRule rule, List<String> refusals, boolean isDryRun, String requestedBy) {
        if (!refusals.isEmpty() && !isDryRun) {
            commands.recordRejection(rule, refusals, requestedBy);
        }
        Refusals.require(rule == OperatorRule.RESTART ? RefusalCode.RESTART_NOT_BEGUN : RefusalCode.OTHER, refusals);
    }

    static io.quorate.proto.v1.PendingRestart toProto(PendingRestart setting) {
        return io.quorate.proto.v1.PendingRestart.newBuilder()
                .setParameter(setting.parameter())
                .setRunning(setting.running())
                .setConfigured(setting.configured())
                .setPrimaryFirst(setting.isPrimaryFirst())
                .build();
    }
}
