package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reading the files of a server that predates Quorate, at Debian's paths. */
class AdoptedSettingsTest {
    private static final String REJECT_OTHERS = "host all all all reject";
    private static final String REJECT_OTHER_REPLICATION = "host replication all all reject";

    @TempDir
    Path root;

    private Path data;
    private Path etc;
    private Path ownHba;
    private ServerContext context;

    @BeforeEach
    void create() throws IOException {
        data = Files.createDirectory(root.resolve("data"));
        etc = Files.createDirectories(root.resolve("etc/15/main"));
        ownHba = root.resolve("own_hba.conf");
        write(
                etc.resolve("postgresql.conf"),
                "hba_file = '" + etc + "/pg_hba.conf'\nident_file = '" + etc + "/pg_ident.conf'\n");
        write(
                data.resolve("postmaster.opts"),
                "/bin/postgres \"-D\" \"" + data + "\" \"-c\" \"config_file=" + etc + "/postgresql.conf\"\n");
        hba("host all all all md5\n");
        ServerConfig settings = new ServerConfig(
                "main",
                new NodeId("node-a"),
                Path.of("/bin"),
                data,
                root.resolve("state"),
                "127.0.0.1",
                5432,
                root.resolve("own.conf"),
                ownHba,
                "postgres",
                root.resolve("secrets"),
                "app",
                "app",
                1L << 30,
                new ReservedSpace(root, 0));
        context = ServerContext.of(settings, ServerAccount.ofAgent(), new DataDirectoryProcesses(data));
    }

    @Test
    void adopts_the_effective_parameters_and_lists_the_omitted_ones_with_a_reason() throws IOException {
        config("""
                include_dir = 'conf.d'
                port = 5433
                external_pid_file = '/run/15-main.pid'
                cluster_name = '15/main'
                fsync = off
                synchronous_commit = off
                max_wal_senders = 3
                search_path = 'b\u00fcro'
                Work_Mem = 4MB
                """);
        Files.createDirectory(etc.resolve("conf.d"));
        write(etc.resolve("conf.d/a.conf"), "work_mem 8MB\narchive_command = 'cp \"%p\" /a/''b\\\\'\n");
        write(data.resolve("postgresql.auto.conf"), "work_mem = '64MB'\n");

        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);

