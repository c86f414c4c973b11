package io.quorate.deploy.manual;

import static io.quorate.consensus.manual.ReferencePage.code;
import static io.quorate.consensus.manual.ReferencePage.prose;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.manual.ReferencePage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Generates the command reference and the man page of each program from picocli's model. */
class CommandReferenceTest {
    @ParameterizedTest
    @CsvSource({
        "clusterctl, monitor and manage a Quorate cluster, quorate-agent",
        "quorate-agent, run and set up a node of a Quorate cluster, clusterctl"
    })
    void the_reference_and_the_man_page_match_the_help(String program, String purpose, String related)
            throws IOException {
        ProgramHelp help = ProgramHelp.of(program);
        assertThat(help.groups()).isNotEmpty();

        ReferencePage.named(program + ".md")
                .table("index", List.of("Command", "Purpose"), index(help))
                .section("options", arguments(help.program()))
                .section("commands", commands(help))
                .table(
                        "former names",
                        List.of("Former name", "Current name"),
                        help.formerNames().entrySet().stream()
                                .map(name -> List.of(code(name.getKey()), code(name.getValue())))
                                .toList())
                .check();
        ReferencePage.checkFile(Path.of("src/main/man", program + ".1"), ManPage.of(help, purpose, related));
    }

    private static List<List<String>> index(ProgramHelp help) {
        List<List<String>> rows = new ArrayList<>();
        for (List<CommandHelp> group : help.groups().values()) {
            for (CommandHelp command : group) {
                String words = command.name().substring(command.name().indexOf(' ') + 1);
                String link = "[" + code(words) + "](#" + command.name().replace(' ', '-') + ")";
                rows.add(List.of(link, prose(command.summary())));
            }
        }
        return rows;
    }

    private static String commands(ProgramHelp help) {
        List<String> blocks = new ArrayList<>();
        help.groups().forEach((heading, commands) -> {
            blocks.add("## " + heading);
            for (CommandHelp command : commands) {
                blocks.add("### " + command.name());
                command.description()
                        .forEach(paragraph -> blocks.add(
                                paragraph.isPreformatted()
                                        ? fenced("text", paragraph.text())
                                        : prose(paragraph.text())));
                if (!command.synopsis().equals(command.name())) {
                    blocks.add(fenced("text", command.synopsis()));
                }
                if (!command.arguments().isEmpty()) {
                    blocks.add(arguments(command).strip());
                }
                blocks.add("Examples:\n" + fenced("sh", String.join("\n", command.examples())));
            }
        });
        return String.join("\n\n", blocks);
    }

    private static String arguments(CommandHelp command) {
        return ReferencePage.table(
                List.of("Argument", "Description"),
                command.arguments().stream()
                        .map(argument -> List.of(code(argument.label()), prose(argument.description())))
                        .toList());
    }

    private static String fenced(String language, String lines) {
        return "```" + language + "\n" + lines + "\n```";
    }
}
