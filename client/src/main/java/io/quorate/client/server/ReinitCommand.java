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
import io.quorate.client.server.ReinitProgress.Stage;
import io.quorate.common.CloneOptions;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ReinitServerReply;
import io.quorate.proto.v1.ReinitServerRequest;
import java.time.Duration;
import java.util.Collections;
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
            "  clusterctl reinit n3 --delta"
        })
public final class ReinitCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

    /** The least wait for the agent's checks. Listing a slow backup repository can take longer. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration TIMEOUT = Duration.ofDays(1);
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Standby to rebuild.")
    private String node = "";

    @Option(
            names = {"--few-standbys", "--last-copy"},
            description = "Proceed even if the primary holds the only copy until the clone finishes.")
    private boolean mayBeLastCopy;

    @Mixin
    private final SourceOptions source = new SourceOptions();

    @Option(
            names = {"--delta", "--in-place"},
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
        var _ = source.read(isInPlace, discardsOldData);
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
                    invocation.continuesIfInterrupted("reinit", "clusterctl operations cancel reinit@" + node);
                    Duration checks = Collections.max(List.of(COMMAND_TIMEOUT, invocation.timeout(TIMEOUT)));
                    Outcome<ReinitServerReply> begun = client.reinit(status, node, request(false), checks);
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
        ProgressWait wait = invocation.fixedWait(waiting.left());
        Watch watch = new Watch(oldIncarnation, waiting);
        Watch last = wait.until(
                () -> watch.poll(client, wait),
                Watch::obstacle,
                obstacle ->
                        invocation.progress(ProgressLine.of(waiting.elapsed().toMillis(), "reinit", obstacle)));
        Optional<String> missing = last.missing;
        boolean hasFailed = missing.isPresent() && last.obstacle().isEmpty();
        long elapsedMs = waiting.elapsed().toMillis();
        invocation.result(() -> ReinitText.json(node, false, missing, elapsedMs), () -> {
            if (!hasFailed) {
                return ReinitText.result(node, missing, elapsedMs);
            }
            return last.stage == Stage.ABANDONED
                    ? ReinitText.givenUp(node, missing.orElseThrow(), elapsedMs)
                    : ReinitText.failed(node, missing.orElseThrow(), elapsedMs);
        });
        return missing.isEmpty() ? ExitCode.OK : hasFailed ? ExitCode.REFUSED : ExitCode.OUTCOME_UNKNOWN;
    }

    /** Tracks the stage of the rebuild, and since when it has lasted. */
    private final class Watch {
        private final String oldIncarnation;
        private final Timeouts waiting;
        private Optional<String> missing = Optional.empty();
        private Stage stage = Stage.RUNNING;
        private Duration since = Duration.ZERO;

        Watch(String oldIncarnation, Timeouts waiting) {
            this.oldIncarnation = oldIncarnation;
            this.waiting = waiting;
        }

        Watch poll(ClusterClient client, ProgressWait wait) {
            Stage now = Stage.RUNNING;
            Outcome<ClusterStatus> status = wait.status(client, QUERY_TIMEOUT);
            missing = status.obstacle();
            if (status instanceof Outcome.Done<ClusterStatus> done) {
                wait.observe(done.value(), node);
                missing = ReinitProgress.missing(done.value(), node, oldIncarnation);
                now = ReinitProgress.stage(done.value(), node, oldIncarnation);
            }
            since = now == stage ? since : waiting.elapsed();
            stage = now;
            return this;
        }

        Optional<String> obstacle() {
            return stage.isFinalAfter(waiting.elapsed().minus(since))
                    ? Optional.empty()
                    : Optional.of(missing.orElse(node + " is streaming"));
        }
    }
}
