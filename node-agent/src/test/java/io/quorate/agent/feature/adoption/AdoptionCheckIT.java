package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.NameList;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.SmallHeap;
import io.quorate.agent.postgres.format.StoredCatalog;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the check before an adoption describes a real server correctly, and that the adoption does as it says. */
@Tag("adoption")
class AdoptionCheckIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final SlotChoices CHOICES = new SlotChoices(Set.of(), Set.of(), Map.of("n2", "127.0.0.1"));
    private static final String APPLICATION = "SELECT concat_ws(' ', rolpassword, rolcanlogin, rolconnlimit, datdba,"
            + " datacl, shobj_description(r.oid, 'pg_authid'), shobj_description(d.oid, 'pg_database'))"
            + " FROM pg_authid r, pg_database d WHERE rolname = 'app' AND datname = 'appdb'";

    private TestServers servers;
    private TestServer a;
    private String home;

    @BeforeEach
    void startAnOrdinaryServer() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        home = String.valueOf(a.settings().data().getParent());
        run("initdb", "-N", "-E", "UTF8", "--locale=C", "-D", data(a), "-U", "postgres", "--auth=trust");
        Files.writeString(
                a.dataFile("postgresql.conf"), """
                port = %d
                unix_socket_directories = '%s'
                wal_level = logical
                fsync = off
                full_page_writes = true
                synchronous_commit = off
                """.formatted(a.settings().port(), home));
        run("pg_ctl", "start", "-w", "-D", data(a), "-l", home + "/by-hand.log");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Tag("slow")
    @Test
    void the_check_names_what_is_lost_and_the_adoption_keeps_the_rest() throws IOException {
        createObjects();
        String application = sql("postgres", APPLICATION);

        AdoptionReport running = preflight(CHOICES).check(false, LIMIT);
        sql("postgres", "ALTER DATABASE appdb ALLOW_CONNECTIONS false", "CHECKPOINT");
        assertThat(preflight(CHOICES).check(false, LIMIT).warnings().get(0))
                .as("rows that are only in shared buffers, in a database that refuses the connection")
                .contains("appdb.cache.renamed")
                .doesNotContain("a_never_filled");
        sql("postgres", "ALTER DATABASE appdb ALLOW_CONNECTIONS true");
        run("pg_ctl", "stop", "-w", "-m", "fast", "-D", data(a));
        AdoptionReport stopped = preflight(CHOICES).check(false, LIMIT);

        // Only a running server reveals the file of pg_ctl -l.
        String former = "from " + home + "/by-hand.log ";
        assertThat(running.warnings()).anyMatch(text -> text.startsWith("the server log moves " + former));
        assertThat(stopped.warnings())
                .as("read from the files")
                .map(text -> text.replaceFirst("^(the server log moves) .*", "$1"))
                .isEqualTo(running.warnings().stream()
                        .map(text -> text.replaceFirst("^(the server log moves) .*", "$1"))
                        .toList());
        assertThat(stopped.changes()).isEqualTo(running.changes());
        assertThat(stopped.lines(false).get(0))
                .startsWith("warning: these unlogged tables have rows, which the standbys will not have: "
                        + "appdb.public.Größe \"x\", appdb.public.moved, appdb.cache.renamed, postgres.public.many_1,")
                .contains("and 8 more (--all lists them)");
        assertThat(preflight(CHOICES).check(true, LIMIT).warnings().get(0)).contains("many_9");
        assertThat(String.join("\n", stopped.lines(false)))
                .contains("warning: fsync (", "from 'off' to 'on'", "warning: synchronous_commit (")
                .containsPattern("warning: max_slot_wal_keep_size changes from '-1' to '[0-9]+GB'")
                .contains("wal_log_hints from 'off' to 'on'")
                .contains("warning: slot repmgr_slot_2 is dropped", "will change: slot barman becomes a permanent")
                .contains("role app already exists, and keeps its password", "creates role quorate_replication")
                .doesNotContain("full_page_writes", "data_directory", "database appdb", "could not");

        AdoptedServer adopted = new AdoptedServer(a.server().context(), Optional::empty, () -> false, CHOICES);
        PostgresSettings settings = adopted.settings(PostgresSettings.NONE).settings();
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        PostgresSettings withSlots = adopted.withSlots(settings, LIMIT).orElseThrow();

        assertThat(withSlots.slots()).extracting(PermanentSlot::name).containsExactly("barman", "standby_changes");
        assertThat(adopted.dropObsoleteSlots(withSlots, LIMIT)).containsExactly("n2", "repmgr_slot_2");
        assertThat(adopted.hasObsoleteSlots()).isFalse();
        assertThat(a.query("SELECT slot_name FROM pg_replication_slots WHERE slot_name !~ '^quorate_' ORDER BY 1"))
                .containsExactly("barman", "standby_changes");
        assertThat(a.query(APPLICATION)).containsExactly(application);
    }

    @Test
    @Tag("slow")
    void more_unlogged_tables_than_fit_into_a_batch_are_each_visited_once() throws IOException {
        sql(
                "postgres",
                "DO $$ BEGIN FOR i IN 1.." + (StoredCatalog.BATCH_TABLES + 30) + " LOOP"
                        + " EXECUTE format('CREATE UNLOGGED TABLE t%s AS SELECT 1', i); COMMIT; END LOOP; END $$");
        run("pg_ctl", "stop", "-w", "-m", "fast", "-D", data(a));

        assertThat(preflight(CHOICES).check(false, LIMIT).warnings().get(0))
                .contains("and " + (StoredCatalog.BATCH_TABLES + 10) + " more");
    }

    @Test
    void a_catalog_query_may_return_more_rows_than_fit_into_the_heap() throws Exception {
        String url = "jdbc:postgresql://127.0.0.1:" + a.settings().port() + "/postgres?user=postgres";

        assertThat(SmallHeap.run(ReadRows.class, url)).endsWith("1, 2 and 49998 more");
    }

    @Tag("slow")
    @Test
    void a_slot_of_any_name_is_recognized_while_a_replaced_standby_streams_from_it() throws IOException {
        TestServer b = servers.node(1);
        String port = String.valueOf(a.settings().port());
        run("pg_basebackup", "-N", "-R", "-c", "fast", "-C", "-S", "standby1", "-D", data(b), "-d", primary(port));
        sql("postgres", "SELECT pg_create_physical_replication_slot('east')");
        String options = "-c primary_slot_name=east -p " + b.settings().port();
        run("pg_ctl", "start", "-w", "-D", data(b), "-l", home + "/standby.log", "-o", options);
        servers.await(
                () -> sql("postgres", "SELECT count(replay_lsn) FROM pg_stat_replication WHERE state = 'streaming'")
                        .equals("1"),
                () -> "the standby streams");

        assertThat(preflight(CHOICES).choicesForCurrentConsumers(LIMIT).drop()).containsExactly("east");
        assertThat(preflight(CHOICES).check(false, LIMIT).warnings())
                .anyMatch(text -> text.startsWith("slot east becomes") && text.contains("which a new node replaces"));
        assertThat(preflight(SlotChoices.NONE).choicesForCurrentConsumers(LIMIT))
                .as("no node replaces this standby")
                .isEqualTo(SlotChoices.NONE);
    }

    private void createObjects() throws IOException {
        Path space = Path.of(home, "space");
        TestServers.makeDirectory(space);
        sql(
                "postgres",
                "CREATE ROLE app NOLOGIN CONNECTION LIMIT 5 PASSWORD 'mine'",
                "CREATE ROLE quorate_replication",
                "DROP ROLE quorate_replication",
                "CREATE TABLESPACE space LOCATION '" + space + "'",
                "CREATE DATABASE appdb",
                "REVOKE CONNECT ON DATABASE appdb FROM PUBLIC",
                "SELECT pg_create_physical_replication_slot(name, true) FROM unnest('{barman,n2,repmgr_slot_2}'::name[]) name",
                "SELECT pg_create_logical_replication_slot('standby_changes', 'pgoutput')",
                "DO $$ BEGIN FOR i IN 1..25 LOOP EXECUTE format('CREATE UNLOGGED TABLE many_%s AS SELECT 1', i); END LOOP; END $$");
        sql(
                "appdb",
                "CREATE UNLOGGED TABLE U&\"Gr\\00F6\\00DFe \"\"x\"\"\" AS SELECT 1",
                "CREATE UNLOGGED TABLE moved TABLESPACE space AS SELECT 1",
                "CREATE SCHEMA cache",
                "CREATE UNLOGGED TABLE cache.old AS SELECT 1",
                "VACUUM FULL pg_class, pg_namespace, pg_authid",
                "ALTER TABLE cache.old RENAME TO renamed",
                "CREATE UNLOGGED TABLE a_never_filled (i int)",
                "CREATE UNLOGGED TABLE a_now_logged AS SELECT 1",
                "ALTER TABLE a_now_logged SET LOGGED",
                "CREATE UNLOGGED TABLE a_emptied AS SELECT 1 AS i",
                "DELETE FROM a_emptied",
                "BEGIN; INSERT INTO a_emptied VALUES (2); DELETE FROM moved; ROLLBACK");
    }

    private AdoptionPreflight preflight(SlotChoices choices) {
        return new AdoptionPreflight(a.settings(), a.account(), a.processes(), choices);
    }

    private static String primary(String port) {
        return "host=127.0.0.1 user=postgres port=" + port;
    }

    private String sql(String database, String... statements) {
        String server = primary(String.valueOf(a.settings().port())) + " dbname=" + database;
        List<String> arguments = new ArrayList<>(List.of("-XAt", "-v", "ON_ERROR_STOP=1", "-d", server));
        for (String statement : statements) {
            arguments.addAll(List.of("-c", statement));
        }
        return run("psql", arguments.toArray(String[]::new)).strip();
    }

    private String run(String tool, String... arguments) {
        ProgramRun run = a.runManually(tool, arguments);
        assertThat(run.isSuccess()).as(tool + ": " + run.summary()).isTrue();
        return run.output();
    }

    private static String data(TestServer server) {
        return server.settings().data().toString();
    }

    static final class ReadRows {
        private ReadRows() {}

        public static void main(String[] arguments) throws SQLException {
            NameList names = new NameList(2);
            try (ServerSession session = new ServerSession(DriverManager.getConnection(arguments[0]), false)) {
                // A visit that ends early must close its cursor too.
                session.visitRows("SELECT 1", row -> false);
                session.visitRows(
                        "SELECT i, repeat('x', 500) FROM generate_series(1, ?::int) i",
                        row -> {
                            names.add(row.get(0).orElseThrow());
                            return true;
                        },
                        "50000");
            }
            System.out.println(names);
        }
    }
}
