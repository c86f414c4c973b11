package io.quorate.deploy.degradation;

import static io.quorate.common.ProblemCode.NO_LEASE_HOLDER;
import static io.quorate.common.ProblemCode.UNFIT_COLLATION;
import static io.quorate.common.ProblemCode.UNFIT_EXCLUDED;
import static io.quorate.common.ProblemCode.UNFIT_LIBRARY;
import static io.quorate.common.ProblemCode.UNFIT_LOCALE;
import static io.quorate.common.ProblemCode.WAL_DISCARDED;
import static io.quorate.deploy.harness.NetworkedCluster.NAMES;
import static io.quorate.deploy.harness.WordTables.EXTENSION;
import static io.quorate.deploy.harness.WordTables.GERMAN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.common.ProblemCode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.HostSystems;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.ManualPage;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.ObservedCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.WordTables;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Gives nodes a host that cannot serve their data, and judges the outcome as the application sees it. The tests share a cluster, in
 * which n1 is the primary at first and n3 has the highest priority. Each test ends with the repair of its fault.
 */
@Tag("slow")
@Tag("degradation")
@Requires(
        namespaces = true,
        tools = {"gcc", "locales"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnfitNodeIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration PROMISED = Duration.ofSeconds(30);
    private static final Duration PROMISED_FOR_NEW_EXTENSION = Duration.ofMinutes(5);
    private static final String PAGE = "repair/unfit-node.md";
    private static final String UPGRADE = "Upgrade the operating system";

    private HostSystems systems;
    private NetworkedCluster cluster;
    private WordTables words;

    /** Whether a test has begun, but has not seen its repair succeed. The next test then gets a new cluster. */
    private boolean needsRepair;

    @BeforeAll
    void createCluster() throws IOException {
        systems = new HostSystems(NAMES);
        cluster = NetworkedCluster.up(systems, Optional.empty(), Map.of());
        words = WordTables.create(cluster, Optional.empty());
        succeed("member set n3 --priority 90");
    }

    @BeforeEach
    void startFromFirstNode() throws IOException {
        if (needsRepair) {
            cluster.close();
            createCluster();
        }
        awaitRepaired();
        cluster.awaitFirstAsPrimary();
        needsRepair = true;
    }

    @AfterAll
    void removeCluster() throws IOException {
        cluster.close();
    }

    @Test
    void a_standby_without_a_library_is_named_and_a_failover_passes_it_over()
            throws IOException, InterruptedException, SQLException {
        cluster.stop("n3");
        systems.removeLibrary("n3", EXTENSION);
        boot("n3");
        assertNamedSoonAfterStart("n3", UNFIT_LIBRARY, EXTENSION);
        assertThat(run("wait --for healthy --timeout 1s").exitCode()).isEqualTo(6);
        cluster.awaitThat(
                "another node has the library", PROMISED, () -> run("status").exitCode() == 5);
        awaitSynchronous("n2");
        ProgramRun check = run("check --nagios --node n3 role");
        assertThat(check.exitCode()).as(check.output()).isEqualTo(1);
        assertThat(check.output()).contains(EXTENSION);
        assertSwitchoverRefused("n3", EXTENSION);
        assertThat(replicaCheck("n3")).isEqualTo(200);

        failOver("n1");
        assertThat(cluster.status().primary()).contains("n2");
        words.assertUsableWithin(TIMEOUT);

        systems.installLibrary("n3", EXTENSION);
        cluster.start("n1");
        awaitRepaired();
    }

    @Test
    @Requires(
            namespaces = true,
            tools = {"gcc", "locales"},
            minPostgres = 15)
    void a_system_upgrade_returns_no_wrong_row_and_survives_the_loss_of_each_primary()
            throws IOException, InterruptedException, SQLException {
        List<String> commands = new ManualPage(PAGE).take(UPGRADE);
        String statements = String.join("\n", new ManualPage(PAGE, "sql").take(UPGRADE));
        assertThat(commands).hasSize(5);

        try (WordReader reader = new WordReader(cluster)) {
            upgrade("n2");
            cluster.shell("n2", commands.get(0));
            assertNamedSoonAfterStart("n2", UNFIT_COLLATION, "de_DE");
            awaitExcluded("n2");
            assertSwitchoverRefused("n2", "de_DE");
            awaitSynchronous("n3");
            failOver("n1");
            assertThat(cluster.status().primary()).contains("n3");
            boot("n1");

            cluster.shell("n2", commands.get(1));
            cluster.shell("n2", commands.get(2));
            awaitExcluded("n1", "n3");
            assertRestartsInPlace("n2");
            failOverAsPrinted("n2");
            boot("n2");
            awaitExcluded("n2");

            cluster.shell("n2", commands.get(2));
            for (String database : List.of("app", GERMAN, "postgres", "template1")) {
                cluster.sql("n2", "\\connect " + database + "\n" + statements.replace(" app", " " + database));
            }
            cluster.shell("n2", commands.get(3));
            words.assertUsableWithin(TIMEOUT);
            awaitExcluded("n1", "n3");

            upgrade("n1");
            awaitSynchronous("n1");
            failOver("n2");
            assertThat(cluster.status().primary()).contains("n1");
            boot("n2");
            upgrade("n3");
            cluster.shell("n2", commands.get(4));
            reader.assertNoWrongRow();
        }
        awaitRepaired();
        succeed("switchover --to n3 --yes");
        words.assertUsableWithin(TIMEOUT);
    }

    @Test
    void a_healthy_cluster_has_no_problem_and_fails_over_directly_after_a_power_failure() throws SQLException {
        cluster.sql("n1", """
                CREATE COLLATION unused (locale = 'de_DE.utf8', version = '2.17');
                ALTER ROLE app SET timezone = 'Asia/Tokyo';
                SELECT 'CREATE EXTENSION postgis' FROM pg_available_extensions WHERE name = 'postgis' \\gexec
                """);
        NAMES.forEach(cluster.network::kill);
        cluster.namesExcept("n1").forEach(cluster::start);
        cluster.awaitSuccessorOf("n1");
        words.assertUsableWithin(TIMEOUT);

        cluster.start("n1");
        awaitRepaired();
        failOver(cluster.status().primary().orElseThrow());
        NAMES.stream().filter(node -> cluster.network.pids(node).isEmpty()).forEach(cluster::start);
        awaitRepaired();
    }

    @Test
    void a_standby_without_a_locale_is_named_until_it_is_installed() throws IOException {
        cluster.stop("n3");
        systems.removeLocale("n3");
        boot("n3");
        assertNamedSoonAfterStart("n3", UNFIT_LOCALE, "de_DE");
        assertThatThrownBy(() -> words.rowsFoundOn("n3", GERMAN)).hasMessageContaining("locale");
        awaitSynchronous("n2");
        assertSwitchoverRefused("n3", "de_DE");
        succeed("switchover --yes");
        assertThat(cluster.status().primary()).contains("n2");
        words.assertUsableWithin(TIMEOUT);
        // The commits depend on n3 until the former primary has caught up.
        awaitSynchronous("n1");

        systems.installLocale("n3");
        succeed("restart n3 --yes");
        awaitRepaired();
        succeed("switchover --to n3 --yes");
        words.assertUsableWithin(TIMEOUT);
    }

    @Test
    void a_rolling_restart_promotes_no_unfit_standby_but_a_node_stop_does_if_it_must() throws IOException {
        systems.removeLibrary("n3", EXTENSION);
        // Without a restart, the agent may take minutes to learn that the new tables need the library.
        succeed("restart n3 --yes");
        awaitNamed("n3", UNFIT_LIBRARY, PROMISED);
        awaitSynchronous("n2");
        restartAll();
        assertThat(cluster.status().primary()).contains("n2");

        systems.removeLibrary("n1", EXTENSION);
        long epoch = awaitNamed("n1", UNFIT_LIBRARY, PROMISED).epoch();
        restartAll();
        assertThat(cluster.status().primary()).contains("n2");
        assertThat(cluster.status().epoch()).isEqualTo(epoch);

        cluster.shell("n2", "quorate-agent stop");
        cluster.awaitSuccessorOf("n2");
        assertThat(run("-o json history").json().findValuesAsText("reason_code"))
                .endsWith("switchover");
        String successor = cluster.status().primary().orElseThrow();
        cluster.await(
                "a critical problem",
                PROMISED,
                now -> now.problemsWith(UNFIT_LIBRARY).stream()
                        .anyMatch(problem -> problem.path("node").asText().equals(successor)
                                && problem.path("severity").asText().equals("critical")));
        assertThat(run("check --nagios primary").exitCode()).isEqualTo(2);

        NAMES.forEach(node -> systems.installLibrary(node, EXTENSION));
        words.assertUsableWithin(TIMEOUT);
        boot("n2");
        awaitRepaired();
    }

    @Test
    @Requires(
            namespaces = true,
            tools = {"gcc", "locales"},
            minPostgres = 15)
    void defects_of_every_node_are_reported_once_and_change_nothing() throws IOException, SQLException {
        String inGerman = "\\connect " + GERMAN + "\n";
        cluster.sql(
                "n1",
                inGerman + "CREATE FUNCTION leftover(cstring) RETURNS cstring LANGUAGE c AS '$libdir/seg', 'seg_in'");
        for (String node : NAMES) {
            systems.removeLibrary(node, "seg");
        }
        cluster.sql("n1", "UPDATE pg_database SET datcollversion = '2.17' WHERE datname = '" + GERMAN + "'");
        awaitSharedDefects();

        succeed("switchover --yes");
        assertThat(cluster.status().primary()).contains("n3");
        awaitSharedDefects();
        restartAll();
        assertThat(cluster.status().primary().orElseThrow()).isNotEqualTo("n3");
        awaitSharedDefects();
        String failed = cluster.status().primary().orElseThrow();
        failOver(failed);
        assertThat(cluster.status().primary()).contains("n3");
        words.assertUsableWithin(TIMEOUT);
        cluster.start(failed);
        awaitSharedDefects();

        cluster.sql("n3", inGerman + "DROP FUNCTION leftover; ALTER DATABASE " + GERMAN + " REFRESH COLLATION VERSION");
        awaitRepaired();
    }

    @Test
    void a_switchover_directly_after_create_extension_is_refused() throws IOException {
        systems.removeLibrary("n3", "cube");
        cluster.sql("n1", "CREATE EXTENSION cube");
        assertSwitchoverRefused("n3", "cube");

        cluster.sql("n1", "DROP EXTENSION cube");
        awaitRepaired();
    }

    @Test
    void a_new_extension_that_a_standby_lacks_is_named_within_five_minutes() throws IOException {
        systems.removeLibrary("n3", "hstore");
        cluster.sql("n1", "CREATE EXTENSION hstore");
        assertThat(awaitNamed("n3", UNFIT_LIBRARY, PROMISED_FOR_NEW_EXTENSION).problemsOf("n3"))
                .anyMatch(problem -> problem.contains("hstore"));

        systems.installLibrary("n3", "hstore");
        awaitRepaired();
    }

    /** Requires that the nodes stream but serve no reads, and that libpq passes them over. */
    private void awaitExcluded(String... nodes) throws IOException, InterruptedException {
        for (String node : nodes) {
            cluster.await(
                    node + " is excluded and streams",
                    TIMEOUT,
                    now -> now.hasProblemOf(node, UNFIT_EXCLUDED)
                            && now.isStreaming(node)
                            && now.primary().isPresent());
            assertThat(replicaCheck(node)).isEqualTo(503);
            assertThatThrownBy(() -> words.rowsFoundOn(node, GERMAN)).hasMessageContaining("refused");
        }
        for (String option : List.of("", " --read-only")) {
            String uri = cluster.ask(("uri --user app --database app" + option).split(" ", -1));
            String query = "PGPASSWORD='" + cluster.password + "' psql -XAt '" + uri + "' -c 'SHOW cluster_name'";
            assertThat(cluster.shell("n1", query)).isIn(NAMES).isNotIn(List.of(nodes));
        }
    }

    private void assertRestartsInPlace(String primary) {
        awaitSynchronous(cluster.namesExcept(primary));
        long epoch = cluster.status().epoch();
        long crashed = cluster.processes(primary).postmaster();
        cluster.killPostmaster(primary);
        cluster.awaitThat("the primary has restarted", TIMEOUT, () -> {
            try {
                return words.rowsFoundOn(primary, GERMAN) >= 0
                        && cluster.processes(primary).postmaster() != crashed;
            } catch (SQLException starting) {
                return false;
            }
        });
        assertThat(cluster.status().epoch()).isEqualTo(epoch);
    }

    /** Kills a primary that only excluded nodes could replace, and runs the command that the status then prints. */
    private void failOverAsPrinted(String primary) throws SQLException {
        awaitSynchronous(cluster.namesExcept(primary));
        assertThat(cluster.status().survivableLosses()).doesNotContain(primary);
        failOver(primary, () -> {
            ClusterStatus blocked = cluster.await(
                    "a command that loses no commit",
                    TIMEOUT,
                    now -> now.problemsWith(NO_LEASE_HOLDER).toString().contains("which loses no commit"));
            System.out.println(run("status").output());
            Matcher command = Pattern.compile("clusterctl (failover --to \\w+)")
                    .matcher(blocked.problemsWith(NO_LEASE_HOLDER).toString());
            assertThat(command.find()).isTrue();
            succeed(command.group(1) + " --yes");
        });
        String table = cluster.ask("history").split("\n\n", -1)[0];
        assertThat(table.lines().toList().getLast()).contains(" none ");
    }

    private void upgrade(String node) throws IOException {
        cluster.stop(node);
        systems.changeVersion(node);
        boot(node);
    }

    /** Starts a stopped node, and waits for its server. The status may still show the last report of the previous agent. */
    private void boot(String node) {
        cluster.network.kill(node);
        cluster.start(node);
        cluster.awaitThat(
                node + " streams",
                TIMEOUT,
                () -> cluster.processes(node).walReceiver().isPresent()
                        && cluster.status().isStreaming(node));
    }

    private ClusterStatus awaitNamed(String node, ProblemCode code, Duration limit) {
        long start = System.nanoTime();
        ClusterStatus status = cluster.await(code.id() + " on " + node, limit, now -> now.hasProblemOf(node, code));
        System.out.printf(
                "%s on %s after %d ms%n",
                code.id(), node, Duration.ofNanos(System.nanoTime() - start).toMillis());
        return status;
    }

    private void assertNamedSoonAfterStart(String node, ProblemCode code, String subject) {
        assertThat(awaitNamed(node, code, PROMISED).problemsOf(node)).anyMatch(problem -> problem.contains(subject));
        double uptime =
                Double.parseDouble(cluster.sql(node, "SELECT extract(epoch FROM now() - pg_postmaster_start_time())"));
        System.out.printf(
                "the server has run for %.1f s%n%s%n", uptime, run("status").output());
        assertThat(uptime).as("seconds since the server's start").isLessThan((double) PROMISED.toSeconds());
    }

    private void awaitSynchronous(String only) {
        awaitSynchronous(List.of(only));
    }

    private void awaitSynchronous(List<String> nodes) {
        cluster.await(
                "the synchronous standbys " + nodes,
                TIMEOUT,
                now -> now.established().equals(Optional.of(nodes)));
    }

    private void assertSwitchoverRefused(String node, String subject) {
        long epoch = cluster.status().epoch();
        ProgramRun refusal = run("switchover --to " + node + " --yes");
        assertThat(refusal.exitCode()).as(refusal.output()).isNotZero();
        assertThat(refusal.output()).contains(node + " cannot serve all its data", subject);
        assertThat(cluster.status().epoch()).isEqualTo(epoch);
    }

    /** Kills the primary's host during writes, and requires that they resume and that no acknowledged row is lost. */
    private void failOver(String primary) throws SQLException {
        assertThat(cluster.status().survivableLosses()).contains(primary);
        failOver(primary, () -> {});
    }

    private void failOver(String primary, Runnable operator) throws SQLException {
        InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
        try (load) {
            cluster.awaitThat("a first write", TIMEOUT, () -> load.count() > 0);
            cluster.network.kill(primary);
            operator.run();
            cluster.awaitSuccessorOf(primary);
            int before = load.count();
            cluster.awaitThat("writes resume", TIMEOUT, () -> load.count() > before);
        }
        try (ServerProbe probe = cluster.probe(cluster.status().primary().orElseThrow())) {
            Set<Long> present = probe.ids(load.table());
            assertThat(present).containsAll(load.acknowledgements().ids());
        }
    }

    private void restartAll() {
        List<Long> before = postmasters();
        succeed("restart --yes");
        assertThat(postmasters()).doesNotContainAnyElementsOf(before);
        words.assertUsableWithin(TIMEOUT);
    }

    private List<Long> postmasters() {
        return NAMES.stream().map(node -> cluster.processes(node).postmaster()).toList();
    }

    private void awaitSharedDefects() {
        ClusterStatus status = cluster.await(
                "one problem for each defect of all nodes",
                TIMEOUT,
                now -> now.isHealthy(2) && isSharedByAll(now, UNFIT_LIBRARY) && isSharedByAll(now, UNFIT_COLLATION));
        assertThat(status.survivableLosses()).containsExactlyInAnyOrderElementsOf(NAMES);
        assertThat(run("check --nagios primary").exitCode())
                .as("a new sort order is critical")
                .isEqualTo(2);
        succeed("wait --for healthy --timeout 30s");
    }

    private static boolean isSharedByAll(ClusterStatus status, ProblemCode code) {
        return status.problemsWith(code).size() == 1
                && NAMES.stream().allMatch(node -> status.hasProblem(code.id(), node));
    }

    private void awaitRepaired() {
        cluster.await(
                "a healthy cluster without a problem",
                TIMEOUT,
                now -> now.isHealthy(2)
                        && now.problems().size()
                                == now.problemsWith(WAL_DISCARDED).size());
        ObservedCluster.awaitHealthy(this::run, TIMEOUT, cluster::describe);
        needsRepair = false;
    }

    private int replicaCheck(String node) throws IOException, InterruptedException {
        URI uri = URI.create("http://" + cluster.network.address(node) + ":8008/replica");
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private ProgramRun run(String line) {
        return cluster.clusterctl(line.split(" ", -1));
    }

    private void succeed(String line) {
        System.out.printf(
                "%tT clusterctl %s%n%s%n", System.currentTimeMillis(), line, cluster.ask(line.split(" ", -1)));
    }
}
