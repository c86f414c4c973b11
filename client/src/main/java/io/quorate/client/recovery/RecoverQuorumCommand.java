package io.quorate.client.recovery;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.RecoveryPlan;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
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

/** Goes on without a majority that is lost for good. */
@Command(
        name = "recover-quorum",
        sortOptions = false,
        description = {
            "Goes on without voters that are lost for good, when they are a majority.",
            "The agents of all others have to run. Without --confirm it only says what it would do."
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
            description = "The nodes that are lost, separated by commas; all others survive.")
    private SortedSet<String> lost = new TreeSet<>();

    @Option(
            names = "--confirm",
            paramLabel = "CLUSTER",
            description =
                    "The cluster's name: you know that the lost nodes cannot write any more, and never will again.")
    private @Nullable String confirmed;

    public RecoverQuorumCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        Duration timeout = invocation.timeout(STATUS_TIMEOUT);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            // The lost ones are silent, and may be for as long as anybody waits.
                            client.status(earlier(STATUS_TIMEOUT, timeout), timeout), status -> recover(client, status))
                    .number();
        }
    }

    private ExitCode recover(ClusterClient client, ClusterStatus status) {
        if (confirmed != null && !confirmed.equals(status.getCluster())) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--confirm: '" + confirmed + "' is not the name of the cluster, '" + status.getCluster() + "'");
        }
        Outcome<RecoveryPlan> planned =
                client.planRecovery(status, lost, Requester.name(), invocation.timeout(ORDER_TIMEOUT));
        return invocation.report(planned, plan -> confirmed == null ? propose(plan) : carryOut(client, plan));
    }

    private ExitCode propose(RecoveryPlan plan) {
        RecoveryText text = new RecoveryText(plan);
        invocation.result(() -> text.json(false, Optional.empty(), Optional.empty()), () -> text.proposal());
        return ExitCode.OK;
    }

    private ExitCode carryOut(ClusterClient client, RecoveryPlan plan) {
        plan.best().getPlanList().forEach(invocation::progress);
        OrderTally tally =
                new OrderTally(client.takeRecoveryOrder(plan, Requester.name(), invocation.atLeast(ORDER_TIMEOUT)));
        tally.sentences().forEach(invocation::progress);
        if (!tally.isWhole()) {
            if (!tally.taken().isEmpty()) {
                new RecoveryText(plan).halfDone(tally.taken(), tally.others()).forEach(invocation::progress);
            }
            return tally.exitCode();
        }
        return await(client, plan, Timeouts.of(invocation.timeout(TIMEOUT)));
    }

    private ExitCode await(ClusterClient client, RecoveryPlan plan, Timeouts patience) {
        invocation.progress("waiting for a primary");
        Optional<ClusterStatus> recovered = Optional.empty();
        try (ClusterClient survivors = client.ofSurvivors(plan)) {
            while (recovered.isEmpty() && patience.rest()) {
                recovered = recovered(survivors.status(patience.forOne(STATUS_TIMEOUT)));
            }
        }
        return tell(new RecoveryText(plan), recovered, patience.elapsed().toMillis());
    }

    private ExitCode tell(RecoveryText text, Optional<ClusterStatus> recovered, long elapsedMs) {
        invocation.result(
                () -> text.json(true, recovered, Optional.of(elapsedMs)), () -> text.result(recovered, elapsedMs));
        if (recovered.isPresent()) {
            return ExitCode.OK;
        }
        invocation.progress("clusterctl: look at 'clusterctl status': a primary needs every survivor with data");
        return ExitCode.OUTCOME_UNKNOWN;
    }

    /** Only the group of the recovery can confirm anything: the one before has no majority. */
    private static Optional<ClusterStatus> recovered(Outcome<ClusterStatus> outcome) {
        return outcome instanceof Outcome.Done<ClusterStatus> done
                ? Optional.of(done.value())
                        .filter(status -> status.getSource() == StatusSource.STATUS_SOURCE_QUORUM
                                && !status.getPrimary().isEmpty())
                : Optional.empty();
    }

    private static Duration earlier(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
