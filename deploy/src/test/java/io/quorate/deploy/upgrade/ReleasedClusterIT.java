package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.upgrade.ReleasedInterface.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts the stopped clusters of the released versions with the current agents, and checks that nothing they stored is lost. */
@Tag("upgrade")
@Requires(namespaces = true)
class ReleasedClusterIT {
    /** The stored lease was extended to 30 s when its agent stopped, and may have to expire first. */
    private static final String STARTUP_TIMEOUT = "--timeout=" + LocalCluster.STARTUP_TIMEOUT.toSeconds();

    private static final String ROWS = "SELECT count(*) FROM keep";
    private static final String RELEASED_BACKUP = "20261227-085800F";

    @Tag("slow")
    @Test
    void the_cluster_of_e4f5f91_opens_with_all_its_data() throws IOException {
        try (ReleasedCluster cluster = ReleasedCluster.unpack("e4f5f91")) {
            cluster.succeed("up", STARTUP_TIMEOUT);

            assertThat(cluster.succeed("psql", "-Atc", ROWS)).isEqualTo("5000\n");
            assertThat(cluster.json("history").findValuesAsText("epoch")).startsWith("1", "2");
            JsonNode settings = cluster.json("settings", "show");
            assertThat(settings.path("version").asInt()).as(settings.toString()).isEqualTo(1);
            assertThat(settings.path("slots")).as(settings.toString()).hasSize(1);
            assertThat(cluster.succeed("clusterctl", "member", "list")).containsPattern("n3 .* 70\\b");
            cluster.awaitThat(
                    "the cluster uses the latest format",
                    () -> cluster.run("clusterctl", "events").stdout().contains("switched to Raft log format 13"));
            assertThat(cluster.succeed("clusterctl", "policy", "show"))
                    .containsPattern("degraded_switchover +false +false");
        }
    }

    @Tag("slow")
    @Test
    void the_cluster_of_d5d084c2_opens_keeps_its_interface_and_is_restored_from_its_repository() throws IOException {
        try (ReleasedCluster cluster = ReleasedCluster.unpack("d5d084c2")) {
            cluster.succeed("up", STARTUP_TIMEOUT);

            assertThat(cluster.succeed("psql", "-Atc", ROWS)).isEqualTo("5000\n");
            assertThat(cluster.succeed("psql", "-Atc", "SHOW work_mem")).isEqualTo("8MB\n");
            assertThat(cluster.json("history").findValuesAsText("epoch")).startsWith("1", "2", "3");
            assertThat(cluster.json("settings", "show").path("slots").findValuesAsText("name"))
                    .containsExactly("backup");
            assertThat(cluster.json("backup", "list").findValuesAsText("label")).contains(RELEASED_BACKUP);

            // Some metrics exist only after the primary has inspected the repository.
            cluster.awaitThat(
                    "the status shows the age of the backup",
                    () -> cluster.json("status").at("/backups/backup_age_ms").isNumber());
            Set<String> jsonFields = jsonFields(cluster);
            assertReleasedMetrics(cluster, List.of(9841, 9842, 9843));
            assertReleasedRoutes(cluster, 9841);

            cluster.succeed("psql", "-c", "DELETE FROM keep");
            cluster.succeed("clusterctl", "restore", "--to", RELEASED_BACKUP, "--yes");
            cluster.awaitThat(
                    "clients see the restored rows",
                    () -> cluster.run("psql", "-Atc", ROWS).stdout().equals("5000\n"));

            // The fields of a problem appear only while there is one. The status may be unavailable while both standbys
            // are cloned, so this does not ask for the primary's name.
            cluster.succeed("crash", "n1", "host");
            cluster.awaitThat("the status reports a problem", () -> {
                JsonNode status = cluster.json("status");
                collectFields("status ", status, jsonFields);
                return !status.path("problems").isEmpty();
            });
            assertThat(cluster.releasedNames(Kind.JSON)).isSubsetOf(jsonFields);
        }
    }

    @Tag("slow")
    @Test
    void the_cluster_of_136a7c00_opens_with_its_policy_and_backups_and_keeps_its_interface() throws IOException {
        assertOpens("136a7c00", List.of("1", "2"), "20261230-023749F", "20261230-023755F");
    }

    @Tag("slow")
    @Test
    void the_cluster_of_65bcf0be_opens_with_its_policy_and_backups_and_keeps_its_interface() throws IOException {
        assertOpens("65bcf0be", List.of("1", "2"), "20270101-081022F", "20270101-081040F");
    }

    @Tag("slow")
    @Test
    void the_cluster_of_a04d9285_opens_with_its_policy_and_backups_and_keeps_its_interface() throws IOException {
        assertOpens("a04d9285", List.of("1", "2"), "20270104-062035F", "20270104-062059F");
    }

