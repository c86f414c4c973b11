package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.OperationKind;
import io.quorate.common.status.BackupState;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.RunBackupRequest;
import io.quorate.proto.v1.UpgradeProgress;
import java.time.Duration;
import java.util.Optional;

/** Asks a node to create or verify a backup, and prints its progress. */
final class BackupRun {
    private static final Duration TIMEOUT = Duration.ofDays(2);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(3);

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
            awaitStatus(client, request);
            invocation.result(() -> BackupText.done(command, lastPhase, elapsed), () -> node + " " + lastPhase + "\n");
            return ExitCode.OK;
        });
    }

    /** Runs the request on the node as a preliminary step, without printing a result. */
    ExitCode runPreliminary(ClusterClient client, ClusterStatus status, String node, RunBackupRequest request) {
        return invocation.report(run(client, status, node, request), end -> ExitCode.OK);
    }

    /** Waits for the node's next report, so that a check that follows this command sees its result. */
    private void awaitStatus(ClusterClient client, RunBackupRequest request) {
        Outcome<ClusterStatus> _ = invocation
                .fixedWait(REPORT_TIMEOUT)
                .until(
                        () -> client.status(REPORT_TIMEOUT),
                        outcome -> outcome instanceof Outcome.Done<ClusterStatus> status
                                        && lacksResult(status.value(), request)
                                ? Optional.of("the status does not show the result yet")
                                : Optional.empty());
    }

    private boolean lacksResult(ClusterStatus status, RunBackupRequest request) {
        // The repository records whole seconds.
        long oldest = since.elapsed().plusSeconds(1).toMillis();
        return BackupState.of(status)
                .filter(state ->
                        age(state, request).filter(age -> age <= oldest).isEmpty())
                .isPresent();
    }

    private static Optional<Long> age(BackupState state, RunBackupRequest request) {
        if (request.getRepo() == 2) {
            return state.repo2().flatMap(second -> request.getProve() ? second.verificationAge() : second.backupAge());
        }
        return request.getProve() ? state.verificationAge() : state.backupAge();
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
