package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.PauseState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;

/** Pauses the cluster, which disables automatic actions. */
@Command(
        name = "pause",
        sortOptions = false,
        description = {
            "Disable automatic actions such as failover, for maintenance of agents or hosts.",
            "While the cluster is paused, no node is promoted, even if the primary fails.",
            "The commands restart, reinit and switchover still work. A switchover in progress finishes first."
        },
        footer = "  clusterctl pause")
public final class PauseCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    public PauseCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            whenPossible(invocation, timeout -> client.pause(Requester.name(), timeout)),
                            this::printResult)
                    .number();
        }
    }

    /** Sends a request to pause or stop the cluster, and repeats it while an obstacle that ends by itself prevents it. */
    static Outcome<PauseState> whenPossible(Invocation invocation, Function<Duration, Outcome<PauseState>> request) {
        return invocation
                .progressWait(TIMEOUT)
                .until(
                        () -> request.apply(invocation.timeoutOfEach(REQUEST_TIMEOUT)),
                        outcome -> outcome instanceof Outcome.Refused<PauseState> refused
                                ? temporaryObstacle(refused)
                                : Optional.empty(),
                        obstacle -> invocation.progress("clusterctl: waiting, because " + obstacle));
    }

    private static Optional<String> temporaryObstacle(Outcome.Refused<PauseState> refused) {
        return switch (refused.code()) {
            case SWITCHOVER_PENDING, LEASE_DURATION_PENDING -> Optional.of(refused.reason());
            // The agent's message advises the user to try again, which this command does by itself.
            case PRIMARY_SUSPECTED -> Optional.of("the primary is suspected of having failed");
            default -> Optional.empty();
        };
    }

    private ExitCode printResult(PauseState pause) {
        invocation.result(() -> PauseText.json(pause), () -> PauseText.line(pause));
        return pause.getKind() == PauseState.Kind.KIND_PAUSED ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }
}
