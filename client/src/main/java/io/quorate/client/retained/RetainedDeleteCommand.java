package io.quorate.client.retained;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.Patience;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DeleteRetainedRequest;
import io.quorate.proto.v1.RetainedItems;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Deletes retained data on one node. */
@Command(
        name = "delete",
        sortOptions = false,
        description = {
            "Delete retained data permanently, with its tablespace and WAL directories.",
            "Files that other data uses are kept. Repeat the command to finish an interrupted deletion."
        },
        footer = "  clusterctl retained delete n3 data.moved-20261121T181502.000Z")
final class RetainedDeleteCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            index = "0",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Node that has the data.")
    private String node = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "NAME",
            description = "A name that 'clusterctl retained list' shows.")
    private List<String> names = new ArrayList<>();

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    RetainedDeleteCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> status = client.status(
                            invocation.atLeast(RetainedCommand.STATUS_TIMEOUT), invocation.atLeast(Patience.STANDARD))
                    .then(found -> RetainedCommand.withDataNode(found, node));
            return invocation
                    .report(status, found -> mustAsk ? confirm(client, found) : delete(client, found))
                    .number();
        }
    }

    private ExitCode confirm(ClusterClient client, ClusterStatus status) {
        return invocation.report(
                send(client, status, true),
                items -> Confirmation.isGiven(invocation, text().question(status.getCluster(), node, items))
                        ? delete(client, status)
                        : ExitCode.REFUSED);
    }

    private ExitCode delete(ClusterClient client, ClusterStatus status) {
        return invocation.report(send(client, status, steps.isDryRun()), items -> {
            invocation.result(
                    () -> text().deletedJson(node, items, steps.isDryRun()),
                    () -> text().deleted(node, items, steps.isDryRun()));
            return ExitCode.OK;
        });
    }

    private Outcome<RetainedItems> send(ClusterClient client, ClusterStatus status, boolean isDryRun) {
        DeleteRetainedRequest request = DeleteRetainedRequest.newBuilder()
                .addAllNames(names)
                .setDryRun(isDryRun)
                .setRequestedBy(Requester.name())
                .build();
        return invocation
                .progressWait(RetainedCommand.STALL)
                .call(client, node, timeout -> client.retained().delete(status, node, request, timeout));
    }

    private RetainedItemText text() {
        return new RetainedItemText(TimeOfDay.clock(invocation.isMachineReadable()));
    }
}
