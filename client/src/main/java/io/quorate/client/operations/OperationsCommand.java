package io.quorate.client.operations;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ParentCommand;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.UsageException;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.OperationsText;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.common.status.OperationMessages;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;

/** Lists the operations in progress, and groups the subcommands that act on them. */
@Command(
        name = "operations",
        sortOptions = false,
        description = {
            "List the operations in progress, such as a restore or a backup, or cancel one.",
            "Without a command, list each operation with its requester and its progress."
        },
        synopsisSubcommandLabel = "[COMMAND]",
        footer = {"  clusterctl operations", "  clusterctl operations cancel restore@n1"})
public final class OperationsCommand extends ParentCommand {
    static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    public OperationsCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public List<Callable<Integer>> subcommands(Invocation invocation) {
        return List.of(new OperationsCancelCommand(invocation), new OperationsWaitCommand(invocation));
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation.report(status(invocation, client), this::print).number();
        }
    }

    private ExitCode print(ClusterStatus status) {
        List<RunningOperation> all = OperationMessages.fromProto(status.getOperations());
        List<String> unknown = unknownNodes(status);
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> {
                    OperationsText.write(fields, status);
                    fields.texts("unknown_nodes", unknown);
                })),
                () -> all.isEmpty() ? "no operation is in progress\n" : OperationsText.table(all));
        if (!unknown.isEmpty()) {
            invocation.progress("clusterctl: the operations on " + String.join(", ", unknown)
                    + " are unknown: the agent does not respond, or runs an earlier version");
        }
        return invocation.confirmed(status.getSource(), "the list may be incomplete");
    }

    /** Returns the status, provided that the responding agent lists operations. */
    static Outcome<ClusterStatus> status(Invocation invocation, ClusterClient client) {
        return invocation
                .statusFirst(client, QUERY_TIMEOUT)
                .then(status -> status.hasOperations()
                        ? new Outcome.Done<>(status)
                        : new Outcome.Refused<>("the agent of " + status.getAnsweredBy()
                                + " does not list operations: install the current version of Quorate on that node"));
    }

    static List<String> unknownNodes(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> !member.getReachable() || !member.getStatus().hasOperations())
                .map(member -> member.getMember().getName())
                .toList();
    }

    /**
     * Returns the condition for an argument, which is an ID or only a kind.
     *
     * @throws UsageException if it names no kind
     */
    static Predicate<RunningOperation> matching(String id) {
        if (OperationKind.of(id.replaceFirst("@.+", "")).isEmpty()) {
            throw new UsageException(
                    "invalid value \"" + id
                            + "\" for ID: expected an ID that 'clusterctl operations' lists, such as restore@n1, or its part before the @");
        }
        return operation -> operation.id().equals(id) || operation.kindId().equals(id);
    }

    static List<RunningOperation> find(ClusterStatus status, Predicate<RunningOperation> condition) {
        return OperationMessages.fromProto(status.getOperations()).stream()
                .filter(condition)
                .toList();
    }

    /** Waits until no operation that meets the condition is listed, and prints the progress of those that are. */
    static Outcome<ClusterStatus> awaitEnd(
            Invocation invocation, ClusterClient client, Predicate<RunningOperation> condition, Duration limit) {
        return invocation
                .progressWait(limit)
                .untilStatus(
                        client,
                        status -> !status.hasOperations()
                                ? Optional.of("the agent of " + status.getAnsweredBy() + " does not list operations")
                                : ProgressWait.anyOf(find(status, condition).stream()
                                        .map(each -> each.summary() + ": " + each.progress())
                                        .toList()),
                        progress -> invocation.progress("waiting for " + progress));
    }
}
