package io.quorate.client.invocation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.common.host.InstalledFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentConfigFileTest {
    private static final Path DEFAULT = InstalledFiles.at("/var/lib/quorate/state");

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
    void parses_state_directory_with_quotes_and_comments(String line) throws IOException {
        assertThat(AgentConfigFile.stateDirectory(written(line))).isEqualTo(Path.of("/srv/state"));
        assertThat(AgentConfigFile.stateDirectory(
                        written("cluster: demo\r\n" + line + "\r\nraft_directory: /srv/raft\n")))
                .isEqualTo(Path.of("/srv/state"));
    }

    @Test
    void uses_the_default_when_state_directory_is_not_set() throws IOException {
        assertThat(AgentConfigFile.stateDirectory(written("#state_directory: /srv/state\npeers:\n")))
                .isEqualTo(DEFAULT);
        assertThat(AgentConfigFile.stateDirectory(written(""))).isEqualTo(DEFAULT);
        assertThat(AgentConfigFile.stateDirectory(directory.resolve("missing"))).isEqualTo(DEFAULT);
    }

    private Path written(String text) throws IOException {
        return Files.writeString(directory.resolve("agent.yaml"), text);
    }
}
