package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the full lifecycle of an existing database: adoption into a cluster, a failover, and detaching it again. */
@Tag("adoption")
@Tag("slow")
class AdoptionIT {
    private static final int NODES = 3;
    private static final Duration REPLAYED = Duration.ofSeconds(30);
    private static final String ROWS =
            "SELECT count(*), sum(aid), sum(abalance), (SELECT count(*) FROM pgbench_history) FROM pgbench_accounts";
    private static final String NEW_ROW = "INSERT INTO pgbench_history (tid, bid, aid, delta) VALUES (1, 1, 1, 1)";

    @Test
    void an_existing_database_is_adopted_fails_over_and_is_detached_again() throws IOException, SQLException {
        try (PgbenchDatabase database = PgbenchDatabase.create()) {
            database.start();
            String before = database.query(ROWS);
            database.stop();
            String after = inCluster(database, before);
            database.start();
            assertThat(database.query(ROWS)).isEqualTo(after);
            assertThat(database.query(NEW_ROW)).isEqualTo("INSERT 0 1");
            assertThat(database.query(ROWS)).isNotEqualTo(after);
            database.stop();
        }
    }

    @Test
    @Tag("slow")
    void unlogged_rows_survive_the_adoption_and_a_stop_but_a_start_without_the_primary_elects_a_standby()
            throws IOException {
        try (PgbenchDatabase database = PgbenchDatabase.create()) {
            database.start();
            database.query("CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 1000) AS id");
            database.stop();
            try (LocalCluster cluster = LocalCluster.adopting(database.data(), NODES)) {
                cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
                assertThat(unloggedRows(cluster)).isEqualTo("1000");

                cluster.succeed("clusterctl", "stop", "--yes");
                cluster.crash("n1", "host");
                AgentLog log = AgentLog.of(cluster.node("n1"));
                cluster.start("n1");
                // A start without the agent of n1 would elect a standby.
                cluster.awaitThat("the agent of n1 is back", LocalCluster.STARTUP_TIMEOUT, log::isRunning);
                cluster.await(
                        "n1 reports",
                        LocalCluster.STARTUP_TIMEOUT,
                        now -> now.isQuorum() && !now.state("n1").equals("unreachable"));
                cluster.succeed("clusterctl", "start", "--timeout=2min");
                assertThat(cluster.status().primary()).as(cluster::describe).contains("n1");
                assertThat(unloggedRows(cluster)).as(cluster::describe).isEqualTo("1000");
                assertThat(cluster.succeed("clusterctl", "events").stdout()).contains("without recovery");

                cluster.succeed("clusterctl", "stop", "--yes");
                cluster.crash("n1", "host");
                cluster.awaitThat(
                        "a standby is the primary",
                        LocalCluster.STARTUP_TIMEOUT,
                        () -> cluster.run("clusterctl", "start", "--timeout=10s")
                                                .exitCode()
                                        == 0
                                || cluster.status().primary().isPresent());
                cluster.start("n1");
                assertThat(cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary())
                        .get()
                        .isNotEqualTo("n1");
                assertThat(unloggedRows(cluster)).isEqualTo("0");
            }
        }
    }

    private static String unloggedRows(LocalCluster cluster) {
        return cluster.succeed("psql", "PRIMARY", "-d", PgbenchDatabase.NAME, "-XAtc", "SELECT count(*) FROM cache")
                .stdout()
                .strip();
    }

    /**
     * A foreign server is not stopped when the agent starts, or when the node is stopped or removed from the cluster.
     * The cluster's own server would be stopped.
     */
    @Test
    void a_foreign_server_keeps_running_whatever_happens_to_the_node() throws IOException {
        try (PgbenchDatabase database = PgbenchDatabase.create();
                LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(NODES))) {
            String node =
                    Incident.in(cluster, new MeasurementTable()).standbys().get(0);
            cluster.crash(node, "host");
            pointTo(database.data(), cluster, node);
            database.start();

            cluster.start(node);
            awaitLeftAlone(cluster, node);
            assertThat(cluster.stop(node).stdout()).contains("does not belong to the cluster and was left running");
            assertThat(cluster.guards(node).pids()).isEmpty();

            cluster.start(node);
            awaitLeftAlone(cluster, node);
            cluster.awaitThat(
                    node + " can be removed",
                    REPLAYED,
                    () -> cluster.run("clusterctl", "member", "remove", node).exitCode() == 0);
            Path exit = cluster.node(node).resolve("agent.exit");
            cluster.awaitThat("its agent exits", REPLAYED, () -> Files.exists(exit));

            assertThat(cluster.guards(node).pids()).isEmpty();
            assertThat(database.query(NEW_ROW)).isEqualTo("INSERT 0 1");
            assertThat(database.data().resolve("standby.signal")).doesNotExist();
            database.stop();
        }
    }

    private static void awaitLeftAlone(LocalCluster cluster, String node) {
        cluster.awaitThat(
                "the status reports the foreign data directory",
                REPLAYED,
                () -> cluster.statusSeenFrom(node).problemsOf(node).stream()
                        .anyMatch(text -> text.contains("left untouched, as is the server running in it")));
    }

    private static void pointTo(Path data, LocalCluster cluster, String node) throws IOException {
        Path file = cluster.node(node).resolve("quorate-agent.yaml");
        String before = Files.readString(file);
        String after = before.replace(cluster.data(node).toString(), data.toString());
        assertThat(after).isNotEqualTo(before);
        Files.writeString(file, after);
    }

    /** Runs the database in a cluster and returns the final row summary. */
    private static String inCluster(PgbenchDatabase database, String before) throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.adopting(database.data(), NODES)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            assertThat(incident.primary()).isEqualTo("n1");
            awaitEverywhere(cluster, before);
            fail(incident);
            awaitEverywhere(cluster, before);
            psql(cluster, cluster.status().primary().orElseThrow(), NEW_ROW);
            String after = psql(cluster, cluster.status().primary().orElseThrow(), ROWS);
            assertThat(after).isNotEqualTo(before);
            awaitEverywhere(cluster, after);
            cluster.succeed("down");
            ProgramRun purge = cluster.run("down", "--purge");
            assertThat(purge.exitCode()).as(purge.output()).isEqualTo(1);
            assertThat(purge.stderr()).contains(database.data().toString(), "detach-data");
            ProgramRun release = cluster.detachData();
            assertThat(release.exitCode()).as(release.output()).isZero();
            return after;
        }
    }

    private static void fail(Incident incident) throws SQLException {
        try (InsertLoad load = incident.load()) {
            incident.cluster().crash(incident.primary(), "postgres");
            long crash = System.nanoTime();
            incident.awaitSuccessor(load);
            Duration rejoin = incident.awaitStreaming(incident.primary(), crash);
            System.out.println(incident.report("adopted, PostgreSQL killed", load, rejoin));
        }
    }

    private static void awaitEverywhere(LocalCluster cluster, String rows) {
        for (String name : cluster.names()) {
            cluster.awaitThat(
                    "the rows on " + name + " are " + rows,
                    REPLAYED,
                    () -> psql(cluster, name, ROWS).equals(rows));
        }
    }

    /** Runs a statement as the PostgreSQL superuser on the node. */
    private static String psql(LocalCluster cluster, String name, String sql) {
        return cluster.succeed("psql", name, "-d", PgbenchDatabase.NAME, "-Atc", sql)
                .stdout()
                .strip();
    }
}
