package io.quorate.client.operations;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.output.JsonText;
import io.quorate.common.RunningOperation;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Waits for the end of an operation. */
@Command(
        name = "wait",
        sortOptions = false,
        description = {
            "Wait until an operation has ended, and print its progress meanwhile.",
            "The exit code does not say whether the operation succeeded; 'clusterctl events' shows its result."
        },
        footer = "  clusterctl operations wait restore@n1")
final class OperationsWaitCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofDays(4);

    private final Invocation invocation;

    @Parameters(
            paramLabel = "ID",
            description = "The ID that 'clusterctl operations' shows, or only its part before the @.")
    private String id = "";

    OperationsWaitCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        Predicate<RunningOperation> condition = OperationsCommand.matching(id);
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> outcome = OperationsCommand.status(invocation, client)
                    .then(first -> OperationsCommand.awaitEnd(invocation, client, condition, TIMEOUT)
                            .then(last -> requireKnown(first, last, condition)));
            return invocation
                    .report(outcome, status -> {
                        invocation.result(
                                () -> JsonText.of(json -> json.object(fields -> {
                                    fields.field("id", id);
                                    fields.field("outcome", "ended");
                                })),
                                () -> id + " is no longer in progress: see 'clusterctl events' for its result\n");
                        return ExitCode.OK;
                    })
                    .number();
        }
    }

    /** Fails if the operation has left the list only because its node no longer reports. */
    private Outcome<ClusterStatus> requireKnown(
            ClusterStatus first, ClusterStatus last, Predicate<RunningOperation> condition) {
        return OperationsCommand.unknownNodes(last).stream()
                .filter(node -> id.endsWith("@" + node)
                        || !OperationsCommand.find(
                                        first, condition.and(each -> each.node().equals(node)))
                                .isEmpty())
                .findFirst()
                .<Outcome<ClusterStatus>>map(
                        node -> new Outcome.Unknown<>("the agent of " + node + " does not report its operations"))
                .orElse(new Outcome.Done<>(last));
    }
}
