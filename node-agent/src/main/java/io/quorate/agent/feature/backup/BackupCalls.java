package io.quorate.agent.feature.backup;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.model.KnownBackups;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.rpc.UpgradeStream;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.common.BackupRepos;
import io.quorate.common.host.FailureText;
import io.quorate.common.status.SourceStatus;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Backup;
import io.quorate.proto.v1.GetBackupsReply;
import io.quorate.proto.v1.GetBackupsRequest;
import io.quorate.proto.v1.RunBackupRequest;
import io.quorate.proto.v1.UpgradeProgress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Handles the API calls that list, create and verify the cluster's backups. The methods never block. */
public final class BackupCalls {
    private static final Set<String> TYPES = Set.of("full", "diff", "incr");

    private final NodeId self;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final Optional<BackupSchedule> schedule;

    public BackupCalls(NodeId self, ClusterViews views, OperatorCommands commands, Optional<BackupSchedule> schedule) {
        this.self = self;
        this.views = views;
        this.commands = commands;
        this.schedule = schedule;
    }

    public CompletableFuture<GetBackupsReply> list(GetBackupsRequest request) {
        int repo = repo(request.getRepo());
        return withSchedule(backups -> backups.list(repo)).thenApply(result -> {
            if (result instanceof ActionResult.Failed<KnownBackups> failed) {
                throw Refusals.refused(self + ": " + failed.reason());
            }
            return toProto(((ActionResult.Done<KnownBackups>) result).value(), repo);
        });
    }

    private static int repo(int requested) {
        try {
            return requested == 0 ? 1 : BackupRepos.parse("repo", Integer.toString(requested));
        } catch (IllegalArgumentException wrong) {
            throw Refusals.invalid(FailureText.of(wrong));
        }
    }

    private GetBackupsReply toProto(KnownBackups known, int repo) {
        Optional<Long> present = views.now().state().systemIdentifier();
        GetBackupsReply.Builder reply =
                GetBackupsReply.newBuilder().setRepo(repo).addAllWarnings(known.warnings());
        known.verified()
                .ifPresent(verification -> reply.setProvedLabel(verification.label())
                        .setProvedAtMs(verification.at().toEpochMilli()));
        known.externalHost().ifPresent(reply::setExternalHost);
        for (StoredBackup backup : known.all()) {
            reply.addBackups(Backup.newBuilder()
                    .setLabel(backup.label())
                    .setType(backup.type())
                    .setStartedAtMs(backup.start().toEpochMilli())
                    .setEndedAtMs(backup.end().toEpochMilli())
                    .setDatabaseBytes(backup.databaseBytes())
                    .setStoredBytes(backup.storedBytes())
                    .setDamaged(backup.isDamaged())
                    .setDamage(known.damage().getOrDefault(backup.label(), ""))
                    .setFormer(backup.isFormer() || !present.equals(Optional.of(backup.system()))));
        }
        return reply.build();
    }

    public void run(RunBackupRequest request, StreamObserver<UpgradeProgress> reply) {
        UpgradeStream caller = new UpgradeStream((ServerCallStreamObserver<UpgradeProgress>) reply);
        try {
            String name = RequestChecks.requestedBy(request.getRequestedBy());
            String given = request.getType().replace(BackupRepos.TYPE_PREFIX, "");
            String type = given.isEmpty() ? "incr" : given;
            if (!TYPES.contains(type)) {
                throw Refusals.invalid("invalid value \"" + type + "\" for backup type: expected full, diff or incr");
            }
            if (views.now().state().isFollowing()) {
                throw Refusals.refused(SourceStatus.NO_PRIMARY);
            }
            if (!request.getProve() && !views.now().primary().equals(Optional.of(self))) {
                throw Refusals.refused(self + " is not the primary: backups are taken only on the primary");
            }
            CompletableFuture<Void> _ = start(request, type, name, caller::sendPhase)
                    .thenAccept(result -> {
                        if (result instanceof ActionResult.Done<String> done) {
                            caller.sendPhase(done.value());
                        }
                        caller.end(self, result);
                    });
        } catch (RuntimeException e) {
            GrpcResponses.fail(caller.observer(), "RunBackup", e);
        }
    }

    private CompletableFuture<ActionResult<String>> start(
            RunBackupRequest request, String type, String requester, Consumer<String> phases) {
        int repo = repo(request.getRepo());
        String where = repo == 1 ? "" : " in repo" + repo;
        if (request.getProve()) {
            commands.recordRequest("started verifying the newest backup" + where, requester);
            return withSchedule(backups -> backups.verify(repo, requester, phases));
        }
        if (request.getCreateStanza()) {
            commands.recordRequest("started creating the backup stanza, if it is missing", requester);
            return withSchedule(backups -> backups.createStanza(requester, phases));
        }
        commands.recordRequest("started a backup" + where, requester);
        return withSchedule(backups ->
                backups.backUp(repo, request.getOnlyIfDue() ? Optional.empty() : Optional.of(type), requester, phases));
    }

    private <T> CompletableFuture<ActionResult<T>> withSchedule(
            Function<BackupSchedule, CompletableFuture<ActionResult<T>>> request) {
        return schedule.map(request)
                .orElseGet(() -> CompletableFuture.completedFuture(ActionResult.failed(Refusals.NO_SERVER)));
    }
}
