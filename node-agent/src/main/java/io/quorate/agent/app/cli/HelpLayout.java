package io.quorate.agent.app.cli;

import io.quorate.common.CommandGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Arranges the output of {@code --help}: commands are grouped by purpose, and examples precede the exit codes. */
final class HelpLayout {
    private static final int NAME_COLUMN_WIDTH = 18;
    private static final int INDENT = 2;

    private HelpLayout() {}

    /** Replaces the program's flat command list. Every command that the groups name must already be registered. */
    static void groupCommands(CommandLine program, List<CommandGroup> groups) {
        program.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, help -> "");
        program.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, help -> render(help, groups));
    }

    /** Shows the {@code footer} of the command and of all its subcommands as their examples. */
    static void showExamples(CommandLine command) {
        UsageMessageSpec usage = command.getCommandSpec().usageMessage();
        List<String> footer = List.of(UsageMessageSpec.SECTION_KEY_FOOTER_HEADING, UsageMessageSpec.SECTION_KEY_FOOTER);
        List<String> sections = new ArrayList<>(usage.sectionKeys());
        sections.removeAll(footer);
        sections.addAll(sections.indexOf(UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST_HEADING), footer);
        usage.sectionKeys(sections).footerHeading("%nExamples:%n");
        for (CommandLine subcommand : command.getSubcommands().values()) {
            showExamples(subcommand);
        }
    }

    /** Registers a command under a former name, which keeps working but appears in neither help nor completion. */
    static void addHiddenAlias(CommandLine program, String alias, Object command) {
        CommandLine hidden = new CommandLine(command);
        hidden.getCommandSpec().usageMessage().hidden(true);
        program.addSubcommand(alias, hidden);
    }

    private static String render(Help help, List<CommandGroup> groups) {
        StringBuilder text = new StringBuilder();
        int width = help.commandSpec().usageMessage().width();
        for (CommandGroup group : groups) {
            Help.TextTable table = Help.TextTable.forColumns(
                    help.colorScheme(),
                    new Column(NAME_COLUMN_WIDTH, INDENT, Column.Overflow.SPAN),
                    new Column(width - NAME_COLUMN_WIDTH, 0, Column.Overflow.WRAP));
            for (String name : group.commands()) {
                Help command = Objects.requireNonNull(help.subcommands().get(name), name);
                table.addRowValues(name, command.commandSpec().usageMessage().description()[0]);
            }
            text.append(help.createHeading("%n%s:%n", group.heading())).append(table);
        }
        return text.toString();
    }
}
