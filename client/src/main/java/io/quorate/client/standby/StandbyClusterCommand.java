package io.quorate.client.standby;

import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ParentCommand;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Groups the subcommands for standby clusters. It does nothing by itself. */
@Command(
        name = "standby-cluster",
        sortOptions = false,
        description = {
            "Promote or demote the whole cluster.",
            "A standby cluster follows another primary, its source, and serves only reads. 'quorate-agent init --source' creates one."
        },
        synopsisSubcommandLabel = "COMMAND",
        footer = {"  clusterctl standby-cluster demote --source host=e1,e2,e3", "  clusterctl standby-cluster promote"})
public final class StandbyClusterCommand extends ParentCommand {
    @Override
    public List<Callable<Integer>> subcommands(Invocation invocation) {
        return List.of(new PromoteCommand(invocation), new DemoteCommand(invocation), new ForgetCommand(invocation));
    }
}
