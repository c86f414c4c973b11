package io.quorate.agent.feature.upgrade;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.decision.operator.RestorePreflight;
import io.quorate.agent.core.decision.operator.UpgradePreflight;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.restore.RestoreMessages;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.rpc.UpgradeStream;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.LegacyText;
import io.quorate.common.OperationKind;
import io.quorate.common.RefusalCode;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.RetainedData;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Handles the API call that replaces this node's data: a PostgreSQL major upgrade, a restore, or a return to retained
 * data. The methods never block.
 */
public final class UpgradeCalls {
    private final NodeId self;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final RunningOperations operations;
    private final Optional<DataReplacement> upgrade;
    private final Optional<RestoreWithoutPrimary> withoutPrimary;

    public UpgradeCalls(
            NodeId self,
            ClusterViews views,
            OperatorCommands commands,
            RunningOperations operations,
            Optional<DataReplacement> upgrade,
            Optional<RestoreWithoutPrimary> withoutPrimary) {
        this.withoutPrimary = withoutPrimary;
        this.self = self;
        this.views = views;
        this.commands = commands;
        this.operations = operations;
        this.upgrade = upgrade;
    }

    public void upgrade(UpgradeServerRequest request, StreamObserver<UpgradeProgress> reply) {
        UpgradeStream caller = new UpgradeStream((ServerCallStreamObserver<UpgradeProgress>) reply);
        try {
            String name = RequestChecks.requestedBy(request.getRequestedBy());
            ClusterView view = views.now();
            // The three replacements have the same conflicts, and a dry run reports those of the real run.
            List<String> conflicts = operations.refusals(OperationKind.RESTORE);
            List<String> refusals = conflicts.isEmpty() ? preflight(request, view) : conflicts;
            if (!refusals.isEmpty() && !request.getDryRun()) {
                commands.recordRejection(
                        request.getWithoutPrimary() ? OperatorRule.RESTORE : OperatorRule.UPGRADE, refusals, name);
            }
            Refusals.require(refusals);
            Replacement order = order(request, view);
            if (request.getWithoutPrimary()) {
                requireNoPossiblePrimary(request, order, view);
            }
            if (!request.getDryRun()) {
                commands.recordRequest(order.event(), name);
            }
            List<String> warnings = request.getWithoutPrimary() || view.holder().equals(Optional.of(self))
                    ? maintenanceWarnings(view)
                    : List.of();
            if (order instanceof Replacement.Restore) {
                // The client prints only the phases before it asks for the confirmation of a restore.
                warnings.forEach(warning -> caller.sendPhase("warning: " + warning));
            }
            CompletableFuture<Void> _ = (request.getWithoutPrimary()
                            ? withoutPrimary.map(restore ->
                                    restore.run(order, view.state(), request.getDryRun(), name, caller::sendPhase))
                            : upgrade.map(server -> server.run(order, request.getDryRun(), name, caller::sendPhase)))
                    .orElseGet(() -> CompletableFuture.completedFuture(ActionResult.failed(Refusals.NO_SERVER)))
                    .thenAccept(result -> {
                        if (!request.getDryRun() && result instanceof ActionResult.Done<Findings> done) {
                            done.value().warnings().stream()
                                    .filter(Findings.Warning::isSevere)
                                    .forEach(warning -> commands.recordRequest("warning: " + warning.text(), name));
                            done.value()
                                    .recovered()
                                    .ifPresent(recovery -> commands.recordRequest(recovery.summary(), name));
                        }
                        caller.end(self, result, lastMessage(result).addAllWarnings(warnings));
                    });
        } catch (RuntimeException e) {
            GrpcResponses.fail(caller.observer(), "UpgradeServer", e);
        }
    }

    private List<String> preflight(UpgradeServerRequest request, ClusterView view) {
        return request.getWithoutPrimary()
                ? RestorePreflight.check(view, self)
                : UpgradePreflight.check(
                        view,
                        self,
                        request.getDryRun() && request.getDirectory().isEmpty());
    }

    /** Fails with UNAVAILABLE while a node may still become primary, so that the client asks again. */
    private static void requireNoPossiblePrimary(UpgradeServerRequest request, Replacement order, ClusterView view) {
        if (order.kind() != OperationKind.RESTORE) {
            throw Refusals.invalid("without_primary requires restore or directory");
        }
        Optional<String> possible = RestorePreflight.possiblePrimary(view, request.getNodeIsChosen());
        if (possible.isPresent()) {
            throw Status.UNAVAILABLE
                    .withDescription("there is no primary, but " + possible.get())
                    .asRuntimeException();
        }
    }

    private static Replacement fromDirectory(UpgradeServerRequest request) {
        String directory = request.getDirectory();
        if (!directory.startsWith("/") || directory.chars().anyMatch(Character::isISOControl)) {
            throw Refusals.invalid("invalid value \"" + directory + "\" for directory: expected an absolute path");
        }
        if (request.getBack()
                || request.getUndoRestore()
                || request.getRelease() != 0
                || request.getReleaseKeepingStandbys() != 0
                || !request.getRestore().isEmpty()) {
            throw Refusals.invalid("directory cannot be combined with back, undo_restore, release or restore");
        }
        return new Replacement.FromDirectory(Path.of(directory).normalize());
    }

    /** Returns a warning for each standby whose agent leaves PostgreSQL alone, so that it keeps the replaced data. */
    static List<String> maintenanceWarnings(ClusterView view) {
        return view.dataMembersExcept(view.holder()).stream()
                .filter(Member::isMaintenanceRequested)
                .map(member -> member.id() + " is in maintenance mode: it keeps the old data, fails the health check"
                        + " /replica, and may have to be cloned when that mode ends. To include it now, run"
                        + " 'clusterctl member set " + member.id() + " --maintenance off' first")
                .toList();
    }

