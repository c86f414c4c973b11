package io.quorate.deploy.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.benchmark.BenchmarkReport;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.UnpackedPrograms;
import io.quorate.deploy.harness.Waiting;
import io.quorate.deploy.routing.Applications.Attempt;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs real drivers on every route while the cluster suffers faults. The outages are measured for connect/connect.md and saved in
 * target/applications.md, but have no limit other than that for a hang.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("routing")
@Requires(
        namespaces = true,
        tools = {"haproxy", "keepalived", "node"})
class ApplicationsIT {
    private static final List<String> DRIVERS =
            List.of("psycopg", "psycopg-busy", "psycopg-new", "sqlalchemy", "asyncpg", "jdbc", "node-postgres", "pgx");
    /** The prefix of one direct writer for each node. Together they show the cluster's own outage. */
    private static final String CLUSTER = "cluster/";

    private static final Duration HANG = Duration.ofSeconds(40);
    private static final Duration OTHER_CLIENTS = Duration.ofSeconds(20);
    private static final int SWITCHOVERS = Integer.getInteger("pool.switchovers", 5);

    private final Map<String, String> clients = new TreeMap<>();
    private final BenchmarkReport report = new BenchmarkReport();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private NetworkedCluster cluster;
    private Routes routes;
    private Applications applications;

    private interface Fault {
        void inject(String primary) throws IOException;
    }

    @BeforeAll
    void set_up_all_routes() throws IOException {
        UnpackedPrograms.ofThisRun().recordClasses();
        applications = new Applications();
        opened.push(applications);
        cluster = NetworkedCluster.up();
        opened.push(cluster);
        routes = new Routes();
        opened.push(routes);
        cluster.sql(
                cluster.awaitFirstAsPrimary(), "CREATE TABLE writes (client text, id int); GRANT ALL ON writes TO app");
        Map<String, String> addresses = Map.of(
                "pgbouncer",
                routes.pgBouncer(cluster),
                "haproxy",
                routes.haproxy(cluster),
                "virtual-ip",
                routes.virtualIp(cluster));
        String timeouts = cluster.uri("libpq").replaceFirst(".*?&", "?");
        for (String driver : DRIVERS) {
            addresses.forEach((route, address) -> clients.put(
                    driver + "/" + route,
                    driver.equals("jdbc")
                            ? "jdbc:postgresql://" + address + "/app?user=app"
                            : "postgresql://app@" + address + "/app"
                                    + (route.equals("virtual-ip") && usesLibpq(driver) ? timeouts : "")));
            if (!driver.equals("node-postgres")) {
                clients.put(driver + "/string", cluster.uri(driver.replaceFirst("-.*", "")));
            }
        }
        NetworkedCluster.NAMES.forEach(node ->
                clients.put(CLUSTER + node, "postgresql://app@" + cluster.network.address(node) + "/app" + timeouts));
    }

    @AfterEach
    void heal() throws IOException {
        applications.stop();
        cluster.network.heal();
        Files.deleteIfExists(cluster.node("n1").resolve("agent.hold"));
        report.write(LocalCluster.SCRIPTS.resolveSibling("target"), "applications");
    }

    @AfterAll
    void remove_everything() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void repeated_switchovers_fail_no_transaction_through_pgbouncer() throws IOException {
        Map<String, String> pooled = new TreeMap<>(clients);
        pooled.keySet().removeIf(client -> !client.endsWith("/pgbouncer"));
        start(pooled);
        for (int round = 0; round < SWITCHOVERS; round++) {
            cluster.ask("switchover", "--yes");
            awaitWriters(pooled.keySet());
            cluster.awaitHealthy();
        }
        applications.stop();
        assertThat(applications.attempts())
                .filteredOn(attempt -> !attempt.isOk())
                .as(routes::describe)
                .isEmpty();
        report.add(
                "transactions in " + SWITCHOVERS + " switchovers",
                "rows",
                applications.attempts().size());
        assertNoRowIsLost();
    }

    @Test
    void clients_recover_from_a_switchover() throws IOException {
        failOver("switchover", primary -> cluster.ask("switchover", "--yes"));
    }

    @Test
    void clients_recover_from_a_killed_postmaster() throws IOException {
        failOver("postmaster killed", cluster::killPostmaster);
    }

    @Test
    void clients_recover_from_a_lost_host() throws IOException {
        failOver("host lost", cluster.network::unplug);
        assertThat(routes.describe()).as("KILL can crash PgBouncer").doesNotContain("KILL 'app'");
    }

    @Test
    void clients_recover_from_a_primary_that_is_partitioned_from_the_nodes() throws IOException {
        failOver("primary partitioned", cluster.network::partitionFromNodes);
    }

    @Test
    void clients_recover_from_a_former_primary_that_cannot_rejoin() throws IOException {
        failOver(
                "postmaster killed, then partitioned",
                primary -> ConnectionStringsIT.killAndPartition(cluster, primary));
    }

