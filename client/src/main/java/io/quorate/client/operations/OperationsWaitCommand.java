package io.quorate.client.operations;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.invocation.UsageException;
import io.quorate.client.output.JsonText;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Waits for the end of an operation. */
@Command(
        name = "wait",
        sortOptions = false,
        description = {
            "Wait until an operation has ended, and print its progress meanwhile.",
            "It waits for up to four days by default. Without --exit-status, the exit code is 0 even if the operation failed."
        },
        footer = "  clusterctl operations wait restore@n1 --exit-status")
final class OperationsWaitCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofDays(4);

    private final Invocation invocation;

    @Parameters(
            paramLabel = "ID",
            description = "The ID that 'clusterctl operations' shows, or only its part before the @.")
    private String id = "";

    @Option(
            names = "--exit-status",
            description =
                    "Exit with 1 if the last operation with this ID failed or was cancelled, and with 4 if its result is unknown. Requires an ID with an @.")
    private boolean reportsResult;

    OperationsWaitCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        Predicate<RunningOperation> condition = OperationsCommand.matching(id);
        if (reportsResult && !id.contains("@")) {
            throw new UsageException(
                    "--exit-status requires the ID of a node's operation or of a scheduled one, such as backup@n1 or scheduled@3; for the state of the cluster, use 'clusterctl wait'");
        }
        try (ClusterClient client = invocation.connect()) {
            Outcome<Optional<String>> failure = OperationsCommand.status(invocation, client)
                    .then(first -> OperationsCommand.awaitEnd(invocation, client, condition, TIMEOUT)
                            .then(last -> requireKnown(first, last, condition))
                            .then(last -> reportsResult
                                    ? failure(client, OperationsCommand.find(first, condition), last)
                                    : new Outcome.Done<>(Optional.empty())));
            return invocation.report(failure, this::print).number();
        }
    }

    private ExitCode print(Optional<String> failure) {
        String text = reportsResult
                ? failure.map(reason -> "failed: " + reason).orElse("succeeded")
                : "is no longer in progress: see 'clusterctl events' for its result";
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> {
                    fields.field("id", id);
                    fields.field("outcome", "ended");
                    if (reportsResult) {
                        fields.field("succeeded", failure.isEmpty());
                        fields.text("reason", failure);
                    }
                })),
                () -> id + " " + text + "\n");
        return failure.isPresent() ? ExitCode.REFUSED : ExitCode.OK;
    }

    /**
     * Returns why the operation failed, or empty if it succeeded.
     *
     * @param awaited the operations that were in progress when the wait began
     */
    private Outcome<Optional<String>> failure(
            ClusterClient client, List<RunningOperation> awaited, ClusterStatus status) {
        String subject = id.substring(id.indexOf('@') + 1);
        Outcome<Optional<String>> unknown =
                new Outcome.Unknown<>("no result of " + id + " is available (see 'clusterctl events')");
        if (id.equals(OperationKind.SCHEDULED.on(subject))) {
            return status.getScheduleList().stream()
                    .filter(entry -> subject.equals(String.valueOf(entry.getId())))
                    .findFirst()
                    .<Outcome<Optional<String>>>map(entry -> new Outcome.Done<>(
                            entry.getState().equals("succeeded")
                                    ? Optional.empty()
                                    : Optional.of(entry.getDetail().isEmpty() ? entry.getState() : entry.getDetail())))
                    .orElse(unknown);
        }
        Outcome<CheckNodeReply> reply = client.check(status, subject, OperationsCommand.QUERY_TIMEOUT);
        if (reply instanceof Outcome.Unreached || reply instanceof Outcome.Refused) {
            return new Outcome.Unknown<>(reply.obstacle().orElseThrow());
        }
        // The result of another run with this ID, earlier or later, says nothing about the awaited one.
        return reply.then(node -> node.getOperationResultsList().stream()
                .filter(result -> result.getId().equals(id))
                .filter(result -> awaited.stream().allMatch(each -> each.startedAtMs() == result.getStartedAtMs()))
                .findFirst()
                .<Outcome<Optional<String>>>map(result -> {
                    if (awaited.isEmpty()) {
                        invocation.progress(
                                "clusterctl: " + id + " is not in progress; reporting the run that started at "
                                        + TimeOfDay.clock(true).apply(result.getStartedAtMs()));
                    }
                    return new Outcome.Done<>(
                            result.hasFailure() ? Optional.of(result.getFailure()) : Optional.empty());
                })
                .orElse(unknown));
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