    private static UpgradeProgress.Builder lastMessage(ActionResult<Findings> result) {
        UpgradeProgress.Builder last =
                UpgradeProgress.newBuilder().setWarningsChecked(true).setCanKeepStandbys(true);
        if (result instanceof ActionResult.Done<Findings> done) {
            done.value().warnings().forEach(warning -> last.addWarnings(warning.text()));
            done.value()
                    .recoveryPlan()
                    .ifPresent(plan -> last.setRestore(
                            RestoreMessages.report(plan, done.value().recovered())));
            done.value()
                    .returnsTo()
                    .ifPresent(data -> last.setReturnsTo(RetainedData.newBuilder()
                            .setPath(data.path().toString())
                            .setSystemIdentifier(data.system())
                            .setVersion(data.version())
                            .setPresentVersion(data.presentVersion())
                            .setStoppedAtMs(data.stoppedAt().toEpochMilli())));
        }
        return last;
    }

    private static Replacement restore(UpgradeServerRequest request, ClusterView view) {
        try {
            BackupPlan plan = BackupPlan.of(
                            view.state().postgresSettings().settings().parameters())
                    .orElseThrow(
                            () -> Refusals.refused(
                                    "backups are not configured for this cluster: run 'clusterctl backup setup' to configure a repository"));
            return new Replacement.Restore(RestoreMessages.point(plan, request));
        } catch (IllegalArgumentException wrong) {
            throw Refusals.invalid(String.valueOf(wrong.getMessage()));
        }
    }

    private static Replacement keepingStandbys(UpgradeServerRequest request) {
        int version = request.getReleaseKeepingStandbys();
        if (version < 1 || (request.getRelease() != 0 && request.getRelease() != version)) {
            throw Refusals.invalid(
                    "invalid value \"" + version
                            + "\" for release_keeping_standbys: expected a PostgreSQL major version, such as 18, and no other in release");
        }
        if (!request.getLink()
                || request.getBack()
                || request.getUndoRestore()
                || !request.getRestore().isEmpty()) {
            throw Refusals.invalid(
                    "release_keeping_standbys requires link, and cannot be combined with back, undo_restore or restore");
        }
        if (CallerGate.caller().isEmpty()) {
            throw Refusals.refused(
                    "--keep-standbys requires TLS, because the agents send each other the system catalogs with the password hashes: enable TLS for the agents and clusterctl, or omit the option");
        }
        return new Replacement.Upgrade(version, true, true, request.getShowsWarnings());
    }

    private Replacement order(UpgradeServerRequest request, ClusterView view) {
        if (request.getRedoRestore()
                && (request.getBack()
                        || request.getUndoRestore()
                        || request.getRelease() != 0
                        || request.getReleaseKeepingStandbys() != 0
                        || !request.getRestore().isEmpty()
                        || !request.getDirectory().isEmpty())) {
            throw Refusals.invalid("redo_restore cannot be combined with another target");
        }
        if (!request.getDirectory().isEmpty()) {
            return fromDirectory(request);
        }
        if (request.getReleaseKeepingStandbys() != 0) {
            return keepingStandbys(request);
        }
        if (request.getUndoRestore()
                && (request.getBack()
                        || request.getRelease() != 0
                        || !request.getRestore().isEmpty())) {
            throw Refusals.invalid("undo_restore cannot be combined with back, release or restore");
        }
        if (!request.getRestore().isEmpty()) {
            return restore(request, view);
        }
        if (request.getBack() || request.getUndoRestore() || request.getRedoRestore()) {
            return toRetained(request, view);
        }
        if (request.getRelease() < 1) {
            throw Refusals.invalid("invalid value \"" + request.getRelease()
                    + "\" for release: expected a PostgreSQL major version, such as 18");
        }
        return new Replacement.Upgrade(request.getRelease(), request.getLink(), false, request.getShowsWarnings());
    }

    private static DatabaseReplacement returnTarget(UpgradeServerRequest request, ClusterView view) {
        if (request.getRedoRestore()) {
            return ReturnTarget.ofRedo(view.state().replacements())
                    .orElseThrow(
                            () -> Refusals.refused(
                                    "there is no restore to redo: see 'clusterctl retained list' for the data that the cluster can return to"));
        }
        return request.getUndoRestore()
                ? ReturnTarget.ofUndo(view.state().replacements())
                        .orElseThrow(() -> Refusals.refused("there is no restore to undo: "
                                + (view.state().replacements().isEmpty()
                                        ? "the data of this cluster has never been replaced"
                                        : "the cluster has already returned to its earliest retained data")))
                : view.state()
                        .lastReplacement()
                        .orElseThrow(() -> Refusals.refused(
                                "there is no upgrade to roll back: this cluster has not been upgraded"));
    }

    private Replacement toRetained(UpgradeServerRequest request, ClusterView view) {
        DatabaseReplacement replacement = returnTarget(request, view);
        if (request.getExpectedSystem() != 0 && request.getExpectedSystem() != replacement.before()) {
            throw Refusals.refused("the cluster's data was replaced after the check: run the command again");
        }
        if (!replacement.holder().equals(self) && view.primary().equals(Optional.of(self))) {
            throw Refusals.refused(
                    RefusalCode.RETAINED_DATA_ELSEWHERE,
                    LegacyText.RETAINED_DATA_IS_ON + replacement.holder() + ": run 'clusterctl switchover --to "
                            + replacement.holder() + "' first");
        }
        return new Replacement.Rollback(replacement.before(), request.getUndoRestore(), request.getShowsWarnings());
    }
}
