package io.quorate.chaos.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the instructions in {@code deploy/compose/README.md}, with its own names, ports and network. */
@Tag("chaos-smoke")
@Tag("slow")
@Tag("installation")
class ComposeIT {
    private static final Path FILE = Path.of("../deploy/compose/compose.yaml");
    private static final String PREFIX = "compose" + ProcessHandle.current().pid();
    private static final Duration CLUSTER_TIMEOUT = Duration.ofMinutes(4);
    private static final Pattern ANONYMOUS_VOLUME = Pattern.compile("\\b[0-9a-f]{64}\\b");

    @TempDir
    private Path directory;

    @BeforeEach
    void copy() throws IOException {
        Files.writeString(
                directory.resolve("compose.yaml"),
                Files.readString(FILE)
                        .replace("container_name: quorate", "container_name: " + PREFIX)
                        .replace("name: quorate\n", "name: " + PREFIX + "\n")
                        .replaceAll("(QUORATE_\\w*PORT_N\\d):-\\d+", "$1:-0"));
    }

    @AfterEach
    void remove() {
        run("docker-compose down --timeout 1 --volumes");
    }

    @Test
    void compose_makes_a_cluster_with_tls_that_replaces_a_killed_node() {
        run("docker-compose up -d");
        await("two standbys stream", "docker-compose run --rm clusterctl status", "(?s).* streaming .* streaming .*");
        await("a row is read", "docker-compose run --rm psql -Atc 'SELECT 41 + 1'", "(?s).*\\b42\\b.*");
        assertThat(runIgnoringFailure("docker-compose run --rm clusterctl --access none status"))
                .contains("accepts only TLS connections");
        assertThat(run("docker ps -aq --filter name=" + PREFIX
                        + " | xargs docker inspect --format '{{range .Mounts}}{{.Name}} {{end}}'"))
                .as("anonymous volumes, which 'down' would never remove")
                .contains("n1-state")
                .doesNotContainPattern(ANONYMOUS_VOLUME);

        run("docker-compose run --rm clusterctl --timeout=240 wait --for healthy");
        run("docker kill " + PREFIX + "-n1");
        await(
                "another node writes",
                "docker-compose run --rm psql -c 'CREATE TABLE written ()'",
                "(?s).*CREATE TABLE.*");
    }

    private void await(String what, String command, String pattern) {
        String _ = Awaitility.await(what)
                .atMost(CLUSTER_TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> runIgnoringFailure(command), output -> output.matches(pattern));
    }

    private String runIgnoringFailure(String command) {
        return run(command + " 2>&1 || true");
    }

    private String run(String command) {
        Map<String, String> variables = Map.of(
                "COMPOSE_PROJECT_NAME",
                PREFIX,
                "QUORATE_NET",
                "10.214." + ProcessHandle.current().pid() % 250,
                "QUORATE_IMAGE",
                System.getProperty("chaos.image", "quorate:dev"));
        StringBuilder line = new StringBuilder("cd '" + directory + "'\n");
        variables.forEach((name, value) ->
                line.append("export ").append(name).append("='").append(value).append("'\n"));
        return Command.run("bash", "-euc", line + command);
    }
}
