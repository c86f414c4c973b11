package io.quorate.client.invocation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessChoiceTest {
    @TempDir
    private Path home;

    @Test
    void a_mistake_names_what_was_typed_or_set() {
        Path missing = home.resolve("missing.pem");

        assertThatThrownBy(() -> AccessChoice.read(missing.toString(), Map.of()))
                .hasMessage("--access: " + missing + " is not there");
        assertThatThrownBy(() -> AccessChoice.read(null, Map.of("CLUSTERCTL_ACCESS", missing.toString())))
                .hasMessage("CLUSTERCTL_ACCESS: " + missing + " is not there");
    }

    @Test
    void a_damaged_file_in_its_usual_place_is_named_alone() throws IOException {
        Path usual = home.resolve(".config/quorate/access.pem");
        Files.createDirectories(usual.getParent());
        Files.writeString(usual, "to do");

        assertThatThrownBy(() -> AccessChoice.read(null, Map.of("HOME", home.toString())))
                .hasMessageStartingWith(usual + " names no cluster");
        assertThat(AccessChoice.read("none", Map.of("HOME", home.toString()))).isEmpty();
    }

    @Test
    void who_asks_on_a_node_before_its_cluster_is_there_learns_whom_to_ask() {
        assertThat(AccessChoice.adviceOnNode(home)).contains("from the founding", "systemctl status quorate-agent");
        assertThat(AccessChoice.adviceOnNode(home.resolve("missing"))).isEmpty();
    }
}
