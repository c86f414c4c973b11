package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Lists the logical and the permanent replication slots. */
@Command(
        name = "list",
        sortOptions = false,
        description =
                "List the logical and the permanent replication slots, and whether each would survive a failover.",
        footer = {"  clusterctl slot list", "  clusterctl slot list -o json"})
final class SlotListCommand implements Callable<Integer> {
    private final Invocation invocation;

    SlotListCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            client.status(invocation.atLeast(SlotCommand.STATUS_TIMEOUT))
                                    .then(SlotCommand::withSlots),
                            status -> {
                                invocation.result(
                                        () -> SlotText.json(status.getSlotsList()),
                                        () -> SlotText.table(status.getSlotsList()));
                                return ExitCode.OK;
                            })
                    .number();
        }
    }
}
