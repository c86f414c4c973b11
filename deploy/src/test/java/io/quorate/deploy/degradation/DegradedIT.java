package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SlowFlushes;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Degrades one host of three while an application writes through PgBouncer. Requires root. */
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("degradation")
@Requires(
        namespaces = true,
        tools = {"gcc", "haproxy", "iptables"})
class DegradedIT {
    private static final Duration NAMED = Duration.ofSeconds(30);
    private static final Duration RECOVERED = Duration.ofMinutes(3);
    private static final Duration SAMPLE = Duration.ofSeconds(5);
    private static final String DROP = " INPUT -i eth0 -j DROP";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_slow_coordinator_does_not_cost_the_lease(boolean hasWitness) throws Exception {
        run(hasWitness, trial -> {
            NetworkedCluster cluster = trial.cluster();
            for (int millis : List.of(2500, 300, 1000, 1500, 10_000)) {
                String slow = trial.awaitCoordinator(hasWitness);
                cluster.network.delayFlushes(slow, Duration.ofMillis(millis));
                trial.assertCoordinatorLeaves(slow, "flushes of " + millis + " ms");
                cluster.network.delayFlushes(slow, Duration.ZERO);
            }
            String deaf = trial.awaitCoordinator(hasWitness);
            cluster.network.iptables(deaf, "-A INPUT -i eth0 -p tcp --dport 7401 -j DROP");
            trial.assertCoordinatorLeaves(deaf, "a blocked API port");
        });
    }

    /** With two data nodes, commits would wait for the slow disk in either role, so the operator decides. */
    @Tag("extended")
    @Test
    void an_operator_can_switch_over_from_a_slow_disk() throws Exception {
        run(true, trial -> {
            // A switchover flushes every changed file, and the creation of the cluster has changed many.
            trial.cluster().sql(trial.primary(), "CHECKPOINT");
            // The checkpoint of a switchover would usually be paced after this much WAL.
            trial.cluster().sql(trial.primary(), "SELECT pg_logical_emit_message(true, '', repeat('x', 18000000))");
            pause(SAMPLE);
            int usual = trial.commits();
            trial.cluster().network.delayFlushes(trial.primary(), Duration.ofSeconds(1));
            // The machine's disk also has the work of the other nodes. It may count as saturated, and the hint then has
            // no command.
            trial.cluster().await("the primary is named", NAMED, now -> now.hasProblem("node_degraded", "WAL disk"));
            trial.follow("clusterctl switchover");
            trial.follow("clusterctl member set " + trial.primary() + " --no-sync --few-standbys");
            trial.assertRecovery("WAL disk", usual, false);
        });
    }

    @Tag("extended")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_work_leaves_a_flapping_link(boolean hasWitness) throws Exception {
        run(hasWitness, trial -> {
            int usual = trial.commits();
            String loop = "while iptables -w -A" + DROP + " && sleep 2 && iptables -w -D" + DROP + "; do sleep 2; done";
            // Closing the network kills this process.
            Process flapping =
                    new ProcessBuilder(trial.cluster().network.on(trial.primary(), List.of("sh", "-c", loop))).start();
            trial.assertRecovery("network", usual, hasWitness);
            assertThat(flapping.isAlive()).isTrue();
        });
    }

    @Test
    void load_equally_slow_disks_and_a_lost_standby_cause_no_switchover() throws Exception {
        run(false, trial -> {
            NetworkedCluster cluster = trial.cluster();
            String standby = cluster.namesExcept(trial.primary()).get(0);
            trial.awaitCoordinator(false);
            String coordinator = cluster.status().coordinator();
            trial.delayAllFlushes(Duration.ofMillis(300));
            pause(NAMED);
            trial.delayAllFlushes(Duration.ZERO);
            assertThat(cluster.awaitHealthy().coordinator()).isEqualTo(coordinator);
            cluster.shell(trial.primary(), "pgbench -qi -I tg -s 20 app");
            cluster.ask("reinit", standby, "--yes");
            cluster.stop(standby);
            pause(NAMED);
            assertThat(cluster.ask("events")).doesNotContain("degraded");
            assertThat(cluster.status().primary()).contains(trial.primary());
        });
    }

    @Tag("extended")
    @Test
    void a_backup_causes_no_switchover() throws Exception {
        try (NetworkedCluster cluster = NetworkedCluster.up()) {
            Path repository = cluster.node("n1").resolve("repository");
            cluster.shell("n1", "mkdir " + repository);
            cluster.ask(
                    "backup",
                    "setup",
                    "--repository=" + repository,
                    "--stanza=test-" + ProcessHandle.current().pid());
            cluster.ask("restart", "--pending", "--yes");
            ClusterStatus before = cluster.awaitHealthy();
            String primary = before.primary().orElseThrow();
            cluster.shell(primary, "pgbench -qi -s 5 app");
            cluster.ask("backup", "now");

            assertThat(cluster.ask("events")).doesNotContain("degraded");
            assertThat(cluster.awaitHealthy().epoch()).as(cluster::describe).isEqualTo(before.epoch());
        }
    }

