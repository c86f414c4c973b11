package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Shows the timing calculation that makes the lease safe. */
@Command(
        name = "lease",
        sortOptions = false,
        description = "Show the lease timing calculation with its inputs for each node, and whether the lease is safe.",
        footer = "  clusterctl lease")
public final class LeaseCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    public LeaseCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.timeout(TIMEOUT)), this::printResult)
                    .number();
        }
    }

    private ExitCode printResult(ClusterStatus status) {
        invocation.result(() -> LeaseText.json(status), () -> LeaseText.table(status, invocation.style()));
        if (status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            invocation.progress(
                    "clusterctl: this result was not confirmed by a majority: another node may hold the lease by now");
            return ExitCode.NO_QUORUM;
        }
        boolean isSafe = status.getMembersList().stream()
                .flatMap(member -> LeaseText.figures(member).stream())
                .allMatch(figures -> figures.getNotElectable().isEmpty());
        return isSafe ? ExitCode.OK : ExitCode.DEGRADED;
    }
}
