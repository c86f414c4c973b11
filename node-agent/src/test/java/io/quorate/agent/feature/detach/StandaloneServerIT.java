package io.quorate.agent.feature.detach;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.feature.adoption.AdoptedServer;
import io.quorate.agent.feature.adoption.SlotChoices;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that detaching returns a server with Debian's layout to its state before the adoption. */
@Tag("adoption")
class StandaloneServerIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String AUTO = "postgresql.auto.conf";
    private static final String ODD_DATABASE = "a'b\"c\\d =:x";
    private static final List<String> STATE = List.of(
            "SELECT name, setting, source, sourcefile, sourceline FROM pg_settings ORDER BY 1",
            "SELECT *, shobj_description(oid, 'pg_authid') FROM pg_authid ORDER BY rolname",
            "SELECT * FROM pg_hba_file_rules",
            "SELECT * FROM pg_db_role_setting",
            "SELECT datname, datdba, datacl FROM pg_database ORDER BY 1",
            "SELECT oid, proacl FROM pg_proc WHERE proacl IS NOT NULL ORDER BY 1",
            "SELECT slot_name FROM pg_replication_slots");

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private Path debian;
    private Path config;
    private String version;
    private PostgresSettings adopted = PostgresSettings.NONE;

    @BeforeEach
    void createDebianServer() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        run(a, "initdb", "-D", a.settings().data().toString(), "-U", "postgres", "--auth=trust", "--no-sync");
        version = Files.readString(a.dataFile("PG_VERSION")).strip();
        debian = home(a).resolve("etc");
        config =
                Files.createDirectories(debian.resolve(version).resolve("main")).resolve("postgresql.conf");
        for (String name : List.of("postgresql.conf", "pg_hba.conf", "pg_ident.conf")) {
            Files.move(a.dataFile(name), config.resolveSibling(name));
        }
        Files.writeString(
                config,
                "data_directory = '" + a.settings().data() + "'\nhba_file = '" + config.resolveSibling("pg_hba.conf")
                        + "'\nport = " + a.settings().port() + "\nunix_socket_directories = '" + home(a)
                        + "'\nwork_mem = '9MB'\nexternal_pid_file = '" + pidFile() + "'\n");
        Files.writeString(
                a.dataFile(AUTO),
                "work_mem = '11MB'\nlog_min_duration_statement = '2s'\nlisten_addresses = '127.0.0.1'\n",
                StandardOpenOption.APPEND);
        start(a, "-c config_file=" + config);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void settings_roles_and_access_rules_equal_those_before_the_adoption() throws IOException {
        sql(a, "postgres", "CREATE DATABASE \"" + ODD_DATABASE.replace("\"", "\"\"") + "\"");
        List<String> before = state();
        adopt();
        String odd = "dbname='" + ODD_DATABASE.replace("\\", "\\\\").replace("'", "\\'") + "'";
        String socket = a.settings().state().resolve("socket").toString();
        psql(
                a,
                socket,
                odd,
                "-c",
                "CREATE TABLE t (); ALTER TABLE t OWNER TO quorate_agent; GRANT ALL ON t TO quorate_replication");
        changeClusterWide(
                a,
                Map.of(
                        "work_mem",
                        "32MB",
                        "backup.repository",
                        "/srv/backup",
                        "archive_command",
                        "put --password s3cret %p"));
        a.done(a.server().stopFast(LIMIT));

        a.done(detacher(a).detach(LIMIT));
        // This is the state after an interruption before the last step.
        new StandingFence(a.settings().data()).restore();
        List<String> report = a.done(detacher(a).detach(LIMIT));

        assertThat(report)
                .noneMatch(line -> line.contains("an earlier version") || line.contains("s3cret"))
                .contains("  archive_command (its value may contain a secret)")
                .contains("  work_mem = '32MB'", "  systemctl start postgresql@" + version + "-main")
                .contains("  echo auto > " + config.resolveSibling("start.conf"))
                .contains("  host all added 127.0.0.1/32 scram-sha-256")
                .anyMatch(line -> line.endsWith("adoption: listen_addresses, log_min_duration_statement, work_mem"))
                .anyMatch(line -> line.contains("archiving, backups and dumps have ended"))
                .noneMatch(line -> line.contains("backup.repository") || line.contains("pg_ctl"))
                .isEqualTo(detacher(a).lastReport());
        assertThat(a.dataFile(OriginalConfiguration.AUTO_CONFIG_COPY)).doesNotExist();
        start(a, "-c config_file=" + config);
        assertThat(dropRoles(a)).contains("dropped the empty database", "dropped the unused role");
        assertThat(dropRoles(a)).as("a second run").isEmpty();
        assertThat(state()).hasSizeGreaterThan(300).containsExactlyElementsOf(before);
        assertThat(sql(a, odd, "SELECT tableowner FROM pg_tables WHERE tablename = 't'"))
                .isEqualTo("postgres");
    }

    /** Without this file, pg_dropcluster deletes the data of a running server. */
    @Test
    @Tag("slow")
    void the_pid_file_that_a_failed_start_of_debians_unit_removes_is_restored() throws Exception {
        adopt();
        String pid = Files.readString(pidFile());
        Files.delete(pidFile());

        assertThat(a.upkeep().reconcile(true, LIMIT)).anyMatch(line -> line.contains("external_pid_file"));

        assertThat(pidFile()).hasContent(pid);
        assertThat(a.upkeep().reconcile(true, LIMIT)).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_promoted_clone_starts_on_a_host_without_the_original_configuration() throws IOException {
        sql(a, "postgres", "ALTER SYSTEM SET synchronous_standby_names = 'gone'");
        adopt();
        a.executeIn(a.query("SELECT datname FROM pg_database WHERE oid > 16383").get(0), "CREATE TABLE used ()");
        // These stand for values that were valid on the adopted host, with an earlier major version.
        Files.writeString(a.dataFile(OriginalConfiguration.AUTO_CONFIG_COPY), """
                wal_keep_segments = '8'
                shared_preload_libraries = 'absent'
                ssl = 'on'
                ssl_cert_file = '/no/such'
                listen_addresses = '192.0.2.1'
                """, StandardOpenOption.APPEND);
        changeClusterWide(b, Map.of("wal_level", "logical", "max_prepared_transactions", "5"));
        servers.makeStandby(b, a);
        a.done(a.server().stopFast(LIMIT));
        servers.promote(b, 3);
        b.query("SELECT slot_name FROM pg_create_logical_replication_slot('consumer', 'pgoutput')");
        b.execute("BEGIN; SET LOCAL ROLE postgres; CREATE TABLE prepared (); PREPARE TRANSACTION 'open'");
        b.execute("ALTER SYSTEM SET temp_buffers = '9MB'");
        b.done(b.server().stopFast(LIMIT));
        new AdoptionSettings(b.settings().state()).saveFrom(List.of(adoption()));
        String managed = Files.readString(b.dataFile(AUTO));

        b.done(detacher(b).detach(LIMIT));
        b.done(detacher(b).undo(LIMIT));
        assertThat(b.dataFile(AUTO)).hasContent(managed);
        assertThat(b.dataFile("postgresql.conf")).doesNotExist();
        List<String> report = b.done(detacher(b).detach(LIMIT));

        assertThat(String.join("\n", report))
                .contains("wal_keep_segments is commented out", "library absent is not installed", "/no/such does not")
                .contains("\"192.0.2.1\" is not an address", "added ssl = 'off'", "added wal_level = 'logical'")
                .contains("synchronous_standby_names = 'gone', so commits will wait", "under Quorate: temp_buffers")
                .doesNotContain("before you start the server");
        start(b, "-k " + home(b));
        assertThat(sql(b, "postgres", "SHOW work_mem", "SHOW log_min_duration_statement", "SHOW temp_buffers"))
                .isEqualTo("11MB\n2s\n9MB");
        assertThat(dropRoles(b)).contains("dropped the roles", "kept the database", "kept the role");
    }

    @Test
    @Tag("slow")
    void the_settings_of_a_server_that_an_earlier_version_adopted_are_derived() throws IOException {
        adopt();
        changeClusterWide(a, Map.of("work_mem", "32MB", "temp_buffers", "9MB"));
        a.done(a.server().stopFast(LIMIT));
        Files.delete(a.dataFile(OriginalConfiguration.AUTO_CONFIG_COPY));
        StandingFence fence = new StandingFence(a.settings().data());
        fence.lockStarts();
        fence.removeBehindStartLock();
        Files.writeString(config, "ssl_ca_file = '/no/such'\n", StandardOpenOption.APPEND);

        List<String> report = a.done(detacher(a).detach(LIMIT));

        assertThat(report)
                .anyMatch(line -> line.contains("an earlier version of Quorate adopted this server"))
                .anyMatch(line -> line.startsWith("warning: correct ssl_ca_file in " + config));
        assertThat(ParameterValues.read(a.dataFile(AUTO)).values())
                .isEqualTo(Map.of(
                        "work_mem", "11MB", "log_min_duration_statement", "2s", "listen_addresses", "127.0.0.1"));
        assertThat(fence.isMarked()).isFalse();
    }

    /** The data is in the state that a major upgrade leaves: Debian's directory has another version than the data. */
    @Test
    @Tag("slow")
    void the_trust_rules_of_a_major_upgrade_are_replaced_and_the_old_debian_server_is_named() throws IOException {
        String shadowed = "host all all all reject\nhost all all 0.0.0.0/0 scram-sha-256\n";
        Files.writeString(config.resolveSibling("pg_hba.conf"), shadowed, StandardOpenOption.APPEND);
        adopt();
        a.done(a.server().stopFast(LIMIT));
        Path fresh = home(a).resolve("fresh");
        run(a, "initdb", "-D", fresh.toString(), "--auth-local=trust", "--auth-host=reject", "--no-sync");
        for (String name : List.of("postgresql.conf", "pg_hba.conf")) {
            Files.move(fresh.resolve(name), a.dataFile(name));
        }
        Files.move(debian.resolve(version), debian.resolve("12"));

        List<String> report = a.done(detacher(a).detach(LIMIT));

        assertThat(report).anyMatch(line -> line.contains("a purge of postgresql-12 would delete it"));
        assertThat(contentOf(a.dataFile("pg_hba.conf").toFile()))
                .contains("host all all 127.0.0.1/32")
                .endsWith(shadowed)
                .containsOnlyOnce("reject");
        assertThat(ParameterValues.read(a.dataFile("postgresql.conf")).values()).containsEntry("work_mem", "11MB");
    }

    /** Returns what the adoption must not change permanently. It is too long for the output of a program. */
    private List<String> state() throws IOException {
        Path file = home(a).resolve("state.txt");
        List<String> arguments = new ArrayList<>(List.of("-o", file.toString()));
        STATE.forEach(query -> arguments.addAll(List.of("-c", query)));
        psql(a, home(a).toString(), "postgres", arguments.toArray(String[]::new));
        return Files.readAllLines(file);
    }

    /** Stops the server and makes it a primary, as the agent does. */
    private void adopt() throws IOException {
        run(a, "pg_ctl", "stop", "-w", "-D", a.settings().data().toString());
        ServerContext context = ServerContext.of(a.settings(), a.account(), a.processes());
        adopted = new AdoptedServer(context, Optional::empty, () -> false, SlotChoices.NONE)
                .settings(PostgresSettings.NONE)
                .settings();
        a.nodeSettings().recorded(adoption());
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        new AdoptionSettings(a.settings().state()).saveFrom(List.of(adoption()));
        assertThat(ParameterValues.read(a.dataFile(AUTO)).values()).isEmpty();
    }

    private Path pidFile() {
        return home(a).resolve("main.pid");
    }

    private SettingsVersion adoption() {
        return new SettingsVersion(1, adopted, OriginalConfiguration.REQUESTER_PREFIX + "node-a", 1);
    }

    /** Records new settings, which take effect at the node's next start. */
    private void changeClusterWide(TestServer node, Map<String, String> changes) throws IOException {
        Map<String, String> parameters = new TreeMap<>(adopted.parameters());
        parameters.putAll(changes);
        List<String> rules = new ArrayList<>(adopted.hbaLines());
        rules.add(0, "host all added 127.0.0.1/32 scram-sha-256");
        PostgresSettings changed = new PostgresSettings(parameters, rules, adopted.identLines());
        node.nodeSettings().recorded(new SettingsVersion(2, changed, "olga", 2));
        Files.writeString(a.dataFile("quorate.settings"), SettingsCopy.text(changed));
    }

    private DataDetach detacher(TestServer node) {
        Guard none = new Guard(
                Path.of("src/main/guard/guard.sh"),
                node.settings().data(),
                node.settings().state().resolveSibling("lease"),
                new ProcUptimeClock(),
                BootId.read());
        return new DataDetach(node.settings(), node.account(), node.processes(), none, debian);
    }

    private static String dropRoles(TestServer node) {
        Path script = node.settings().state().resolve("detach").resolve(RoleRemoval.SCRIPT);
        return psql(node, home(node).toString(), "postgres", "-f", script.toString());
    }

    private static void start(TestServer node, String options) {
        Path log = home(node).resolve("by-hand.log");
        ProgramRun start = node.runManually(
                "pg_ctl", "start", "-w", "-D", node.settings().data().toString(), "-l", log.toString(), "-o", options);
        assertThat(start.isSuccess()).as(() -> contentOf(log.toFile())).isTrue();
    }

    private static String sql(TestServer node, String database, String... statements) {
        List<String> arguments = new ArrayList<>();
        for (String statement : statements) {
            arguments.addAll(List.of("-c", statement));
        }
        return psql(node, home(node).toString(), database, arguments.toArray(String[]::new));
    }

    private static String psql(TestServer node, String socket, String database, String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "-XAt",
                "-v",
                "ON_ERROR_STOP=1",
                "-h",
                socket,
                "-p",
                "" + node.settings().port(),
                "-U",
                "postgres",
                "-d",
                database));
        arguments.addAll(List.of(more));
        return run(node, "psql", arguments.toArray(String[]::new)).strip();
    }

    private static String run(TestServer node, String tool, String... arguments) {
        ProgramRun run = node.runManually(tool, arguments);
        assertThat(run.isSuccess()).as(tool + ": " + run.output()).isTrue();
        return run.output();
    }

    private static Path home(TestServer node) {
        return node.settings().data().resolveSibling("");
    }
}
