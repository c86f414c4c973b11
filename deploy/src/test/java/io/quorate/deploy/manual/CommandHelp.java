package io.quorate.deploy.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The help of one command, in a form that does not depend on the output format.
 *
 * @param name the words that invoke the command, including the program
 * @param summary the first sentence of the description
 */
record CommandHelp(
        String name,
        String summary,
        String synopsis,
        List<Paragraph> description,
        List<Argument> arguments,
        List<String> examples) {
    private static final int SYNOPSIS_WIDTH = 78;

    /** A part of a description. The lines of a preformatted one are aligned in columns. */
    record Paragraph(String text, boolean isPreformatted) {}

    /** An option or a positional parameter. */
    record Argument(String label, String description) {}

    /** Reads the help of a command. This removes the options that every command has from a subcommand's model. */
    static CommandHelp of(CommandSpec command) {
        if (command.parent() != null) {
            List.copyOf(command.options()).stream()
                    .filter(option -> option.inherited() || option.usageHelp() || option.versionHelp())
                    .forEach(command::remove);
        }
        command.usageMessage().width(SYNOPSIS_WIDTH);
        List<Paragraph> description = paragraphs(command.usageMessage().description());
        return new CommandHelp(
                command.qualifiedName(),
                description.get(0).text().replaceFirst("(?<=\\.) .*", ""),
                new Help(command, Help.defaultColorScheme(Help.Ansi.OFF))
                        .synopsis(0)
                        .strip(),
                description,
                Stream.<ArgSpec>concat(command.positionalParameters().stream(), command.options().stream())
                        .filter(argument -> !argument.hidden())
                        .map(CommandHelp::argument)
                        .toList(),
                Stream.of(command.usageMessage().footer())
                        .map(line -> unescaped(line.strip()))
                        .toList());
    }

    private static List<Paragraph> paragraphs(String[] lines) {
        List<Paragraph> paragraphs = new ArrayList<>();
        for (String line : lines) {
            boolean isPreformatted = line.startsWith("  ");
            String text = unescaped(line.strip());
            int last = paragraphs.size() - 1;
            if (last >= 0 && paragraphs.get(last).isPreformatted() == isPreformatted) {
                text = paragraphs.remove(last).text() + (isPreformatted ? "\n" : " ") + text;
            }
            paragraphs.add(new Paragraph(text, isPreformatted));
        }
        return paragraphs;
    }

    private static Argument argument(ArgSpec argument) {
        String label = argument.paramLabel();
        String description = unescaped(String.join(" ", argument.description()));
        if (argument instanceof OptionSpec option) {
            String value = option.arity().min() == 0 ? "[=" + label + "]" : " " + label;
            label = String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : value);
        }
        return new Argument(label, description);
    }

    /** Resolves the escape sequence that help texts need because picocli passes them to {@code String.format}. */
    private static String unescaped(String text) {
        return text.replace("%%", "%");
    }
}
