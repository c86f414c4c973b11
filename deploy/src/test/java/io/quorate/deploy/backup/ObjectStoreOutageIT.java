package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.needs.Requires;
import io.quorate.consensus.needs.S3Server;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the alarms of a real cluster that loses its S3 server for five minutes. */
@Tag("slow")
@Tag("backup")
@Requires(tools = {"seaweedfs", "openssl"})
class ObjectStoreOutageIT {
    private static final Duration LONG = Duration.ofMinutes(3);
    private static final String STORE = "s3 bucket \"backups\" at localhost";
    private static final String STUCK = "archive_stuck";
    private static final String UNAVAILABLE = "repository_unavailable";

    private final HttpClient http = HttpClient.newHttpClient();
    private Path folder;
    private S3Server store;
    private LocalCluster cluster;
    private long outageStart;

    @BeforeEach
    void start() throws IOException {
        folder = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        store = new S3Server(ServerAccount.newDirectory(folder));
        cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
    }

    @AfterEach
    void stop() throws IOException {
        try {
            store.close();
            cluster.close();
        } finally {
            LocalCluster.remove(folder);
        }
    }

    @Test
    void the_alarm_names_the_store_and_survives_a_switchover_and_an_agent_restart() throws Exception {
        Duration refusal = enableBackups();
        assertThat(nodesWith(STUCK)).isEmpty();

        store.stop();
        outageStart = System.nanoTime();
        write();
        cluster.awaitThat(
                "all nodes raise both alarms",
                Duration.ofSeconds(100),
                () -> nodesWith(STUCK).size() == 3 && nodesWith(UNAVAILABLE).size() == 3);
        await().atMost(Duration.ofSeconds(15))
                .untilAsserted(() -> assertThat(problems())
                        .contains("archive_command hangs; could not read " + STORE, "Connection refused"));
        assertThat(cluster.run("clusterctl", "check", "archive").stdout())
                .contains("CRITICAL", "standby: the primary archives");
        sampleUntil(() -> hasLasted(120));

        String first = primary();
        FutureTask<ProgramRun> switchover =
                new FutureTask<>(() -> cluster.succeed("clusterctl", "switchover", "--yes"));
        new Thread(switchover, "switchover").start();
        sampleUntil(switchover::isDone);
        assertThat(switchover.get().exitCode()).isZero();
        assertThat(primary()).isNotEqualTo(first);
        write();
        sampleUntil(() -> hasLasted(200));
        assertThat(problems()).contains("archive_command hangs");

        String second = primary();
        cluster.restartAgent(second);
        await().during(Duration.ofSeconds(30)).atMost(LONG).until(() -> {
            assertThat(nodesWith(STUCK)).containsAll(cluster.dataNamesExcept(second));
            return true;
        });
        write();
        sampleUntil(() -> hasLasted(300));

        store.start();
        cluster.awaitThat(
                "the alarms end",
                LONG,
                () -> nodesWith(STUCK).isEmpty() && nodesWith(UNAVAILABLE).isEmpty());
        write();
        // The verification replays all WAL since the backup from before the outage, and so fails at a gap.
        assertThat(cluster.succeed("clusterctl", "backup", "verify").stdout()).contains("all subsequent WAL");
        assertThat(cluster.succeed("clusterctl", "backup", "list", "--output=json")
                        .json()
                        .path("backups"))
                .hasSize(1);
        assertThat(problems()).doesNotContain("archiv");
        assertThat(refusal).isLessThan(Duration.ofSeconds(15));
    }

    /** Returns how long the first attempt, with a silent store, took to fail. */
    private Duration enableBackups() throws IOException {
        Path config = Files.writeString(
                folder.resolve("pgbackrest.conf"),
                "[global]\ncompress-type=lz4\nlog-level-file=off\nlock-path=" + ServerAccount.newDirectory(folder)
                        + "\n" + store.pgBackRestOptions());
        String[] setup = {"backup", "setup", "--pgbackrest-config=" + config};
        store.start();
        store.freeze();
        long start = System.nanoTime();
        ProgramRun refused = cluster.run("clusterctl", setup);
        Duration refusal = Duration.ofNanos(System.nanoTime() - start);
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.stderr()).contains(STORE, "no answer");
        store.thaw();
        cluster.succeed("clusterctl", setup);
        cluster.succeed("clusterctl", "restart", "--pending", "--yes", "--let-writes-wait");
        cluster.awaitThat(
                "the first backup exists",
                LONG,
                () -> cluster.status().json().path("backups").hasNonNull("backup_age_ms"));
        return refusal;
    }

    /** Checks repeatedly that all nodes export both alarms, and that the status shows the stall and names the store. */
    private void sampleUntil(BooleanSupplier isOver) {
        await().atMost(LONG).pollInterval(Duration.ofSeconds(1)).until(() -> {
            assertThat(nodesWith(STUCK)).hasSize(3);
            assertThat(nodesWith(UNAVAILABLE)).hasSize(3);
            assertThat(problems())
                    .contains("WAL archiving is stuck", STORE)
                    .doesNotContain(S3Server.KEY, S3Server.SECRET);
            return isOver.getAsBoolean();
        });
    }

    private boolean hasLasted(int seconds) {
        return System.nanoTime() - outageStart >= Duration.ofSeconds(seconds).toNanos();
    }

    private List<String> nodesWith(String alarm) {
        return cluster.names().stream()
                .filter(node -> metrics(node)
                        .lines()
                        .anyMatch(line -> line.matches("quorate_alarm_" + alarm + "\\{.*} 1(\\.0)?")))
                .toList();
    }

    /** Returns an empty text while the agent restarts. */
    private String metrics(String node) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + cluster.httpPort(node) + "/metrics"))
                .timeout(Duration.ofSeconds(20))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body)
                .exceptionally(unreachable -> "")
                .join();
    }

    private String problems() {
        return String.join("\n", cluster.status().problems());
    }

    private String primary() {
        return cluster.status().primary().orElseThrow();
    }

    private void write() {
        cluster.succeed(
                "psql",
                "PRIMARY",
                "-AtXqc",
                "CREATE TABLE IF NOT EXISTS t (id int); INSERT INTO t SELECT generate_series(1, 5000); SELECT pg_switch_wal()");
    }
}
