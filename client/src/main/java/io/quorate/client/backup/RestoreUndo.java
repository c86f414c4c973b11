package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.DataNodes;
import io.quorate.client.output.ProgressLine;
import io.quorate.client.output.RetainedText;
import io.quorate.common.RefusalCode;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.RetainedData;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** Runs {@code clusterctl restore --undo} and {@code --redo}, which return the cluster to retained data. */
final class RestoreUndo {
    private static final Duration STATUS = Duration.ofSeconds(10);
    private static final Duration CHECK = Duration.ofMinutes(5);
    private static final Duration UNDO_TIMEOUT = Duration.ofDays(1);

    /**
     * The options that can be combined with {@code --undo}. Every other option of the command selects what to restore.
     */
    private static final Set<String> COMPATIBLE = Set.of("--dry-run", "--yes");

    private final Invocation invocation;
    private final CommandSpec spec;
    private final ConfirmationOptions steps;
    private final boolean isRedo;
    private final String verb;

    RestoreUndo(Invocation invocation, CommandSpec spec, ConfirmationOptions steps, boolean isRedo) {
        this.isRedo = isRedo;
        this.verb = isRedo ? "redo" : "undo";
        this.invocation = invocation;
        this.spec = spec;
        this.steps = steps;
    }

    ExitCode run() {
        for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
            if (!option.inherited()
                    && !option.longestName().equals("--" + verb)
                    && !COMPATIBLE.contains(option.longestName())) {
                throw new ParameterException(
                        spec.commandLine(),
                        "--" + verb + " cannot be combined with " + option.longestName()
                                + ": it returns to the data that the last " + (isRedo ? "undo" : "restore")
                                + " replaced");
            }
        }
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return invocation.report(
                    client.status(invocation.atLeast(STATUS)),
                    status -> invocation.report(
                            check(client, status), checked -> confirm(client, status, checked, mustAsk)));
        }
    }

    private Outcome<UpgradeProgress> check(ClusterClient client, ClusterStatus status) {
        if (status.getPrimary().isEmpty()) {
            return new Outcome.Refused<>(SourceStatus.whyNoPrimary(
                    status, "the restore cannot be " + RestoreUndoText.result(isRedo) + ": there is no primary"));
        }
        Outcome<UpgradeProgress> answer =
                client.upgrade(status, request().setDryRun(true).build(), progress -> {}, invocation.atLeast(CHECK));
        if (answer instanceof Outcome.Invalid<UpgradeProgress> invalid) {
            // An older agent ignores the undo field, and then rejects the request as empty.
            return new Outcome.Refused<>("the agent of " + status.getPrimary() + " does not support --" + verb
                    + " (it responded: " + invalid.reason() + "). Install the current version of Quorate on that node");
        }
        if (answer.refusalCode().equals(Optional.of(RefusalCode.RETAINED_DATA_ELSEWHERE))) {
            // Advise the switchover only if no standby knows that it would be in vain.
            return client
                    .checkUpgrade(
                            status,
                            new TreeSet<>(DataNodes.names(status)),
                            request().setDryRun(true).build(),
                            invocation.atLeast(STATUS))
                    .values()
                    .stream()
                    .filter(other -> other instanceof Outcome.Refused<UpgradeProgress> refused
                            && refused.code() != RefusalCode.RETAINED_DATA_ELSEWHERE)
                    .findFirst()
                    .orElse(answer);
        }
        return answer.then(last -> last.hasReturnsTo()
                ? new Outcome.Done<>(last)
                : new Outcome.Refused<>("the agent of " + status.getPrimary() + " did not report any retained data"));
    }

    private ExitCode confirm(ClusterClient client, ClusterStatus status, UpgradeProgress checked, boolean mustAsk) {
        RetainedData data = checked.getReturnsTo();
        RestoreUndoText text = new RestoreUndoText(status.getPrimary(), data, isRedo, TimeOfDay.clock(true));
        String consequences =
                new RetainedText(status.getPrimary(), data, TimeOfDay.clock(true)).consequences() + warnings(checked);
        if (steps.isDryRun()) {
            invocation.result(
                    () -> text.undoJson(true, checked.getWarningsList(), 0),
                    () -> "the restore can be " + RestoreUndoText.result(isRedo) + " (nothing was changed)\n"
                            + consequences);
            return ExitCode.OK;
        }
        if (!mustAsk) {
            consequences.lines().forEach(invocation::progress);
        } else if (!Confirmation.isGiven(
                invocation,
                consequences + (isRedo ? "Redo" : "Undo") + " the restore of cluster " + status.getCluster() + "?")) {
            return ExitCode.REFUSED;
        }
        // Name the expected data, because another restore may finish while the confirmation prompt is open.
        UpgradeServerRequest request =
                request().setExpectedSystem(data.getSystemIdentifier()).build();
        invocation.continuesIfInterrupted(verb, "clusterctl restore --cancel");
        Timeouts since = Timeouts.of(invocation.timeout(UNDO_TIMEOUT));
        Outcome<UpgradeProgress> outcome = invocation
                .progressWait(UNDO_TIMEOUT)
                .call(
                        client,
                        status.getPrimary(),
                        timeout -> client.upgrade(status, request, progress -> print(progress, since), timeout));
        return invocation.report(outcome, last -> {
            long elapsed = since.elapsed().toMillis();
            invocation.result(
                    () -> text.undoJson(false, last.getWarningsList(), elapsed),
                    () -> text.undone(elapsed) + warnings(last));
            return ExitCode.OK;
        });
    }

    private static String warnings(UpgradeProgress last) {
        return last.getWarningsList().stream()
                .map(text -> "warning: " + text + "\n")
                .collect(Collectors.joining());
    }

    private UpgradeServerRequest.Builder request() {
        return UpgradeServerRequest.newBuilder()
                .setUndoRestore(!isRedo)
                .setRedoRestore(isRedo)
                .setShowsWarnings(true)
                .setRequestedBy(Requester.name());
    }

    private void print(UpgradeProgress progress, Timeouts since) {
        if (!progress.getFinished()) {
            invocation.progress(ProgressLine.of(since.elapsed().toMillis(), verb, progress.getPhase()));
        }
    }
}
