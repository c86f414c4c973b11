package io.quorate.agent.api.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.BackupCalls;
import io.quorate.agent.feature.backup.BackupSchedule;
import io.quorate.agent.feature.settings.SettingsCalls;
import io.quorate.agent.feature.settings.SettingsValidator;
import io.quorate.agent.feature.upgrade.DataReplacement;
import io.quorate.agent.feature.upgrade.RestoreWithoutPrimary;
import io.quorate.agent.feature.upgrade.UpgradeCalls;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.DryRunRetry;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.rpc.UpgradeStream;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.common.CloneOptions;
import io.quorate.common.OperationKind;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AddMemberReply;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.AnnounceRollingRestartRequest;
import io.quorate.proto.v1.CancelOperationReply;
import io.quorate.proto.v1.CancelOperationRequest;
import io.quorate.proto.v1.ChangeMemberReply;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.ExplainLossRequest;
import io.quorate.proto.v1.ExplainNodeRequest;
import io.quorate.proto.v1.FailoverRequest;
import io.quorate.proto.v1.GetBackupsReply;
import io.quorate.proto.v1.GetBackupsRequest;
import io.quorate.proto.v1.GetDecisionsRequest;
import io.quorate.proto.v1.GetHistoryRequest;
import io.quorate.proto.v1.GetPolicyHistoryRequest;
import io.quorate.proto.v1.GetSettingsRequest;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.GetVersionRequest;
import io.quorate.proto.v1.InviteMemberReply;
import io.quorate.proto.v1.InviteMemberRequest;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import io.quorate.proto.v1.LossExplanation;
import io.quorate.proto.v1.MoveMemberReply;
import io.quorate.proto.v1.MoveMemberRequest;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.PlanRecoveryReply;
import io.quorate.proto.v1.PlanRecoveryRequest;
import io.quorate.proto.v1.PolicyHistory;
import io.quorate.proto.v1.ReinitServerReply;
import io.quorate.proto.v1.ReinitServerRequest;
import io.quorate.proto.v1.ReleaseReply;
import io.quorate.proto.v1.ReleaseRequest;
import io.quorate.proto.v1.ReloadServerReply;
import io.quorate.proto.v1.ReloadServerRequest;
import io.quorate.proto.v1.RemoveMemberReply;
import io.quorate.proto.v1.RemoveMemberRequest;
import io.quorate.proto.v1.RestartServerReply;
import io.quorate.proto.v1.RestartServerRequest;
import io.quorate.proto.v1.ResumeReply;
import io.quorate.proto.v1.ResumeRequest;
import io.quorate.proto.v1.RunBackupRequest;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import io.quorate.proto.v1.TakeRecoveryOrderReply;
import io.quorate.proto.v1.TakeRecoveryOrderRequest;
import io.quorate.proto.v1.TrySettingsReply;
import io.quorate.proto.v1.TrySettingsRequest;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import io.quorate.proto.v1.VersionReply;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Implements the API that clusterctl uses. Any agent answers read requests from its own state; the coordinator first
 * has a majority confirm that state. Only the coordinator accepts changes to the cluster state. No method blocks,
 * except that {@link RecoveryCalls} accesses the disk while there is no Raft leader.
 */
public final class ClusterService extends ClusterServiceGrpc.ClusterServiceImplBase implements AutoCloseable {
    private final ApiIdentity identity;
    private final StatusBoard board;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final RunningOperations operations;
    private final SwitchoverCalls switchoverCalls;
    private final RecoveryCalls recoveryCalls;
    private final CheckCalls checkCalls;
    private final FitnessRecheck recheck;
    private final LossCheck losses;
    private final MemberCalls memberCalls;
    private final DetachCalls detachCalls;
    private final PauseCalls pauseCalls;
    private final ServerCalls serverCalls;
    private final UpgradeCalls upgradeCalls;
    private final BackupCalls backupCalls;
    private final SettingsCalls settingsCalls;
    private final PolicyCalls policyCalls;
    private final StatusAnswer answers;

    /**
     * Creates the service.
     *
     * @param orders passes requests for this node's PostgreSQL to the control loop
     * @param upgrade empty on a witness
     * @param backups empty on a witness
     * @param settingsValidator validates proposed settings on the nodes' servers
     * @param joinProvisioner provides join tokens, secrets and settings for joining nodes
     */
    public ClusterService(
            ApiIdentity identity,
            StatusBoard board,
            ClusterViews views,
            OperatorCommands commands,
            RunningOperations operations,
            RecoveryCalls recoveryCalls,
            NodeChecks checks,
            ServerOrders orders,
            Optional<DataReplacement> upgrade,
            Optional<RestoreWithoutPrimary> restore,
            Optional<BackupSchedule> backups,
            SettingsValidator settingsValidator,
            JoinProvisioner joinProvisioner,
            LongSupplier nanoTime) {
        this(
                identity,
                board,
                views,
                commands,
                operations,
                recoveryCalls,
                checks,
                orders,
                upgrade,
                restore,
                backups,
                settingsValidator,
                joinProvisioner,
                nanoTime,
                StreamTiming.DEFAULT);
    }

