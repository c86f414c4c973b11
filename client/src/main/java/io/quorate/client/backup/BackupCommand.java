package io.quorate.client.backup;

import io.quorate.client.invocation.Invocation;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Groups the backup subcommands. It does nothing by itself. */
@Command(
        name = "backup",
        sortOptions = false,
        description = "Create, list and verify pgBackRest backups of the cluster.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {"  clusterctl backup setup --repository /mnt/backups", "  clusterctl backup list"})
public final class BackupCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    private BackupCommand() {}

    /**
     * Assembles the backup command. The subcommands {@code setup} and {@code dumps} are passed in, because they change
     * the cluster-wide settings.
     */
    public static CommandLine of(Invocation invocation, Callable<Integer> setup, Callable<Integer> dumps) {
        return new CommandLine(new BackupCommand())
                .addSubcommand(setup)
                .addSubcommand(new BackupNowCommand(invocation))
                .addSubcommand(new BackupListCommand(invocation))
                .addSubcommand(new BackupVerifyCommand(invocation))
                .addSubcommand(dumps);
    }

    @Override
    public Integer call() {
        throw new ParameterException(
                spec.commandLine(),
                "command is missing: expected one of "
                        + String.join(", ", spec.subcommands().keySet()));
    }
}
