package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Builds standbys from each source as an operator would, and prints how much was copied and how fast. */
@Tag("slow")
@Tag("rejoin")
@Tag("large")
@Tag("extended")
class LargeRebuildIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(180 + LargeDatabase.MEGABYTES / 10);

    /** The rate limit in MB per second. */
    private static final int RATE = Math.min(60, 7 + LargeDatabase.MEGABYTES / 50);

    private static final String LIMIT = "--max-rate=" + RATE + "MB";
    private static final String PROGRESS = "copied \\d+ of \\d+ MB \\(\\d+%\\) from [^,]+, [^,]+B/s, about [^,]+ left";

    private final LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
    private final BackupRepository repository = new BackupRepository(cluster);

    LargeRebuildIT() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        repository.close();
    }

    @Test
    void standbys_are_built_without_copying_the_primary() throws Exception {
        LargeDatabase.fill(cluster);
        repository.turnOn();
        String primary = repository.primary();
        for (String each : cluster.names()) {
            cluster.succeed(
                    "psql",
                    each,
                    "-c",
                    "ALTER SYSTEM SET log_replication_commands = on",
                    "-c",
                    "SELECT pg_reload_conf()");
        }
        List<String> standbys = cluster.dataNamesExcept(primary);
        String node = standbys.get(0);

        resumeHalfway(node);
        changeOnePercent(node);
        cluster.succeed("clusterctl", "reinit", standbys.get(1), "--yes", "--delta");
        var _ = copiedShare(standbys.get(1), "tables written by WAL replay");

        CompletableFuture<ProgramRun> clone = CompletableFuture.supplyAsync(() ->
                cluster.run("clusterctl", "reinit", node, "--yes", "--from=" + standbys.get(1), LIMIT, "--timeout=40"));
        measureRate(node, standbys.get(1));
        assertThat(clone.get().stderr()).containsPattern(PROGRESS);
        assertThat(serverLog(standbys.get(1))).contains("BASE_BACKUP");

        cluster.succeed("join", "--from=backup", LIMIT);
        measureRate("n4", "backup");
        assertThat(serverLog(primary)).contains("START_REPLICATION").doesNotContain("BASE_BACKUP");
    }

    private void resumeHalfway(String node) throws Exception {
        // Every table has to be copied.
        for (String file : repository
                .sql("SELECT pg_relation_filepath(oid) FROM pg_class WHERE relname ~ '^large_[0-9]+$'")
                .lines()
                .toList()) {
            Files.delete(cluster.data(node).resolve(file));
        }
        Path work = cluster.node(node).resolve("data.quorate-rebuilding");
        cluster.run("clusterctl", "reinit", node, "--yes", "--in-place", LIMIT, "--timeout=1");
        cluster.awaitThat(
                "half of the tables are restored", TIMEOUT, () -> megabytes(work) > 30 + LargeDatabase.MEGABYTES / 2.0);
        cluster.crash(node, "host");
        assertThat(cluster.data(node)).doesNotExist();
        assertThat(work.resolve("global/pg_control")).doesNotExist();
        cluster.start(node);
        assertThat(copiedShare(node, "resumed")).isLessThan(0.6);
    }

    private void changeOnePercent(String node) throws Exception {
        repository.sql("UPDATE " + LargeDatabase.table(1) + " SET payload = 'changed'");
        // Without a checkpoint, the standby would stop without writing the changes to its files.
        repository.sql("CHECKPOINT");
        awaitSameRows(node);
        cluster.succeed("clusterctl", "reinit", node, "--yes", "--in-place");
        assertThat(copiedShare(node, "1 % changed")).isBetween(0.005, 0.1);
        assertThat(cluster.node(node)).isDirectoryNotContaining("glob:**/data.*");
    }

    private double copiedShare(String node, String what) throws Exception {
        awaitSameRows(node);
        MatchResult last = Pattern.compile("copied_bytes=\"?(\\d+)\"? unchanged_bytes=\"?(\\d+)")
                .matcher(Files.readString(cluster.node(node).resolve("log/agent.log")))
                .results()
                .reduce((earlier, later) -> later)
                .orElseThrow();
        double copied = Double.parseDouble(last.group(1));
        double all = copied + Double.parseDouble(last.group(2));
        System.out.printf(
                "rebuild in place, %s: copied %.0f of %.0f MB (%.1f %%)%n",
                what, copied / (1 << 20), all / (1 << 20), 100 * copied / all);
        return copied / all;
    }

    /** Measures the growth of the new directory, and checks the progress displays meanwhile. */
    private void measureRate(String node, String source) throws Exception {
        Path copy = cluster.node(node).resolve("data.cloning");
        cluster.awaitThat("the copy has begun", TIMEOUT, () -> megabytes(copy) > 0);
        double first = megabytes(copy);
        long start = System.nanoTime();
        cluster.awaitThat(
                "the page shows the progress",
                TIMEOUT,
                () -> Pattern.compile(PROGRESS).matcher(page()).find());
        assertThat(cluster.run("clusterctl", "status").stdout().replaceAll("\\s+", " "))
                .containsPattern(PROGRESS)
                .contains("from " + source);
        cluster.awaitThat("most data is copied", TIMEOUT, () -> megabytes(copy) > 0.9 * LargeDatabase.MEGABYTES);
        double rate = (megabytes(copy) - first) * 1e9 / (System.nanoTime() - start);
        System.out.printf("rebuild from %s: %.2f times the limit of %d MB/s%n", source, rate / RATE, RATE);
        awaitSameRows(node);
    }

    private String page() throws IOException {
        URLConnection page = URI.create("http://127.0.0.1:" + cluster.httpPort("n1") + "/ui/now.json")
                .toURL()
                .openConnection();
        page.setReadTimeout(10_000);
        try (InputStream body = page.getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static double megabytes(Path data) {
        return bytes(data.resolve("base").toFile()) / (double) (1 << 20);
    }

    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(LargeRebuildIT::bytes).sum();
    }

    private void awaitSameRows(String node) {
        String query = "SELECT sum(length(payload)) FROM " + LargeDatabase.table(1);
        String expected = repository.sql(query);
        cluster.await(node + " streams", TIMEOUT, status -> status.isStreaming(node));
        cluster.awaitThat(
                node + " has all rows",
                TIMEOUT,
                () -> cluster.run("psql", node, "-AtXqc", query)
                        .stdout()
                        .strip()
                        .equals(expected));
        cluster.await(
                node + " is a synchronous standby",
                TIMEOUT,
                status -> status.isStreaming(node)
                        && status.established()
                                .filter(nodes -> nodes.contains(node))
                                .isPresent());
    }

    private String serverLog(String node) throws IOException {
        return Files.readString(cluster.node(node).resolve("state/postgres/log/postgresql.log"));
    }
}