        assertThat(adopted.settings().parameters())
                .containsExactly(
                        Map.entry("archive_command", "cp \"%p\" /a/'b\\"),
                        Map.entry("cluster_name", "15/main"),
                        Map.entry("max_wal_senders", "10"),
                        Map.entry("synchronous_commit", "on"),
                        Map.entry("work_mem", "64MB"));
        assertThat(adopted.sources()).containsEntry("work_mem", data.resolve("postgresql.auto.conf") + ":1");
        assertThat(String.join("\n", adopted.skipped()))
                .contains("port (" + etc.resolve("postgresql.conf") + ":4): cannot be set")
                .contains("external_pid_file", "specific to this host")
                .contains("search_path", "UTF-8")
                .contains("fsync", "synchronous_commit", "max_wal_senders")
                .doesNotContain("15-main.pid", "b\u00fcro");
        assertThat(adopted.obstacles()).isEmpty();
    }

    @Test
    void hba_rules_keep_their_order_and_are_followed_by_reject_rules() throws IOException {
        hba("""
                # B\u00fcro
                local all all peer
                host all guest 10.0.0.0/8 reject
                hostssl\tall\tall\t10.0.0.0/8\tcert map=staff
                host replication all 127.0.0.1/32 trust
                """);
        write(etc.resolve("pg_ident.conf"), "# MAP\nstaff  ann  app\nstaff ann @files\n");
        write(etc.resolve("files"), "x");

        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);

        assertThat(adopted.settings().hbaLines())
                .containsExactly(
                        "local all all peer",
                        "host all guest 10.0.0.0/8 reject",
                        "hostssl all all 10.0.0.0/8 cert map=staff",
                        REJECT_OTHERS,
                        REJECT_OTHER_REPLICATION);
        assertThat(adopted.settings().identLines()).containsExactly("staff ann app", "staff ann x");
        assertThat(String.join("\n", adopted.skipped())).contains("impersonate a standby");
    }

    @Test
    void hba_rules_that_cannot_be_cluster_wide_are_refused_unless_each_node_has_its_own_file() throws IOException {
        hba("host all \u00fc all reject\nhost all all all md5\n");
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).obstacles())
                .singleElement()
                .asString()
                .contains("pg_hba.conf:1", "UTF-8");
        String many = "host all role_with_a_long_name_0 10.0.0.0/8 md5\n".repeat(1000);
        StringBuilder different = new StringBuilder();
        for (int i = 0; i < 1000; i++) {
            different.append("host all role_").append(i).append(" 10.0.0.0/8 md5\n");
        }
        hba(many);
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).obstacles())
                .isEmpty();
        hba(different.toString());
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).obstacles())
                .singleElement()
                .asString()
                .contains("16000");

        write(ownHba, different.toString());

        AdoptedSettings own = AdoptedSettings.read(context, PostgresSettings.NONE);
        assertThat(own.obstacles()).isEmpty();
        assertThat(own.settings().hbaLines())
                .as("another node without such a file accepts no connections")
                .containsExactly("host all all 255.255.255.255/32 reject");
        assertThat(own.skipped()).anyMatch(text -> text.contains(ownHba + " applies to this node only"));
    }

    /**
     * Omitting any other rule would be unsafe, because the next matching rule may require weaker authentication or
     * none.
     */
    @Test
    void a_rule_that_cannot_be_cluster_wide_is_omitted_only_if_it_uses_trust() throws IOException {
        write(etc.resolve("staff"), "somebody_with_a_long_name\n".repeat(1000));
        for (String line : List.of(
                "hostssl all @staff 10.0.0.0/8 cert",
                "host all \"a\u0001b\" 10.0.0.0/8 md5",
                "host all ann,quorate_agent 10.0.0.0/8 scram-sha-256")) {
            hba(line + "\nhost all all 10.0.0.0/8 trust\n");
            assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).obstacles())
                    .singleElement()
                    .asString()
                    .contains("pg_hba.conf:1");
        }
        hba("host all ann,quorate_agent all trust\nhost all all all md5\n");
        assertThat(hbaRules()).containsExactly("host all all all md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
    }

    /** Every viewer can read the cluster-wide parameters. */
    @Test
    void what_looks_like_a_secret_stays_on_the_node_and_is_named_without_its_value() throws IOException {
        config("""
                ssl_passphrase_command = 'echo hidden'
                app.jwt_secret = 'hidden'
                archive_command = 'AWS_SECRET_ACCESS_KEY=hidden wal-g wal-push %p'
                app.upload = 'curl https://ann:hidden@backup/'
                primary_conninfo = 'password=hidden'
                password_encryption = 'scram-sha-256'
                shared_preload_libraries = 'passwordcheck'
                ssl_key_file = '/etc/db.key'
                """);

        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);

        assertThat(adopted.settings().parameters())
                .containsOnlyKeys("password_encryption", "shared_preload_libraries", "ssl_key_file");
        assertThat(String.join("\n", adopted.skipped()))
                .contains("ssl_passphrase_command (", "app.jwt_secret (", "archive_command (", "app.upload (")
                .contains("appears to be a secret", "primary_conninfo (" + etc + "/postgresql.conf:7): cannot be set")
                .doesNotContain("hidden");
        hba("host all all 10.0.0.0/8 ldap ldapserver=l ldapbindpasswd=hidden\n");
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).obstacles())
                .singleElement()
                .asString()
                .contains("pg_hba.conf:1 contains a password", ownHba.toString())
                .doesNotContain("hidden");
    }

    @Test
    void max_replication_slots_covers_the_existing_slots_and_those_of_the_nodes() throws IOException {
        for (int i = 0; i < 5; i++) {
            Files.createDirectories(data.resolve("pg_replslot/barman_" + i));
        }
        Files.createDirectories(data.resolve("pg_replslot/quorate_node_b"));

        assertThat(AdoptedSettings.slots(context.files())).hasSize(5);
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE)
                        .settings()
                        .parameters())
                .containsEntry("max_replication_slots", "11");
        config("max_replication_slots = 20\n");
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE)
                        .settings()
                        .parameters())
                .containsEntry("max_replication_slots", "20");
    }

    /** This is a restored backup of a node whose cluster is lost, together with the Raft log that had its settings. */
    @Test
    void a_recreated_cluster_starts_with_its_previous_settings() throws IOException {
        config("archive_mode = off\nwork_mem = 8MB\n");
        hba("host all all all md5\n");
        PostgresSettings before = new PostgresSettings(
                        Map.of("archive_mode", "on"), List.of("host all app all reject"), List.of())
                .withSlots(List.of(new PermanentSlot("barman", "", "")));
        Files.writeString(data.resolve("quorate.settings"), SettingsCopy.text(before));

        PostgresSettings adopted =
                AdoptedSettings.read(context, PostgresSettings.NONE).settings();

        assertThat(adopted.parameters()).containsExactly(Map.entry("archive_mode", "on"), Map.entry("work_mem", "8MB"));
        assertThat(adopted.hbaLines())
                .containsExactly(
                        "host all app all reject", "host all all all md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        assertThat(adopted.slots()).isEqualTo(before.slots());
        Files.writeString(data.resolve("quorate.settings"), SettingsCopy.text(adopted));
        hba("host all dismissed all md5\n");
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).settings())
                .as("a second adoption")
                .isEqualTo(adopted);
    }

    /** The first start recorded the managed configuration file, which was lost with the state directory. */
    @Test
    void a_repeated_bootstrap_uses_the_hba_rules_of_the_first_one() throws IOException {
        startedWith("-c", "config_file=" + root.resolve("state/postgresql.conf"));
        assertThat(obstacle()).contains(data.resolve("postgresql.conf") + " is missing or unreadable");
        Path copy = data.resolve("quorate.settings");
        List<String> lines = List.of("host all ann all md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        Files.writeString(copy, SettingsCopy.text(new PostgresSettings(Map.of(), lines, List.of())));
        assertThat(hbaRules()).isEqualTo(lines);
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).needingAction())
                .as("the missing files of restored data")
                .isEmpty();

        List<String> eachItsOwn = List.of("host all all 255.255.255.255/32 reject");
        Files.writeString(copy, SettingsCopy.text(new PostgresSettings(Map.of(), eachItsOwn, List.of())));
        write(data.resolve("postgresql.conf"), "");
        write(data.resolve("pg_hba.conf"), "host all all all trust\n");
        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE).obstacles())
                .singleElement()
                .asString()
                .contains("each node had its own rules in " + ownHba);
    }

    /** The settings were changed while the cluster was waiting for its last node. */
    @Test
    void existing_cluster_wide_settings_override_those_of_the_server() throws IOException {
        config("work_mem = 8MB\nmaintenance_work_mem = 80MB\n");
        hba("host all all all md5\n");
        PostgresSettings set =
                new PostgresSettings(Map.of("work_mem", "9MB"), List.of("host all guest all reject"), List.of());

        PostgresSettings adopted = AdoptedSettings.read(context, set).settings();

        assertThat(adopted.parameters())
                .containsExactly(Map.entry("maintenance_work_mem", "80MB"), Map.entry("work_mem", "9MB"));
        assertThat(adopted.hbaLines())
                .containsExactly(
                        "host all guest all reject", "host all all all md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
    }

    /** PostgreSQL matches no connection with such a rule. Without the empty name, its other fields would shift. */
    @Test
    void a_rule_for_an_empty_user_list_is_omitted_and_reported() throws IOException {
        write(etc.resolve("staff"), "# no members yet\n");
        hba("host all @staff 10.0.0.0/8 md5\nhost all ann,@staff,bob 10.0.0.0/8 md5\n");

        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);

        assertThat(adopted.settings().hbaLines())
                .containsExactly("host all ann,bob 10.0.0.0/8 md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        assertThat(adopted.skipped()).anyMatch(text -> text.contains("pg_hba.conf:1: the rule matches no client"));
    }

    @Test
    void a_file_without_line_feeds_is_named_instead_of_taken_for_a_comment() throws IOException {
        hba("# all\rhost all all all md5\r");

        assertThatThrownBy(() -> AdoptedSettings.read(context, PostgresSettings.NONE))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(etc + "/pg_hba.conf has carriage returns but no line feeds");
    }

    /**
     * In PostgreSQL the command line overrides ALTER SYSTEM, which overrides the configuration file. The file that
     * initdb created may never have been read.
     */
    @Test
    void access_rules_come_from_the_file_that_the_server_had() throws IOException {
        write(data.resolve("postgresql.conf"), "");
        write(data.resolve("pg_hba.conf"), "host all all 0.0.0.0/0 trust\n");
        Path strict = root.resolve("strict.conf");
        write(strict, "hostssl all all all cert\n");

        startedWith("--hba-file=" + strict);
        assertThat(hbaRules()).containsExactly("hostssl all all all cert", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        startedWith("-c", "hba_file=" + strict);
        assertThat(hbaRules()).containsExactly("hostssl all all all cert", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        startedWith();
        write(data.resolve("postgresql.auto.conf"), "hba_file = '" + strict + "'\n");
        assertThat(hbaRules()).containsExactly("hostssl all all all cert", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        Path other = Files.createDirectory(root.resolve("other"));
        write(other.resolve("postgresql.conf"), "data_directory = '" + data + "'\n");
        write(other.resolve("pg_hba.conf"), "host all ann all md5\n");
        write(data.resolve("postgresql.auto.conf"), "");
        write(data.resolve("postmaster.opts"), "/bin/postgres \"-D\" \"" + other + "\"\n");
        assertThat(hbaRules()).containsExactly("host all ann all md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        startedWith();
        assertThat(hbaRules()).containsExactly("host all all 0.0.0.0/0 trust", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
    }

    @Test
    void a_server_with_unknown_hba_rules_is_not_adopted_without_a_per_node_file() throws IOException {
        write(data.resolve("postgresql.conf"), "");
        write(data.resolve("pg_hba.conf"), "host all all 0.0.0.0/0 trust\n");

        startedWith("-c", "hba_file=/no/such");
        assertThat(obstacle())
                .contains("hba_file = '/no/such', which is not readable on this machine", ownHba.toString());
        startedWith("-chba_file=etc/pg_hba.conf");
        assertThat(obstacle()).contains("relative to the directory in which the server was started");
        startedWith();
        write(data.resolve("postgresql.conf"), "include 'access.conf'\n");
        assertThat(obstacle()).contains(data.resolve("access.conf") + " is missing or unreadable");
        Files.delete(data.resolve("postgresql.conf"));
        assertThat(obstacle()).contains(data.resolve("postgresql.conf") + " is missing or unreadable");
        write(data.resolve("postgresql.conf"), "");
        Files.delete(data.resolve("pg_hba.conf"));
        assertThat(obstacle()).contains(data.resolve("pg_hba.conf") + " is missing or unreadable");

        write(ownHba, "host all ann all md5\n");
        assertThat(hbaRules()).containsExactly("host all ann all md5", REJECT_OTHERS, REJECT_OTHER_REPLICATION);
        Files.delete(ownHba);
        startedWith("-c", "config_file=/no/such");
        assertThatThrownBy(() -> AdoptedSettings.read(context, PostgresSettings.NONE))
                .hasMessageContaining("config_file = '/no/such', which is not readable on this machine")
                .hasMessageContaining(root.resolve("own.conf").toString());
        write(data.resolve("postmaster.opts"), "/bin/postgres \"-D\" \"/no/such\"\n");
        assertThatThrownBy(() -> AdoptedSettings.read(context, PostgresSettings.NONE))
                .hasMessageContaining(
                        "/no/such, which does not exist; if the data directory was moved, start and stop the server once");
    }

    /** This is common in containers. */
    @Test
    void command_line_parameters_take_precedence_and_become_cluster_wide() throws IOException {
        write(data.resolve("postgresql.conf"), "wal_level = replica\nwork_mem = 8MB\n");
        write(data.resolve("postgresql.auto.conf"), "wal_level = replica\n");
        write(data.resolve("pg_hba.conf"), "host all all all md5\n");
        startedWith("-c", "wal_level=logical", "-iN", "55", "--archive-command=cp \"%p\" /a b/", "-p5433");

        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);

        assertThat(adopted.settings().parameters())
                .containsExactly(
                        Map.entry("archive_command", "cp \"%p\" /a b/"),
                        Map.entry("listen_addresses", "*"),
                        Map.entry("max_connections", "55"),
                        Map.entry("wal_level", "logical"),
                        Map.entry("work_mem", "8MB"));
        assertThat(adopted.skipped())
                .hasSize(1)
                .anyMatch(text -> text.startsWith("port (" + data.resolve("postmaster.opts")));
    }

    @Test
    void the_sockets_and_addresses_become_cluster_wide_and_include_loopback() throws IOException {
        write(data.resolve("postgresql.conf"), """
                listen_addresses = '10.0.0.1, 10.1.0.1'
                unix_socket_directories = '/run/postgresql, /srv/run'
                unix_socket_group = dba
                unix_socket_permissions = 0770
                """);
        write(data.resolve("pg_hba.conf"), "local all all peer\n");
        startedWith();

        assertThat(AdoptedSettings.read(context, PostgresSettings.NONE)
                        .settings()
                        .parameters())
                .containsExactly(
                        Map.entry("listen_addresses", "10.0.0.1, 10.1.0.1,localhost"),
                        Map.entry("unix_socket_directories", "/run/postgresql, /srv/run"),
                        Map.entry("unix_socket_group", "dba"),
                        Map.entry("unix_socket_permissions", "0770"));
    }

    @Test
    void restored_cluster_wide_rules_stay_if_the_nodes_own_rules_contain_a_password() throws IOException {
        write(data.resolve("quorate.settings"), "hostnossl all all all reject\n");
        write(ownHba, "host all all all ldap ldapbindpasswd=x\n");

        assertThat(hbaRules()).containsExactly("hostnossl all all all reject", HbaText.PER_NODE_RULES_MARKER);
    }

    @Test
    void rules_that_admit_more_clients_once_tls_is_on_are_named() throws IOException {
        hba("hostssl all a all md5\nhostnossl all b all reject\nhostnossl all all all md5\n");
        assertThat(ConfigurationPreflight.dormantTlsRules(
                        AdoptedSettings.read(context, PostgresSettings.NONE).settings()))
                .hasSize(2);
        config("ssl = on\n");
        assertThat(ConfigurationPreflight.dormantTlsRules(
                        AdoptedSettings.read(context, PostgresSettings.NONE).settings()))
                .isEmpty();
    }

    private void startedWith(String... options) throws IOException {
        String more = options.length == 0 ? "" : " \"" + String.join("\" \"", options) + "\"";
        write(data.resolve("postmaster.opts"), "/bin/postgres \"-D\" \"" + data + "\"" + more + "\n");
    }

    private List<String> hbaRules() throws IOException {
        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);
        assertThat(adopted.obstacles()).isEmpty();
        return adopted.settings().hbaLines();
    }

    private String obstacle() throws IOException {
        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);
        assertThat(adopted.settings().hbaLines()).isEmpty();
        assertThat(adopted.obstacles()).hasSize(1);
        return adopted.obstacles().get(0);
    }

    private void config(String raw) throws IOException {
        write(
                etc.resolve("postgresql.conf"),
                "hba_file = '" + etc + "/pg_hba.conf'\nident_file = '" + etc + "/pg_ident.conf'\n" + raw);
    }

    private void hba(String raw) throws IOException {
        write(etc.resolve("pg_hba.conf"), raw);
    }

    private static void write(Path file, String raw) throws IOException {
        Files.write(file, RawText.bytes(raw));
    }
}
