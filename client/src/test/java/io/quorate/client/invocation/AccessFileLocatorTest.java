package io.quorate.client.invocation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessFileLocatorTest {
    @TempDir
    private Path home;

    @Test
    void the_local_socket_is_allowed_unless_the_environment_chooses_endpoints_or_credentials() {
        assertThat(AccessFileLocator.allowsSocket(Map.of())).isTrue();
        assertThat(AccessFileLocator.allowsSocket(Map.of("CLUSTERCTL_ENDPOINTS", "db1:7401")))
                .isFalse();
        assertThat(AccessFileLocator.allowsSocket(Map.of("CLUSTERCTL_ACCESS", "operator.pem")))
                .isFalse();
    }

    @Test
    void an_error_names_the_option_or_environment_variable() {
        Path missing = home.resolve("missing.pem");

        assertThatThrownBy(() -> AccessFileLocator.read(missing.toString(), Map.of()))
                .hasMessage("--access: file " + missing + " does not exist");
        assertThatThrownBy(() -> AccessFileLocator.read(null, Map.of("CLUSTERCTL_ACCESS", missing.toString())))
                .hasMessage("CLUSTERCTL_ACCESS: file " + missing + " does not exist");
    }

    @Test
    void an_error_for_a_damaged_default_file_names_only_the_path() throws IOException {
        Path usual = home.resolve(".config/quorate/access.pem");
        Files.createDirectories(usual.getParent());
        Files.writeString(usual, "to do");

        assertThatThrownBy(() -> AccessFileLocator.read(null, Map.of("HOME", home.toString())))
                .hasMessageStartingWith("file " + usual + " does not name a cluster");
        assertThat(AccessFileLocator.read("none", Map.of("HOME", home.toString())))
                .isEmpty();
    }

    @Test
    void gives_a_hint_on_a_node_whose_cluster_is_not_created_yet() {
        assertThat(AccessFileLocator.adviceOnNode(home))
                .contains("once the cluster has been created", "systemctl status quorate-agent");
        assertThat(AccessFileLocator.adviceOnNode(home.resolve("missing"))).isEmpty();
    }

    @Test
    void an_instance_never_falls_back_to_the_file_of_another_cluster() {
        GlobalOptions options = new GlobalOptions();
        options.instance = "missing";
        Map<String, String> environment =
                options.applyTo(Map.of("CLUSTERCTL_ACCESS", "other.pem", "CLUSTERCTL_ENDPOINTS", "other:7401"));

        assertThat(environment).containsOnlyKeys("QUORATE_INSTANCE");
        assertThat(AccessFileLocator.mayBeNeeded(environment)).isTrue();
        assertThatThrownBy(() -> AccessFileLocator.read(null, environment))
                .isInstanceOf(UsageException.class)
                .hasMessageContaining("could not read /etc/quorate/instances/missing/quorate-agent.yaml");
        assertThatThrownBy(() -> AccessFileLocator.read(null, Map.of("QUORATE_INSTANCE", "..")))
                .isInstanceOf(UsageException.class)
                .hasMessageContaining("invalid value \"..\" for QUORATE_INSTANCE");
    }

    @Test
    void the_tests_see_neither_an_installed_agent_nor_the_variables_of_the_user() {
        assertThat(AccessFileLocator.CONFIG_DIRECTORY).isNotEqualTo(Path.of("/etc/quorate"));
        assertThat(System.getenv().keySet())
                .filteredOn(name -> name.matches("(PG|QUORATE_|CLUSTERCTL_).*"))
                .containsExactly("PG_CLUSTER_CONF_ROOT");
    }
}
