package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.OperationKind;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.RunBackupRequest;
import io.quorate.proto.v1.UpgradeProgress;
import java.time.Duration;

/** Asks a node to create or verify a backup, and prints its progress. */
final class BackupRun {
    private static final Duration TIMEOUT = Duration.ofDays(2);

    private final Invocation invocation;
    private final String command;
    private final Timeouts since = Timeouts.of(TIMEOUT);
    private String lastPhase = "done";

    /**
     * Creates a run for one command.
     *
     * @param command the name of the command, for the output
     */
    BackupRun(Invocation invocation, String command) {
        this.invocation = invocation;
        this.command = command;
    }

    /** Runs the request on the node, and prints its outcome as the result of the command. */
    ExitCode runAndReport(ClusterClient client, ClusterStatus status, String node, RunBackupRequest request) {
        return invocation.report(run(client, status, node, request), end -> {
            long elapsed = since.elapsed().toMillis();
            invocation.result(() -> BackupText.done(command, lastPhase, elapsed), () -> node + " " + lastPhase + "\n");
            return ExitCode.OK;
        });
    }

    /** Runs the request on the node as a preliminary step, without printing a result. */
    ExitCode runPreliminary(ClusterClient client, ClusterStatus status, String node, RunBackupRequest request) {
        return invocation.report(run(client, status, node, request), end -> ExitCode.OK);
    }

    private Outcome<UpgradeProgress> run(
            ClusterClient client, ClusterStatus status, String node, RunBackupRequest request) {
        OperationKind kind = request.getProve() ? OperationKind.VERIFICATION : OperationKind.BACKUP;
        invocation.continuesIfInterrupted(kind.id(), "clusterctl operations cancel " + kind.on(node));
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        return wait.call(
                timeout -> client.backups().run(status, node, request, wait.counting(this::printProgress), timeout));
    }

    private void printProgress(UpgradeProgress progress) {
        if (!progress.getFinished()) {
            lastPhase = progress.getPhase();
            invocation.progress(ProgressLine.of(since.elapsed().toMillis(), "backup", progress.getPhase()));
        }
    }
}
