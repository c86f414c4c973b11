package io.quorate.agent.postgres.fitness;

import static io.quorate.agent.core.observation.Defect.Kind.ARCHITECTURE;
import static io.quorate.agent.core.observation.Defect.Kind.COLLATION;
import static io.quorate.agent.core.observation.Defect.Kind.DATABASE;
import static io.quorate.agent.core.observation.Defect.Kind.LIBRARY;
import static io.quorate.agent.core.observation.Defect.Kind.LOCALE;
import static io.quorate.agent.core.observation.Defect.Kind.SESSIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.Fitness.Verdict;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.server.FitnessSteps;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TakenConnections;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the check against real servers. The tests advance its clock, so the times in them are those that an agent would need. */
@Tag("monitoring")
class FitnessCheckIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private final AtomicLong clock = new AtomicLong();
    private TestServers servers;
    private TestServer a;
    private ServerHealth health;
    private Path libraries;

    @BeforeEach
    void create() throws IOException, SQLException {
        servers = TestServers.create(2);
        a = servers.node(0);
        servers.makePrimary(a);
        a.server().context().sessions().maintainSpareSession(Deadline.in(LIMIT), session -> {});
        libraries = servers.root().resolve("lib");
        TestServers.makeDirectory(libraries);
        health = new ServerHealth(a.server().context(), clock::get);
        assertThat(after(5).verdict()).isEqualTo(Verdict.FIT);
    }

    @AfterEach
    void remove() throws IOException {
        health.close();
        servers.close();
    }

    private Fitness after(int seconds) {
        health.poll(true);
        for (int i = 0; i < seconds; i++) {
            clock.addAndGet(Duration.ofSeconds(1).toNanos());
            health.fitnessTask().runOnce();
            assertThat(health.fitnessTask().lastFailure()).isEmpty();
        }
        return health.report().fitness();
    }

    private Defect onlyDefectAfter(int seconds, Defect.Kind kind, String subject) {
        List<Defect> defects = after(seconds).defects();
        assertThat(defects).extracting(Defect::key).containsExactly(new Defect.Key(kind, subject));
        return defects.get(0);
    }

    private void assertFitAfter(int seconds) {
        Fitness fitness = after(seconds);
        assertThat(fitness.defects()).isEmpty();
        assertThat(fitness.verdict()).isEqualTo(Verdict.FIT);
    }

    private Fitness recheck() throws InterruptedException {
        health.poll(true);
        return health.recheckFitness(LIMIT);
    }

    private void createDatabases(int count, String template) {
        for (int i = 0; i < count; i++) {
            a.execute("CREATE DATABASE d" + i + " TEMPLATE " + template);
        }
    }

    /** Installs a copy of the library of PL/pgSQL. No test calls a function in it. */
    private Path install(String name) throws IOException {
        Path original = Path.of(
                a.query("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
                        .get(0),
                "plpgsql.so");
        return Files.copy(original, libraries.resolve(name + ".so"));
    }

    /** Declares a C function without loading its library, as the replay of CREATE FUNCTION does. */
    private void needLibrary(String database, String library) {
        a.executeIn(
                database,
                "CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT 1';"
                        + " UPDATE pg_proc SET prolang = 13, probin = '" + library + "' WHERE oid = 'f'::regproc");
    }

    private Path directoryOf(String database) {
        return a.dataFile("base/"
                + a.query("SELECT oid FROM pg_database WHERE datname = '" + database + "'")
                        .get(0));
    }

    @Test
    void a_library_that_twenty_databases_need_is_one_defect_while_it_is_missing() throws IOException {
        Path library = install("ip4r");
        needLibrary("appdb", libraries + "/ip4r");
        createDatabases(17, "appdb");
        assertFitAfter(30);

        Files.delete(library);
        Defect defect = onlyDefectAfter(20, LIBRARY, libraries + "/ip4r");
        assertThat(defect.cause()).contains("is not installed", "databases are affected");

        install("ip4r");
        assertFitAfter(11);
    }

    @Test
    void a_new_extension_is_found_in_one_of_twenty_databases_and_forgotten_when_dropped() {
        createDatabases(17, "template0");
        assertFitAfter(30);

        needLibrary("d16", "$libdir/absent");
        assertThat(onlyDefectAfter(300, LIBRARY, "absent").database()).isEqualTo("d16");

        a.executeIn("d16", "DROP FUNCTION f");
        assertFitAfter(30);
    }

    @Test
    void a_library_that_is_removed_after_its_function_is_no_defect() throws IOException, InterruptedException {
        Path library = install("old");
        needLibrary("appdb", library.toString());
        assertThat(recheck().defects()).isEmpty();

        a.executeIn("appdb", "DROP FUNCTION f");
        Files.delete(library);
        for (int i = 0; i < 30; i++) {
            assertThat(after(1).defects()).isEmpty();
        }
    }

    @Test
    void a_library_that_cannot_be_loaded_is_a_defect() throws IOException, InterruptedException {
        Path library = install("broken");
        String subject = libraries + "/broken";
        byte[] content = Files.readAllBytes(library);
        needLibrary("appdb", subject);
        assertThat(recheck().defects()).isEmpty();

        Files.write(library, new byte[0]);
        assertThat(onlyDefectAfter(20, LIBRARY, subject).cause()).contains("is not a shared library");

        String raw = new String(content, StandardCharsets.ISO_8859_1);
        Files.write(library, raw.replace("libc.so.6", "libq.so.6").getBytes(StandardCharsets.ISO_8859_1));
        assertThat(onlyDefectAfter(20, LIBRARY, subject).cause()).contains("depends on libq.so.6");

        Files.write(library, content);
        Files.setPosixFilePermissions(library, PosixFilePermissions.fromString("---------"));
        assertThat(onlyDefectAfter(20, LIBRARY, subject).cause()).contains("is not readable");

        Files.setPosixFilePermissions(library, PosixFilePermissions.fromString("r--r--r--"));
        assertFitAfter(11);
    }

    @Test
    void libraries_are_searched_in_the_path_of_the_server_the_database_or_a_role()
            throws IOException, InterruptedException {
        install("custom");
        needLibrary("appdb", "custom");
        assertThat(recheck().has(new Defect.Key(LIBRARY, "custom"))).isTrue();

        for (String target : List.of("DATABASE appdb", "ROLE app", "SYSTEM")) {
            a.execute("ALTER " + target + " SET dynamic_library_path = '$libdir:" + libraries + "'");
            a.execute("SELECT pg_reload_conf()");
            assertFitAfter(30);
            a.execute("ALTER " + target + " RESET dynamic_library_path");
            a.execute("SELECT pg_reload_conf()");
            onlyDefectAfter(30, LIBRARY, "custom");
        }
    }

    @Test
    void a_preloaded_library_of_a_role_is_needed() {
        a.execute("ALTER ROLE app SET session_preload_libraries = absent");
        assertThat(onlyDefectAfter(11, LIBRARY, "absent").cause()).contains("session_preload_libraries");

        a.execute("ALTER ROLE app RESET session_preload_libraries");
        assertFitAfter(11);
    }

    @Test
    void the_file_of_a_text_search_dictionary_is_needed() throws InterruptedException {
        a.executeIn("appdb", "CREATE TEXT SEARCH DICTIONARY words (TEMPLATE = simple, STOPWORDS = english)");
        assertThat(recheck().defects()).isEmpty();

        a.executeIn(
                "appdb", "UPDATE pg_ts_dict SET dictinitoption = 'stopwords = ''absent''' WHERE dictname = 'words'");
        assertThat(recheck().defects()).extracting(Defect::subject).containsExactly("tsearch_data/absent.stop");
    }

    @Test
    void a_database_without_its_files_is_a_defect_until_they_return() throws IOException {
        createDatabases(17, "template0");
        assertFitAfter(30);
        Path directory = directoryOf("d3");

        for (Path lost : List.of(directory, directory.resolve("PG_VERSION"), directory.resolve("pg_filenode.map"))) {
            Path away = Files.move(lost, a.dataFile("away"));
            onlyDefectAfter(15, DATABASE, "d3");
            Files.move(away, lost);
            assertFitAfter(11);
        }
    }

    @Test
    void a_missing_catalog_is_found_by_a_round_and_ends_with_its_database() throws IOException, InterruptedException {
        createDatabases(1, "template0");
        assertFitAfter(11);
        Files.delete(a.dataFile(
                a.queryIn("d0", "SELECT pg_relation_filepath('pg_proc')").get(0)));
        assertThat(recheck().defects()).extracting(Defect::key).containsExactly(new Defect.Key(DATABASE, "d0"));

        a.execute("DROP DATABASE d0");
        assertFitAfter(11);
    }

    @Test
    void a_missing_locale_of_databases_is_one_defect() {
        createDatabases(2, "template0");
        a.execute("UPDATE pg_database SET datctype = 'xx_XX.UTF-8' WHERE datname LIKE 'd_'");
        onlyDefectAfter(15, LOCALE, "xx_XX.utf8");

        a.execute("UPDATE pg_database SET datctype = 'C' WHERE datname LIKE 'd_'");
        assertFitAfter(11);
    }

    @Test
    void a_server_accepts_no_session_while_all_its_databases_lack_their_locale() throws SQLException {
        try (ServerSession session = a.openSession()) {
            session.execute("CREATE TEMP TABLE saved AS SELECT oid, datcollate FROM pg_database;"
                    + " UPDATE pg_database SET datcollate = 'xx_XX.UTF-8'");
            assertThat(after(15).defects()).extracting(Defect::kind).containsExactly(SESSIONS, LOCALE);
            assertThat(health.report().has(HealthCondition.CONNECTIONS_REFUSED)).isTrue();

            session.execute("UPDATE pg_database d SET datcollate = s.datcollate FROM saved s WHERE s.oid = d.oid");
        }
        assertFitAfter(11);
        assertThat(health.report().has(HealthCondition.CONNECTIONS_REFUSED)).isFalse();
    }

    @Test
    void a_tablespace_without_its_link_is_a_defect() throws IOException {
        Path location = servers.root().resolve("ts");
        TestServers.makeDirectory(location);
        a.execute("CREATE TABLESPACE ts LOCATION '" + location + "'");
        assertFitAfter(30);
        String name = "pg_tblspc/"
                + a.query("SELECT oid FROM pg_tablespace WHERE spcname = 'ts'").get(0);

        Files.delete(a.dataFile(name));
        onlyDefectAfter(21, Defect.Kind.VOLUME, name);

        Files.createSymbolicLink(a.dataFile(name), location);
        assertFitAfter(11);
        a.execute("DROP TABLESPACE ts");
        assertFitAfter(11);
    }

    @Test
    void a_tablespace_is_part_of_the_platform_once_it_holds_a_relation() throws IOException {
        Path location = servers.root().resolve("tablespace");
        TestServers.makeDirectory(location);
        a.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        Defect.Key key = new Defect.Key(Defect.Kind.VOLUME, location.toString());
        var _ = after(6);
        assertThat(after(6).isFreeOf(key)).isFalse();

        a.execute("CREATE TABLE on_fast (id int) TABLESPACE fast");
        assertThat(after(1).isFreeOf(key)).isTrue();
    }

    @Test
    void a_time_zone_that_a_role_or_a_database_names_must_be_installed() {
        a.execute("CREATE ROLE clerk; ALTER ROLE clerk SET timezone = 'Asia/Tokyo'");
        a.execute("ALTER DATABASE appdb SET TIME ZONE -7");
        assertFitAfter(11);
        assertThat(after(0).isFreeOf(new Defect.Key(Defect.Kind.TIME_ZONE, "Asia/Tokyo")))
                .isTrue();

        a.execute(
                "UPDATE pg_db_role_setting SET setconfig = '{TimeZone=Asia/Atlantis}' WHERE setrole = 'clerk'::regrole");
        assertThat(onlyDefectAfter(11, Defect.Kind.TIME_ZONE, "Asia/Atlantis").cause())
                .contains("role clerk");

        a.execute("ALTER ROLE clerk RESET timezone");
        assertFitAfter(11);
    }

    @Test
    void a_started_server_is_judged_by_the_databases_that_are_remembered_to_use_a_collation() {
        createDatabases(8, "template0");
        a.executeIn("d7", "CREATE TABLE words (word text COLLATE \"de-x-icu\" PRIMARY KEY)");
        a.executeIn("d6", "CREATE TABLE words (word text COLLATE \"fr-x-icu\" PRIMARY KEY)");
        Defect.Key german = new Defect.Key(Defect.Kind.COLLATION, "ICU de");
        Fitness primary = new Fitness(false, List.of(), Set.of(), Map.of(german, "0"), Map.of(german, "d7"));
        FitnessMemory memory = new FitnessMemory(
                Optional.of(1L), Optional.of(new FitnessMemory.Writer(new NodeId("other"), 1, primary)), Map.of());
        a.server().fitnessSteps().orElseThrow().remember(memory);
        servers.await(() -> Files.exists(a.server().context().files().fitness()), () -> "the memory is stored");

        FitnessSteps restarted = a.restartAgent().fitnessSteps().orElseThrow();
        assertThat(restarted.remembered()).isEqualTo(memory);
        restarted.judge();

        assertThat(restarted.own().platform())
                .containsKey(german)
                .doesNotContainKey(new Defect.Key(Defect.Kind.COLLATION, "ICU fr"));
    }

    @Test
    @Requires(minPostgres = 15)
    void a_started_server_is_judged_by_another_database_if_the_first_accepts_no_session() throws IOException {
        createDatabases(2, "template0 LOCALE_PROVIDER icu ICU_LOCALE 'de'");
        Files.delete(directoryOf("d0").resolve("PG_VERSION"));

        FitnessSteps restarted = a.restartAgent().fitnessSteps().orElseThrow();
        restarted.judge();

        assertThat(restarted.own().platform()).containsKey(new Defect.Key(COLLATION, "ICU de"));
    }

    @Test
    void a_standby_whose_reads_are_withheld_follows_without_clients() {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        FitnessSteps steps = b.server().fitnessSteps().orElseThrow();

        for (boolean isWithheld : List.of(true, false)) {
            steps.withholdReads(isWithheld);
            b.done(b.server().follow(a.asUpstream(), LIMIT));
            assertThat(b.server().observe().admitsClients()).isEqualTo(!isWithheld);
            assertThat(b.server().observe().receiver().isStreaming()).isTrue();
        }
    }

    @Test
    void a_missing_locale_is_named_although_no_database_accepts_a_session() {
        a.execute("UPDATE pg_database SET datcollate = 'xx_XX.UTF-8'");
        health.close();
        health = new ServerHealth(a.restartAgent().context(), clock::get);

        assertThat(after(5).defects()).extracting(Defect::subject).containsExactly("new sessions", "xx_XX.utf8");
    }

    @Test
    void a_login_that_crashes_the_server_is_not_repeated() throws IOException {
        createDatabases(1, "template0");
        Path catalog = a.dataFile(
                a.queryIn("d0", "SELECT pg_relation_filepath('pg_class')").get(0));
        a.runManually("pg_ctl", "stop", "-D", a.settings().data().toString());
        Files.write(catalog, new byte[0]);
        Files.deleteIfExists(catalog.resolveSibling("pg_internal.init"));
        a.done(a.server().startFenced(LIMIT));
        onlyDefectAfter(5, DATABASE, "d0");

        servers.await(() -> a.processes().all().isEmpty(), () -> "the server has exited");
        a.done(a.server().startFenced(LIMIT));
        onlyDefectAfter(130, DATABASE, "d0");
        assertThat(a.log()).containsOnlyOnce("PANIC");
    }

    @Test
    void a_missing_locale_of_a_collation_counts_only_while_it_is_used() throws InterruptedException {
        a.executeIn(
                "appdb",
                "CREATE COLLATION mine (locale = 'C'); CREATE TABLE t (s text COLLATE mine);"
                        + " UPDATE pg_collation SET collcollate = 'xx_XX', collctype = 'xx_XX' WHERE collname = 'mine'");
        assertThat(recheck().defects()).extracting(Defect::key).containsExactly(new Defect.Key(LOCALE, "xx_XX"));

        a.executeIn("appdb", "DROP TABLE t");
        assertFitAfter(30);
    }

    @Test
    @Requires(minPostgres = 15)
    void a_stale_collation_of_a_column_is_a_defect_until_it_is_refreshed() throws InterruptedException {
        a.executeIn(
                "appdb",
                "CREATE TABLE t (s text COLLATE \"de-x-icu\" PRIMARY KEY);"
                        + " UPDATE pg_collation SET collversion = '1.0' WHERE collprovider = 'i'");
        Fitness stale = recheck();
        assertThat(stale.defects()).extracting(Defect::key).containsExactly(new Defect.Key(COLLATION, "ICU de"));
        assertThat(stale.platform()).containsKey(new Defect.Key(COLLATION, "ICU de"));

        String repair = stale.defects().get(0).repair();
        a.executeIn("appdb", repair.substring(repair.indexOf("ALTER COLLATION")));
        assertFitAfter(30);
        assertThat(after(0).platform()).isEqualTo(stale.platform());
    }

    @Test
    @Requires(minPostgres = 15)
    void stale_databases_add_one_warning_a_minute_to_the_server_log() {
        for (int i = 0; i < 3; i++) {
            a.execute("CREATE DATABASE d" + i
                    + " TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de' COLLATION_VERSION '1.0'");
        }
        onlyDefectAfter(15, COLLATION, "ICU de");
        int logged = a.log().length();
        onlyDefectAfter(180, COLLATION, "ICU de");
        assertThat(a.log().substring(logged).lines().filter(line -> line.contains("version mismatch")))
                .hasSizeBetween(1, 3);

        for (int i = 0; i < 3; i++) {
            a.execute("ALTER DATABASE d" + i + " REFRESH COLLATION VERSION");
        }
        assertFitAfter(11);
    }

    @Test
    @Requires(minPostgres = 15)
    void a_collation_without_a_recorded_version_is_part_of_the_platform() throws InterruptedException {
        a.executeIn(
                "appdb",
                "CREATE TABLE t (s text COLLATE \"de-x-icu\", c text COLLATE \"C\");"
                        + " UPDATE pg_collation SET collversion = NULL WHERE collprovider = 'i'");

        Fitness fitness = recheck();
        assertThat(fitness.defects()).isEmpty();
        assertThat(fitness.platform())
                .containsOnlyKeys(new Defect.Key(ARCHITECTURE, "architecture"), new Defect.Key(COLLATION, "ICU de"));
    }

    @Test
    void a_defect_of_another_node_is_refuted_or_shared_and_a_result_outlives_the_server() throws IOException {
        needLibrary("appdb", install("present").toString());
        needLibrary("postgres", "absent");
        Defect present = new Defect(LIBRARY, libraries + "/present", "appdb", "cause", "repair");
        Defect absent = new Defect(LIBRARY, "absent", "postgres", "cause", "repair");
        Defect database = new Defect(DATABASE, "appdb", "appdb", "cause", "repair");
        Defect unknown = new Defect(DATABASE, "other", "other", "cause", "repair");

        health.compareFitness(List.of(present, absent, database, unknown));
        Fitness fitness = after(1);
        assertThat(fitness.refuted()).containsExactlyInAnyOrder(present.key(), database.key());
        assertThat(fitness.defects()).extracting(Defect::key).containsExactly(absent.key());

        a.runManually("pg_ctl", "stop", "-D", a.settings().data().toString());
        assertThat(after(30)).isEqualTo(fitness);
        health.compareFitness(List.of());
        assertThat(after(0).refuted()).isEmpty();
    }

    @Test
    void closed_invalid_and_locked_databases_and_a_full_server_are_no_defect()
            throws IOException, SQLException, InterruptedException {
        createDatabases(3, "template0");
        for (String database : List.of("d0", "d1")) {
            Files.delete(directoryOf(database).resolve("PG_VERSION"));
        }
        a.execute("ALTER DATABASE d0 ALLOW_CONNECTIONS false");
        a.execute("UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'd1'");
        assertFitAfter(11);

        int logged = a.log().length();
        try (ServerSession locker = a.openSession()) {
            locker.execute("BEGIN; ALTER DATABASE d2 RENAME TO d9");
            assertThat(recheck().verdict()).isEqualTo(Verdict.FIT);
            assertThat(a.query("SELECT count(*) FROM pg_locks WHERE NOT granted"))
                    .containsExactly("0");
        }
        assertThat(a.log().substring(logged)).doesNotContain("FATAL");

        needLibrary("appdb", "absent");
        try (TakenConnections taken = TakenConnections.ofClients(a)) {
            assertThat(recheck().defects()).as("no database is visited").isEmpty();
            assertThat(taken.areOpen()).isTrue();
        }
    }

    @Test
    void nothing_is_visited_while_the_server_is_left_to_the_operator() throws InterruptedException {
        needLibrary("appdb", "absent");
        health.poll(false);

        assertThat(health.recheckFitness(LIMIT).defects()).isEmpty();
        assertThat(recheck().defects()).hasSize(1);
    }

    @Test
    void commands_on_databases_neither_fail_nor_cause_a_defect_on_the_primary_or_a_standby()
            throws IOException, InterruptedException {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        CompletableFuture<Void> commands = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 5; i++) {
                a.execute("CREATE DATABASE x");
                a.execute("CREATE DATABASE y TEMPLATE x");
                a.execute("ALTER DATABASE y RENAME TO z");
                a.execute("DROP DATABASE x");
                a.execute("DROP DATABASE z");
            }
        });
        try (ServerHealth standby = new ServerHealth(b.server().context(), clock::get)) {
            standby.poll(true);
            do {
                assertThat(recheck().defects()).isEmpty();
                assertThat(standby.recheckFitness(LIMIT).defects()).isEmpty();
            } while (!commands.isDone());
            commands.join();
            assertThat(standby.report().fitness().platform())
                    .isEqualTo(after(0).platform())
                    .isNotEmpty();
        }
    }

    @Test
    void a_delayed_standby_that_has_removed_the_files_of_a_dropped_database_has_no_defect()
            throws InterruptedException {
        TestServer b = servers.node(1);
        createDatabases(1, "template0");
        Path directory = b.settings().data().resolve(a.settings().data().relativize(directoryOf("d0")));
        servers.makeStandby(b, a);
        b.execute("ALTER SYSTEM SET recovery_min_apply_delay = '1h'");
        b.execute("SELECT pg_reload_conf()");
        try (ServerHealth standby = new ServerHealth(b.server().context(), clock::get)) {
            standby.poll(true);
            assertThat(standby.recheckFitness(LIMIT).verdict()).isEqualTo(Verdict.FIT);

            a.execute("DROP DATABASE d0");
            servers.await(() -> Files.notExists(directory), () -> "the standby has removed " + directory);
            assertThat(standby.recheckFitness(LIMIT).defects()).isEmpty();
        }
    }
}
