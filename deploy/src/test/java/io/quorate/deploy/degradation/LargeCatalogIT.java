package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs {@code status}, a switchover and a rewind with the agents' default heap, in a cluster with
 * {@code -Dlarge.databases} databases that together have {@code -Dlarge.relations} tables.
 */
@Tag("slow")
@Tag("degradation")
@Tag("extended")
class LargeCatalogIT {
    private static final int DATABASES = LargeDatabase.count("large.databases", 5);
    private static final int RELATIONS = LargeDatabase.count("large.relations", 2000);
    private static final Duration STEP = Duration.ofMinutes(30);

    /** Allows for caches and the Raft log. It is 32 bytes for each of 500,000 relations. */
    private static final int MAX_GROWTH_MEGABYTES = 16;

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void status_a_switchover_and_a_rewind_work_within_the_default_heap() throws Exception {
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.TWO_AND_A_WITNESS)) {
            String first = cluster.awaitHealthy(STEP).primary().orElseThrow();
            int empty = AgentHeap.watch(cluster, first).liveMegabytes();
            System.out.printf("empty cluster: %d MB live%n", empty);
            createCatalog(cluster);

            String source = cluster.awaitHealthy(STEP).primary().orElseThrow();
            String target = cluster.dataNamesExcept(source).get(0);
            AgentHeap sourceHeap = AgentHeap.watch(cluster, source);
            AgentHeap targetHeap = AgentHeap.watch(cluster, target);
            List<AgentLog> logs = List.of(AgentLog.of(cluster.node(source)), AgentLog.of(cluster.node(target)));
            assertThat(cluster.run("clusterctl", "status").stdout()).contains(source, target, "streaming");
            report("status, primary", sourceHeap, empty);

            System.out.print(cluster.succeed("clusterctl", "switchover", "--to", target, "--yes")
                    .output());
            assertThat(cluster.awaitHealthy(STEP).primary()).contains(target);
            report("switchover, old primary", sourceHeap, empty);
            report("switchover, new primary", targetHeap, empty);

            cluster.crashWithUnsentWal(target);
            AgentLog rejoin = AgentLog.of(cluster.node(target));
            cluster.start(target);
            cluster.awaitThat("the agent of " + target + " runs", STEP, rejoin::isRunning);
            AgentHeap rewoundHeap = AgentHeap.watch(cluster, target);
            cluster.awaitHealthy(STEP);
            report("rewind, target", rewoundHeap, empty);
            report("rewind, source", sourceHeap, empty);

            assertThat(rejoin.since()).anyMatch(line -> line.contains("REWIND"));
            for (AgentLog log : logs) {
                assertThat(log.since()).noneMatch(line -> line.contains("CLONE") || line.contains("OutOfMemoryError"));
            }
            assertThat(sql(cluster, target, database(DATABASES), "SELECT count(*) FROM t" + tablesPerDatabase()))
                    .isEqualTo("0");
        }
    }

    private static void report(String step, AgentHeap heap, int empty) throws IOException {
        int live = heap.liveMegabytes();
        System.out.printf("%s: %d MB live, peak %d MB%n", step, live, heap.peakMegabytes());
        assertThat(live).as(step).isLessThanOrEqualTo(empty + MAX_GROWTH_MEGABYTES);
    }

    /** Creates the tables in one database and copies its files, which writes almost no WAL. */
    private static void createCatalog(LocalCluster cluster) {
        String primary = cluster.awaitHealthy(STEP).primary().orElseThrow();
        int version = Integer.parseInt(sql(cluster, primary, "postgres", "SHOW server_version_num"));
        String strategy = version >= 150_000 ? " STRATEGY FILE_COPY" : "";
        sql(cluster, primary, "postgres", "CREATE DATABASE " + database(1));
        sql(cluster, primary, database(1), """
                DO $$ BEGIN FOR i IN 1..%d LOOP
                    EXECUTE 'CREATE TABLE t' || i || ' (id int)';
                    IF mod(i, 500) = 0 THEN COMMIT; END IF;
                END LOOP; END $$""".formatted(tablesPerDatabase()));
        for (int number = 2; number <= DATABASES; number++) {
            sql(
                    cluster,
                    primary,
                    "postgres",
                    "CREATE DATABASE " + database(number) + " TEMPLATE " + database(1) + strategy);
        }
        String standby = cluster.dataNamesExcept(primary).get(0);
        String hasLast = "SELECT count(*) FROM pg_database WHERE datname = '" + database(DATABASES) + "'";
        cluster.awaitThat(
                standby + " has all databases",
                STEP,
                () -> sql(cluster, standby, "postgres", hasLast).equals("1"));
        // Without a restartpoint, crash recovery would copy every database again.
        sql(cluster, standby, "postgres", "CHECKPOINT");
        System.out.printf("%d databases with %d tables each%n", DATABASES, tablesPerDatabase());
    }

    private static int tablesPerDatabase() {
        return (RELATIONS + DATABASES - 1) / DATABASES;
    }

    private static String database(int number) {
        return "tenant_" + number;
    }

    static String sql(LocalCluster cluster, String node, String database, String sql) {
        return cluster.succeed("psql", node, "-qAt", "-v", "ON_ERROR_STOP=1", "-c", "\\connect " + database, "-c", sql)
                .stdout()
                .strip();
    }
}
