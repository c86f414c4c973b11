package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a rejoined node has the primary's data, and reports the data that the primary has lost, and no other. */
@Tag("slow")
@Tag("rejoin")
class RejoinRelationsIT {
    private static final int ROUNDS = Integer.getInteger("rewind.rounds", 2);
    private static final Duration STEP = Duration.ofMinutes(2);
    private static final List<String> WORKLOAD = List.of(
            "CREATE TABLE IF NOT EXISTS t# (id serial PRIMARY KEY, payload text)",
            "INSERT INTO t# (payload) SELECT repeat('x', 200) FROM generate_series(1, 500)",
            "DELETE FROM t# WHERE id > 50",
            "VACUUM t#",
            "INSERT INTO t# (payload) SELECT repeat('y', 200) FROM generate_series(1, 200)",
            "VACUUM FULL t#",
            "CREATE UNLOGGED TABLE IF NOT EXISTS u# AS TABLE t#",
            "CREATE TEMPORARY TABLE IF NOT EXISTS tmp# AS TABLE t#",
            "BEGIN; CREATE TABLE aborted AS TABLE t#; ROLLBACK",
            "TRUNCATE t#",
            "DROP TABLE IF EXISTS t#, u#, tmp#");

    private final LocalCluster cluster = LocalCluster.create(ClusterShape.TWO_AND_A_WITNESS);
    private final AtomicLong statements = new AtomicLong();
    private volatile boolean isFinished;

