package io.quorate.deploy.replication;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.Acknowledgements;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.EpochOrder;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Loses sites and the links between them under a writing client, mostly with real delays between the sites. */
@Tag("sites")
@Requires(namespaces = true)
class SitesIT {
    private static final ClusterShape FOUR_AND_A_WITNESS = new ClusterShape(5, true, Map.of());
    private static final Map<String, String> TWO_AND_TWO =
            Map.of("n1", "west", "n2", "west", "n3", "east", "n4", "east", "n5", "third");
    private static final Map<String, String> ONE_EACH = Map.of("n1", "west", "n2", "east", "n3", "third");

    /** By this time after a fault, the lease has expired and a lost standby has been replaced. */
    private static final Duration REACTION = Duration.ofSeconds(12);

    /** Long enough for many commits, if a standby in the primary's site could acknowledge them. */
    private static final Duration ISOLATION = Duration.ofSeconds(1);

    @Test
    void no_acknowledged_row_is_lost_with_the_site_of_the_primary() throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up(FOUR_AND_A_WITNESS, TWO_AND_TWO, 0, 0);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            Trial trial = new Trial(cluster, TWO_AND_TWO, load);
            trial.begin();

            cluster.network.partitionGroup(trial.nodesOf("west"));
            LockSupport.parkNanos(ISOLATION.toNanos());
            trial.lose("west");

