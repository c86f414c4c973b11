package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.common.status.PausedPrimary;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PauseState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/**
 * Enables automatic actions again, and waits until they are in effect, which requires a renewal by the lease holder.
 */
@Command(
        name = "resume",
        sortOptions = false,
        description = {
            "Enable automatic actions such as failover again.",
            "They take effect once the lease holder has renewed its lease. Until then, the cluster is 'resuming' (exit code 4)."
        },
        footer = "  clusterctl resume")
public final class ResumeCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    public ResumeCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        try (ClusterClient client = invocation.connect()) {
            ExitCode code = invocation.report(
                    client.resume(Requester.name(), invocation.timeout(TIMEOUT)),
                    pause -> printResult(settled(client, pause, wait)));
            if ((code == ExitCode.REFUSED || code == ExitCode.OUTCOME_UNKNOWN)
                    && client.status(STATUS_TIMEOUT) instanceof Outcome.Done<ClusterStatus> now) {
                PausedPrimary.wayOut(now.value()).ifPresent(hint -> invocation.progress("clusterctl: " + hint));
            }
            return code.number();
        }
    }

    private ExitCode printResult(PauseState pause) {
        invocation.result(() -> PauseText.json(pause), () -> PauseText.line(pause));
        return pause.getKind() == PauseState.Kind.KIND_RUNNING ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }

    /** Polls until the cluster is no longer resuming or the time is up, and returns the last pause state. */
    private static PauseState settled(ClusterClient client, PauseState recorded, ProgressWait wait) {
        if (recorded.getKind() != PauseState.Kind.KIND_RESUMING) {
            return recorded;
        }
        return wait.until(
                () -> client.status(wait.requestTimeout(TIMEOUT)) instanceof Outcome.Done<ClusterStatus> now
                        ? now.value().getPause()
                        : recorded,
                pause -> pause.getKind() == PauseState.Kind.KIND_RESUMING
                        ? Optional.of("the lease holder has not renewed its lease")
                        : Optional.empty());
    }
}
