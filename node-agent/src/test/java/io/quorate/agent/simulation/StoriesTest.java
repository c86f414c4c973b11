package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the scenario traces in {@code node-agent/traces} match what the code does. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("lengthy")
class StoriesTest {
    private static final String REWRITE =
            "mvn -pl node-agent -am test -Dtest=StoriesTest -Dstories.rewrite=true -Dsurefire.failIfNoSpecifiedTests=false";

    static List<Path> stories() throws IOException {
        return ScenarioFile.all();
    }

    @ParameterizedTest
    @MethodSource("stories")
    void the_recorded_trace_matches_the_simulation(Path path) throws IOException {
        ScenarioFile scenario = ScenarioFile.read(path);
        ScenarioScript script = scenario.script();

        String trace = Scenario.of(script);

        if (Boolean.getBoolean("stories.rewrite")) {
            Files.writeString(path, scenario.withTrace(trace));
        }
        assertThat(trace.replaceAll("\\s+", " "))
                .as("the lines that the script of %s requires in the trace", path)
                .contains(script.requiredTexts().toArray(String[]::new));
        assertThat(path)
                .as("the trace of %s has changed. If that is intended, run %s and review the diff", path, REWRITE)
                .hasContent(scenario.withTrace(trace));
    }

    @Test
    void the_readme_lists_every_scenario() throws IOException {
        String list = Files.readString(ScenarioFile.DIRECTORY.resolve("README.md"));

        assertThat(list)
                .contains(stories().stream()
                        .map(path -> "](" + path.getFileName() + ")")
                        .toList());
    }

    @Test
    void a_new_scenario_has_an_empty_block_for_its_trace() {
        ScenarioFile newScenario =
                new ScenarioFile(Path.of("new.md"), "# New\n\n```\nseed  7\n```\n\n## Trace\n```\n```\n");

        assertThat(newScenario.script().seed()).isEqualTo(7);
        assertThat(newScenario.withTrace("a line\n"))
                .isEqualTo("# New\n\n```\nseed  7\n```\n\n## Trace\n```\na line\n```\n");
    }

    @Test
    void an_invalid_script_line_is_rejected_with_the_valid_choices() {
        ScenarioScript script = ScenarioScript.parse("0 s  the host of n1 looses power\n");

        assertThatThrownBy(() -> Scenario.of(script))
                .hasMessageContaining("invalid action \"the host of n1 looses power\"")
                .hasMessageContaining("\n  the host of n1 loses power\n");
        assertThatThrownBy(() -> ScenarioScript.parse("sed  7"))
                .hasMessageContaining("invalid key \"sed\"")
                .hasMessageContaining("expected nodes, seed");
        assertThatThrownBy(() -> ScenarioScript.parse("seed 7")).hasMessageContaining("a key, at least two spaces");
        assertThatThrownBy(() -> ScenarioScript.parse("client  one")).hasMessageContaining("'one beside n1'");
    }
}
