package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.PortBases;
import io.quorate.deploy.harness.DebianServer;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPgCtl;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies that the configuration that a server had before adoption applies on every node, including the next primary.
 */
@Tag("slow")
@Tag("adoption")
class AdoptedSettingsIT {
    private static final int NODES = 3;

    private static final String SETTINGS = """
            wal_level = logical
            shared_preload_libraries = 'pg_stat_statements'
            pg_stat_statements.max = 2000
            shared_buffers = 40MB
            max_connections = 77
            archive_mode = on
            archive_command = 'test "%p" != ''a b'''
            """;

    private static final String HBA_RULES = """
            host\tall\tguest\t\t127.0.0.1/32\treject   # Büro
            host all all 127.0.0.1/32 scram-sha-256
            host replication barman samehost scram-sha-256
            """;

    /** Selects the configured parameters, except those that are specific to each node or follow the free disk space. */
    private static final String CONFIGURED =
            "SELECT string_agg(name || '=' || setting, E'\\n' ORDER BY name) FROM pg_settings"
                    + " WHERE source = 'configuration file' AND name !~ '^(quorate|primary_|wal_receiver_|wal_retrieve_|ssl_(cert|key)_file|port$|data_directory$"
                    + "|unix_socket_directories|external_pid_file|synchronous_standby_names|synchronized_standby_slots|sync_replication_slots"
                    + "|max_slot_wal_keep_size)'";

    private static final String RULES = "SELECT string_agg(concat_ws(' ', type, database, user_name, address, netmask,"
            + " auth_method, options, error), E'\\n' ORDER BY line_number) FROM pg_hba_file_rules";

    private static final String SLOTS =
            "SELECT string_agg(concat_ws(' ', slot_name, plugin, database), ', ' ORDER BY slot_name)"
                    + " FROM pg_replication_slots WHERE slot_name !~ '^quorate_'";

    private static final String PASSWORD = "SELECT rolpassword FROM pg_authid WHERE rolname = 'app'";

    private static final String BOTH = "barman, changes test_decoding postgres";

    private static final String CONSUME =
            "SELECT count(pg_replication_slot_advance(slot_name, pg_current_wal_flush_lsn()))"
                    + " FROM pg_replication_slots WHERE slot_name !~ '^quorate_'";

    /** The configuration that is identical on all nodes. */
    private record CommonConfiguration(String configured, String rules) {}

    @Test
    void settings_access_rules_and_slots_of_a_server_from_debian_are_those_of_the_next_primary() throws IOException {
        try (DebianServer server = DebianServer.make(SETTINGS, HBA_RULES)) {
            server.query("CREATE TABLESPACE fast LOCATION '" + server.newDirectory() + "'");
            server.query("ALTER SYSTEM SET work_mem = '17MB'");
            server.query("SELECT pg_create_physical_replication_slot('barman', true)");
            server.query("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')");
            server.query("SELECT pg_create_physical_replication_slot('repmgr_slot_2', true)");
            server.query("CREATE ROLE app LOGIN PASSWORD 'mine'");
            String password = server.query(PASSWORD);
            server.stop();
            try (LocalCluster cluster = LocalCluster.adopting(server.data(), NODES)) {
                cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
                CommonConfiguration before = awaitCommonConfiguration(cluster);
                cluster.awaitThat(
                        "the slot copies on n2 are usable",
                        LocalCluster.STARTUP_TIMEOUT,
                        () -> isSoundOnceConsumed(cluster));

                cluster.succeed("clusterctl", "--timeout=60", "switchover", "--to", "n2", "--yes");

                assertThat(cluster.status().primary()).contains("n2");
                // The agent changes some parameters temporarily for the promotion and its checkpoint.
                cluster.awaitThat(
                        "n2 has the parameters of n1",
                        Incident.STREAMS,
                        () -> psql(cluster, "n2", CONFIGURED).equals(before.configured()));
                assertThat(psql(cluster, "n2", RULES)).isEqualTo(before.rules());
                assertThat(psql(cluster, "n2", SLOTS)).isEqualTo(BOTH);
                assertThat(psql(cluster, "n2", PASSWORD)).isEqualTo(password);
                assertThat(cluster.succeed("uri").stdout()).startsWith("postgresql://app@");
                assertThat(cluster.succeed("clusterctl", "events").output())
                        .contains("former standbys: repmgr_slot_2")
                        .doesNotContain("re-created", "has missed changes");
                changeAlterSystemParameter(cluster);
                cluster.succeed("down");
                assertThat(cluster.detachData().output()).contains(server.data() + "/quorate.settings.released");
            }
        }
    }

