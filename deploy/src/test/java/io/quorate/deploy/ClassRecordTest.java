package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that {@code up} creates the agent's class data sharing archive once, using a stub agent. The tests on real
 * nodes cover the effect of the archive.
 */
@Tag("slow")
class ClassRecordTest {
    private static final String CREATING_ARCHIVE = "creating a class data sharing archive";

    private final LocalCluster cluster;

    ClassRecordTest(@TempDir Path folder) throws IOException {
        cluster = new LocalCluster(folder);
    }

    /** Prepares a stopped cluster and adds the launcher script that determines the Java version. */
    @BeforeEach
    void stop_a_cluster() throws IOException {
        assertThat(cluster.up(1).output()).doesNotContain(CREATING_ARCHIVE);
        assertThat(cluster.run("down").exitCode()).isZero();
        Path finder = Files.createDirectories(cluster.directory.resolve("dist/libexec"))
                .resolve("find-java.sh");
        Files.createDirectory(cluster.directory.resolve("dist/lib"));
        Files.copy(Path.of(System.getProperty("basedir", "")).resolve("src/main/libexec/find-java.sh"), finder);
    }

    @AfterEach
    void stop_the_cluster() {
        cluster.run("down", "--dir", cluster.directory.toString(), "--purge");
    }

    @Test
    void the_classes_are_recorded_once_before_the_first_agent_starts() throws IOException {
        assertThat(cluster.up(1).output()).containsSubsequence(CREATING_ARCHIVE, "starting n1");
        assertThat(records())
                .singleElement()
                .satisfies(record -> assertThat(record).hasContent("classes"));
        assertThat(cluster.directory.resolve("recording")).doesNotExist();

        cluster.run("down");
        assertThat(cluster.up(1).output()).doesNotContain(CREATING_ARCHIVE);
    }

    @Test
    void class_lists_are_merged_in_order_without_duplicates_or_lambdas_of_picocli(@TempDir Path work)
            throws IOException {
        Path first = Files.writeString(work.resolve("n1"), "b/B id: 0\n@lambda-proxy b/B run\na/A id: 1\n");
        Path second = Files.writeString(work.resolve("n2"), "a/A id: 0\n@lambda-proxy a/A get ()Lpicocli/I;\nc/C\n");
        Path script = Path.of(System.getProperty("basedir", "")).resolve("src/main/libexec/archive-agent");
        Path archive = work.resolve("archive");
        List<String> command = Stream.of("bash", script, cluster.directory.resolve("dist"), archive, first, second)
                .map(Object::toString)
                .toList();

        assertThat(CommandRun.of(Map.of(), command)).isEqualTo(new CommandRun(0, ""));
        assertThat(archive).hasContent("b/B\n@lambda-proxy b/B run\na/A\nc/C");
    }

    @Test
    void the_cluster_starts_even_if_the_class_archive_cannot_be_created() throws IOException {
        Files.createFile(cluster.directory.resolve("unrecordable"));
        CommandRun up = cluster.up(1);
        assertThat(up.exitCode()).as(up.output()).isZero();
        assertThat(up.output())
                .contains("could not create the class data sharing archive: agents", "n1 primary running");
        assertThat(records()).isEmpty();
        assertThat(cluster.directory.resolve("recording")).doesNotExist();
        Files.delete(cluster.directory.resolve("unrecordable"));
    }

    @Test
    void up_cleans_up_after_a_killed_up() throws IOException {
        Process leftover = leftoverServer();
        CommandRun up = cluster.up(1);
        assertThat(up.exitCode()).as(up.output()).isZero();
        assertThat(leftover.isAlive()).isFalse();
        assertThat(cluster.directory.resolve("recording")).doesNotExist();
        assertThat(records()).hasSize(1);
    }

    @Test
    void down_cleans_up_after_a_killed_up() throws IOException {
        Process leftover = leftoverServer();
        assertThat(cluster.run("down").exitCode()).isZero();
        assertThat(leftover.isAlive()).isFalse();
        assertThat(cluster.directory.resolve("recording")).doesNotExist();
    }

    @Test
    void nothing_is_recorded_while_a_process_of_a_node_is_still_running() throws IOException {
        Process server = cluster.startPostgresStandIn("n1");
        assertThat(cluster.up(1).output()).doesNotContain(CREATING_ARCHIVE).contains("n1 primary running");
        assertThat(server.isAlive()).isTrue();
        assertThat(records()).isEmpty();
        server.destroyForcibly();
    }

    private Process leftoverServer() throws IOException {
        return cluster.startPostgresStandIn(Files.createDirectories(cluster.directory.resolve("recording/n1/data")));
    }

    private Stream<Path> records() throws IOException {
        try (Stream<Path> files = Files.list(cluster.directory.resolve("dist/lib"))) {
            return files.filter(file -> file.toString().endsWith(".jsa")).toList().stream();
        }
    }
}
