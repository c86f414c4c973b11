package io.quorate.client.upgrade;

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
import io.quorate.client.operations.OperationsCancelCommand;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.OperationKind;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.RetainedData;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Upgrades the cluster to another PostgreSQL major version. */
@Command(
        name = "upgrade-server",
        sortOptions = false,
        description = {
            "Upgrade the cluster to a later PostgreSQL major version by running pg_upgrade on the primary.",
            "Install the new packages on each node first. Writes are unavailable during the upgrade, and the standbys are cloned again afterwards unless you use --keep-standbys.",
            "If a step fails, the old data stays in use. After an upgrade, it is retained next to the new data; --back returns to it unless you used --link."
        },
        footer = {"  clusterctl upgrade-server --to 17 --check", "  clusterctl upgrade-server --to 17"})
public final class UpgradeServerCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CHECK = Duration.ofMinutes(30);
    private static final Duration UPGRADE = Duration.ofDays(2);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--to", paramLabel = "VERSION", description = "Major version to upgrade to, such as 18.")
    private int majorVersion;

    @Option(
            names = "--check",
            description = "Only report what prevents the upgrade on each node. Equivalent to --dry-run.")
    private boolean isCheck;

    @Option(
            names = "--link",
            description =
                    "Use hard links instead of copying files. This is fast and needs no extra disk space, but cannot be undone.")
    private boolean isLinked;

    @Option(
            names = "--keep-standbys",
            description =
                    "With --link: upgrade the standbys with hard links too instead of cloning them, and run ANALYZE in stages. No node retains usable old data.")
    private boolean keepsStandbys;

    @Option(
            names = "--back",
            description =
                    "Return to the data that the last upgrade, restore or --back replaced. Everything written since then is lost.")
    private boolean isBack;

    @Option(
            names = "--cancel",
            description = "Cancel the upgrade that is in progress. This is possible until it stops PostgreSQL.")
    private boolean isCancel;

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public UpgradeServerCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isCancel) {
            return OperationsCancelCommand.forOption(
                    invocation, spec, OperationKind.UPGRADE, OperationKind.ROLLBACK, OperationKind.ANALYZE);
        }
        if (isBack == (majorVersion > 0) || majorVersion < 0 || (isBack && isLinked)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "specify either --to with a major version such as 18 (optionally with --link), or --back");
        }
        if (keepsStandbys && !isLinked) {
            throw new ParameterException(spec.commandLine(), "--keep-standbys requires --to and --link");
        }
        boolean mustAsk = !isCheck && Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            client.status(invocation.atLeast(QUERY_TIMEOUT)),
                            status -> upgrade(client, status, mustAsk))
                    .number();
        }
    }

    private ExitCode upgrade(ClusterClient client, ClusterStatus status, boolean mustAsk) {
        Timeouts since = Timeouts.of(Duration.ZERO);
        Outcome<SortedMap<String, Outcome<UpgradeProgress>>> checked = check(client, status);
        if (!(checked instanceof Outcome.Done<SortedMap<String, Outcome<UpgradeProgress>>> answers)) {
            return printCheck(status, UpgradeReport.refused(checked.obstacle().orElseThrow()), since);
        }
        UpgradeReport report = UpgradeReport.of(keepsStandbys ? refuseEarlierAgents(answers.value()) : answers.value());
        if (!report.obstacles().isEmpty() || isCheck || steps.isDryRun()) {
            return printCheck(status, report, since);
        }
        UpgradeText text = text(status, report);
        text.remarks().lines().forEach(invocation::progress);
        if (mustAsk && !Confirmation.isGiven(invocation, text.question(status.getCluster(), isLinked))) {
            return ExitCode.REFUSED;
        }
        UpgradeServerRequest request = request(false)
                .setExpectedSystem(report.returnsTo()
                        .map(RetainedData::getSystemIdentifier)
                        .orElse(0L))
                .build();
        invocation.continuesIfInterrupted(isBack ? "rollback" : "upgrade", "clusterctl upgrade-server --cancel");
        Timeouts waiting = Timeouts.of(invocation.timeout(UPGRADE));
        Outcome<UpgradeProgress> outcome = invocation
                .progressWait(UPGRADE)
                .call(
                        client,
                        status.getPrimary(),
                        timeout ->
                                client.upgrade(status, request, progress -> printProgress(progress, waiting), timeout));
        return invocation.report(outcome, last -> {
            // The primary has checked again just before it stopped, so its latest warnings are the ones that apply.
            SortedMap<String, Outcome<UpgradeProgress>> latest = new TreeMap<>(answers.value());
            latest.put(status.getPrimary(), outcome);
            UpgradeText result = text(status, UpgradeReport.of(latest));
            long elapsed = waiting.elapsed().toMillis();
            invocation.result(() -> result.json(false, elapsed), () -> result.done(elapsed, isLinked));
            return ExitCode.OK;
        });
    }

    /** Replaces the answer of each agent that has ignored {@code --keep-standbys} with a refusal. */
    private static SortedMap<String, Outcome<UpgradeProgress>> refuseEarlierAgents(
            SortedMap<String, Outcome<UpgradeProgress>> answers) {
        SortedMap<String, Outcome<UpgradeProgress>> checked = new TreeMap<>(answers);
        checked.replaceAll((node, answer) -> answer instanceof Outcome.Done<UpgradeProgress> done
                        && !done.value().getCanKeepStandbys()
                ? new Outcome.Refused<>(
                        "its agent is too old for --keep-standbys: install the current version of Quorate there")
                : answer);
        return checked;
    }

    private ExitCode printCheck(ClusterStatus status, UpgradeReport report, Timeouts since) {
        UpgradeText text = text(status, report);
        invocation.result(() -> text.json(true, since.elapsed().toMillis()), text::checked);
        return report.obstacles().isEmpty() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private UpgradeText text(ClusterStatus status, UpgradeReport report) {
        return new UpgradeText(majorVersion, isBack, keepsStandbys, status.getPrimary(), report, TimeOfDay.clock(true));
    }

    /** Returns the result of the upgrade check on each data node, by name. */
    private Outcome<SortedMap<String, Outcome<UpgradeProgress>>> check(ClusterClient client, ClusterStatus status) {
        if (status.getPrimary().isEmpty()) {
            return new Outcome.Refused<>(SourceStatus.whyNoPrimary(status, "there is no primary"));
        }
        return invocation
                .progressWaitAtLeast(CHECK)
                .call(
                        client,
                        status.getPrimary(),
                        timeout -> new Outcome.Done<>(client.checkUpgrade(
                                status,
                                new TreeSet<>(DataNodes.names(status)),
                                request(true).build(),
                                timeout)));
    }

    private UpgradeServerRequest.Builder request(boolean isDryRun) {
        return UpgradeServerRequest.newBuilder()
                .setDryRun(isDryRun)
                // An earlier agent must reject the upgrade itself, instead of running it without the option.
                .setRelease(keepsStandbys && !isDryRun ? 0 : majorVersion)
                .setReleaseKeepingStandbys(keepsStandbys ? majorVersion : 0)
                .setLink(isLinked)
                .setBack(isBack)
                .setShowsWarnings(true)
                .setRequestedBy(Requester.name());
    }

    private void printProgress(UpgradeProgress progress, Timeouts since) {
        if (!progress.getFinished()) {
            invocation.progress(ProgressLine.of(
                    since.elapsed().toMillis(), isBack ? "back" : "upgrade-server", progress.getPhase()));
        }
    }
}
