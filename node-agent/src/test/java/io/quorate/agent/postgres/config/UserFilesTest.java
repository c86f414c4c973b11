package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.LatestClusterState;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SettingsFiles;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserFilesTest {
    @TempDir
    Path root;

    private Path data;
    private Path config;
    private Path hba;
    private SettingsFiles shared;
    private UserFiles files;
    private ClientRules rules;

    @BeforeEach
    void create() throws IOException {
        data = Files.createDirectory(root.resolve("data"));
        config = root.resolve("own/user.conf");
        hba = root.resolve("own/user_hba.conf");
        ServerConfig settings = new ServerConfig(
                "main",
                new NodeId("node-a"),
                Path.of("/bin"),
                data,
                root.resolve("state"),
                "127.0.0.1",
                5432,
                config,
                hba,
                "postgres",
                root.resolve("secrets"),
                "app",
                "app",
                1L << 30,
                new ReservedSpace(root, 0));
        ServerFiles serverFiles = new ServerFiles(data, settings.state());
        shared = new SettingsFiles(serverFiles, DurableFiles.ofAgent());
        files = new UserFiles(settings, serverFiles, DurableFiles.ofAgent(), shared, new LatestClusterState());
        rules = new ClientRules(settings, serverFiles, files);
    }

    @Test
    void the_public_socket_is_refused_while_the_own_rules_cannot_be_checked_for_trust() throws Exception {
        Files.createDirectories(root.resolve("own"));
        write(hba, "local all all trust\nhost all @missing all md5\n");
        PostgresSettings optIn =
                new PostgresSettings(Map.of("unix_socket_directories", "/run/postgresql"), List.of(), List.of());

        assertThat(rules.dormantTrustRules(optIn)).singleElement().asString().contains(hba.toString(), "missing");
        assertThat(rules.dormantTrustRules(PostgresSettings.NONE)).isEmpty();
    }

    @Test
    void a_directorys_own_files_are_taken_over_byte_for_byte() throws Exception {
        write(data.resolve("postgresql.conf"), "# B\u00fcro\r\nwork_mem = 9MB");
        write(data.resolve("pg_hba.conf"), "# B\u00fcro\r\nhost all @staff all md5");

        files.createIfMissing();

        assertThat(RawText.read(config)).isEqualTo("# B\u00fcro\r\nwork_mem = 9MB");
        assertThat(RawText.read(hba)).isEqualTo("# B\u00fcro\r\nhost all @\"" + data + "/staff\" all md5");
    }

    @Test
    void what_the_server_was_last_started_with_is_taken_over_from_where_debian_has_it() throws Exception {
        Path etc = root.resolve("etc");
        Files.createDirectories(etc.resolve("conf.d"));
        write(etc.resolve("postgresql.conf"), "hba_file = '" + etc + "/pg_hba.conf'\ninclude_dir = 'conf.d'\n");
        write(etc.resolve("pg_hba.conf"), "host all all samenet md5\n");
        write(etc.resolve("conf.d/more.conf"), "port = 5433\ncluster = 'B\u00fcro'");
        write(data.resolve("postgresql.conf"), "work_mem = 9MB\n");
        write(
                data.resolve("postmaster.opts"),
                "/usr/lib/postgresql/15/bin/postgres \"-D\" \"" + data + "\" \"-c\" \"config_file=" + etc
                        + "/postgresql.conf\"\n");

        files.createIfMissing();

        assertThat(RawText.read(config))
                .isEqualTo("# Now managed by Quorate: hba_file = '" + etc + "/pg_hba.conf'\n# include_dir = 'conf.d'\n"
                        + "# Now managed by Quorate: port = 5433\ncluster = 'B\u00fcro'\n");
        assertThat(RawText.read(hba)).isEqualTo("host all all samenet md5\n");
        assertThat(files.overridden()).isEmpty();
        assertThat(files.prepareConfig()).isEmpty();
    }

    @Test
    void cluster_wide_parameters_are_commented_out_in_a_new_node_file() throws Exception {
        write(data.resolve("postgresql.conf"), "work_mem = '9MB'\nhuge_pages = on\n");
        shared.recorded(new SettingsVersion(
                1, new PostgresSettings(Map.of("work_mem", "64MB"), HbaText.REJECT_ALL_RULES, List.of()), "ops", 1));

        files.createIfMissing();

        assertThat(RawText.read(config)).isEqualTo("# Now cluster-wide: work_mem = '9MB'\nhuge_pages = on\n");
        assertThat(RawText.read(hba))
                .as("no client can connect before the cluster-wide rules exist")
                .startsWith("#");
        assertThat(RawText.read(hba).lines()).hasSize(1);
    }

    /** Otherwise these rules would take effect again on this node alone when the final reject rules are removed. */
    @Test
    void hba_rules_that_became_cluster_wide_are_commented_out_in_the_node_file() throws Exception {
        write(data.resolve("postgresql.conf"), "");
        write(data.resolve("pg_hba.conf"), "# All\nhost all all \\\n all trust\r\n\n\thost all bob all md5");
        shared.recorded(new SettingsVersion(
                1, new PostgresSettings(Map.of(), HbaText.REJECT_ALL_RULES, List.of()), "adoption", 1));

        files.createIfMissing();

        assertThat(RawText.read(hba))
                .isEqualTo("# All\n# Now cluster-wide: host all all \\\n# Now cluster-wide:  all trust\r\n\n"
                        + "# Now cluster-wide: \thost all bob all md5");
    }

    /** A major upgrade by an earlier version has left initdb's file in data that had none. */
    @Test
    void local_trust_rules_of_a_cloned_data_directory_are_not_taken_over() throws Exception {
        write(data.resolve("postgresql.conf"), "");
        write(data.resolve("pg_hba.conf"), "local   all  all    trust\r\nlocal all trust peer # not trust\n");

        files.createIfMissing();

        assertThat(HbaLines.of(hba)).extracting(HbaLines.Line::text).containsExactly("local all trust peer");
    }

    @Test
    void default_rules_do_not_count_if_each_node_needs_its_own() throws Exception {
        files.createIfMissing();
        write(hba, HbaText.DEFAULT_LINES);

        assertThat(files.missingRulesProblem(
                        new PostgresSettings(Map.of(), List.of(HbaText.PER_NODE_RULES_MARKER), List.of())))
                .isPresent();
    }

    @Test
    void a_managed_configuration_file_is_not_taken_over() throws Exception {
        Path managed = root.resolve("postgresql.conf");
        write(managed, ManagedConfig.HEADER_PREFIX + "\nport = 1\n");
        write(data.resolve("postmaster.opts"), "postgres \"-c\" \"config_file=" + managed + "\"\n");
        write(data.resolve("postgresql.conf"), "work_mem = 9MB\n");

        files.createIfMissing();

        assertThat(RawText.read(config)).isEqualTo("work_mem = 9MB\n");
    }

    @Test
    void a_directory_that_a_copied_file_includes_is_created_and_reported() throws Exception {
        files.createIfMissing();
        write(config, "\ninclude_dir = 'conf.d'\ninclude_dir '/no/such'\n");

        assertThat(files.prepareConfig())
                .singleElement()
                .asString()
                .contains(config + ":2")
                .contains("conf.d");

        assertThat(root.resolve("own/conf.d")).isDirectory();
        assertThat(files.prepareConfig()).isEmpty();
    }

    @Test
    void hba_rules_keep_their_meaning_in_the_managed_file() throws Exception {
        files.createIfMissing();
        write(hba, RawText.of("\uFEFF") + "host all @staff all md5\r\n");

        assertThat(files.hbaLines()).isEqualTo("host all @\"" + hba.getParent() + "/staff\" all md5\r\n");
    }

    @Test
    void a_file_that_postgresql_misreads_is_named_with_the_cause() throws Exception {
        files.createIfMissing();
        files.requireReadable();

        write(config, RawText.of("\uFEFF") + "work_mem = 9MB\n");
        assertThatThrownBy(files::requireReadable)
                .hasMessageContaining(config.toString())
                .hasMessageContaining("byte order mark");
        write(config, "# all\rwork_mem = 9MB\r");
        assertThat(files.prepareConfig()).anyMatch(problem -> problem.contains("line feeds"));
        write(hba, "# all\rhost all all all md5\r");
        assertThatThrownBy(files::hbaLines).hasMessageContaining("line feeds");
        Files.write(hba, "host all all all md5\n".getBytes(StandardCharsets.UTF_16LE));
        assertThatThrownBy(files::hbaLines).hasMessageContaining(hba.toString()).hasMessageContaining("UTF-16");
    }

    private static void write(Path file, String raw) throws IOException {
        Files.write(file, RawText.bytes(raw));
    }
}