    @Test
    void the_cluster_of_281157ee_opens_with_its_policy_and_backups_and_keeps_its_interface() throws IOException {
        assertOpens("281157ee", List.of("1"), "20270110-044744F", "20270110-044818F");
    }

    private static void assertOpens(String version, List<String> epochs, String firstBackup, String secondBackup)
            throws IOException {
        try (ReleasedCluster cluster = ReleasedCluster.unpack(version)) {
            cluster.succeed("up", STARTUP_TIMEOUT);

            assertThat(cluster.succeed("psql", "-Atc", ROWS)).isEqualTo("5000\n");
            assertThat(cluster.succeed("psql", "-Atc", "SHOW work_mem")).isEqualTo("12MB\n");
            assertThat(cluster.json("history").findValuesAsText("epoch")).startsWith(epochs.toArray(String[]::new));
            assertThat(cluster.json("policy", "show")
                            .at("/active/lease_duration_ms")
                            .asInt())
                    .isEqualTo(8000);
            // The cluster revoked a certificate. The rotation that followed has made that revocation obsolete.
            JsonNode access = cluster.json("access", "list");
            assertThat(access.path("revocations")).hasToString("[]");
            assertThat(cluster.succeed("clusterctl", "member", "list")).containsPattern("n3 .* 70\\b");
            assertBackups(cluster.json("backup", "list").findValuesAsText("label"), firstBackup, secondBackup);
            cluster.succeed("clusterctl", "backup", "verify");

            assertThat(cluster.releasedNames(Kind.JSON)).isSubsetOf(jsonFields(cluster));
            assertReleasedMetrics(cluster, List.of(10_841, 10_842, 10_843));
            assertReleasedRoutes(cluster, 10_841);
        }
    }

    /** When the stored backups are a week old, the agent takes a new one at its start, and the first one expires. */
    private static void assertBackups(List<String> labels, String first, String second) {
        assertThat(labels).contains(second);
        boolean hasNewFullBackup =
                labels.stream().anyMatch(label -> label.endsWith("F") && label.compareTo(second) > 0);
        if (!hasNewFullBackup) {
            assertThat(labels).contains(first);
        }
    }

    /** Runs each command whose JSON output was released, and returns the fields that it prints. */
    private static Set<String> jsonFields(ReleasedCluster cluster) {
        Set<String> fields = new TreeSet<>();
        cluster.releasedNames(Kind.JSON).stream()
                .map(field -> field.substring(0, field.lastIndexOf(' ')))
                .distinct()
                .forEach(command -> collectFields(command + " ", cluster.json(command.split(" ", -1)), fields));
        return fields;
    }

    /** Collects the paths of all fields in the notation of jq, such as {@code .members[].name}. */
    private static void collectFields(String path, JsonNode value, Set<String> fields) {
        if (value.isArray()) {
            value.forEach(element -> collectFields(path + "[]", element, fields));
        }
        value.fieldNames().forEachRemaining(name -> {
            fields.add(path + "." + name);
            collectFields(path + "." + name, value.path(name), fields);
        });
    }

    private static void assertReleasedMetrics(ReleasedCluster cluster, List<Integer> httpPorts) {
        List<String> urls =
                httpPorts.stream().map(port -> url(port, "/metrics")).toList();
        Set<String> present = curl(cluster, List.of(), urls)
                .lines()
                .map(sample -> sample.split("[{ ]", 2)[0])
                .collect(Collectors.toSet());
        assertThat(cluster.releasedNames(Kind.METRIC)).isSubsetOf(present);
    }

    private static void assertReleasedRoutes(ReleasedCluster cluster, int httpPort) {
        List<String> options = List.of("--write-out", "\\nstatus %{http_code} %{url}\\n");
        List<String> urls = cluster.releasedNames(Kind.ROUTE).stream()
                .map(route -> url(httpPort, route))
                .toList();
        assertThat(curl(cluster, options, urls).lines().filter(line -> line.startsWith("status ")))
                .hasSameSizeAs(urls)
                .allMatch(line -> line.matches("status (200|503) .*"));
    }

    private static String url(int port, String route) {
        return "http://127.0.0.1:" + port + route;
    }

    private static String curl(ReleasedCluster cluster, List<String> options, List<String> urls) {
        List<String> command = new ArrayList<>(List.of("curl", "--silent", "--show-error", "--max-time", "30"));
        command.addAll(options);
        command.addAll(urls);
        ProgramRun run = cluster.runOnHost(command);
        assertThat(run.exitCode()).as(run.output()).isZero();
        return run.stdout();
    }
}
