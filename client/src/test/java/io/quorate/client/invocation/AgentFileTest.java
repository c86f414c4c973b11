package io.quorate.client.invocation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentFileTest {
    private static final Path USUAL = Path.of("/var/lib/quorate/state");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "state_directory: /srv/state",
                "state_directory: /srv/state  # its own disk",
                "state_directory: \"/srv/state\"",
                "state_directory: '/srv/state' # its own disk",
            })
    void the_line_is_found_as_people_write_it(String line) throws IOException {
        assertThat(AgentFile.stateDirectory(written(line))).isEqualTo(Path.of("/srv/state"));
        assertThat(AgentFile.stateDirectory(written("cluster: demo\r\n" + line + "\r\nraft_directory: /srv/raft\n")))
                .isEqualTo(Path.of("/srv/state"));
    }

    @Test
    void without_that_line_it_is_the_usual_place() throws IOException {
        assertThat(AgentFile.stateDirectory(written("#state_directory: /srv/state\npeers:\n")))
                .isEqualTo(USUAL);
        assertThat(AgentFile.stateDirectory(written(""))).isEqualTo(USUAL);
        assertThat(AgentFile.stateDirectory(directory.resolve("missing"))).isEqualTo(USUAL);
    }

    private Path written(String text) throws IOException {
        return Files.writeString(directory.resolve("agent.yaml"), text);
    }
}
