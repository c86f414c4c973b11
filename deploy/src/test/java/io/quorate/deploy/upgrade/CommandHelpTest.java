package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;

/** Checks the examples, the command groups and the hidden aliases of both programs. No command is executed. */
class CommandHelpTest {
    private static final Pattern SHELL_WORD = Pattern.compile("'([^']*)'|\\S+");
    private static final Map<String, CommandSpec> COMMANDS = ReleasedInterfaceTest.commands();

    @Test
    void every_command_shows_examples_that_parse_and_invoke_it() {
        assertThat(COMMANDS).containsKeys("clusterctl backup setup", "quorate-agent init");
        COMMANDS.forEach((name, command) -> {
            if (command.usageMessage().hidden()) {
                return;
            }
            String[] examples = command.usageMessage().footer();
            assertThat(examples).as("examples of " + name).isNotEmpty();
            // Matching whole lines also shows that no example is wrapped, so each can be copied.
            assertThat(help(name).lines()).as(name).contains("Examples:").contains(examples);
            for (String example : examples) {
                assertThat(parse(example).qualifiedName() + " ").as(example).startsWith(name + " ");
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"clusterctl", "quorate-agent"})
    void the_program_help_lists_every_visible_command_once_and_no_alias(String program) {
        List<String> lines = help(program).lines().toList();

        command(program)
                .subcommands()
                .forEach((name, command) -> assertThat(lines)
                        .filteredOn(line -> line.startsWith("  " + name + "  "))
                        .as(name)
                        .hasSize(command.getCommandSpec().usageMessage().hidden() ? 0 : 1));
        assertThat(lines).doesNotContain("Commands:");
    }

    @ParameterizedTest
    @CsvSource({
        "clusterctl release, clusterctl detach, --cancel",
        "quorate-agent found, quorate-agent init, demo n1=db1 n2=db2 n3=db3",
        "quorate-agent release-data, quorate-agent detach-data, --undo",
        "quorate-agent release-copy, quorate-agent detach-copy, /srv/copy"
    })
    void a_former_name_is_a_hidden_alias(String former, String current, String arguments) {
        CommandSpec alias = parse(former + " " + arguments);

        assertThat(alias.userObject())
                .hasSameClassAs(parse(current + " " + arguments).userObject());
        assertThat(alias.usageMessage().hidden()).isTrue();
        assertThat(help(former)).isEqualTo(help(current));
    }

    @Test
    void the_former_name_of_verify_is_not_shown() {
        assertThat(help("clusterctl backup setup")).contains("--verify").doesNotContain("--proof");
    }

    private static CommandSpec command(String name) {
        return Objects.requireNonNull(COMMANDS.get(name), name);
    }

    private static String help(String name) {
        return command(name).commandLine().getUsageMessage(Ansi.OFF);
    }

    /** Parses a command line as a shell would pass it, and returns the innermost command. */
    private static CommandSpec parse(String line) {
        List<String> words = SHELL_WORD
                .matcher(line)
                .results()
                .map(word -> Objects.requireNonNullElse(word.group(1), word.group()))
                .toList();
        String[] arguments = words.stream().skip(1).toArray(String[]::new);
        List<CommandLine> commands =
                command(words.get(0)).commandLine().parseArgs(arguments).asCommandLineList();
        return commands.getLast().getCommandSpec();
    }
}
