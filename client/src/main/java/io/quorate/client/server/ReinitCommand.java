package io.quorate.client.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.SourceOptions;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.DataNodes;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.CloneOptions;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ReinitServerReply;
import io.quorate.proto.v1.ReinitServerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Rebuilds a standby from a backup or from another node. */
@Command(
        name = "reinit",
        sortOptions = false,
        description = {
            "Rebuild a standby from a backup or from another node.",
            "By default, the old data directory is retained until you run 'clusterctl retained delete'."
        },
        footer = {
            "  clusterctl reinit n3",
            "  clusterctl reinit n3 --from n2 --max-rate 100MB",
            "  clusterctl reinit n3 --in-place"
        })
public final class ReinitCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

    /** Includes the time that the agent may take to list the backup repository and to measure the source. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    /**
     * How long the new standby must stream. The WAL receiver of a restored backup also streams for a moment before it
     * reaches the end of a timeline, or before the primary reports that the WAL has been removed.
     */
    private static final Duration STABLE = Duration.ofSeconds(2);

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofDays(1);
    /**
     * How long the status must show the rebuild as abandoned before that is reported. A status can be older than the
     * request.
     */
    private static final Duration ABANDONED_AFTER = Duration.ofSeconds(5);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Standby to rebuild.")
    private String node = "";

    @Option(
            names = "--last-copy",
            description = "Proceed even if the primary holds the only copy until the clone finishes.")
    private boolean mayBeLastCopy;

    @Mixin
    private final SourceOptions source = new SourceOptions();

    @Option(
            names = "--in-place",
            description =
                    "Overwrite the data with a delta restore of a backup, which copies only the files that differ. The old data is not retained.")
    private boolean isInPlace;

    @Option(
            names = "--discard-old-data",
            description = "Delete the old data before the copy, for a volume that has no space for two copies.")
    private boolean discardsOldData;

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public ReinitCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        CloneOptions unused = source.read(isInPlace, discardsOldData);
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            client.status(invocation.atLeast(QUERY_TIMEOUT)).then(this::checked),
                            status -> reinit(client, status, mustAsk))
                    .number();
        }
    }

    private Outcome<ClusterStatus> checked(ClusterStatus status) {
        List<String> all = DataNodes.names(status);
        return all.contains(node)
                ? new Outcome.Done<>(status)
                : new Outcome.Invalid<>("invalid value \"" + node + "\" for NODE: expected one of the data nodes "
                        + String.join(", ", all));
    }

    private ExitCode reinit(ClusterClient client, ClusterStatus status, boolean mustAsk) {
        source.check(status, node, false);
        return invocation.report(
                client.reinit(status, node, request(true), invocation.atLeast(QUERY_TIMEOUT)), possible -> {
                    if (steps.isDryRun()) {
                        invocation.result(
                                () -> ReinitText.json(node, true, Optional.empty(), 0),
                                () -> ReinitText.possible(node));
                        return ExitCode.OK;
                    }
                    String question =
                            ReinitText.question(status.getCluster(), node, source.read(isInPlace, discardsOldData));
                    if (mustAsk && !Confirmation.isGiven(invocation, question)) {
                        return ExitCode.REFUSED;
                    }
                    Timeouts waiting = Timeouts.of(invocation.timeout(TIMEOUT));
                    Outcome<ReinitServerReply> begun =
                            client.reinit(status, node, request(false), invocation.atLeast(COMMAND_TIMEOUT));
                    return invocation.report(begun, reply -> await(client, reply.getIncarnation(), waiting));
                });
    }

    private ReinitServerRequest request(boolean isDryRun) {
        CloneOptions options = source.read(isInPlace, discardsOldData);
        return ReinitServerRequest.newBuilder()
                .setSource(options.from())
                .setMaxRate(options.maxRate())
                .setInPlace(isInPlace)
                .setDiscardOldData(discardsOldData)
                .setDryRun(isDryRun)
                .setLastCopy(mayBeLastCopy)
                .setRequestedBy(Requester.name())
                .build();
    }

    /**
     * Waits until the standby has been rebuilt, and prints the result.
     *
     * @param oldIncarnation the incarnation of the data directory that is being replaced
     */
    private ExitCode await(ClusterClient client, String oldIncarnation, Timeouts waiting) {
        Optional<String> printed = Optional.empty();
        Optional<String> missing;
        Duration cloning = Duration.ZERO;
        Duration nextProgress = Duration.ZERO;
        Duration notStreaming = waiting.elapsed();
        do {
            Optional<ClusterStatus> now =
                    client.status(waiting.requestTimeout(QUERY_TIMEOUT)) instanceof Outcome.Done<ClusterStatus> done
                            ? Optional.of(done.value())
                            : Optional.empty();
            missing = now.isPresent()
                    ? ReinitProgress.missing(now.get(), node, oldIncarnation)
                    : Optional.of("no agent is responding");
            if (now.filter(status -> ReinitProgress.isAbandoned(status, node, oldIncarnation))
                    .isEmpty()) {
                cloning = waiting.elapsed();
            } else if (waiting.elapsed().minus(cloning).compareTo(ABANDONED_AFTER) > 0) {
                return printAbandoned(missing, waiting.elapsed().toMillis());
            }
            if (missing.isPresent() && !missing.equals(printed)) {
                printed = missing;
                invocation.progress(ProgressLine.of(waiting.elapsed().toMillis(), "reinit", missing.get()));
            }
            Optional<String> progress = now.flatMap(status -> ProgressWait.noteOf(status, node));
            if (progress.isPresent() && waiting.elapsed().compareTo(nextProgress) >= 0) {
                nextProgress = waiting.elapsed().plus(PROGRESS_INTERVAL);
                invocation.progress(ProgressLine.of(waiting.elapsed().toMillis(), "reinit", progress.get()));
            }
            notStreaming = missing.isPresent() ? waiting.elapsed() : notStreaming;
        } while ((missing.isPresent() || waiting.elapsed().minus(notStreaming).compareTo(STABLE) < 0)
                && waiting.pauseBeforeRetry());
        return printResult(missing, waiting.elapsed().toMillis());
    }

    private ExitCode printAbandoned(Optional<String> state, long elapsedMs) {
        invocation.result(
                () -> ReinitText.json(node, false, state, elapsedMs),
                () -> ReinitText.givenUp(node, state.orElse(""), elapsedMs));
        return ExitCode.REFUSED;
    }

    private ExitCode printResult(Optional<String> missing, long elapsedMs) {
        invocation.result(
                () -> ReinitText.json(node, false, missing, elapsedMs),
                () -> ReinitText.result(node, missing, elapsedMs));
        return missing.isEmpty() ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }
}
