package io.quorate.client.cli.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.cli.invocation.Confirmation;
import io.quorate.client.cli.invocation.ExitCode;
import io.quorate.client.cli.invocation.Invocation;
import io.quorate.client.cli.invocation.Requester;
import io.quorate.client.cli.invocation.StepOptions;
import io.quorate.client.cli.invocation.Timeouts;
import io.quorate.client.render.RestartText;
import io.quorate.client.render.UpgradeText;
import io.quorate.client.view.RollPlan;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Takes the cluster to another major release of PostgreSQL. */
@Command(
        name = "upgrade-server",
        sortOptions = false,
        description = {
            "Takes the cluster to a later major release of PostgreSQL, with pg_upgrade on the primary.",
            "Install its packages on each node first. Nobody can write meanwhile; then the standbys are cloned anew.",
            "Whatever fails leaves the old data in use. They stay beside the new ones, and --back returns to them."
        })
public final class UpgradeServerCommand implements Callable<Integer> {
    private static final Duration QUESTION = Duration.ofSeconds(10);
    private static final Duration CHECK = Duration.ofMinutes(30);
    private static final Duration UPGRADE = Duration.ofDays(2);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--to", paramLabel = "RELEASE", description = "The major release, such as 18.")
    private int release;

    @Option(names = "--check", description = "Only say what speaks against it on each node, as --dry-run does.")
    private boolean isCheck;

    @Option(
            names = "--link",
            description = "Share the files instead of copying them: quick, needs no room, and has no way back.")
    private boolean isLinked;

    @Option(
            names = "--back",
            description = "Return to the data of before the last upgrade. What was written since is lost.")
    private boolean isBack;

    @Mixin
    private final StepOptions steps = new StepOptions();

    public UpgradeServerCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isBack == (release > 0) || release < 0 || (isBack && isLinked)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "give --to with a major release such as 18 (and --link, if you want), or --back");
        }
        boolean mustAsk = !isCheck && Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.atLeast(QUESTION)), status -> upgrade(client, status, mustAsk))
                    .number();
        }
    }

    private ExitCode upgrade(ClusterClient client, ClusterStatus status, boolean mustAsk) {
        UpgradeText text = new UpgradeText(release, isBack);
        Timeouts since = Timeouts.of(Duration.ZERO);
        List<String> obstacles = obstacles(client, status);
        if (!obstacles.isEmpty() || isCheck || steps.isDryRun()) {
            invocation.result(
                    () -> text.json(true, obstacles, since.elapsed().toMillis()), () -> text.checked(obstacles));
            return obstacles.isEmpty() ? ExitCode.OK : ExitCode.REFUSED;
        }
        if (mustAsk
                && !Confirmation.isGiven(
                        invocation, text.question(status.getCluster(), status.getPrimary(), isLinked))) {
            return ExitCode.REFUSED;
        }
        Timeouts patience = Timeouts.of(invocation.timeout(UPGRADE));
        Outcome<UpgradeProgress> outcome = invocation
                .progressWait(UPGRADE)
                .call(
                        client,
                        status.getPrimary(),
                        timeout ->
                                client.upgrade(status, request(false), progress -> tell(progress, patience), timeout));
        return invocation.report(outcome, last -> {
            long elapsed = patience.elapsed().toMillis();
            invocation.result(
                    () -> text.json(false, List.of(), elapsed), () -> text.done(status.getPrimary(), elapsed));
            return ExitCode.OK;
        });
    }

    /** Of all nodes, each with the name of its own. */
    private List<String> obstacles(ClusterClient client, ClusterStatus status) {
        if (status.getPrimary().isEmpty()) {
            return List.of("there is no primary");
        }
        List<String> found = new ArrayList<>();
        var answers = invocation
                .progressWaitAtLeast(CHECK)
                .call(
                        client,
                        status.getPrimary(),
                        timeout -> new Outcome.Done<>(client.checkUpgrade(
                                status, new TreeSet<>(RollPlan.dataNodes(status)), request(true), timeout)));
        if (!(answers instanceof Outcome.Done<SortedMap<String, Outcome<UpgradeProgress>>> done)) {
            return answers.obstacle().stream().toList();
        }
        done.value()
                .forEach((node, answer) -> answer.obstacle()
                        .ifPresent(
                                reason -> found.add(reason.startsWith(node + ": ") ? reason : node + ": " + reason)));
        return found;
    }

    private UpgradeServerRequest request(boolean isDryRun) {
        return UpgradeServerRequest.newBuilder()
                .setDryRun(isDryRun)
                .setRelease(release)
                .setLink(isLinked)
                .setBack(isBack)
                .setRequestedBy(Requester.name())
                .build();
    }

    private void tell(UpgradeProgress progress, Timeouts since) {
        if (!progress.getFinished()) {
            invocation.progress(
                    RestartText.progress(since.elapsed().toMillis(), "upgrade-server", progress.getPhase()));
        }
    }
}
