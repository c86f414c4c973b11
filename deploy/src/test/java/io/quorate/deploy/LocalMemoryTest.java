package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which cluster the scripts of {@code deploy/local} use by default, and when they stop waiting for processes that
 * do not exit.
 */
@Tag("slow")
class LocalMemoryTest {
    private static final String LOCAL =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath() + "/local/";

    private final LocalCluster cluster;
    private final Path other;
    private final String home;

    LocalMemoryTest(@TempDir Path folder) throws IOException {
        cluster = new LocalCluster(folder);
        home = folder.toString();
        other = folder.toRealPath().resolve("other");
    }

    @AfterEach
    void stop_the_clusters() {
        cluster.run("down", "--dir", other.toString(), "--purge");
        cluster.run("down", "--purge");
    }

    @Test
    void a_test_cannot_find_the_default_cluster_of_the_user() {
        assertThat(cluster.runUnnamed("uri").output()).contains("there is no local cluster in /dev/null/");
    }

    @Test
    void uses_and_reports_the_cluster_of_the_last_up() {
        cluster.up(1);
        String note = "using the cluster in " + cluster.directory + ", on which 'up' ran last";
        assertThat(cluster.runUnnamed("uri").output())
                .startsWith("uri: " + note)
                .contains("\npostgresql://");
        assertThat(cluster.runUnnamed("crash", "n1", "host").output()).startsWith("crash: " + note);
        assertThat(cluster.run("uri").output()).startsWith("postgresql://");
        assertThat(cluster.runUnnamed("down", "--purge").output()).startsWith("down: " + note);
        assertThat(cluster.directory).doesNotExist();
    }

    @Test
    void purge_needs_an_explicit_cluster_if_there_are_several() throws IOException {
        cluster.up(1);
        cluster.run("down");
        Files.createDirectory(other);
        assertThat(cluster.up(1, "--dir=" + other).exitCode()).isZero();
        CommandRun down = cluster.runUnnamed("down", "--purge");
        assertThat(down.exitCode()).isEqualTo(2);
        assertThat(down.output())
                .startsWith("down: invalid value \"\" for --dir: expected the directory of the cluster to purge")
                .contains(cluster.directory + " " + other);
        assertThat(other).exists();
        assertThat(cluster.run("down", "--purge").exitCode()).isZero();
        assertThat(cluster.runUnnamed("down", "--purge").exitCode()).isZero();
        assertThat(other).doesNotExist();
    }

    @Test
    void finding_processes_does_not_count_against_the_kill_timeout() {
        CommandRun run = bash("""
                stop_all() { SECONDS=$((SECONDS + 1000)); }
                node_pids() { [[ -e killed ]] || echo 1; }
                signal() { echo "$1"; touch killed; }
                kill_all n1
                """);
        assertThat(run).isEqualTo(new CommandRun(0, "KILL\n"));
    }

    @Test
    void only_a_check_started_after_the_deadline_reports_remaining_processes() {
        CommandRun run = bash("""
                slow_poll() { [[ ! -e seen ]] || return 0; touch seen; /bin/sleep 2.1; echo 1; }
                wait_until_none 1 slow_poll
                """);
        assertThat(run).isEqualTo(new CommandRun(0, ""));
    }

    @Test
    void reports_processes_that_do_not_exit_within_the_timeout() {
        CommandRun run = bash("""
                node_pids() { echo 4711; }
                signal() { true; }
                sleep() { SECONDS=$((SECONDS + 20)); }
                ! wait_until_none 50 node_pids n1 || exit 3
                kill_all n1
                """);
        assertThat(run).isEqualTo(new CommandRun(1, "bash: could not kill these processes of n1: 4711\n"));
    }

    private CommandRun bash(String text) {
        String sources = ". " + LOCAL + "lib.sh; . " + LOCAL + "cluster.sh; . " + LOCAL + "processes.sh\n";
        return CommandRun.of(Map.of("HOME", home), List.of("bash", "-c", "set -euo pipefail; cd; " + sources + text));
    }
}
