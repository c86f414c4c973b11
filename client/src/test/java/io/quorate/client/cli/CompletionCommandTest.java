package io.quorate.client.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.invocation.ExitCode;
import io.quorate.client.model.AwaitedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the completion script in a real bash. */
class CompletionCommandTest {
    /** Emulates a TAB press in bash by setting the words, the line, and the index of the word under the cursor. */
    private static final String PRESS_TAB = """
        source "$1"
        shift
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*"
        $(complete -p clusterctl | sed 's/.*-F \\([^ ]*\\) .*/\\1/') 2>/dev/null
        printf '%s\\n' "${COMPREPLY[@]}"
        """;

    @TempDir
    Path folder;

    private Path script = Path.of("");

    @BeforeEach
    void print() throws IOException {
        ClusterctlRunner.Result result = new ClusterctlRunner().run("completion", "bash");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        script = Files.writeString(folder.resolve("clusterctl"), result.out());
    }

    private List<String> complete(String line) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("bash", "--norc", "-c", PRESS_TAB, "bash", script.toString()));
        command.addAll(List.of(line.split(" ", -1)));
        Process bash = new ProcessBuilder(command).redirectErrorStream(true).start();
        bash.getOutputStream().close();
        String output = new String(bash.getInputStream().readAllBytes(), UTF_8);
        assertThat(bash.waitFor(30, TimeUnit.SECONDS)).as(output).isTrue();
        return output.lines().filter(word -> !word.isBlank()).toList();
    }

    @Test
    void commands_are_completed() throws Exception {
        assertThat(complete("clusterctl ")).contains("status", "wait", "switchover", "recover-quorum", "completion");
        assertThat(complete("clusterctl sw")).containsExactly("switchover");
        assertThat(complete("clusterctl -o json st")).containsExactly("status");
    }

    @Test
    void former_names_are_not_completed() throws Exception {
        assertThat(complete("clusterctl ")).contains("detach").doesNotContain("release");
        assertThat(complete("clusterctl backup setup --")).contains("--verify").doesNotContain("--proof");
    }

    @Test
    void options_are_those_of_the_command_and_of_all() throws Exception {
        assertThat(complete("clusterctl switchover --")).contains("--to", "--dry-run", "--yes", "--endpoints");
        assertThat(complete("clusterctl status --wa")).containsExactly("--watch");
        assertThat(complete("clusterctl history --wa")).isEmpty();
    }

    @Test
    void values_are_completed_where_there_are_few() throws Exception {
        assertThat(complete("clusterctl status -o ")).containsExactlyInAnyOrder("table", "json", "yaml");
        assertThat(complete("clusterctl completion ")).containsExactlyInAnyOrder("bash", "zsh");
        assertThat(complete("clusterctl wait --for "))
                .contains("healthy", "quorum")
                .allSatisfy(AwaitedState::parse);
    }

    @Test
    void the_script_says_for_which_shell_it_is_and_nothing_of_other_ways_to_install_it() {
        assertThat(new ClusterctlRunner().run("completion", "zsh").out())
                .startsWith("# Completes clusterctl in zsh: printed by 'clusterctl completion zsh'")
                .contains("bashcompinit")
                .doesNotContain("YOUR_APP_HOME");
    }
}
