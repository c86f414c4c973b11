package io.quorate.deploy.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.UnmatchedArgumentException;

/** Parses every call of clusterctl and quorate-agent in the {@code sh} blocks of the manual. No command is executed. */
class ManualCommandsTest {
    private static final CommandLine CLUSTERCTL = parser(CommandModels.CLUSTERCTL);
    private static final CommandLine AGENT = parser(CommandModels.AGENT);
    private static final Set<String> AGENT_OPTIONS = Set.of("-h", "--help", "-V", "--version");
    private static final Pattern SHELL_BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
    private static final int MAX_COLUMNS = 80;

    @Test
    void every_command_line_in_the_manual_is_valid() throws IOException {
        List<String> errors = new ArrayList<>();
        int calls = 0;
        for (Path page : pages()) {
            for (ShellCommands.Call call : ShellCommands.in(Files.readAllLines(page))) {
                calls++;
                errors(call).forEach(error -> errors.add(page + ":" + call.line() + ": " + error));
            }
        }

        assertThat(calls).isGreaterThan(100);
        assertThat(errors).isEmpty();
    }

    @Test
    void commands_for_users_are_readable_without_scrolling() throws IOException {
        for (Path page : pages()) {
            if (!page.startsWith("docs/development")) {
                assertThat(SHELL_BLOCK
                                .matcher(Files.readString(page))
                                .results()
                                .flatMap(block -> block.group(1).stripIndent().lines()))
                        .as("the commands of " + page)
                        .noneMatch(line -> line.length() > MAX_COLUMNS);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "clusterctl stauts",
                "clusterctl backup later",
                "clusterctl failover",
                "clusterctl wait --for up",
                "clusterctl switchover --to \"$node\" --force",
                "quorate-agent join db1:7401 TOKEN --wrong",
                "sudo -u postgres quorate-agent check --wrong",
                "deploy/local/clusterctl status \\\n  --wrong",
                "psql \"$(clusterctl uri --wrong)\"",
                "true && ssh db1 sudo clusterctl member list --wrong | cat",
                "docker compose exec n1 clusterctl status --wrong"
            })
    void a_wrong_command_line_is_detected(String script) {
        assertThat(errorsIn(script)).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sudo systemctl restart quorate-agent other.service",
                "apt purge quorate-agent clusterctl",
                "clusterctl -o json status 2>&1 >status.json | jq '.primary'  # the primary's name",
                "clusterctl switchover --to \"$node\"",
                "clusterctl settings set --add-hba 'host all all 10.0.0.0/8 scram-sha-256'",
                "quorate-agent --config /etc/quorate/other.yaml",
                "cat >notes <<'END'\nclusterctl is a program\nEND"
            })
    void other_shell_syntax_is_accepted(String script) {
        assertThat(errorsIn(script)).isEmpty();
    }

    private static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>(List.of(Path.of("../README.md")));
        try (Stream<Path> files = Files.walk(Path.of("docs"))) {
            files.filter(file -> file.toString().endsWith(".md")).sorted().forEach(pages::add);
        }
        return pages;
    }

    private static List<String> errorsIn(String script) {
        return ShellCommands.in(("```sh\n" + script + "\n```").lines().toList()).stream()
                .flatMap(call -> errors(call).stream())
                .toList();
    }

    private static CommandLine parser(String program) {
        // The join command accepts unknown options as parts of its token.
        CommandLine parser = CommandModels.of(program)
                .commandLine()
                .setUnmatchedOptionsArePositionalParams(false)
                .setExpandAtFiles(false);
        collectErrors(parser);
        return parser;
    }

    private static void collectErrors(CommandLine command) {
        command.getCommandSpec().parser().collectErrors(true);
        command.getSubcommands().values().forEach(ManualCommandsTest::collectErrors);
    }

    /** Returns the usage errors. A value that the shell would substitute is unknown, so it cannot be wrong. */
    private static List<String> errors(ShellCommands.Call call) {
        boolean isAgent = call.program().equals(CommandModels.AGENT);
        List<String> arguments = new ArrayList<>(call.arguments());
        if (isAgent
                && !arguments.isEmpty()
                && arguments.get(0).startsWith("-")
                && !AGENT_OPTIONS.contains(arguments.get(0))) {
            arguments.add(0, "run");
        }
        boolean hasVariable = arguments.stream().anyMatch(argument -> argument.contains("$"));
        return (isAgent ? AGENT : CLUSTERCTL)
                .parseArgs(arguments.toArray(String[]::new)).asCommandLineList().stream()
                        .flatMap(command -> command.getParseResult().errors().stream())
                        .filter(error -> !hasVariable || error instanceof UnmatchedArgumentException)
                        .map(error -> call.program() + " " + String.join(" ", arguments) + ": " + error.getMessage())
                        .distinct()
                        .toList();
    }
}
