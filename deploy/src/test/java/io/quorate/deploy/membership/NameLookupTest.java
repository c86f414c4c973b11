package io.quorate.deploy.membership;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.AgentMain;
import io.quorate.client.cli.ClusterctlMain;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that failed name lookups are not cached for long. A new Raft leader reconnects to every voter, and if it
 * cannot do so within the lease duration, a healthy primary is fenced.
 */
class NameLookupTest {
    @ParameterizedTest
    @ValueSource(classes = {AgentMain.class, ClusterctlMain.class})
    void a_name_that_was_not_known_is_found_soon_after_it_is_back(Class<?> program, @TempDir Path folder)
            throws IOException {
        ProgramRun run = ProgramRun.of(
                Map.of(),
                Duration.ofMinutes(1),
                List.of(
                        Path.of(System.getProperty("java.home", ""), "bin", "java")
                                .toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-D" + NameLookupMain.HOSTS + "=" + Files.createFile(folder.resolve("hosts")),
                        "-cp",
                        requireNonNull(System.getProperty("java.class.path")),
                        NameLookupMain.class.getName(),
                        program.getName()));

        assertThat(run.stdout()).as(run.output()).endsWith("before: not known\nafter: 127.0.0.7\n");
    }
}
