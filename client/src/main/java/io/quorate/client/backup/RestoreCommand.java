package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.operations.OperationsCancelCommand;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.OperationKind;
import io.quorate.common.status.WritablePrimary;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.UpgradeProgress;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Performs point-in-time recovery of the whole cluster. */
@Command(
        name = "restore",
        sortOptions = false,
        description = {
            "Restore the whole cluster to an earlier state from a backup and the WAL archive.",
            "Clients can keep working while the backup is copied, and must then wait while the WAL is replayed. The other nodes are cloned again.",
            "If a step fails, the current data stays in use. After a restore, it is retained next to the restored data; --undo returns to it."
        },
        footer = {
            "  clusterctl restore --to '2026-12-23 07:33:11+00' --dry-run",
            "  clusterctl restore --to name:before_migration",
            "  clusterctl restore --undo"
        })
public final class RestoreCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration FAILOVER = Duration.ofMinutes(1);
    private static final Duration CHECK = Duration.ofMinutes(5);
    private static final Duration RESTORE_TIMEOUT = Duration.ofDays(4);

    private final Invocation invocation;
    private final Set<String> printedPhases = new HashSet<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--to",
            paramLabel = "STATE",
            description = {
                "latest: all WAL that the primary has written.",
                "A time, such as '2026-12-23 07:33:11': everything committed before that time. Without a UTC offset, this machine's time zone applies.",
                "A label from 'clusterctl backup list': the end of that backup.",
                "lsn:LSN or xid:ID: the state just before that WAL location, or before that transaction committed.",
                "name:NAME: a restore point created with pg_create_restore_point.",
                "Default: latest."
            })
    private String targetText = RequestedState.LATEST;

    @Option(names = "--inclusive", description = "Also replay the transaction of xid:ID, or the record at lsn:LSN.")
    private boolean isInclusive;

    @Option(
            names = "--timeline",
            paramLabel = "NUMBER",
            description = "Follow this timeline. Default: the one on which the cluster was at the target.")
    private @Nullable String timeline;

    @Option(
            names = "--backup",
            paramLabel = "LABEL",
            description =
                    "Start from this backup, even if it is damaged. Default: the newest undamaged one that leads to the target.")
    private @Nullable String backup;

    @Option(
            names = "--undo",
            description =
                    "Return to the data that the last restore replaced. What was written since the restore is lost.")
    private boolean isUndo;

    @Option(
            names = "--cancel",
            description = "Cancel the restore that is in progress. This is possible until it stops PostgreSQL.")
    private boolean isCancel;

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public RestoreCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isCancel) {
            return OperationsCancelCommand.forOption(invocation, spec, OperationKind.RESTORE, OperationKind.ROLLBACK);
        }
        if (isUndo) {
            return new RestoreUndo(invocation, spec, steps).run().number();
        }
        RestoreTarget wanted = target();
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            DryRun dryRun = withPrimary(client, wanted);
            return invocation
                    .report(dryRun.status(), status -> restore(client, status, dryRun.check(), wanted, mustAsk))
                    .number();
        }
    }

    private RestoreTarget target() {
        RequestedState state;
        try {
            state = RequestedState.parse(targetText, ZoneId.systemDefault());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "invalid value for --to: " + e.getMessage(), e);
        }
        try {
            return RestoreTarget.of(state, isInclusive, Optional.ofNullable(timeline), Optional.ofNullable(backup));
        } catch (IllegalArgumentException wrong) {
            throw new ParameterException(spec.commandLine(), String.valueOf(wrong.getMessage()), wrong);
        }
    }

    /**
     * The cluster status and the result of a dry run of the restore.
     *
     * @param check the result of the dry run on the primary named in that status
     */
    private record DryRun(Outcome<ClusterStatus> status, Outcome<UpgradeProgress> check) {
        boolean lacksPrimary() {
            return status instanceof Outcome.Done && check instanceof Outcome.Unreached;
        }
    }

    /**
     * Repeats the dry run until a primary responds. The lease of an unreachable primary must expire first, so that only
     * the next primary can write.
     */
    private DryRun withPrimary(ClusterClient client, RestoreTarget wanted) {
        Timeouts waiting = Timeouts.of(invocation.timeout(FAILOVER));
        DryRun dryRun = dryRun(client, wanted);
        if (dryRun.lacksPrimary()) {
            invocation.progress("waiting for a primary that responds");
        }
        while (dryRun.lacksPrimary() && waiting.pauseBeforeRetry()) {
            dryRun = dryRun(client, wanted);
        }
        return dryRun;
    }

    private DryRun dryRun(ClusterClient client, RestoreTarget wanted) {
        Outcome<ClusterStatus> status = client.status(invocation.atLeast(QUERY_TIMEOUT));
        if (!(status instanceof Outcome.Done<ClusterStatus> done) || !hasPrimary(done.value())) {
            return new DryRun(
                    status,
                    new Outcome.Unreached<>(
                            "there is no primary. If no node can become the primary, create the cluster again from the backup with 'quorate-agent restore'"));
        }
        Timeouts since = Timeouts.of(CHECK);
        // The agent lists the whole repository, which can take longer than any fixed limit.
        Outcome<UpgradeProgress> check = invocation
                .progressWaitAtLeast(wanted.needsSearch() ? RESTORE_TIMEOUT : CHECK)
                .call(
                        client,
                        done.value().getPrimary(),
                        timeout -> client.upgrade(
                                done.value(),
                                wanted.request(true),
                                progress -> printProgress(progress, since),
                                timeout));
        if (check instanceof Outcome.Invalid<UpgradeProgress> invalid && wanted.needsCurrentAgent()) {
            return new DryRun(
                    status,
                    new Outcome.Refused<>("the agent of " + done.value().getPrimary()
                            + " does not support this target or its options (it responded: " + invalid.reason()
                            + "). Install the current version of Quorate on that node"));
        }
        return new DryRun(status, check);
    }

    private static boolean hasPrimary(ClusterStatus status) {
        return WritablePrimary.isEstablished(status)
                && status.getMembersList().stream()
                        .anyMatch(member -> member.getReachable()
                                && member.getMember().getName().equals(status.getPrimary()));
    }

    private ExitCode restore(
            ClusterClient client,
            ClusterStatus status,
            Outcome<UpgradeProgress> check,
            RestoreTarget wanted,
            boolean mustAsk) {
        return invocation.report(check, possible -> {
            RestoreText plan = new RestoreText(possible.getRestore(), possible.getWarningsList(), RestoreCommand::time);
            if (steps.isDryRun()) {
                invocation.result(
                        () -> plan.json("possible", 0),
                        () -> wanted.describe() + " can be restored (nothing was changed)\n" + plan.warningLines());
                return ExitCode.OK;
            }
            if (mustAsk
                    && !Confirmation.isGiven(
                            invocation,
                            "Restore cluster " + status.getCluster() + " to " + wanted.describe()
                                    + "? Everything written after that point is lost, including what clients write from now on.")) {
                return ExitCode.REFUSED;
            }
            return restore(client, status, wanted.from(possible.getRestore().getBackup()), plan.warnings());
        });
    }

    private ExitCode restore(ClusterClient client, ClusterStatus status, RestoreTarget wanted, List<String> announced) {
        Timeouts since = Timeouts.of(invocation.timeout(RESTORE_TIMEOUT));
        invocation.continuesIfInterrupted("restore", "clusterctl restore --cancel");
        return invocation.report(
                invocation
                        .progressWait(RESTORE_TIMEOUT)
                        .call(
                                client,
                                status.getPrimary(),
                                timeout -> client.upgrade(
                                        status,
                                        wanted.request(false),
                                        progress -> printProgress(progress, since),
                                        timeout)),
                last -> {
                    long elapsed = since.elapsed().toMillis();
                    RestoreText text = new RestoreText(
                            last.getRestore(),
                            Stream.concat(announced.stream(), last.getWarningsList().stream())
                                    .distinct()
                                    .toList(),
                            RestoreCommand::time);
                    invocation.result(
                            () -> text.json("restored", elapsed),
                            () -> ProgressLine.of(elapsed, "restored", status.getPrimary() + " accepts writes")
                                    + "\n" + text.result()
                                    + "The other nodes will be cloned from it again; run 'clusterctl wait --for healthy' to wait for them.\n"
                                    + "The previous data is retained next to the restored data; run 'clusterctl restore --undo' to return to it.\n");
                    return ExitCode.OK;
                });
    }

    private static String time(long microseconds) {
        return Instant.EPOCH.plus(microseconds, ChronoUnit.MICROS).toString();
    }

    private void printProgress(UpgradeProgress progress, Timeouts since) {
        // Print each phase only once. The check runs twice: before the confirmation prompt, and as part of the restore.
        if (!progress.getFinished() && printedPhases.add(progress.getPhase())) {
            invocation.progress(ProgressLine.of(since.elapsed().toMillis(), "restore", progress.getPhase()));
        }
    }
}
