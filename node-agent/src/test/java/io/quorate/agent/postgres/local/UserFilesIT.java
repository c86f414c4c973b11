package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.RawText;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how PostgreSQL handles the user's files, and files left by a power failure. */
@Tag("maintenance")
class UserFilesIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String COMMENT = "# B\u00fcro \u0085\r\n";

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void latin_1_comments_do_not_prevent_connections() throws IOException, SQLException {
        servers.initialise(a);
        append(a.dataFile("postgresql.conf"), COMMENT);
        append(a.dataFile("pg_hba.conf"), COMMENT);
        append(a.dataFile("postgresql.auto.conf"), COMMENT + "port = 1 " + COMMENT + "work_mem = '9MB'" + COMMENT);

        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);

        assertThat(a.queryAsApplication("SHOW work_mem")).isEqualTo(List.of("9MB"));
        assertThat(RawText.read(a.dataFile("postgresql.auto.conf"))).endsWith(COMMENT + "work_mem = '9MB'" + COMMENT);
        append(a.settings().userHba(), COMMENT);
        append(a.settings().userConfig(), COMMENT);
        a.done(a.server().reload(LIMIT));
        assertThat(a.queryAsApplication("SELECT 1::text")).isEqualTo(List.of("1"));
        append(a.settings().userConfig(), "maintenance_work_mem = 'B\u00fcro\\\\'\n");
        int line = (int) RawText.read(a.settings().userConfig()).lines().count();
        assertThat(a.failed(a.server().reload(LIMIT)))
                .contains(a.settings().userConfig() + ":" + line + " maintenance_work_mem: ");
    }

    @Tag("slow")
    @Test
    void reports_an_invalid_hba_rule_with_its_line_in_the_users_file() throws IOException {
        a.runManually(
                "initdb", "-D", a.settings().data().toString(), "-U", "postgres", "-E", "SQL_ASCII", "--locale=C");
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        append(a.settings().userHba(), COMMENT + "host all all all B\u00fcro\n");
        int line = (int) RawText.read(a.settings().userHba()).lines().count();

        assertThat(a.failed(a.server().reload(LIMIT)))
                .contains(a.settings().userHba() + ":" + line + ": ")
                .contains("B\u00fcro");
    }

    @Test
    void hba_rule_can_read_role_names_from_a_sibling_file() throws IOException, SQLException {
        Path names = a.settings().userHba().resolveSibling("staff");
        Files.writeString(names, "app\n");
        Files.writeString(a.settings().userHba(), "host all @staff all scram-sha-256\n");

        servers.makePrimary(a);

        assertThat(a.queryAsApplication("SELECT 1::text")).isEqualTo(List.of("1"));
    }

    @Test
    @Requires(minPostgres = 16)
    void hba_rules_can_be_included_from_a_sibling_file_since_version_16() throws IOException, SQLException {
        servers.initialise(a);
        Path included = a.settings().userHba().resolveSibling("more.conf");
        Files.writeString(included, "host all all all scram-sha-256\n");
        Files.writeString(a.settings().userHba(), "include more.conf\n");
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);

        assertThat(a.queryAsApplication("SELECT 1::text")).isEqualTo(List.of("1"));
        append(included, COMMENT + "host all all all B\u00fcro\n");
        assertThat(a.failed(a.server().reload(LIMIT)))
                .contains(included + ":3: ")
                .contains("B\u00fcro");
    }

    @Test
    void a_configuration_that_was_copied_from_debian_starts() throws IOException {
        servers.initialise(a);
        Files.writeString(a.settings().userConfig(), "work_mem = 9MB\ninclude_dir = 'conf.d'\n");

        a.done(a.server().startFenced(LIMIT));

        assertThat(a.server().problems()).anyMatch(problem -> problem.contains("conf.d"));
        assertThat(a.query("SHOW work_mem")).isEqualTo(List.of("9MB"));
    }

    @Test
    void lock_file_without_a_process_id_does_not_prevent_a_start() throws IOException {
        servers.initialise(a);
        for (String content : List.of("", "\0\0\0\0\0\0\0\0")) {
            Files.write(a.dataFile("postmaster.pid"), RawText.bytes(content));

            a.done(a.server().startFenced(LIMIT));
            a.done(a.server().stopFast(LIMIT));
        }
    }

    private static void append(Path file, String raw) throws IOException {
        Files.write(file, RawText.bytes(raw), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