    ClusterService(
            ApiIdentity identity,
            StatusBoard board,
            ClusterViews views,
            OperatorCommands commands,
            RunningOperations operations,
            RecoveryCalls recoveryCalls,
            NodeChecks checks,
            ServerOrders orders,
            Optional<DataReplacement> upgrade,
            Optional<RestoreWithoutPrimary> restore,
            Optional<BackupSchedule> backups,
            SettingsValidator settingsValidator,
            JoinProvisioner joinProvisioner,
            LongSupplier nanoTime,
            StreamTiming timing) {
        this.identity = identity;
        this.board = board;
        this.views = views;
        this.commands = commands;
        this.operations = operations;
        this.switchoverCalls =
                new SwitchoverCalls(views, commands, checks.fitness(), checks.losses(), nanoTime, timing);
        this.recoveryCalls = recoveryCalls;
        this.checkCalls = checks.calls();
        this.recheck = checks.fitness();
        this.losses = checks.losses();
        this.memberCalls = new MemberCalls(identity, views, commands, joinProvisioner);
        this.pauseCalls = new PauseCalls(views, commands);
        this.detachCalls = new DetachCalls(views, commands);
        this.serverCalls = new ServerCalls(identity.node(), views, commands, operations, orders);
        this.upgradeCalls = new UpgradeCalls(identity.node(), views, commands, operations, upgrade, restore);
        this.backupCalls = new BackupCalls(identity.node(), views, commands, backups);
        this.settingsCalls = new SettingsCalls(views, commands, settingsValidator);
        this.policyCalls = new PolicyCalls(views, commands);
        this.answers = new StatusAnswer(identity.cluster());
    }

