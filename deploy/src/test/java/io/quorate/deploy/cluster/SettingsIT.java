package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** PostgreSQL's settings, changed for all nodes at once. */
@Tag("slow")
class SettingsIT {
    /** Whoever says that it is the application gets in, with any password. */
    private static final String TRUSTED = "host all app 127.0.0.1/32 trust";

    /** No lease is to run out on a busy machine before a primary is lost on purpose. */
    private static final Map<String, String> CLUSTER =
            Map.of("QUORATE_LEASE_DURATION", "15s", LocalCluster.POSTGRESQL, LocalCluster.LATER_VERSION);

    @Test
    void settings_and_slots_hold_on_every_node_and_after_a_failover_and_what_breaks_something_is_refused()
            throws IOException {
        try (LocalCluster cluster = LocalCluster.up(3, CLUSTER)) {
            cluster.awaitWhole(LocalCluster.STANDS);
            refuses(cluster, "port=1", "port cannot be set");
            refuses(cluster, "work_mem=12XB", "work_mem");
            refuses(cluster, "wal_level=minimal", "no standby could follow");

            setForAll(cluster);
            cluster.succeed("clusterctl", "restart", "--pending", "--yes");
            for (String node : cluster.names()) {
                awaitValue(cluster, node, "max_connections", "123");
            }
            assertThat(pendingRestarts(cluster)).isEmpty();

            addSlot(cluster);
            restartPrimaryFirstWithMore(cluster);
            for (String node : cluster.names()) {
                cluster.awaitThat(node + " has a sound slot", LocalCluster.STANDS, () -> hasSoundSlot(cluster, node));
            }

            String next = failOver(cluster);
            awaitValue(cluster, next, "work_mem", "12MB");
            assertThat(answer(cluster, next, "SELECT plugin FROM pg_replication_slots WHERE slot_name = 'changes'"))
                    .isEqualTo("test_decoding");
            assertThat(cluster.run("clusterctl", "events").output()).doesNotContain("made anew");
        }
    }

    @Test
    void fewer_connections_hold_on_every_node_after_a_restart_also_when_the_primary_is_lost_in_its_midst()
            throws IOException {
        try (LocalCluster cluster = LocalCluster.up(3, CLUSTER)) {
            cluster.awaitWhole(LocalCluster.STANDS);
            cluster.succeed(
                    "clusterctl", "--timeout=60", "settings", "set", "max_connections=60", "--add-hba", TRUSTED);
            String first = cluster.status().primary().orElseThrow();
            cluster.succeed("clusterctl", "restart", first, "--yes");
            awaitValue(cluster, first, "max_connections", "60");
            assertThat(pendingRestarts(cluster)).isEqualTo(List.of("100 60", "100 60"));

            awaitValue(cluster, failOver(cluster), "max_connections", "100");
            cluster.start(first);
            cluster.awaitWhole(LocalCluster.STANDS);
            cluster.awaitThat(
                    first + " has as much again as the new primary",
                    LocalCluster.STANDS,
                    () -> pendingRestarts(cluster).equals(List.of("100 60", "100 60", "100 60")));
            // That may have taken a restart. Until it counts again, writes cannot do without the other standby.
            cluster.awaitWhole(LocalCluster.STANDS);

            cluster.succeed("clusterctl", "restart", "--pending", "--yes");
            for (String node : cluster.names()) {
                awaitValue(cluster, node, "max_connections", "60");
            }
            assertThat(pendingRestarts(cluster)).isEmpty();
            cluster.awaitWhole(LocalCluster.STANDS);
        }
    }

    /** One at once, two with the next restart. */
    private static void setForAll(LocalCluster cluster) {
        cluster.succeed(
                "clusterctl",
                "--timeout=60",
                "settings",
                "set",
                "work_mem=12MB",
                "max_connections=123",
                "wal_level=logical",
                "--add-hba",
                TRUSTED);

        for (String node : cluster.names()) {
            awaitValue(cluster, node, "work_mem", "12MB");
            assertThat(value(cluster, node, "max_connections")).as(node).isEqualTo("100");
        }
        assertThat(pendingRestarts(cluster))
                .containsOnly("100 123", "replica logical")
                .hasSize(2 * 3);
    }

    /** A standby has a copy as soon as it starts again. */
    private static void addSlot(LocalCluster cluster) {
        cluster.succeed(
                "clusterctl", "--timeout=60", "settings", "set", "--add-slot", "changes:postgres:test_decoding");
        cluster.awaitThat(
                "both standbys have a copy to start with",
                LocalCluster.STANDS,
                () -> pendingRestarts(cluster).equals(List.of("missing copied", "missing copied")));
    }

    private static boolean hasSoundSlot(LocalCluster cluster, String node) throws IOException {
        return Files.readString(cluster.node(node).resolve("state/postgres/slots.txt"))
                .matches("(?s).*\nchanges [0-9]+\n");
    }

    /** PostgreSQL pauses the replay of standbys that have less than their primary: nobody could take over, were they not started again. */
    private static void restartPrimaryFirstWithMore(LocalCluster cluster) {
        cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "max_connections=140");
        String primary = cluster.status().primary().orElseThrow();
        cluster.succeed("clusterctl", "restart", primary, "--in-place", "--yes");
        for (String node : cluster.names()) {
            cluster.awaitThat(
                    node + " has been started again by itself",
                    LocalCluster.STANDS,
                    () -> "140".equals(value(cluster, node, "max_connections")));
        }
        cluster.awaitWhole(LocalCluster.STANDS);
    }

    /** Returns the next primary. */
    private static String failOver(LocalCluster cluster) {
        Incident incident = Incident.in(cluster, new FigureTable());
        cluster.crash(incident.primary(), "host");
        return cluster.await(
                        "another primary",
                        Incident.WRITABLE,
                        now -> now.isQuorum()
                                && now.primary()
                                        .filter(incident.standbys()::contains)
                                        .isPresent()
                                && now.established().isPresent())
                .primary()
                .orElseThrow();
    }

    private static void refuses(LocalCluster cluster, String assignment, String reason) {
        ProgramRun run = cluster.run("clusterctl", "--timeout=60", "settings", "set", assignment);
        assertThat(run.output()).contains(reason);
        assertThat(run.exitCode()).isEqualTo(2);
    }

    /** For each server and parameter: what runs, and what will. */
    private static List<String> pendingRestarts(LocalCluster cluster) {
        JsonNode shown =
                cluster.run("clusterctl", "-o", "json", "settings", "show").json();
        return shown.findValues("pending_restarts").stream()
                .flatMap(each -> each.findParents("running").stream())
                .map(each -> each.path("running").asText() + " "
                        + each.path("configured").asText())
                .toList();
    }

    private static void awaitValue(LocalCluster cluster, String node, String parameter, String value) {
        cluster.awaitThat(
                node + " has " + parameter + " " + value,
                Incident.STREAMS,
                () -> value.equals(value(cluster, node, parameter)));
    }

    /** As a client with a wrong password sees it, whom only the line that was set lets in; or why it does not. */
    private static String value(LocalCluster cluster, String node, String parameter) {
        return answer(cluster, node, "SELECT current_setting('" + parameter + "')");
    }

    private static String answer(LocalCluster cluster, String node, String question) {
        String url = cluster.jdbcUrlOf(node, Incident.WRITABLE).replaceAll("password=[^&]*", "password=wrong");
        try (ServerProbe probe = new ServerProbe(url)) {
            return String.valueOf(probe.value(question));
        } catch (SQLException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
