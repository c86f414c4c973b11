package io.quorate.client.cli.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.cli.invocation.Confirmation;
import io.quorate.client.cli.invocation.ExitCode;
import io.quorate.client.cli.invocation.Invocation;
import io.quorate.client.cli.invocation.Requester;
import io.quorate.client.cli.invocation.StepOptions;
import io.quorate.client.cli.invocation.Timeouts;
import io.quorate.client.render.BackupText;
import io.quorate.client.render.RestartText;
import io.quorate.client.view.WritablePrimary;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Duration;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Takes the whole cluster back to an earlier state. */
@Command(
        name = "restore",
        sortOptions = false,
        description = {
            "Takes the whole cluster back to an earlier state, out of a backup and the WAL archive.",
            "The backup is copied while clients go on. Then they wait until the WAL is replayed, and the other nodes are cloned anew.",
            "Whatever fails leaves the present data in use. They stay beside the restored ones; --undo returns to them."
        })
public final class RestoreCommand implements Callable<Integer> {
    private static final Duration QUESTION = Duration.ofSeconds(10);
    private static final Duration FAILOVER = Duration.ofMinutes(1);
    private static final Duration CHECK = Duration.ofMinutes(5);
    private static final Duration LONGEST = Duration.ofDays(4);

    private final Invocation invocation;
    private final Set<String> told = new HashSet<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--to",
            paramLabel = "STATE",
            description = {
                "latest: all that the primary has logged.",
                "A time: what was committed before it, such as '2026-12-23 07:33:11'. Without an offset from UTC it is one of this machine.",
                "A label of 'clusterctl backup list': the end of that backup.",
                "Standard: latest."
            })
    private String wish = WantedState.LATEST;

    @Option(
            names = "--undo",
            description =
                    "Return to the data that the last restore replaced. What was written since the restore is lost.")
    private boolean isUndo;

    @Mixin
    private final StepOptions steps = new StepOptions();

    public RestoreCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isUndo) {
            return new RestoreUndo(invocation, spec, steps).run().number();
        }
        WantedState wanted;
        try {
            wanted = WantedState.parse(wish, ZoneId.systemDefault());
        } catch (IllegalArgumentException wrong) {
            throw new ParameterException(spec.commandLine(), "--to: " + wrong.getMessage(), wrong);
        }
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            Trial trial = withPrimary(client, wanted);
            return invocation
                    .report(trial.status(), status -> restore(client, status, trial.check(), wanted, mustAsk))
                    .number();
        }
    }

    /** @param check what the primary of that status says of it */
    private record Trial(Outcome<ClusterStatus> status, Outcome<UpgradeProgress> check) {
        boolean lacksPrimary() {
            return status instanceof Outcome.Done && check instanceof Outcome.Unreached;
        }
    }

    /** The lease of a primary that is out of reach has to end first: then nothing writes but the next one. */
    private Trial withPrimary(ClusterClient client, WantedState wanted) {
        Timeouts patience = Timeouts.of(invocation.timeout(FAILOVER));
        Trial trial = trial(client, wanted);
        if (trial.lacksPrimary()) {
            invocation.progress("waiting for a primary that answers");
        }
        while (trial.lacksPrimary() && patience.rest()) {
            trial = trial(client, wanted);
        }
        return trial;
    }

    private Trial trial(ClusterClient client, WantedState wanted) {
        Outcome<ClusterStatus> status = client.status(invocation.atLeast(QUESTION));
        if (!(status instanceof Outcome.Done<ClusterStatus> done) || !hasPrimary(done.value())) {
            return new Trial(
                    status,
                    new Outcome.Unreached<>(
                            "there is no primary. Where no node can become one, found the cluster anew on the backup: 'quorate-agent restore'"));
        }
        Timeouts since = Timeouts.of(CHECK);
        return new Trial(
                status,
                client.upgrade(
                        done.value(),
                        request(wanted, true),
                        progress -> tell(progress, since),
                        invocation.atLeast(CHECK)));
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
            WantedState wanted,
            boolean mustAsk) {
        return invocation.report(check, possible -> {
            if (steps.isDryRun()) {
                invocation.result(
                        () -> BackupText.done("restore", "possible", 0),
                        () -> words(wanted) + " can be restored (nothing was changed)\n");
                return ExitCode.OK;
            }
            if (mustAsk
                    && !Confirmation.isGiven(
                            invocation,
                            "Take cluster " + status.getCluster() + " back to " + words(wanted)
                                    + "? Clients lose what was written after it.")) {
                return ExitCode.REFUSED;
            }
            return restore(client, status, wanted);
        });
    }

    private ExitCode restore(ClusterClient client, ClusterStatus status, WantedState wanted) {
        Timeouts since = Timeouts.of(invocation.timeout(LONGEST));
        return invocation.report(
                invocation
                        .progressWait(LONGEST)
                        .call(
                                client,
                                status.getPrimary(),
                                timeout -> client.upgrade(
                                        status, request(wanted, false), progress -> tell(progress, since), timeout)),
                last -> {
                    long elapsed = since.elapsed().toMillis();
                    invocation.result(
                            () -> BackupText.done("restore", "restored", elapsed),
                            () -> RestartText.progress(elapsed, "restored", status.getPrimary() + " takes writes")
                                    + "\nThe other nodes clone it anew ('clusterctl wait --for healthy' waits for them).\n"
                                    + "The data of before are kept beside the restored ones: 'clusterctl restore --undo' returns to them.\n");
                    return ExitCode.OK;
                });
    }

    private static String words(WantedState wanted) {
        if (wanted.time().isPresent()) {
            return "the state of " + wanted.text();
        }
        return wanted.text().equals(WantedState.LATEST) ? "the latest state" : "the end of backup " + wanted.text();
    }

    private static UpgradeServerRequest request(WantedState wanted, boolean isDryRun) {
        return UpgradeServerRequest.newBuilder()
                .setRestore(wanted.text())
                .setDryRun(isDryRun)
                .setRequestedBy(Requester.name())
                .build();
    }

    private void tell(UpgradeProgress progress, Timeouts since) {
        // The check comes twice: before the question, and with the restore.
        if (!progress.getFinished() && told.add(progress.getPhase())) {
            invocation.progress(RestartText.progress(since.elapsed().toMillis(), "restore", progress.getPhase()));
        }
    }
}
