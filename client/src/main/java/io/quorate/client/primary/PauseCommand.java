package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.PauseState;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Pauses the cluster, which disables automatic actions. */
@Command(
        name = "pause",
        sortOptions = false,
        description = {
            "Disable automatic actions such as failover, for maintenance of agents or hosts.",
            "While the cluster is paused, no node is promoted, even if the primary fails."
        },
        footer = "  clusterctl pause")
public final class PauseCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    public PauseCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.pause(Requester.name(), invocation.timeout(TIMEOUT)), this::printResult)
                    .number();
        }
    }

    private ExitCode printResult(PauseState pause) {
        invocation.result(() -> PauseText.json(pause), () -> PauseText.line(pause));
        return pause.getKind() == PauseState.Kind.KIND_PAUSED ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }
}
