package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.DurationConverter;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.model.ClusterHealth;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the cluster status, once or repeatedly until interrupted. */
@Command(
        name = "status",
        sortOptions = false,
        description = "Show the primary, the members, their lag, the lease, and any problems with hints.",
        footer = {"  clusterctl status", "  clusterctl status --watch", "  clusterctl status --output json"})
public final class StatusCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final String HOME_AND_CLEAR = "\u001b[H\u001b[2J";

    private final Invocation invocation;
    private Optional<ClusterHistory> history = Optional.empty();

    @Option(
            names = "--watch",
            arity = "0..1",
            paramLabel = "SECONDS",
            fallbackValue = "2",
            converter = DurationConverter.class,
            description = "Refresh the status at this interval until interrupted. Default: 2s.")
    private @Nullable Duration interval;

    public StatusCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return (interval == null ? show(client, this::once) : watch(client, interval)).number();
        }
    }

    /** Shows the status repeatedly, until the thread is interrupted or stdout is closed. */
    private ExitCode watch(ClusterClient client, Duration pause) {
        boolean isScreen = invocation.shell().terminal().stdout();
        ExitCode last = show(client, status -> (isScreen ? HOME_AND_CLEAR : "") + watched(client, status));
        try {
            while (!invocation.shell().out().checkError()) {
                TimeUnit.MILLISECONDS.sleep(pause.toMillis());
                invocation.restartClock();
                last = show(client, status -> (isScreen ? HOME_AND_CLEAR : "\n") + watched(client, status));
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return last;
    }

    private String once(ClusterStatus status) {
        return new StatusTable(invocation.style(), invocation.width()).render(status);
    }

    /**
     * Renders the status for {@code --watch}. The promotion history is fetched again only while it lacks the current
     * epoch.
     */
    private String watched(ClusterClient client, ClusterStatus status) {
        boolean isKnown = history.stream()
                .flatMap(known -> known.getPromotionsList().stream())
                .anyMatch(promotion -> promotion.getEpoch() == status.getEpoch());
        if (!isKnown) {
            history = client.history(invocation.timeoutOfEach(TIMEOUT)) instanceof Outcome.Done<ClusterHistory> done
                    ? Optional.of(done.value())
                    : Optional.empty();
        }
        return new StatusTable(invocation.style(), invocation.width()).watched(status, history);
    }

    /**
     * Fetches and prints the status once.
     *
     * @param text renders the table format; JSON and YAML output is the same with and without {@code --watch}
     */
    private ExitCode show(ClusterClient client, Function<ClusterStatus, String> text) {
        return invocation.report(client.status(invocation.timeoutOfEach(TIMEOUT)), status -> {
            invocation.result(() -> StatusJson.render(status), () -> text.apply(status));
            return codeOf(status);
        });
    }

    private static ExitCode codeOf(ClusterStatus status) {
        return switch (ClusterHealth.of(status)) {
            case HEALTHY -> ExitCode.OK;
            case DEGRADED -> ExitCode.DEGRADED;
            case PARTIAL -> ExitCode.NO_QUORUM;
        };
    }
}
