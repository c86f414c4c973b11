package io.quorate.deploy.manual;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * The help of a program and all its commands.
 *
 * @param groups the visible commands and their subcommands under the headings of {@code --help}
 * @param formerNames the hidden commands and options, each with the name that has replaced it
 */
record ProgramHelp(
        CommandHelp program,
        Map<String, List<CommandHelp>> groups,
        Map<String, String> formerNames,
        Map<String, String> exitCodes) {
    /** The model does not record which option replaces a hidden one. */
    private static final Map<String, String> RENAMED_OPTIONS = Map.of("--proof", "--verify");

    static ProgramHelp of(String program) {
        CommandSpec root = CommandModels.of(program);
        Map<String, String> formerNames = new LinkedHashMap<>();
        collectFormerNames(root, formerNames);
        Map<String, List<CommandHelp>> groups = groups(root);
        return new ProgramHelp(
                CommandHelp.of(root), groups, formerNames, root.usageMessage().exitCodeList());
    }

    /** Reads the groups from the command list of {@code --help}, so that the order is the same everywhere. */
    private static Map<String, List<CommandHelp>> groups(CommandSpec root) {
        String list = requireNonNull(
                        root.commandLine().getHelpSectionMap().get(UsageMessageSpec.SECTION_KEY_COMMAND_LIST))
                .render(new Help(root, Help.defaultColorScheme(Help.Ansi.OFF)));
        Map<String, List<CommandHelp>> groups = new LinkedHashMap<>();
        List<CommandHelp> group = new ArrayList<>();
        for (String line : list.lines().toList()) {
            if (line.matches("\\S.*:")) {
                group = new ArrayList<>();
                groups.put(line.substring(0, line.length() - 1), group);
            } else if (line.matches(" {2}\\S.*")) {
                collect(requireNonNull(root.subcommands().get(line.strip().split(" ", 2)[0]), line), group);
            }
        }
        return groups;
    }

    private static void collect(CommandLine command, List<CommandHelp> group) {
        group.add(CommandHelp.of(command.getCommandSpec()));
        command.getSubcommands().values().forEach(subcommand -> collect(subcommand, group));
    }

    private static void collectFormerNames(CommandSpec command, Map<String, String> names) {
        String prefix = command.qualifiedName() + " ";
        command.options().stream()
                .filter(OptionSpec::hidden)
                .map(OptionSpec::longestName)
                .filter(name -> !name.equals("--yes"))
                .forEach(name -> names.put(prefix + name, prefix + requireNonNull(RENAMED_OPTIONS.get(name), name)));
        command.subcommands().forEach((name, subcommand) -> {
            if (subcommand.getCommandSpec().usageMessage().hidden()) {
                Class<?> type = subcommand.getCommandSpec().userObject().getClass();
                names.put(
                        prefix + name,
                        prefix
                                + requireNonNull(type.getAnnotation(CommandLine.Command.class))
                                        .name());
            } else {
                collectFormerNames(subcommand.getCommandSpec(), names);
            }
        });
    }
}