    RejoinRelationsIT() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        isFinished = true;
        cluster.close();
    }

    @Test
    void a_table_that_the_new_primary_has_lost_is_retained_and_can_be_restored() throws Exception {
        String old = cluster.awaitHealthy(STEP).primary().orElseThrow();
        String damaged = cluster.dataNamesExcept(old).get(0);
        List.of(
                        "CREATE TABLE t AS SELECT generate_series(1, 3000) id",
                        "VACUUM FREEZE t",
                        "CHECKPOINT",
                        "CREATE TABLE later AS SELECT 1")
                .forEach(cluster::queryPrimary);
        String file = cluster.queryPrimary("SELECT pg_relation_filepath('t')").strip();
        awaitRows(damaged, "later", "1");
        cluster.succeed("psql", damaged, "-c", "CHECKPOINT");
        Files.delete(cluster.data(damaged).resolve(file));

        cluster.crashWithUnsentWal(old);
        cluster.start(old);
        cluster.awaitHealthy(STEP);

        ClusterStatus status = cluster.await(
                "both nodes report the file",
                STEP,
                each -> each.hasProblem("relation_data_missing", file)
                        && each.problemsOf(damaged).toString().contains(file));
        assertThat(status.json().path("problems").findValuesAsText("severity")).contains("critical");
        ProgramRun check = cluster.run("clusterctl", "check", "role", "primary");
        assertThat(check.stdout()).contains("CRITICAL", file, "clusterctl reinit");
        cluster.succeed("clusterctl", "reinit", old, "--yes", "--few-standbys");
        cluster.awaitHealthy(STEP);
        assertThat(cluster.node(old).resolve("state/postgres/damage.txt"))
                .content()
                .contains(file);
        Matcher item = Pattern.compile("divergent/\\S+-missing-\\S+")
                .matcher(cluster.succeed("clusterctl", "retained", "list").stdout());
        assertThat(item.find()).isTrue();

        cluster.succeed("clusterctl", "stop", "--yes");
        Files.copy(
                cluster.node(old).resolve("state/postgres/" + item.group() + "/relations/" + file),
                cluster.data(damaged).resolve(file),
                StandardCopyOption.COPY_ATTRIBUTES);
        cluster.succeed("clusterctl", "start");
        cluster.awaitHealthy(STEP);
        cluster.queryPrimary("VACUUM FULL t");
        awaitRows(old, "t", "3000");
        cluster.succeed("clusterctl", "retained", "delete", old, item.group(), "--yes");
        cluster.await("no alarm remains", STEP, RejoinRelationsIT::hasNoAlarm);
    }

    @Test
    void a_removed_table_leaves_no_copy_and_the_end_of_a_shortened_one_is_reported() throws Exception {
        String old = cluster.awaitHealthy(STEP).primary().orElseThrow();
        String next = cluster.dataNamesExcept(old).get(0);
        Map<String, String> files = new HashMap<>();
        for (String table : List.of("dropped", "vacuumed", "shortened")) {
            cluster.queryPrimary("CREATE TABLE " + table + " AS SELECT generate_series(1, 3000) id");
            cluster.queryPrimary("VACUUM FREEZE " + table);
            files.put(
                    table,
                    cluster.queryPrimary("SELECT pg_relation_filepath('" + table + "')")
                            .strip());
        }
        List.of("CHECKPOINT", "CREATE TABLE later AS SELECT 1").forEach(cluster::queryPrimary);
        awaitRows(next, "later", "1");
        cluster.succeed("psql", next, "-c", "CHECKPOINT");
        String lost = Objects.requireNonNull(files.get("shortened"));
        Path shortened = cluster.data(next).resolve(lost);
        Files.write(shortened, Arrays.copyOf(Files.readAllBytes(shortened), 8192));
        cluster.crashWithUnsentWal(old);
        List.of("DROP TABLE dropped", "DELETE FROM vacuumed WHERE id > 10", "VACUUM vacuumed")
                .forEach(cluster::queryPrimary);

        cluster.start(old);

        cluster.await("the alarm", STEP, each -> each.hasProblem("relation_data_missing", lost));
        Path retained = cluster.node(old).resolve("state/postgres/divergent");
        cluster.awaitThat("only the lost data is retained", STEP, () -> {
            try (Stream<Path> tree = Files.walk(retained)) {
                List<String> paths = tree.map(Path::toString)
                        .filter(path -> files.values().stream().anyMatch(path::contains))
                        .toList();
                return paths.size() == 1 && paths.get(0).matches(".*-missing-.*" + lost + ".from-8192");
            } catch (IOException | UncheckedIOException justMoved) {
                return false;
            }
        });
    }

    @Test
    void a_node_that_would_copy_a_changed_template_is_cloned_after_a_failover_and_after_a_crash() throws Exception {
        String old = cluster.awaitHealthy(STEP).primary().orElseThrow();
        String next = cluster.dataNamesExcept(old).get(0);
        cluster.queryPrimary("CREATE DATABASE shop");
        cluster.crashWithUnsentWal(old);
        copyAndChangeTemplate(next, "first");
        assertClonedAtStart(old, "first", "cannot rewind: replay damages the database");

        copyAndChangeTemplate(next, "second");
        cluster.queryPrimary("CREATE TABLE later AS SELECT 1");
        awaitRows(old, "later", "1");
        cluster.crash(old, "host");
        assertClonedAtStart(old, "second", "after a crash, replay damages the database");

        cluster.succeed("clusterctl", "switchover", "--to", old, "--yes");
        cluster.await("no alarm remains", STEP, RejoinRelationsIT::hasNoAlarm);
    }

    private void copyAndChangeTemplate(String primary, String copy) {
        boolean hasStrategy =
                Integer.parseInt(cluster.queryPrimary("SHOW server_version_num").strip()) >= 150_000;
        queryIn("shop", primary, "CREATE TABLE " + copy + " AS SELECT generate_series(1, 8000) id");
        cluster.queryPrimary("CREATE DATABASE " + copy + " TEMPLATE shop" + (hasStrategy ? " STRATEGY FILE_COPY" : ""));
        queryIn("shop", primary, "DROP TABLE " + copy);
    }

    private void assertClonedAtStart(String node, String copy, String cause) {
        AgentLog log = AgentLog.of(cluster.node(node));
        cluster.start(node);
        cluster.awaitThat(node + " is cloned", STEP, () -> log.contains("CLONE"));
        cluster.await(node + " streams", STEP, status -> status.isStreaming(node));
        cluster.awaitHealthy(STEP);
        assertThat(log.contains(cause)).as("%s", log.since()).isTrue();
        assertThat(queryIn(copy, node, "SELECT count(*) FROM " + copy)).isEqualTo("8000");
    }

    private String queryIn(String database, String node, String sql) {
        return cluster.succeed("psql", node, "-d", database, "-AtXqc", sql)
                .stdout()
                .strip();
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void failovers_while_tables_are_created_and_removed_raise_no_alarm() throws Exception {
        cluster.awaitHealthy(STEP);
        CompletableFuture<Void> workload = CompletableFuture.runAsync(this::runWorkload);
        for (int round = 1; round <= ROUNDS; round++) {
            String old = cluster.awaitHealthy(STEP).primary().orElseThrow();
            awaitWork();
            if (round % 3 != 0) {
                cluster.queryPrimary("CHECKPOINT");
            }
            cluster.crashWithUnsentWal(old);
            awaitWork();
            AgentLog log = AgentLog.of(cluster.node(old));
            cluster.start(old);

            assertThat(cluster.awaitHealthy(STEP).isStreaming(old)).isTrue();
            assertThat(log.since())
                    .anyMatch(line -> line.matches(".*rewind to \\w+ finished.*"))
                    .noneMatch(line -> line.contains("CLONE") || line.contains("has lost data"));
            log.since().stream()
                    .filter(line -> line.contains("saving relation data"))
                    .forEach(System.out::println);
            cluster.await("no alarm after round " + round, STEP, RejoinRelationsIT::hasNoAlarm);
        }
        isFinished = true;
        workload.join();
    }

    private static boolean hasNoAlarm(ClusterStatus status) {
        return status.isQuorum()
                && !status.hasProblem("data_damaged", "")
                && !status.json().path("problems").findValuesAsText("severity").contains("critical");
    }

    private void awaitRows(String node, String table, String count) {
        cluster.awaitThat(
                node + " has the rows of " + table,
                STEP,
                () -> cluster.run("psql", node, "-AtXqc", "SELECT count(*) FROM " + table)
                        .stdout()
                        .strip()
                        .equals(count));
    }

    private void awaitWork() {
        long wanted = statements.get() + 100;
        cluster.awaitThat("the workload makes progress", STEP, () -> statements.get() > wanted);
    }

    /** Takes many tables through the statements, in different phases. Commits do not wait, so that the old primary diverges. */
    private void runWorkload() {
        int[] steps = new int[30];
        Random random = new Random(1);
        while (!isFinished) {
            try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                    Statement statement = connection.createStatement()) {
                statement.execute("SET synchronous_commit = local");
                while (!isFinished) {
                    int table = random.nextInt(steps.length);
                    statement.execute(
                            WORKLOAD.get(steps[table]++ % WORKLOAD.size()).replace("#", Integer.toString(table)));
                    statements.incrementAndGet();
                    LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
                }
            } catch (SQLException failoverOrDiscardedTable) {
                LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
            }
        }
    }
}
