package io.quorate.client.retained;

import io.quorate.client.Outcome;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ParentCommand;
import io.quorate.client.model.DataNodes;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Groups the subcommands for retained data. It does nothing by itself. */
@Command(
        name = "retained",
        sortOptions = false,
        description = {
            "List and delete old data directories and saved WAL.",
            "Clones, rewinds, restores and major upgrades retain the data that they replace."
        },
        synopsisSubcommandLabel = "COMMAND",
        footer = {"  clusterctl retained list", "  clusterctl retained delete n3 data.moved-20261121T181502.000Z"})
public final class RetainedCommand extends ParentCommand {
    static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    /** How long an agent may work without progress. It reads the metadata of every retained file first. */
    static final Duration STALL = Duration.ofMinutes(5);

    @Override
    public List<Callable<Integer>> subcommands(Invocation invocation) {
        return List.of(new RetainedListCommand(invocation), new RetainedDeleteCommand(invocation));
    }

    static Outcome<ClusterStatus> withDataNode(ClusterStatus status, String node) {
        List<String> all = DataNodes.names(status);
        return all.contains(node)
                ? new Outcome.Done<>(status)
                : new Outcome.Invalid<>("invalid value \"" + node + "\" for NODE: expected one of the data nodes "
                        + String.join(", ", all));
    }
}
