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
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.nio.file.Path;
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
            "Everything after the target is lost in all databases. Unless the target is latest, that includes what clients write while the backup is copied. PostgreSQL is then stopped while the WAL is replayed. The other nodes are cloned again.",
            "If a step fails, the current data stays in use. After a restore, it is retained next to the restored data; --undo returns to it.",
            "The command also works if no node can become primary, as long as a majority of the agents is running.",
            "To recover one table, use 'quorate-agent restore-copy'. If all nodes are lost, use 'quorate-agent restore'."
        },
        footer = {
            "  clusterctl restore --to '2026-12-23 07:33:11+00' --dry-run",
            "  clusterctl restore --to name:before_migration",
            "  clusterctl restore --directory /var/lib/quorate/repaired --node n1",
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
            names = "--directory",
            paramLabel = "PATH",
            description =
                    "Instead of a backup, use this data directory on the node of --node, such as one that you have repaired or restored with another tool. It is changed and moved into place.")
    private @Nullable Path directory;

    @Option(
            names = "--node",
            paramLabel = "NODE",
            description =
                    "Without a primary, restore on this node, even if other nodes are still trying to start. Default: the last primary if it has data, or else the node with the most WAL.")
    private @Nullable String node;

    @Option(
            names = "--undo",
            description =
                    "Return to the data that the last restore replaced. What was written since the restore is lost.")
    private boolean isUndo;

    @Option(
            names = "--redo",
            description = "Reverse an --undo: return to the restored data. What was written since the undo is lost.")
    private boolean isRedo;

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
        if (isUndo || isRedo) {
            return new RestoreUndo(invocation, spec, steps, isRedo).run().number();
        }
        if (directory != null) {
            requireDirectoryOptions(directory);
        }
        RestoreTarget wanted = target();
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(check(client, wanted), checked -> confirmAndRestore(client, checked, wanted, mustAsk))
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

    private void requireDirectoryOptions(Path path) {
        if (!path.isAbsolute() || node == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    node == null
                            ? "--directory requires --node, the node that has the directory"
                            : "invalid value \"" + path + "\" for --directory: expected an absolute path on " + node);
        }
        for (String option : List.of("--to", "--inclusive", "--timeline", "--backup")) {
            if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
                throw new ParameterException(spec.commandLine(), "--directory cannot be combined with " + option);
            }
        }
    }

    /** A restore that a dry run on this node has found possible. */
    private record Checked(ClusterStatus status, RestoreNode node, UpgradeProgress possible) {}

    /**
     * Repeats the dry run until a primary responds, or until no node can become primary any more. The lease of an
     * unreachable primary must expire first, so that only the next primary can write.
     */
    private Outcome<Checked> check(ClusterClient client, RestoreTarget wanted) {
        Timeouts waiting = Timeouts.of(invocation.timeout(FAILOVER));
        while (true) {
            Outcome<ClusterStatus> status = client.status(invocation.atLeast(QUERY_TIMEOUT));
            Outcome<Checked> checked = status.then(found -> RestoreNode.choose(found, Optional.ofNullable(node))
                    .then(chosen -> dryRun(client, found, chosen, wanted)));
            if (!(status instanceof Outcome.Done) || !(checked instanceof Outcome.Unreached<Checked> unreached)) {
                return checked;
            }
            if (printedPhases.add(unreached.reason())) {
                invocation.progress("waiting for a primary that responds: " + unreached.reason());
            }
            if (!waiting.pauseBeforeRetry()) {
                return checked;
            }
        }
    }

    private Outcome<Checked> dryRun(
            ClusterClient client, ClusterStatus status, RestoreNode chosen, RestoreTarget wanted) {
        Timeouts since = Timeouts.of(CHECK);
        // The agent lists the whole repository, which can take longer than any fixed limit.
        Outcome<UpgradeProgress> check = invocation
                .progressWaitAtLeast(wanted.needsSearch() ? RESTORE_TIMEOUT : CHECK)
                .call(
                        client,
                        chosen.name(),
                        timeout -> client.upgrade(
                                status,
                                chosen.name(),
                                request(wanted, chosen, true),
                                progress -> printProgress(progress, since),
                                timeout));
        if (check instanceof Outcome.Invalid<UpgradeProgress> invalid
                && (wanted.needsCurrentAgent() || directory != null)) {
            return new Outcome.Refused<>("the agent of " + chosen.name()
                    + " does not support this target or its options (it responded: " + invalid.reason()
                    + "). Install the current version of Quorate on that node");
        }
        return check.map(possible -> new Checked(status, chosen, possible));
    }

    private UpgradeServerRequest request(RestoreTarget wanted, RestoreNode chosen, boolean isDryRun) {
        UpgradeServerRequest.Builder request = wanted.request(isDryRun).toBuilder();
        if (directory != null) {
            request.clearRestore()
                    .clearRestoreOptions()
                    .setDirectory(directory.toString())
                    .setShowsWarnings(true);
        }
        return request.setWithoutPrimary(!chosen.isPrimary())
                .setNodeIsChosen(!chosen.isPrimary() && node != null)
                .build();
    }

    private ExitCode confirmAndRestore(ClusterClient client, Checked checked, RestoreTarget wanted, boolean mustAsk) {
        UpgradeProgress possible = checked.possible();
        RestoreNode chosen = checked.node();
        RestoreText plan = new RestoreText(
                possible.getRestore(),
                Stream.concat(possible.getWarningsList().stream(), chosen.warning(checked.status()).stream())
                        .toList(),
                RestoreCommand::time);
        String target = directory == null ? wanted.describe() : "the data in " + directory + " on " + chosen.name();
        String primary =
                chosen.isPrimary() ? "" : "The cluster has no primary; " + chosen.name() + " will become it.\n";
        if (steps.isDryRun()) {
            invocation.result(
                    () -> plan.json("possible", 0),
                    () -> target + " can be restored (nothing was changed)\n" + primary + plan.warningLines());
            return ExitCode.OK;
        }
        String loss = directory != null
                ? "Everything that this directory lacks is lost."
                : chosen.isPrimary()
                        ? "Everything written after that point is lost, including what clients write from now on."
                        : "Everything written after that point is lost.";
        // The agent reports the warnings about a backup as phases.
        String warnings = directory != null
                ? plan.warningLines()
                : chosen.warning(checked.status())
                        .map(text -> "Warning: " + text + "\n")
                        .orElse("");
        if (mustAsk
                && !Confirmation.isGiven(
                        invocation,
                        primary + warnings + "Restore cluster "
                                + checked.status().getCluster() + " to " + target + "? " + loss)) {
            return ExitCode.REFUSED;
        }
        return restore(client, checked, wanted.from(possible.getRestore().getBackup()), plan.warnings());
    }

    private ExitCode restore(ClusterClient client, Checked checked, RestoreTarget wanted, List<String> announced) {
        RestoreNode chosen = checked.node();
        Timeouts since = Timeouts.of(invocation.timeout(RESTORE_TIMEOUT));
        invocation.continuesIfInterrupted("restore", "clusterctl restore --cancel");
        return invocation.report(
                invocation
                        .progressWait(RESTORE_TIMEOUT)
                        .call(
                                client,
                                chosen.name(),
                                timeout -> client.upgrade(
                                        checked.status(),
                                        chosen.name(),
                                        request(wanted, chosen, false),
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
                            () -> ProgressLine.of(elapsed, "restored", chosen.name() + " accepts writes")
                                    + "\n" + (directory == null ? text.result(chosen.isPrimary()) : text.warningLines())
                                    + "The other nodes will be cloned from it again; run 'clusterctl wait --for healthy' to wait for them.\n"
                                    + (chosen.isPrimary()
                                            ? "The previous data is retained next to the restored data; run 'clusterctl restore --undo' to return to it.\n"
                                            : "Each node retains its previous data next to its data directory.\n"));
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