            trial.awaitWrites("site west");
        }
    }

    @Tag("slow")
    @Requires(tools = {"vde-switch", "vde-wirefilter"})
    @Test
    void two_sites_and_a_witness_survive_the_loss_of_each_site_and_link() throws IOException, SQLException {
        loseSitesAndLinks(FOUR_AND_A_WITNESS, TWO_AND_TWO);
    }

    @Tag("slow")
    @Requires(tools = {"vde-switch", "vde-wirefilter"})
    @Tag("extended")
    @Test
    void three_sites_survive_the_loss_of_each_site_and_link() throws IOException, SQLException {
        loseSitesAndLinks(ClusterShape.ofData(3), ONE_EACH);
    }

    @Tag("slow")
    @Test
    void a_strict_cluster_survives_the_loss_of_the_link_between_its_primary_and_its_witness()
            throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up(ClusterShape.TWO_AND_A_WITNESS, ONE_EACH, 0, 0);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            Trial trial = new Trial(cluster, ONE_EACH, load);
            if (trial.begin().coordinator().equals("n2")) {
                cluster.ask("switchover", "--yes", "--to", "n2");
                cluster.await(
                        "the witness coordinates",
                        Incident.WRITABLE,
                        now -> now.coordinator().equals("n3"));
            }
            cluster.ask("policy", "set", "durability=strict", "--yes");
            assertThat(trial.begin().coordinator()).isEqualTo("n3");

            cluster.network.partitionBetween("n1", "n3");

            trial.awaitWrites("link to the witness");
            trial.awaitWrites("return of the coordinator to the witness");
        }
    }

    private static void loseSitesAndLinks(ClusterShape shape, Map<String, String> sites)
            throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up(shape, sites, 40, 0);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            Trial trial = new Trial(cluster, sites, load);
            for (String site : List.of("west", "east", "third")) {
                JsonNode predicted = trial.begin().lossOf(site);
                assertThat(predicted.path("automatic").asBoolean())
                        .as(predicted.toString())
                        .isTrue();
                assertThat(predicted.path("may_lose_writes").asBoolean(true)).isFalse();
                trial.lose(site);
                trial.awaitWrites("site " + site);
                trial.restore(site);
            }
            for (List<String> link :
                    List.of(List.of("east", "third"), List.of("west", "third"), List.of("west", "east"))) {
                trial.begin();
                cluster.network.partitionBetween(link.get(0), link.get(1));
                trial.awaitWrites("link " + link);
            }

            // The last link is still down, so the commits may exist only in the primary's site.
            ClusterStatus before = cluster.status();
            String site = requireNonNull(sites.get(before.primary().orElseThrow()));
            System.out.println("after the loss of the link: " + before.lossOf(site));
            trial.lose(site);
            if (before.lossOf(site).path("automatic").asBoolean()) {
                trial.awaitWrites("link and then site " + site);
            } else if (before.lossOf(site).path("may_lose_writes").asBoolean()) {
                long end = System.nanoTime() + REACTION.toNanos();
                ClusterStatus after = cluster.await(
                        "the lease has expired", Incident.WRITABLE, now -> now.isQuorum() && System.nanoTime() > end);
                assertThat(after.epoch()).isEqualTo(before.epoch());
            }
            trial.restore(site);
            trial.awaitWrites("link and then site " + site + ", until its return");
        }
    }

    @Tag("slow")
    @Requires(tools = {"vde-switch", "vde-wirefilter"})
    @Tag("extended")
    @Test
    @Tag("round-trips")
    void long_round_trips_change_neither_the_primary_nor_the_synchronous_standbys() throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up(FOUR_AND_A_WITNESS, TWO_AND_TWO, 100, 40);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            Trial trial = new Trial(cluster, TWO_AND_TWO, load);
            ClusterStatus before = trial.begin();
            cluster.shell("n1", "pgbench -qi -s 2 app");
            AgentLog log = AgentLog.of(cluster.node("n1"));
            for (int done = 0; done < Integer.getInteger("sites.seconds", 60); done += 30) {
                System.out.println(cluster.shell("n1", "pgbench -nN -c 8 -T 30 app | grep -E '^(latency|tps)'"));
            }
            assertThat(cluster.status().json().path("sync"))
                    .isEqualTo(before.json().path("sync"));
            assertThat(log.contains("KEEP_SYNC")).as(cluster::describe).isFalse();
            trial.awaitWrites("nothing");

            String sender = "SELECT pid FROM pg_stat_replication WHERE application_name LIKE 'n3%'";
            String pid = cluster.sql("n1", sender);
            cluster.ask("member", "set", "n4", "--no-sync");
            trial.awaitSynchronous("n3");
            cluster.ask("member", "set", "n4", "--sync");
            trial.awaitSynchronous("n3", "n4");
            assertThat(cluster.sql("n1", sender)).isEqualTo(pid);
            trial.awaitWrites("two changes of the synchronous standbys");

            // The client then has to try all other hosts first.
            cluster.ask("member", "set", "n4", "--priority", "60");
            cluster.ask("switchover", "--yes", "--to-site", "east");
            trial.awaitSynchronous("n1", "n2");
            trial.awaitWrites("switchover");
            trial.lose("east");
            trial.awaitWrites("site east");
        }
    }

    @Tag("slow")
    @Requires(tools = {"vde-switch", "vde-wirefilter"})
    @Tag("extended")
    @Test
    void a_cascaded_standby_saves_one_stream_and_needs_no_clone() throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up(FOUR_AND_A_WITNESS, TWO_AND_TWO, 40, 0);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            Trial trial = new Trial(cluster, TWO_AND_TWO, load);
            trial.begin();
            AgentLog log = AgentLog.of(cluster.node("n4"));
            cluster.ask("settings", "set", "hot_standby_feedback=on");
            assertThat(streamsIntoEast(cluster)).isGreaterThan(2);
            cluster.ask("member", "set", "n4", "--upstream", "n3");
            trial.awaitUpstream("n4", "n3");
            String position = cluster.sql("n1", "SELECT pg_current_wal_lsn()");
            assertThat(streamsIntoEast(cluster)).isBetween(1.0, 1.4);
            cluster.awaitThat(
                    "the unused slot holds neither WAL nor rows",
                    Incident.STREAMS,
                    () -> cluster.sql(
                                    "n1",
                                    "SELECT xmin IS NULL AND restart_lsn > '" + position
                                            + "' FROM pg_replication_slots WHERE slot_name = 'quorate_n4'")
                            .equals("t"));

            trial.loseNodes(List.of("n3"));
            trial.awaitSynchronous("n4");
            trial.awaitWrites("upstream");
            trial.restoreNodes(List.of("n3"));
            trial.awaitUpstream("n4", "n3");

            cluster.ask("restart", "n3", "--yes");
            trial.awaitWrites("restart of the only synchronous standby");

            cluster.ask("policy", "set", "preferred_site=west", "failback_after=5s");
            trial.lose("west");
            trial.awaitWrites("site west");
            trial.awaitConnectionWithout("west");
            trial.restore("west");
            cluster.await(
                    "the failback",
                    Incident.STREAMS,
                    now -> now.primary().filter(Set.of("n1", "n2")::contains).isPresent());
            trial.awaitUpstream("n4", "n3");

            cluster.ask("switchover", "--yes", "--to", "n4");
            trial.awaitWrites("failback, and switchover to the cascaded standby");
            assertThat(cluster.status().primary())
                    .as("the operator's choice stays")
                    .contains("n4");
            assertThat(log.contains("action=\"CLONE\"")).isFalse();
        }
    }

    /** Writes WAL, and returns the traffic into the site as a multiple of it. */
    private static double streamsIntoEast(NetworkedCluster cluster) {
        long before = cluster.network.bytesInto("east");
        String start = cluster.sql("n1", "SELECT pg_current_wal_lsn()");
        cluster.sql(
                "n1",
                "SELECT count(pg_logical_emit_message(true, '', repeat('x', 1000000))) FROM generate_series(1, 12)");
        String end = cluster.sql("n1", "SELECT pg_current_wal_lsn()");
        for (String node : List.of("n3", "n4")) {
            cluster.awaitThat(
                    node + " has the WAL",
                    Incident.STREAMS,
                    () -> cluster.sql(node, "SELECT pg_last_wal_receive_lsn() >= '" + end + "'")
                            .equals("t"));
        }
        double streams = (cluster.network.bytesInto("east") - before)
                / Double.parseDouble(cluster.sql("n1", "SELECT '" + end + "'::pg_lsn - '" + start + "'"));
        System.out.printf("traffic into east: %.2f times the WAL%n", streams);
        return streams;
    }

    private record Trial(NetworkedCluster cluster, Map<String, String> sites, InsertLoad load) {
        /** Returns to a healthy cluster whose primary is in west, and whose coordinator is elsewhere. */
        ClusterStatus begin() {
            cluster.network.heal();
            cluster.awaitFirstAsPrimary();
            ClusterStatus settled = cluster.await(
                    "the coordinator leaves the primary's site",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && now.primary().isPresent() && !"west".equals(sites.get(now.coordinator())));
            int count = load.count();
            cluster.awaitThat("rows before the fault", Incident.WRITABLE, () -> load.count() > count);
            load.acknowledgements().resetGaps();
            return settled;
        }

        void lose(String site) {
            loseNodes(nodesOf(site));
        }

        void loseNodes(List<String> nodes) {
            load.acknowledgements().resetGaps();
            // The other nodes hear nothing, but the client is refused at once, so that its timeouts do not add to the
            // outage.
            nodes.forEach(cluster.network::partitionFromNodes);
            nodes.forEach(cluster::stop);
        }

        void restore(String site) {
            restoreNodes(nodesOf(site));
        }

        void restoreNodes(List<String> nodes) {
            cluster.network.heal();
            nodes.forEach(cluster::start);
            cluster.awaitHealthy();
        }

        /** Checks that the recommended JDBC URL finds the primary although its first hosts do not answer at all. */
        void awaitConnectionWithout(String site) {
            nodesOf(site).forEach(cluster.network::unplug);
            String url = cluster.uri("jdbc");
            Awaitility.await("a connection with " + url)
                    .atMost(Incident.STREAMS)
                    .ignoreExceptionsInstanceOf(SQLException.class)
                    .until(() -> {
                        try (Connection connection = DriverManager.getConnection(url, "app", cluster.password)) {
                            return connection.isValid(0);
                        }
                    });
        }

        void awaitSynchronous(String... nodes) {
            cluster.await(
                    "commits wait for " + List.of(nodes),
                    Incident.STREAMS,
                    now -> now.established().equals(Optional.of(List.of(nodes))));
        }

        void awaitUpstream(String node, String upstream) {
            cluster.await(node + " streams from " + upstream, Incident.STREAMS, now -> now.streamsFrom(node, upstream));
        }

        /** Waits for writes after the cluster has reacted, checks every acknowledged row, and prints the outage. */
        void awaitWrites(String fault) throws SQLException {
            long reacted = System.nanoTime() + REACTION.toNanos();
            Acknowledgements rows = load.acknowledgements();
            cluster.awaitThat(
                    "writes after: " + fault,
                    Incident.WRITABLE,
                    () -> !rows.begunAfter(reacted).isEmpty());
            Set<Long> missing = new TreeSet<>(rows.ids());
            try (ServerProbe probe = new ServerProbe(cluster.jdbcUrl())) {
                missing.removeAll(probe.ids(load.table()));
            }
            assertThat(missing)
                    .as("acknowledged rows that are missing after: " + fault)
                    .isEmpty();
            assertThat(EpochOrder.begunTooLate(rows.all())).isEmpty();
            System.out.printf(
                    "%d nodes, %s: no writes for %d ms; %d rows%n",
                    sites.size(), fault, rows.longestGap().toMillis(), rows.count());
            rows.resetGaps();
        }

        private List<String> nodesOf(String site) {
            return sites.keySet().stream()
                    .filter(node -> site.equals(sites.get(node)))
                    .toList();
        }
    }
}
