package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BootstrapFilesTest {
    private static final String TOKEN = "0123456789abcdef0123456789abcdef";
    private static final String OTHER = "f".repeat(32);

    @TempDir
    Path root;

    private Path state = Path.of("/");
    private BootstrapFiles files = new BootstrapFiles(state);

    @BeforeEach
    void inTemporaryDirectory() {
        state = root.resolve("deep/state");
        files = new BootstrapFiles(state);
    }

    @Test
    void no_files_exist_at_first() throws IOException {
        assertThat(files.readToken()).isEmpty();
        assertThat(files.readMarker()).isEmpty();
    }

    @Test
    void records_round_trip_and_the_marker_replaces_the_token() throws IOException {
        BootstrapRecord token = new BootstrapRecord("demo", new NodeId("node-a"), TOKEN, new TreeSet<>());
        files.writeToken(token);
        assertThat(new BootstrapFiles(state).readToken()).contains(token);
        assertThat(files.readMarker()).isEmpty();

        BootstrapRecord bootstrapped = token.withVoterTokens(new TreeSet<>(Set.of(TOKEN, OTHER)));
        files.writeMarker(bootstrapped);

        assertThat(new BootstrapFiles(state).readMarker()).contains(bootstrapped);
        assertThat(files.readToken()).isEmpty();
        assertThat(state).isDirectoryContaining(path -> path.equals(files.marker()));
        assertThat(state.toFile().list()).hasSize(1);
    }

    @Test
    void a_damaged_file_is_not_taken_for_a_missing_one() throws IOException {
        Files.createDirectories(state);
        for (String damaged : new String[] {
            "",
            "cluster=demo\n",
            "cluster=demo\nnode=node-a\nword=xyz\nfounded_with=\n",
            "cluster=demo\nnode=node-a\nword=" + TOKEN + "\nfounded_with=\n",
            "cluster=demo\nnode=node-a\nword=" + TOKEN + "\nfounded_with=" + OTHER + "\n"
        }) {
            Files.writeString(files.marker(), damaged);

            assertThatThrownBy(files::readMarker)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("is corrupt");
        }
    }
}