    @Test
    void clients_recover_from_an_agent_that_stays_dead() throws IOException {
        failOver("agent dead", primary -> {
            Files.createFile(cluster.node(primary).resolve("agent.hold"));
            assertThat(NodeProcesses.signal("KILL", cluster.agent(primary))).isTrue();
        });
    }

    @Test
    void no_transaction_fails_while_the_agent_restarts_or_a_standby_is_partitioned_or_rebuilt() throws IOException {
        List<Attempt> attempts = survive("agent restarted, standby partitioned and rebuilt", primary -> {
            cluster.ask("reinit", "n2", "--yes");
            cluster.awaitHealthy();
            cluster.restartAgent(primary);
            cluster.awaitHealthy();
            cluster.network.partitionFromNodes("n2");
            cluster.await(
                    "n2 is no synchronous standby",
                    HANG,
                    now -> now.established()
                            .filter(members -> !members.contains("n2"))
                            .isPresent());
            cluster.network.heal();
        });
        assertThat(attempts)
                .filteredOn(attempt -> !attempt.isOk() && !attempt.client().startsWith(CLUSTER))
                .as(routes::describe)
                .isEmpty();
    }

    private void failOver(String name, Fault fault) throws IOException {
        survive(name, primary -> {
            fault.inject(primary);
            cluster.awaitSuccessorOf(primary);
        });
        assertThat(NetworkedCluster.NAMES)
                .filteredOn(node ->
                        cluster.shell(node, "ip address show dev eth0").contains(cluster.network.spareAddress() + "/"))
                .as("the hosts with the virtual IP")
                .containsExactly(cluster.status().primary().orElseThrow());
    }

    /** Checks that every recommended client writes again while the fault lasts, and returns the attempts since the fault. */
    private List<Attempt> survive(String name, Fault fault) throws IOException {
        String primary = start(clients);
        long begin = System.currentTimeMillis();
        fault.inject(primary);
        long repaired = System.currentTimeMillis();
        List<String> all = clients.keySet().stream()
                .filter(client -> !client.startsWith(CLUSTER))
                .toList();
        awaitWriters(all.stream().filter(ApplicationsIT::isRecommended).toList());
        Waiting.until(
                "the other clients recover or hang",
                HANG,
                () -> applications.writersSince(repaired).containsAll(all)
                        || System.currentTimeMillis() - repaired > OTHER_CLIENTS.toMillis(),
                applications::describe);
        long end = System.currentTimeMillis();
        applications.stop();
        List<Attempt> attempts = applications.attempts().stream()
                .filter(attempt -> attempt.atMs() > begin)
                .toList();
        Stream.concat(Stream.of(CLUSTER), all.stream())
                .forEach(client -> report.add(name + ": " + client, longestGap(attempts, client, begin, end)));
        assertNoRowIsLost();
        return attempts;
    }

    private String start(Map<String, String> chosen) throws IOException {
        String primary = cluster.awaitFirstAsPrimary();
        cluster.sql(primary, "TRUNCATE writes");
        applications.start(chosen, cluster.password);
        awaitWriters(chosen.keySet());
        return primary;
    }

    private void awaitWriters(Collection<String> expected) {
        long now = System.currentTimeMillis();
        Set<String> waiting = new TreeSet<>(expected);
        waiting.removeIf(client -> client.startsWith(CLUSTER));
        Waiting.until(
                "the clients write",
                HANG,
                () -> {
                    waiting.removeAll(applications.writersSince(now));
                    return waiting.isEmpty();
                },
                () -> waiting + "\n" + applications.describe() + routes.describe() + cluster.describe());
    }

    private void assertNoRowIsLost() {
        Set<String> rows = cluster.sql(cluster.status().primary().orElseThrow(), "TABLE writes")
                .lines()
                .collect(Collectors.toSet());
        assertThat(applications.attempts())
                .filteredOn(attempt -> attempt.isOk() && !rows.contains(attempt.client() + "|" + attempt.row()))
                .as("acknowledged and lost")
                .isEmpty();
    }

    private static Duration longestGap(List<Attempt> attempts, String prefix, long begin, long end) {
        long last = begin;
        long longest = 0;
        for (Attempt attempt : attempts) {
            if (attempt.isOk() && attempt.client().startsWith(prefix)) {
                longest = Math.max(longest, attempt.atMs() - last);
                last = attempt.atMs();
            }
        }
        return Duration.ofMillis(Math.max(longest, end - last));
    }

    private static boolean isRecommended(String client) {
        return usesLibpq(client) || client.endsWith("/pgbouncer") || client.endsWith("/haproxy");
    }

    private static boolean usesLibpq(String client) {
        return client.startsWith("psycopg") || client.startsWith("sqlalchemy");
    }
}
