package io.quorate.client.backup;

import io.quorate.client.invocation.Invocation;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Backups: only the commands below it do anything. */
@Command(
        name = "backup",
        sortOptions = false,
        description = "Makes backups of the cluster with pgBackRest, lists and proves them.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {"  clusterctl backup setup --repository /mnt/backups", "  clusterctl backup list"})
public final class BackupCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    private BackupCommand() {}

    /** The last two are those that change the settings. */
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
                "no command given, expected one of "
                        + String.join(", ", spec.subcommands().keySet()));
    }
}
