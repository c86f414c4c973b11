package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.assertj.core.api.Assertions.fail;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.feature.detach.DataDetach;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests adopting a database that predates Quorate, and detaching it again. */
@Tag("adoption")
@Tag("versions")
class AdoptionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void createAnOrdinaryDatabase() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        run("initdb", "-D", data(), "-U", "postgres", "--auth=trust");
        if (run("pg_controldata", data()).contains("page checksum version:           1")) {
            // initdb enables checksums by default from version 18 on.
            run("pg_checksums", "--disable", "-D", data());
        }
        Files.writeString(
                a.dataFile("postgresql.conf"),
                "port = " + a.settings().port() + "\nunix_socket_directories = '" + home() + "'\nwork_mem = '9MB'\n");
        startByHand();
        run("psql", "-h", home(), "-p", port(), "-U", "postgres", "-c", "CREATE DATABASE bench");
        run("pgbench", "-i", "-s", "1", "-h", home(), "-p", port(), "-U", "postgres", "bench");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_running_server_is_not_adopted_and_everything_that_will_change_is_named() {
        AdoptionReport running = preflight();
        assertThat(running.isAllowed()).isFalse();
        assertThat(running.refusals()).isEmpty();
        assertThat(running.runningServer().orElseThrow()).contains("a server is running", "leave it running");
        assertThat(running.shared()).anyMatch(text -> text.startsWith("work_mem = '9MB' ("));
        stopByHand();

        AdoptionReport stopped = preflight();

        assertThat(stopped.refusals()).isEmpty();
        assertThat(String.join("\n", stopped.changes()))
                .contains("wal_log_hints")
                .contains("standing fence")
                .contains("quorate_replication");
        assertThat(stopped.shared())
                .anyMatch(text -> text.startsWith("work_mem = '9MB' (" + a.dataFile("postgresql.conf") + ":3)"));
        assertThat(stopped.skipped()).anyMatch(text -> text.startsWith("port ("));
        assertThat(String.join("\n", stopped.warnings()))
                .doesNotContain("checksums are disabled")
                .contains("without a password");
        assertThat(stopped.lines(true)).anyMatch(text -> text.contains("checksums are disabled"));
    }

    /** pg_ctl reports that a server has stopped when its lock file is gone, which is just before the server exits. */
    @Test
    void a_server_that_has_given_up_its_lock_is_waited_for() throws IOException {
        Files.delete(a.dataFile("postmaster.pid"));
        CompletableFuture<AdoptionReport> report = CompletableFuture.supplyAsync(this::preflight);
        assertThat(report).failsWithin(Duration.ofMillis(500)).withThrowableOfType(TimeoutException.class);

        assertThat(a.processes().killAll(LIMIT)).isTrue();

        assertThat(report.join().refusals()).isNotEmpty();
        assertThat(report.join().runningServer()).isEmpty();
    }

    @Test
    void a_server_with_minimal_wal_is_adopted_only_after_a_restart() {
        stopByHand();
        run("pg_resetwal", data());
        assertThat(preflight().refusals()).anyMatch(text -> text.contains("wal_level 'minimal'"));
        startByHand();
        stopByHand();

        assertThat(preflight().refusals()).isEmpty();
    }

    @Test
    void a_standby_or_a_crashed_server_is_not_adopted() throws IOException {
        run("pg_ctl", "stop", "-w", "-m", "immediate", "-D", data());
        assertThat(preflight().refusals()).anyMatch(text -> text.contains("not shut down cleanly"));
        startByHand();
        stopByHand();
        Files.createFile(a.dataFile("standby.signal"));

        assertThat(preflight().refusals()).anyMatch(text -> text.contains("standby.signal"));
    }

    @Test
    void a_running_server_is_left_alone_and_its_data_is_adopted_after_it_stops() {
        assertThat(a.failed(a.server().startFenced(LIMIT))).contains("left untouched, as is the server running in it");
        assertThat(a.observe().process()).as("its processes are not queried").isNotEqualTo(ServerProcess.PRIMARY);
        bench("INSERT INTO pgbench_branches VALUES (76, 0)");
        stopByHand();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.DOWN);

        a.done(a.server().startFenced(LIMIT));

        assertThat(a.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
    }

    @Test
    void an_adopted_database_serves_gets_a_standby_and_starts_writable_again_once_it_is_detached() throws IOException {
        stopByHand();

        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        assertThat(a.query("SHOW work_mem")).isEqualTo(List.of("9MB"));
        assertThat(bench("SELECT count(*) FROM pgbench_accounts")).isEqualTo("100000");
        bench("INSERT INTO pgbench_branches VALUES (77, 0)");
        servers.makeStandby(b, a);
        a.done(a.server().stopFast(LIMIT));

        assertThat(a.failed(detacher(b).detach(LIMIT))).contains("a server is running");
        List<String> messages = a.done(detacher(a).detach(LIMIT));
        startByHand();

        assertThat(String.join("\n", messages)).contains("standing fence");
        assertThat(bench("INSERT INTO pgbench_branches VALUES (78, 0) RETURNING bid"))
                .contains("78");
        assertThat(bench("SELECT count(*) FROM pgbench_branches WHERE bid IN (77, 78)"))
                .isEqualTo("2");
        assertThat(bench("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"))
                .isEqualTo("00000002");
    }

    /** The adoption may have to raise a value, or the settings of the data's previous cluster may take precedence. */
    @Test
    void cluster_wide_parameters_override_earlier_alter_system_values() throws IOException {
        bench("ALTER SYSTEM SET max_replication_slots = 8");
        bench("ALTER SYSTEM SET temp_buffers = '9MB'");
        stopByHand();
        PostgresSettings clusterWide =
                new PostgresSettings(Map.of("max_replication_slots", "14"), HbaText.REJECT_ALL_RULES, List.of());
        a.nodeSettings().recorded(new SettingsVersion(1, clusterWide, "adoption of node-a", 1));

        a.done(a.server().startFenced(LIMIT));

        assertThat(a.query("SHOW max_replication_slots")).isEqualTo(List.of("14"));
        assertThat(a.query("SHOW temp_buffers")).isEqualTo(List.of("9MB"));
    }

    @Test
    void a_server_that_is_migrated_in_place_gets_its_alter_system_settings_back_when_it_is_detached()
            throws IOException {
        bench("ALTER SYSTEM SET archive_command = 'true %p'");
        bench("ALTER SYSTEM SET work_mem = '20MB'");
        stopByHand();
        StandbyCluster promoted = new StandbyCluster(
                StandbyCluster.Phase.PROMOTED,
                ClusterStates.SOURCE,
                TestCluster.EPOCH,
                Optional.empty(),
                Optional.empty());
        a.server()
                .context()
                .cluster()
                .set(TestCluster.healthy()
                        .state()
                        .change()
                        .standby(Optional.of(promoted))
                        .build());
        PostgresSettings clusterWide = new PostgresSettings(Map.of("work_mem", "20MB"), List.of(), List.of());
        a.nodeSettings().recorded(new SettingsVersion(1, clusterWide, "ops", 1));
        a.done(a.server().startFenced(LIMIT));
        assertThat(a.dataFile("postgresql.auto.conf")).content().doesNotContain("archive_command", "work_mem");
        a.done(a.server().stopFast(LIMIT));
        // A rewind or a clone replaces this file with that of another host.
        Files.writeString(a.dataFile(OriginalConfiguration.AUTO_CONFIG_COPY), "");

        a.done(detacher(a).detach(LIMIT));

        assertThat(a.dataFile("postgresql.auto.conf"))
                .content()
                .contains("archive_command = 'true %p'", "work_mem = '20MB'");
    }

    /** If the first start failed, nothing else would show a later bootstrap which connections the server accepted. */
    @Test
    void the_first_start_copies_the_cluster_wide_settings_into_the_data_directory() throws IOException {
        stopByHand();
        PostgresSettings clusterWide =
                new PostgresSettings(Map.of("work_mem", "11MB"), HbaText.REJECT_ALL_RULES, List.of());
        a.nodeSettings().recorded(new SettingsVersion(1, clusterWide, "adoption of node-a", 1));

        a.done(a.server().startFenced(LIMIT));

        assertThat(SettingsCopy.read(a.dataFile("quorate.settings"))).contains(clusterWide);
    }

    /** The owner may still decide against the adoption before the cluster is created. */
    @Test
    void a_server_that_is_to_be_adopted_keeps_what_alter_system_has_set_until_its_first_start() throws Exception {
        bench("ALTER SYSTEM SET work_mem = '11MB'");
        stopByHand();
        SettingsVersion same = new SettingsVersion(
                1, new PostgresSettings(Map.of("work_mem", "11MB"), List.of(), List.of()), "adoption of node-a", 1);
        a.nodeSettings().recorded(same);

        a.nodeSettings().apply(same, LIMIT);
        assertThat(Files.readString(a.dataFile("postgresql.auto.conf"))).contains("work_mem");

        a.done(a.server().startFenced(LIMIT));
        assertThat(Files.readString(a.dataFile("postgresql.auto.conf"))).doesNotContain("work_mem");
        assertThat(a.query("SHOW work_mem")).isEqualTo(List.of("11MB"));
    }

    /** Otherwise the error would show only at the first start under Quorate. */
    @Test
    void a_configuration_error_is_reported_before_an_adoption() throws IOException {
        stopByHand();
        Files.writeString(a.dataFile("postgresql.conf"), "work_mem = 9XB\n");

        assertThat(preflight().refusals())
                .singleElement()
                .asString()
                .contains(a.dataFile("postgresql.conf").toString(), "work_mem");
    }

    @Test
    void a_detached_directory_can_be_reattached_with_undo() throws IOException {
        stopByHand();
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().promote(new Timeline(4), new Epoch(4), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
        a.done(a.server().stopFast(LIMIT));
        a.done(detacher(a).detach(LIMIT));

        assertThat(a.failed(a.restartAgent().startFenced(LIMIT))).contains("detach-data --undo");
        a.done(detacher(a).undo(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 5);
        assertThat(bench("SELECT count(*) FROM pgbench_accounts")).isEqualTo("100000");
    }

    private static DataDetach detacher(TestServer server) {
        Guard none = new Guard(
                Path.of("src/main/guard/guard.sh"),
                server.settings().data(),
                server.settings().state().resolveSibling("lease"),
                new ProcUptimeClock(),
                BootId.read());
        return new DataDetach(server.settings(), server.account(), server.processes(), none);
    }

    private AdoptionReport preflight() {
        return new AdoptionPreflight(a.settings(), a.account(), a.processes(), SlotChoices.NONE).check(false, LIMIT);
    }

    /** Runs a statement as the superuser, over whichever socket exists. */
    private String bench(String sql) {
        String socket = Files.exists(a.settings().data().resolveSibling(".s.PGSQL." + port()))
                ? home()
                : a.settings().state().resolve("socket").toString();
        return run("psql", "-At", "-h", socket, "-p", port(), "-U", "postgres", "-d", "bench", "-c", sql)
                .strip();
    }

    private void startByHand() {
        Path log = Path.of(home(), "by-hand.log");
        if (!a.runManually("pg_ctl", "start", "-w", "-D", data(), "-l", log.toString())
                .isSuccess()) {
            fail("PostgreSQL does not start: " + contentOf(log.toFile()));
        }
    }

    private void stopByHand() {
        run("pg_ctl", "stop", "-w", "-m", "fast", "-D", data());
    }

    private String run(String tool, String... arguments) {
        ProgramRun run = a.runManually(tool, arguments);
        assertThat(run.isSuccess()).as(tool + ": " + run.summary()).isTrue();
        return run.output();
    }

    private String data() {
        return a.settings().data().toString();
    }

    private String home() {
        return String.valueOf(a.settings().data().getParent());
    }

    private String port() {
        return String.valueOf(a.settings().port());
    }
}
