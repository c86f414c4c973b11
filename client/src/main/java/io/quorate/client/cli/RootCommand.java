package io.quorate.client.cli;

import io.quorate.client.check.CheckCommand;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.GlobalOptions;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Mistake;
import io.quorate.client.invocation.Shell;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** clusterctl as picocli knows it: puts the commands together and runs the one that was typed. */
@Command(
        name = "clusterctl",
        description = "Shows and commands a Quorate cluster through its agents.",
        synopsisSubcommandLabel = "COMMAND",
        versionProvider = RootCommand.OwnVersion.class,
        sortOptions = false,
        footer = {
            "  clusterctl status",
            "  clusterctl --access alice.pem switchover --to n2",
            "  clusterctl backup setup --help"
        })
final class RootCommand implements Callable<Integer> {
    private static final int HELP_WIDTH = 100;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private final GlobalOptions options = new GlobalOptions();

    private RootCommand() {}

    /** @return one of {@link ExitCode} */
    static int run(Shell shell, String... args) {
        return CommandSet.firstIn(args)
                .map(name -> commandLine(shell, List.of(name)))
                .filter(commandLine -> isEnough(commandLine, args))
                .orElseGet(() -> commandLine(shell, CommandSet.NAMES))
                .execute(args);
    }

    static CommandSpec commandModel(Shell shell) {
        return commandLine(shell, CommandSet.NAMES).getCommandSpec();
    }

    /**
     * What one command understands means the same when the others are there: its name is the first of their names. A mistake, the list of
     * commands and the script for completion need all of them.
     */
    private static boolean isEnough(CommandLine commandLine, String... args) {
        try {
            ParseResult parsed = commandLine.parseArgs(args);
            return !parsed.isUsageHelpRequested()
                    && parsed.hasSubcommand()
                    && !parsed.subcommand().commandSpec().name().equals("completion");
        } catch (ParameterException mistake) {
            return false;
        }
    }

    private static CommandLine commandLine(Shell shell, List<String> commands) {
        RootCommand root = new RootCommand();
        Invocation invocation = new Invocation(shell, root.options);
        CommandLine commandLine = new CommandLine(root);
        commands.forEach(name -> commandLine.addSubcommand(name, CommandSet.make(name, invocation)));
        if (commands.equals(CommandSet.NAMES)) {
            String alias = CommandSet.DETACH_ALIAS;
            HelpLayout.addHiddenAlias(commandLine, alias, CommandSet.make(alias, invocation));
            HelpLayout.groupCommands(commandLine, CommandSet.GROUPS);
        }
        HelpLayout.showExamples(commandLine);
        describeExitCodes(commandLine);
        commandLine.getSubcommands().values().forEach(RootCommand::describeExitCodes);
        return commandLine
                .setOut(shell.out())
                .setErr(shell.err())
                .setUsageHelpWidth(HELP_WIDTH)
                .setColorScheme(CommandLine.Help.defaultColorScheme(shell.wantsColour() ? Ansi.ON : Ansi.OFF))
                .setParameterExceptionHandler((wrong, typed) -> explain(shell, wrong, typed))
                .setExecutionExceptionHandler((failure, command, typed) -> failure instanceof Mistake
                        ? explain(shell, new ParameterException(command, failure.getMessage()), args(typed))
                        : ClusterctlMain.admit(shell, failure));
    }

    private static String[] args(ParseResult typed) {
        return typed.originalArgs().toArray(String[]::new);
    }

    private static void describeExitCodes(CommandLine commandLine) {
        UsageMessageSpec usage = commandLine.getCommandSpec().usageMessage();
        usage.exitCodeListHeading("%nExit codes:%n");
        usage.exitCodeList(ExitCode.all());
    }

    private static int explain(Shell shell, ParameterException wrong, String... typed) {
        shell.err().println("clusterctl: " + wrong.getMessage());
        shell.err().println("Try '" + wrong.getCommandLine().getCommandSpec().qualifiedName() + " --help'.");
        return CheckCommand.refusal(shell, wrong, typed).orElse(ExitCode.USAGE.number());
    }

    @Override
    public Integer call() {
        throw new ParameterException(
                spec.commandLine(), "no command given, expected one of " + String.join(", ", CommandSet.NAMES));
    }

    /** Reads the version only when it is asked for. */
    static final class OwnVersion implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"clusterctl " + BuildVersion.read()};
        }
    }
}