    /**
     * Waits until all nodes have the same configuration. It must apply from the first start, so that no node has to
     * wait for another.
     */
    private static CommonConfiguration awaitCommonConfiguration(LocalCluster cluster) {
        String configured = psql(cluster, "n1", CONFIGURED);
        assertThat(configured.lines())
                .contains(
                        "archive_command=test \"%p\" != 'a b'",
                        "DateStyle=ISO, DMY",
                        "max_connections=77",
                        "pg_stat_statements.max=2000",
                        "shared_buffers=5120",
                        "shared_preload_libraries=pg_stat_statements",
                        "wal_level=logical",
                        "work_mem=17408");
        awaitEverywhere(cluster, CONFIGURED, configured);
        cluster.awaitThat(
                "n1 has the cluster-wide pg_hba.conf rules",
                Incident.STREAMS,
                () -> psql(cluster, "n1", RULES).contains("host {replication} {all} all reject"));
        String rules = psql(cluster, "n1", RULES);
        assertThat(rules).contains("{all} {guest} 127.0.0.1 255.255.255.255 reject");
        awaitEverywhere(cluster, RULES, rules);
        awaitEverywhere(cluster, SLOTS, BOTH);
        assertThat(cluster.succeed("clusterctl", "status").output()).doesNotContain("restart", "not adopted");
        return new CommonConfiguration(configured, rules);
    }

    /**
     * Changes a parameter that was set by ALTER SYSTEM before the adoption. The ALTER SYSTEM value would otherwise take
     * precedence on every node that has a copy of postgresql.auto.conf.
     */
    private static void changeAlterSystemParameter(LocalCluster cluster) throws IOException {
        Path copy = cluster.data("n2").resolve("quorate.settings");
        assertThat(Files.readString(copy)).contains("work_mem = '17MB'", "slot changes:postgres:test_decoding");
        assertThat(cluster.succeed("clusterctl", "settings", "edit", "--file", copy.toString())
                        .output())
                .as("the copy in the data directory")
                .contains("nothing to change");
        cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "work_mem=18MB");
        awaitEverywhere(cluster, "SHOW work_mem", "18MB");
    }

    /** The Raft log, and the settings recorded in it, are lost with the old cluster. */
    @Test
    void a_new_cluster_created_from_a_restored_backup_has_the_settings_of_the_old_one() throws IOException {
        Path folder = Files.createTempDirectory("quorate").toRealPath();
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path home = ServerAccount.newDirectory(folder);
        ManualPgCtl restored =
                new ManualPgCtl(LocalCluster.postgresPrograms(), home.resolve("data"), PortBases.free(1) + 1, home);
        try {
            backUp(restored);
            for (String part : List.of("standby.signal", "recovery.signal")) {
                Files.delete(restored.data().resolve(part));
            }
            assertThat(restored.start().exitCode()).isZero();
            assertThat(restored.stop().exitCode()).isZero();

            try (LocalCluster recreated = LocalCluster.adopting(restored.data(), 1)) {
                recreated.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);

                assertThat(psql(recreated, "n1", "SHOW work_mem")).isEqualTo("18MB");
                awaitEverywhere(recreated, SLOTS, "backup");
                assertThat(recreated.succeed("clusterctl", "settings", "show").output())
                        .contains("work_mem = '18MB'", "host all guest all reject", "slot backup");
                assertThat(recreated.succeed("clusterctl", "status").output()).doesNotContain("not adopted", "TLS");
            }
        } finally {
            LocalCluster.remove(folder);
        }
    }

    private static void backUp(ManualPgCtl target) throws IOException {
        try (LocalCluster cluster = LocalCluster.up(1, Map.of())) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            String guests = "host all guest all reject";
            cluster.succeed(
                    "clusterctl", "settings", "set", "work_mem=18MB", "--add-hba", guests, "--add-slot", "backup");
            awaitEverywhere(cluster, "SHOW work_mem", "18MB");
            cluster.awaitThat(
                    "the data directory has a copy of the settings",
                    Incident.STREAMS,
                    () -> Files.exists(cluster.data("n1").resolve("quorate.settings")));
            ProgramRun backup = target.run(
                    Map.of(),
                    "pg_basebackup",
                    List.of(
                            "-D",
                            target.data().toString(),
                            "-h",
                            cluster.node("n1").resolve("state/postgres/socket").toString(),
                            "-p",
                            String.valueOf(cluster.postgresPort("n1")),
                            "-U",
                            "postgres",
                            "-c",
                            "fast"));
            assertThat(backup.exitCode()).as(backup.output()).isZero();
        }
    }

    /**
     * Advances the slots and returns true if their copies on n2 are usable. A slot copy has only the WAL that was
     * written since its node was cloned.
     */
    private static boolean isSoundOnceConsumed(LocalCluster cluster) throws IOException {
        String consumed = psql(cluster, "n1", CONSUME);
        return consumed.equals("2")
                && Files.readString(cluster.node("n2").resolve("state/postgres/slots.txt"))
                        .matches("(?s).*barman [0-9]+\nchanges [0-9]+\n");
    }

    private static void awaitEverywhere(LocalCluster cluster, String question, String answer) {
        for (String name : List.copyOf(cluster.names())) {
            cluster.awaitThat(
                    name + " answers " + answer,
                    Incident.STREAMS,
                    () -> psql(cluster, name, question).equals(answer));
        }
    }

    /** Runs a statement as the PostgreSQL superuser on the node. */
    private static String psql(LocalCluster cluster, String name, String sql) {
        return cluster.succeed("psql", name, "-d", "postgres", "-Atc", sql)
                .stdout()
                .strip();
    }
}
