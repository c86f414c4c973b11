package io.quorate.client.settings;

import io.quorate.client.invocation.Invocation;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Groups the subcommands for the cluster-wide settings. It does nothing by itself. */
@Command(
        name = "settings",
        sortOptions = false,
        description = "Show and change the cluster-wide PostgreSQL settings.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {"  clusterctl settings show", "  clusterctl settings set work_mem=16MB"})
public final class SettingsCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    private SettingsCommand() {}

    public static CommandLine of(Invocation invocation) {
        return new CommandLine(new SettingsCommand())
                .addSubcommand(new SettingsShowCommand(invocation))
                .addSubcommand(new SettingsSetCommand(invocation))
                .addSubcommand(new SettingsEditCommand(invocation))
                .addSubcommand(new SettingsRestoreCommand(invocation))
                .addSubcommand(new SettingsDiffCommand(invocation))
                .addSubcommand(new SettingsHistoryCommand(invocation));
    }

    @Override
    public Integer call() {
        throw new ParameterException(
                spec.commandLine(),
                "command is missing: expected one of "
                        + String.join(", ", spec.subcommands().keySet()));
    }
}