    private static void pause(Duration time) {
        Awaitility.await().pollDelay(time).atMost(time.plus(SAMPLE)).until(() -> true);
    }

    private interface Steps {
        void run(Trial trial) throws IOException;
    }

    private static void run(boolean hasWitness, Steps steps) throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up(
                        hasWitness ? ClusterShape.TWO_AND_A_WITNESS : ClusterShape.ofData(3), new SlowFlushes());
                Routes routes = new Routes()) {
            String url = "jdbc:postgresql://" + routes.pgBouncer(cluster)
                    + "/app?user=app&prepareThreshold=0&socketTimeout=20&password="
                    + URLEncoder.encode(cluster.password, StandardCharsets.UTF_8);
            InsertLoad load = InsertLoad.start(url);
            try (load) {
                steps.run(new Trial(
                        cluster, load, cluster.awaitHealthy().primary().orElseThrow()));
            }
            try (ServerProbe probe = new ServerProbe(url)) {
                assertThat(probe.ids(load.table())
                                .containsAll(load.acknowledgements().ids()))
                        .as("every acknowledged row exists")
                        .isTrue();
            }
        }
    }

    private record Trial(NetworkedCluster cluster, InsertLoad load, String primary) {
        int commits() {
            int before = load.count();
            pause(SAMPLE);
            return load.count() - before;
        }

        void delayAllFlushes(Duration delay) throws IOException {
            for (String node : NetworkedCluster.NAMES) {
                cluster.network.delayFlushes(node, delay);
            }
        }

        /** Waits until the witness, or else a standby, is the coordinator. Suspending another one causes an election. */
        String awaitCoordinator(boolean hasWitness) {
            while (true) {
                cluster.awaitHealthy();
                String now = cluster.await(
                                "the coordinator has settled",
                                RECOVERED,
                                status -> status.isQuorum()
                                        && !status.coordinator().equals(primary)
                                        && !status.hasProblem("node_degraded", ""))
                        .coordinator();
                pause(SAMPLE);
                if (!hasWitness || now.equals("n3")) {
                    return now;
                }
                NodeProcesses.signal("STOP", cluster.agent(now));
                pause(Duration.ofMillis(1500));
                NodeProcesses.signal("CONT", cluster.agent(now));
            }
        }

        void assertCoordinatorLeaves(String node, String fault) {
            int sessions = load.sessions();
            long begin = System.nanoTime();
            load.acknowledgements().resetGaps();
            cluster.await(
                    node + " leaves after " + fault,
                    NAMED,
                    now -> now.isQuorum() && !now.coordinator().equals(node));
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
            pause(SAMPLE);
            assertThat(commits()).as(cluster::describe).isPositive();
            System.out.printf(
                    "RESULT %s: another coordinator after %d ms, longest gap %d ms%n",
                    fault, millis, load.acknowledgements().longestGap().toMillis());
            assertThat(load.sessions()).as(cluster::describe).isEqualTo(sessions);
            assertThat(cluster.status().epoch()).isEqualTo(1);
        }

        void assertRecovery(String resource, int usual, boolean needsCommands) {
            long begin = System.nanoTime();
            ClusterStatus named =
                    cluster.await("the primary is named", NAMED, now -> now.hasProblem("node_degraded", resource));
            long namedAfter = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
            for (JsonNode problem : named.json().path("problems")) {
                if (problem.path("code").asText().equals("node_degraded")) {
                    System.out.println("RESULT " + problem);
                    assertThat(problem.path("node").asText()).isEqualTo(primary);
                    if (needsCommands) {
                        problem.path("commands").forEach(command -> follow(command.asText()));
                    }
                }
            }
            cluster.awaitThat("80 % of " + usual + " commits are back", RECOVERED, () -> commits() >= 0.8 * usual);
            System.out.printf(
                    "RESULT %s: named after %d s, recovered after %d s, longest gap %d ms%n%s%n",
                    resource,
                    namedAfter,
                    TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) - SAMPLE.toSeconds(),
                    load.acknowledgements().longestGap().toMillis(),
                    cluster.ask("history"));
        }

        private void follow(String command) {
            String arguments = command.replace("clusterctl ", "").replace("switchover", "switchover --yes");
            System.out.println(cluster.ask(arguments.split(" ", -1)));
        }
    }
}
