package io.quorate.client.recovery;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.Patience;
import io.quorate.client.RecoveryPlan;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Recovers the cluster after a majority of the voters is permanently lost. */
@Command(
        name = "recover-quorum",
        sortOptions = false,
        description = {
            "Recover the cluster after a majority of the voters is permanently lost.",
            "The agents of all surviving nodes must be running. Without --confirm, only show the plan.",
            "To change the addresses of all nodes at once, use 'quorate-agent recover-quorum --move'."
        },
        footer = {"  clusterctl recover-quorum --lost n2,n3", "  clusterctl recover-quorum --lost n2,n3 --confirm demo"
        })
public final class RecoverQuorumCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration ORDER_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--lost",
            split = ",",
            paramLabel = "NODE",
            required = true,
            converter = NodeNameConverter.class,
            description = "Comma-separated list of the lost nodes. All other nodes are survivors.")
    private SortedSet<String> lost = new TreeSet<>();

    @Option(
            names = "--confirm",
            paramLabel = "CLUSTER",
            description =
                    "Name of the cluster, to confirm that the lost nodes cannot accept writes and never will again.")
    private @Nullable String confirmed;

    public RecoverQuorumCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (confirmed == null && spec.commandLine().getParseResult().hasMatchedOption("--yes")) {
            // A script would mistake the exit code of the plan for a recovery.
            throw new ParameterException(
                    spec.commandLine(),
                    "--yes is not enough: add --confirm with the name of the cluster, or omit --yes to see the plan");
        }
        Duration timeout = invocation.timeout(Patience.STANDARD);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            // The lost nodes do not respond, and waiting for them would use up the whole timeout.
                            client.status(earlier(STATUS_TIMEOUT, timeout), timeout), status -> recover(client, status))
                    .number();
        }
    }

    private ExitCode recover(ClusterClient client, ClusterStatus status) {
        if (confirmed != null && !confirmed.equals(status.getCluster())) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + confirmed + "\" for --confirm: expected the name of the cluster, '"
                            + status.getCluster() + "'");
        }
        Outcome<RecoveryPlan> planned =
                client.planRecovery(status, lost, Requester.name(), invocation.timeout(ORDER_TIMEOUT));
        return invocation.report(planned, plan -> confirmed == null ? propose(plan) : carryOut(client, status, plan));
    }

    private ExitCode propose(RecoveryPlan plan) {
        RecoveryText text = new RecoveryText(plan);
        invocation.result(() -> text.json(false, Optional.empty(), Optional.empty()), () -> text.proposal());
        return ExitCode.OK;
    }

    private ExitCode carryOut(ClusterClient client, ClusterStatus status, RecoveryPlan plan) {
        plan.best().getPlanList().forEach(invocation::progress);
        RecoveryOrderResults results = new RecoveryOrderResults(
                client.takeRecoveryOrder(plan, Requester.name(), invocation.atLeast(ORDER_TIMEOUT)));
        results.messages().forEach(invocation::progress);
        if (!results.isComplete()) {
            if (!results.accepted().isEmpty()) {
                new RecoveryText(plan)
                        .incompleteInstructions(results.accepted(), results.others())
                        .forEach(invocation::progress);
            }
            return results.exitCode();
        }
        invocation.progress(SourceStatus.isFollowing(status) ? "waiting for a quorum" : "waiting for a primary");
        return await(client, plan, Timeouts.of(invocation.timeout(TIMEOUT)));
    }

    private ExitCode await(ClusterClient client, RecoveryPlan plan, Timeouts waiting) {

        Optional<ClusterStatus> recovered;
        try (ClusterClient survivors = client.ofSurvivors(plan)) {
            // Only the recovered Raft group can confirm a status, because the previous one has no majority.
            Outcome<ClusterStatus> last = invocation
                    .progressWait(TIMEOUT)
                    .untilStatus(
                            survivors,
                            status -> status.getPrimary().isEmpty() && !SourceStatus.isFollowing(status)
                                    ? Optional.of("there is no primary")
                                    : Optional.empty(),
                            reason -> {});
            recovered = last instanceof Outcome.Done<ClusterStatus> done ? Optional.of(done.value()) : Optional.empty();
        }
        return printResult(new RecoveryText(plan), recovered, waiting.elapsed().toMillis());
    }

    private ExitCode printResult(RecoveryText text, Optional<ClusterStatus> recovered, long elapsedMs) {
        invocation.result(
                () -> text.json(true, recovered, Optional.of(elapsedMs)), () -> text.result(recovered, elapsedMs));
        if (recovered.isPresent()) {
            return ExitCode.OK;
        }
        invocation.progress(
                "clusterctl: a primary can be elected only when every survivor with data is running: check 'clusterctl status'");
        return ExitCode.OUTCOME_UNKNOWN;
    }

    private static Duration earlier(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
