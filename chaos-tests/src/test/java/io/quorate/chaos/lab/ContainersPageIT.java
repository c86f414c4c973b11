package io.quorate.chaos.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the commands under "Run a node" in {@code deploy/docs/install/containers.md}, with its own names for the objects that it
 * creates. {@code /tmp} is read-only, because neither the agents nor PostgreSQL need it.
 */
@Tag("chaos-smoke")
@Tag("slow")
@Tag("installation")
class ContainersPageIT {
    private static final Path PAGE = Path.of("../deploy/docs/install/containers.md");
    private static final Pattern BLOCK = Pattern.compile("```\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern PRIMARY = Pattern.compile("^(\\S+) +primary +running ", Pattern.MULTILINE);
    private static final String PREFIX = "page" + ProcessHandle.current().pid();
    private static final Duration CLUSTER_TIMEOUT = Duration.ofMinutes(4);

    private final List<String> nodes =
            Stream.of("n1", "n2", "n3").map(node -> PREFIX + node).toList();

    @AfterEach
    void remove() {
        shell("docker ps -aq --filter name=" + PREFIX + " | xargs -r docker rm -f -v");
        shell("docker volume ls -q --filter name=" + PREFIX + " | xargs -r docker volume rm");
        shell("docker network ls -q --filter name=" + PREFIX + " | xargs -r docker network rm");
    }

    @Test
    void three_containers_make_a_cluster_with_tls_that_replaces_a_killed_primary() throws IOException {
        shell(commands());

        String first = awaitPrimary(nodes);
        assertThatThrownBy(() -> Command.run("docker", "exec", first, "clusterctl", "--access", "none", "status"))
                .hasMessageContaining("accepts only TLS connections");

        // No standby could take over before the cluster is healthy.
        shell("docker exec " + first + " clusterctl --timeout=" + CLUSTER_TIMEOUT.toSeconds() + " wait --for healthy");
        shell("docker kill " + first);
        List<String> others = nodes.stream().filter(node -> !node.equals(first)).toList();
        assertThat(awaitPrimary(others)).isIn(others);
    }

    private static String commands() throws IOException {
        String page = Files.readString(PAGE);
        int begin = page.indexOf("## Run a node");
        String section = page.substring(begin, page.indexOf("\n## ", begin));
        String commands =
                BLOCK.matcher(section).results().map(ContainersPageIT::text).collect(Collectors.joining("\n"));
        assertThat(commands).contains("quorate-agent secrets", "--name $node");
        return commands.replaceAll("\\bn([123])\\b", PREFIX + "n$1")
                .replace("secrets:/", PREFIX + "secrets:/")
                .replace("create quorate", "create " + PREFIX)
                .replace("--network quorate", "--network " + PREFIX)
                .replace("--tmpfs /run", "--tmpfs /tmp:ro,noexec --tmpfs /run")
                .replace("quorate:dev", System.getProperty("chaos.image", "quorate:dev"));
    }

    private static String text(MatchResult block) {
        return block.group(1);
    }

    /**
     * Waits until {@code clusterctl status}, run without options on a live node, shows a primary among the live nodes.
     */
    private static String awaitPrimary(List<String> alive) {
        String status = Awaitility.await("a primary among " + alive)
                .atMost(CLUSTER_TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .until(
                        () -> shell("docker exec " + alive.get(0) + " clusterctl status 2>&1 || true"),
                        text -> primary(text).filter(alive::contains).isPresent());
        return primary(status).orElseThrow();
    }

    private static Optional<String> primary(String status) {
        return PRIMARY.matcher(status).results().map(row -> row.group(1)).findFirst();
    }

    private static String shell(String commands) {
        return Command.run("bash", "-euc", commands);
    }
}
