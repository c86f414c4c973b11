package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which processes {@code deploy/local/crash} kills, which it leaves alone, and which are restarted. */
@Tag("slow")
class LocalCrashTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private final LocalCluster cluster;

    LocalCrashTest(@TempDir Path folder) throws IOException {
        cluster = new LocalCluster(folder);
    }

    @AfterEach
    void stop_the_cluster() {
        cluster.run("down", "--dir", cluster.directory.toString(), "--purge");
    }

    @Test
    void a_killed_agent_stays_down_until_start_or_is_started_again_at_once() throws IOException {
        cluster.up(1);
        String first = await().atMost(DEADLINE).until(() -> cluster.pid("n1", "agent.pid"), pid -> !pid.isEmpty());
        assertThat(cluster.run("crash", "PRIMARY", "agent").output()).contains("pid " + first);
        assertThat(LocalCluster.isRunning(first)).isFalse();
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(cluster.log("n1")).contains("stays down until"));
        assertThat(cluster.run("crash", "n1", "agent").output()).contains("is not running");
        assertThat(cluster.run("start", "n1").exitCode()).isZero();
        String next = cluster.pid("n1", "agent.pid");
        cluster.run("crash", "n1", "agent", "--restart");
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(cluster.pid("n1", "agent.pid")).isNotIn("", first, next));
    }

    @Test
    void crashing_a_host_kills_all_processes_of_that_node_only() throws IOException {
        cluster.up(3);
        Process own = cluster.startPostgresStandIn("n1");
        Process foreign = cluster.startPostgresStandIn("n2");
        assertThat(cluster.run("crash", "n1", "host").exitCode()).isZero();
        assertThat(own.isAlive()).isFalse();
        assertThat(LocalCluster.isRunning(cluster.pid("n1", "supervisor.pid"))).isFalse();
        assertThat(LocalCluster.isRunning(cluster.pid("n1", "agent.pid"))).isFalse();
        assertThat(foreign.isAlive()).isTrue();
        assertThat(LocalCluster.isRunning(cluster.pid("n2", "agent.pid"))).isTrue();
        assertThat(cluster.run("crash", "n2", "postgres").output()).contains("pid " + foreign.pid());
        await().atMost(DEADLINE).until(() -> !foreign.isAlive());
    }

    @Test
    void a_reused_pid_is_not_killed() throws IOException {
        cluster.up(1);
        Process unrelated = new ProcessBuilder("sleep", "600").start();
        try {
            Files.createDirectories(cluster.node("n1").resolve("data"));
            Files.writeString(cluster.node("n1").resolve("data/postmaster.pid"), unrelated.pid() + "\n");
            cluster.run("crash", "n1", "host");
            Files.writeString(cluster.node("n1").resolve("agent.pid"), unrelated.pid() + "\n");
            Files.writeString(cluster.node("n1").resolve("supervisor.pid"), unrelated.pid() + "\n");
            assertThat(cluster.run("crash", "n1", "agent").output()).contains("is not running");
            assertThat(cluster.run("crash", "n1", "postgres").output()).contains("is not running");
            assertThat(cluster.run("crash", "n1", "host").output()).contains("node n1 is not running");
            assertThat(unrelated.isAlive()).isTrue();
        } finally {
            unrelated.destroyForcibly();
        }
    }

    @Test
    void a_purge_releases_the_shared_memory_of_a_killed_server_and_not_that_of_another_creator() throws IOException {
        cluster.up(3);
        SharedSegment own = leaveSegment("n1", "$!");
        SharedSegment foreign = leaveSegment("n2", "1");
        try {
            assertThat(own.exists()).isTrue();
            assertThat(cluster.run("down", "--purge").exitCode()).isZero();
            assertThat(own.exists()).isFalse();
        } finally {
            assertThat(CommandRun.of(Map.of(), List.of("ipcrm", "-m", foreign.id()))
                            .exitCode())
                    .as("the segment of the other creator still existed")
                    .isZero();
        }
    }

    /**
     * Leaves a shared memory segment behind, as a killed server does. The lock file names the given creator; {@code $!}
     * is the real one.
     */
    private SharedSegment leaveSegment(String node, String creator) throws IOException {
        Path data = Files.createDirectories(cluster.node(node).resolve("data"));
        String script = "cd \"$0\"; ipcmk -M 56 >made & wait; id=$(tr -cd 0-9 <made);"
                + " printf '%s\\n\\n\\n\\n\\n\\n  7 %s\\n' " + creator + " \"$id\" >postmaster.pid";
        CommandRun.of(Map.of(), List.of("sh", "-c", script, data.toString()));
        return SharedSegment.of(data).orElseThrow();
    }

    @Test
    void an_agent_that_needs_an_operator_is_not_restarted() throws IOException {
        cluster.up(1);
        Files.writeString(cluster.node("n1").resolve("exit"), "3");
        cluster.run("crash", "n1", "agent", "--restart");
        await().atMost(DEADLINE)
                .untilAsserted(
                        () -> assertThat(cluster.log("n1")).contains("exited with code 3 and will not be restarted"));
        Files.delete(cluster.node("n1").resolve("exit"));
        assertThat(cluster.run("start", "n1").exitCode()).isZero();
    }
}
