package io.quorate.client.pool;

import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ParentCommand;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Groups the subcommands for PgBouncer. It does nothing by itself. */
@Command(
        name = "pgbouncer",
        sortOptions = false,
        description = "Set up PgBouncer, the recommended route from an application to the primary.",
        synopsisSubcommandLabel = "COMMAND",
        footer = "  clusterctl --access pool1.pem pgbouncer setup --user app")
public final class PgBouncerCommand extends ParentCommand {
    @Override
    public List<Callable<Integer>> subcommands(Invocation invocation) {
        return List.of(
                new PgBouncerSetupCommand(invocation),
                new PgBouncerUseCommand(invocation),
                new AuthSqlCommand(invocation));
    }
}
