package io.quorate.client.operations;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.UsageException;
import io.quorate.client.output.JsonText;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.proto.v1.CancelScheduledRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ReleaseRequest;
import io.quorate.proto.v1.RotateAuthorityRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/** Cancels one operation, and waits until it has ended. */
@Command(
        name = "cancel",
        sortOptions = false,
        description = {
            "Cancel an operation, if that is still safe.",
            "A restore or an upgrade can be cancelled until it stops PostgreSQL, and a reinit until it changes the data."
        },
        footer = {"  clusterctl operations cancel restore@n1", "  clusterctl operations cancel backup"})
public final class OperationsCancelCommand implements Callable<Integer> {
    private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(10);

    private final Invocation invocation;

    @Parameters(
            paramLabel = "ID",
            description = "The ID that 'clusterctl operations' shows, or only its part before the @.")
    private String id = "";

    OperationsCancelCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        return run(invocation, "operation " + id, OperationsCommand.matching(id));
    }

    /** Implements the option {@code --cancel} of another command, which cancels an operation of the given kinds. */
    public static int forOption(Invocation invocation, CommandSpec spec, OperationKind... kinds) {
        for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
            if (!option.inherited() && !List.of("--cancel", "--yes").contains(option.longestName())) {
                throw new UsageException("--cancel cannot be combined with " + option.longestName());
            }
        }
        return run(
                invocation,
                kinds[0].id(),
                each -> each.kind().filter(List.of(kinds)::contains).isPresent());
    }

    private static int run(Invocation invocation, String name, Predicate<RunningOperation> condition) {
        try (ClusterClient client = invocation.connect()) {
            Outcome<RunningOperation> outcome = OperationsCommand.status(invocation, client)
                    .then(status -> choose(status, name, condition)
                            .then(chosen -> request(client, status, chosen)
                                    .then(accepted -> OperationsCommand.awaitEnd(
                                            invocation, client, each -> isSame(each, chosen), CLEANUP_TIMEOUT))
                                    .map(ended -> chosen)));
            return invocation
                    .report(outcome, cancelled -> {
                        invocation.result(
                                () -> JsonText.of(json -> json.object(fields -> {
                                    fields.field("id", cancelled.id());
                                    fields.field("outcome", "cancelled");
                                })),
                                () -> cancelled.summary() + " was cancelled\n");
                        return ExitCode.OK;
                    })
                    .number();
        }
    }

    private static boolean isSame(RunningOperation one, RunningOperation other) {
        return one.id().equals(other.id()) && one.startedAtMs() == other.startedAtMs();
    }

    private static Outcome<RunningOperation> choose(
            ClusterStatus status, String name, Predicate<RunningOperation> condition) {
        List<RunningOperation> found = OperationsCommand.find(status, condition);
        List<String> ids = found.stream().map(RunningOperation::id).distinct().toList();
        if (ids.isEmpty()) {
            List<String> unknown = OperationsCommand.unknownNodes(status);
            return new Outcome.Refused<>("no " + name + " is in progress"
                    + (unknown.isEmpty()
                            ? ""
                            : ", unless on " + String.join(", ", unknown) + ", whose operations are unknown")
                    + ": see 'clusterctl operations' and 'clusterctl events'");
        }
        return ids.size() == 1
                ? new Outcome.Done<>(found.get(0))
                : new Outcome.Invalid<>(name + " is ambiguous: expected one of " + String.join(", ", ids));
    }

    /** Sends the request to the node that runs the operation, or to the coordinator if the Raft log records it. */
    private static Outcome<?> request(ClusterClient client, ClusterStatus status, RunningOperation operation) {
        Duration timeout = OperationsCommand.QUERY_TIMEOUT;
        String requester = Requester.name();
        if (!operation.node().isEmpty()) {
            return client.cancelOperation(status, operation.node(), operation.kindId(), requester, timeout);
        }
        OperationKind kind =
                operation.kind().filter(known -> operation.isCancellable()).orElse(null);
        if (kind == OperationKind.DETACH) {
            return client.release(
                    ReleaseRequest.newBuilder()
                            .setCancel(true)
                            .setRequestedBy(requester)
                            .build(),
                    timeout);
        }
        if (kind == OperationKind.CA_ROTATION) {
            return client.rotateAuthority(
                    RotateAuthorityRequest.newBuilder()
                            .setGoal(RotateAuthorityRequest.Goal.GOAL_CANCEL)
                            .setRequestedBy(requester)
                            .build(),
                    timeout);
        }
        if (kind == OperationKind.SCHEDULED) {
            return client.cancelScheduled(
                    CancelScheduledRequest.newBuilder()
                            .setId(Long.parseLong(operation.id().replaceFirst(".*@", "")))
                            .setRequestedBy(requester)
                            .build(),
                    timeout);
        }
        return kind == OperationKind.PAUSE
                ? client.resume(requester, timeout)
                : new Outcome.Refused<>(operation.tooLate());
    }
}