    /** Restarts this node's server as a step of a scheduled operation, which records the result itself. */
    public CompletableFuture<? extends ActionResult<?>> restartScheduled() {
        return serverCalls.submit(OperationKind.RESTART, ServerRequest.RESTART, CloneOptions.DEFAULT, "", entry -> {});
    }

    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
        GrpcResponses.send(
                reply,
                "GetStatus",
                commands.confirm()
                        .thenApply(isConfirmed -> answers.status(views.now(), views.answerSource(isConfirmed))));
    }

    @Override
    public void getHistory(GetHistoryRequest request, StreamObserver<ClusterHistory> reply) {
        GrpcResponses.send(
                reply,
                "GetHistory",
                commands.confirm()
                        .thenApply(isConfirmed -> answers.history(views.now(), views.answerSource(isConfirmed))));
    }

    @Override
    public void getDecisions(GetDecisionsRequest request, StreamObserver<DecisionLog> reply) {
        GrpcResponses.send(
                reply,
                "GetDecisions",
                commands.confirm()
                        .thenApply(isConfirmed ->
                                answers.decisions(views.now(), views.answerSource(isConfirmed), request.getAfter())));
    }

    @Override
    public void explainNode(ExplainNodeRequest request, StreamObserver<NodeExplanation> reply) {
        answer(reply, "ExplainNode", () -> {
            NodeId node =
                    RequestChecks.requiredNode(request.getNode(), views.now().state());
            return commands.confirm()
                    .thenApply(isConfirmed -> answers.explanation(views.now(), views.answerSource(isConfirmed), node));
        });
    }

    @Override
    public void explainLoss(ExplainLossRequest request, StreamObserver<LossExplanation> reply) {
        answer(reply, "ExplainLoss", () -> {
            Set<NodeId> lost = RequestChecks.nodesAndSites(
                    request.getNamesList(), views.now().state());
            return commands.confirm()
                    .thenApply(
                            isConfirmed -> answers.lossExplanation(views.now(), views.answerSource(isConfirmed), lost));
        });
    }

    @Override
    public void getVersion(GetVersionRequest request, StreamObserver<VersionReply> reply) {
        String postgres = board.last(identity.node())
                .map(SeenStatus::status)
                .map(NodeStatus::postgresVersion)
                .orElse("");
        GrpcResponses.send(
                reply,
                "GetVersion",
                CompletableFuture.completedFuture(VersionReply.newBuilder()
                        .setAgentVersion(identity.agentVersion())
                        .setNode(identity.node().name())
                        .setPostgresVersion(postgres)
                        .setStateFormatVersion(ClusterState.FORMAT_VERSION)
                        .build()));
    }

    @Override
    public void pause(PauseRequest request, StreamObserver<PauseReply> reply) {
        answer(reply, "Pause", () -> pauseCalls.pause(request));
    }

    @Override
    public void resume(ResumeRequest request, StreamObserver<ResumeReply> reply) {
        answer(reply, "Resume", () -> pauseCalls.resume(request));
    }

    @Override
    public void release(ReleaseRequest request, StreamObserver<ReleaseReply> reply) {
        answer(reply, "Release", () -> detachCalls.detach(request));
    }

    @Override
    public void switchover(SwitchoverRequest request, StreamObserver<SwitchoverProgress> reply) {
        switchoverCalls.switchover(request, reply);
    }

    @Override
    public void failover(FailoverRequest request, StreamObserver<SwitchoverProgress> reply) {
        switchoverCalls.failover(request.getTo(), request.getDryRun(), request.getRequestedBy(), reply);
    }

    @Override
    public void addMember(AddMemberRequest request, StreamObserver<AddMemberReply> reply) {
        answer(
                reply,
                "AddMember",
                () -> runAndRecordRejection(
                        OperatorRule.MEMBERS,
                        request.getRequestedBy(),
                        request.getDryRun(),
                        () -> memberCalls.add(request)));
    }

    @Override
    public void moveMember(MoveMemberRequest request, StreamObserver<MoveMemberReply> reply) {
        answer(
                reply,
                "MoveMember",
                () -> runAndRecordRejection(
                        OperatorRule.MEMBERS,
                        request.getRequestedBy(),
                        request.getDryRun(),
                        () -> memberCalls.move(request)));
    }

    @Override
    public void removeMember(RemoveMemberRequest request, StreamObserver<RemoveMemberReply> reply) {
        answer(
                reply,
                "RemoveMember",
                () -> runAndRecordRejection(
                        OperatorRule.MEMBERS,
                        request.getRequestedBy(),
                        request.getDryRun(),
                        () -> memberCalls.remove(request)));
    }

    @Override
    public void changeMember(ChangeMemberRequest request, StreamObserver<ChangeMemberReply> reply) {
        answer(reply, "ChangeMember", () -> memberCalls.change(request));
    }

    @Override
    public void inviteMember(InviteMemberRequest request, StreamObserver<InviteMemberReply> reply) {
        answer(
                reply,
                "InviteMember",
                () -> runAndRecordRejection(
                        OperatorRule.MEMBERS, request.getRequestedBy(), false, () -> memberCalls.invite(request)));
    }

    @Override
    public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
        answer(reply, "Join", () -> memberCalls.join(request));
    }

    @Override
    public void getSettings(GetSettingsRequest request, StreamObserver<SettingsHistory> reply) {
        boolean isMasked = CallerGate.caller()
                .filter(caller -> caller.role() != Role.OPERATOR && caller.role() != Role.NODE)
                .isPresent();
        GrpcResponses.send(
                reply,
                "GetSettings",
                commands.confirm()
                        .thenApply(isConfirmed -> answers.settings(views.now(), views.answerSource(isConfirmed)))
                        .thenApply(history -> isMasked ? MaskedSettings.of(history) : history));
    }

    @Override
    public void changeSettings(ChangeSettingsRequest request, StreamObserver<ChangeSettingsReply> reply) {
        answer(
                reply,
                "ChangeSettings",
                () -> runAndRecordRejection(
                        OperatorRule.SETTINGS,
                        request.getRequestedBy(),
                        request.getDryRun(),
                        () -> settingsCalls.change(request)));
    }

    @Override
    public void getPolicyHistory(GetPolicyHistoryRequest request, StreamObserver<PolicyHistory> reply) {
        GrpcResponses.send(
                reply,
                "GetPolicyHistory",
                commands.confirm()
                        .thenApply(isConfirmed -> answers.policies(views.now(), views.answerSource(isConfirmed))));
    }

    @Override
    public void changePolicy(ChangePolicyRequest request, StreamObserver<ChangePolicyReply> reply) {
        answer(
                reply,
                "ChangePolicy",
                () -> runAndRecordRejection(
                        OperatorRule.POLICY,
                        request.getRequestedBy(),
                        request.getDryRun(),
                        () -> policyCalls.change(request)));
    }

    @Override
    public void trySettings(TrySettingsRequest request, StreamObserver<TrySettingsReply> reply) {
        answer(reply, "TrySettings", () -> settingsCalls.validateLocally(request));
    }

    @Override
    public void planRecovery(PlanRecoveryRequest request, StreamObserver<PlanRecoveryReply> reply) {
        answer(reply, "PlanRecovery", () -> CompletableFuture.completedFuture(recoveryCalls.plan(request)));
    }

    @Override
    public void takeRecoveryOrder(TakeRecoveryOrderRequest request, StreamObserver<TakeRecoveryOrderReply> reply) {
        recoveryCalls.accept(request, reply);
    }

    @Override
    public void checkNode(CheckNodeRequest request, StreamObserver<CheckNodeReply> reply) {
        if (request.getFindSwitchoverLosses()) {
            GrpcResponses.send(reply, "CheckNode", losses.ofThisNode());
            return;
        }
        GrpcResponses.send(
                reply,
                "CheckNode",
                request.getRecheckFitness()
                        ? recheck.ofThisNode().thenApply(isSettled -> CheckNodeReply.getDefaultInstance())
                        : checkCalls.check().thenApply(this::withOperationResults));
    }

    private CheckNodeReply withOperationResults(CheckNodeReply figures) {
        CheckNodeReply.Builder reply = figures.toBuilder();
        for (RunningOperations.Result result : operations.results()) {
            OperationResult.Builder entry = reply.addOperationResultsBuilder()
                    .setId(result.operation().id())
                    .setStartedAtMs(result.operation().startedAtMs());
            result.failure().ifPresent(entry::setFailure);
        }
        return reply.build();
    }

    @Override
    public void reloadServer(ReloadServerRequest request, StreamObserver<ReloadServerReply> reply) {
        answer(reply, "ReloadServer", () -> serverCalls.reload(request));
    }

    @Override
    public void restartServer(RestartServerRequest request, StreamObserver<RestartServerReply> reply) {
        answer(
                reply,
                "RestartServer",
                () -> new DryRunRetry(views).call(request.getDryRun(), () -> serverCalls.restart(request)));
    }

    @Override
    public void reinitServer(ReinitServerRequest request, StreamObserver<ReinitServerReply> reply) {
        answer(
                reply,
                "ReinitServer",
                () -> new DryRunRetry(views).call(request.getDryRun(), () -> serverCalls.reinit(request)));
    }

    @Override
    public void upgradeServer(UpgradeServerRequest request, StreamObserver<UpgradeProgress> reply) {
        upgradeCalls.upgrade(request, reply);
    }

    @Override
    public void getBackups(GetBackupsRequest request, StreamObserver<GetBackupsReply> reply) {
        answer(reply, "GetBackups", () -> backupCalls.list(request));
    }

    @Override
    public void runBackup(RunBackupRequest request, StreamObserver<UpgradeProgress> reply) {
        backupCalls.run(request, reply);
    }

    @Override
    public void cancelOperation(CancelOperationRequest request, StreamObserver<CancelOperationReply> reply) {
        answer(reply, "CancelOperation", () -> {
            OperationKind kind = OperationKind.of(request.getKind())
                    .orElseThrow(() -> Refusals.invalid("invalid value \"" + request.getKind()
                            + "\" for kind: expected a kind that 'clusterctl operations' lists"));
            Refusals.require(operations.cancel(kind, RequestChecks.requestedBy(request.getRequestedBy())).stream()
                    .toList());
            return CompletableFuture.completedFuture(CancelOperationReply.getDefaultInstance());
        });
    }

    @Override
    public void announceRollingRestart(AnnounceRollingRestartRequest request, StreamObserver<UpgradeProgress> reply) {
        serverCalls.announce(request, new UpgradeStream((ServerCallStreamObserver<UpgradeProgress>) reply));
    }

    /** Stops streaming the progress of switchovers. This method is idempotent. */
    @Override
    public void close() {
        switchoverCalls.close();
    }

    private <T> CompletableFuture<T> runAndRecordRejection(
            OperatorRule rule, String requestedBy, boolean isDryRun, Supplier<CompletableFuture<T>> request) {
        String name = RequestChecks.requestedBy(requestedBy);
        return isDryRun ? request.get() : commands.runAndRecordRejection(rule, name, request);
    }

    private static <T> void answer(StreamObserver<T> reply, String operation, Supplier<CompletableFuture<T>> answer) {
        CompletableFuture<T> future;
        try {
            future = answer.get();
        } catch (RuntimeException e) {
            future = CompletableFuture.failedFuture(e);
        }
        GrpcResponses.send(reply, operation, future);
    }
}
