package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Stops PostgreSQL on all nodes. The agents do the work, so the command only records the stop and follows it. */
@Command(
        name = "stop",
        sortOptions = false,
        description = {
            "Shut down PostgreSQL on all nodes: first the primary, then the standbys. The agents keep running.",
            "The cluster stays stopped until 'clusterctl start', even if the hosts are rebooted. To stop one node, run 'quorate-agent stop' on it."
        },
        footer = "  clusterctl stop")
public final class StopCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public StopCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> status = FormatWait.await(invocation, client, FormatWait.PAUSE_FORMAT);
            if (mustAsk || steps.isDryRun()) {
                status = status.then(before -> client.stop(Requester.name(), true, invocation.atLeast(REQUEST_TIMEOUT))
                        .map(possible -> before));
            }
            return invocation
                    .report(status, before -> stop(client, before, mustAsk))
                    .number();
        }
    }

    private ExitCode stop(ClusterClient client, ClusterStatus before, boolean mustAsk) {
        if (steps.isDryRun()) {
            return print(before.getPause().getStopped(), "stop is possible (dry run, nothing was changed)");
        }
        String question = "Shut down PostgreSQL on all nodes of cluster " + before.getCluster()
                + "? Clients cannot connect until you run 'clusterctl start'.";
        if (mustAsk && !before.getPause().getStopped() && !Confirmation.isGiven(invocation, question)) {
            return ExitCode.REFUSED;
        }
        Outcome<ClusterStatus> end = PauseCommand.whenPossible(
                        invocation, timeout -> client.stop(Requester.name(), false, timeout))
                .then(recorded -> awaitShutdown(client));
        return invocation.report(end, after -> {
            StopProgress.warnings(after).forEach(warning -> invocation.progress("warning: " + warning));
            return print(true, "stopped: PostgreSQL stays down until 'clusterctl start'");
        });
    }

    private Outcome<ClusterStatus> awaitShutdown(ClusterClient client) {
        invocation.progress("clusterctl: the stop is recorded, and continues if this command is interrupted");
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        return wait.untilStatus(
                        client,
                        status -> status.getPause().getStopped()
                                ? ProgressWait.anyOf(StopProgress.remaining(status))
                                : Optional.empty(),
                        wait.counting(obstacle -> invocation.progress("clusterctl: waiting, because " + obstacle)))
                .then(StopProgress::result);
    }

    private ExitCode print(boolean isStopped, String line) {
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> {
                    fields.field("stopped", isStopped);
                    fields.field("dry_run", steps.isDryRun());
                })),
                () -> line + "\n");
        return ExitCode.OK;
    }
}
