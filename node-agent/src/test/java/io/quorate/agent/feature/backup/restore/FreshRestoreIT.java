package io.quorate.agent.feature.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.ServerBackups;
import io.quorate.agent.feature.backup.engine.SuppliedData;
import io.quorate.agent.feature.backup.model.RecoveryTarget;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Restores the backups of one server on a new host, to every kind of target. A plain server represents the cluster that
 * is created there.
 */
@Tag("restore")
class FreshRestoreIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROWS = "SELECT string_agg(id::text, ' ' ORDER BY id) FROM public.t";

    private TestServers servers;
    private TestServer origin;
    private TestServer host;
    private Path repository;
    private Path ownFile;
    private BackupPlan plan;

    @BeforeEach
    void create() throws Exception {
        servers = TestServers.create(2);
        origin = servers.node(0);
        host = servers.node(1);
        repository = servers.root().resolve("repository");
        TestServers.makeDirectory(repository);
        ownFile = Files.writeString(
                servers.root().resolve("pgbackrest.conf"),
                "[global]\ncompress-type=lz4\nrepo1-bundle=y\nlog-level-file=off\nspool-path=" + repository
                        + "/spool\nlock-path=" + repository + "/locks\n");
        plan = BackupPlan.of(Map.of(
                        "backup.stanza", "test",
                        "backup.repository", repository.toString(),
                        "backup.config", ownFile.toString()))
                .orElseThrow();
        Files.writeString(
                origin.settings().userConfig(),
                archiving() + "max_prepared_transactions = 2\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        origin.done(origin.server().initialise(LIMIT));
        origin.done(origin.server().startFenced(LIMIT));
        servers.promote(origin, 2);
        origin.execute("CREATE TABLE public.t (id int)");
        pgBackRest("stanza-create");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private String archiving() {
        return "archive_mode = on\narchive_command = 'pgbackrest " + String.join(" ", plan.locationOptions())
                + " --pg1-path=\"$(pwd -P)\" archive-push \"%p\"'\n";
    }

    private void pgBackRest(String... command) throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(origin.account().commandPrefix());
        all.add("pgbackrest");
        all.addAll(plan.locationOptions());
        all.addAll(List.of(
                "--pg1-path=" + origin.settings().data(),
                "--pg1-port=" + origin.settings().port(),
                "--pg1-socket-path=" + origin.settings().state().resolve("socket"),
                "--pg1-user=" + origin.settings().superuser()));
        all.addAll(List.of(command));
        ProgramRun run = new Programs().run(all, Map.of(), LIMIT);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }

    /** Takes a backup and returns its label. */
    private String backUp(String type) throws IOException, InterruptedException {
        pgBackRest("backup", "--type=" + type, "--start-fast", "--exclude=recovery.signal", "--exclude=standby.signal");
        return Files.readSymbolicLink(repository.resolve("backup/test/latest")).toString();
    }

    /** Inserts a row and returns a time after its commit. */
    private String insert(int id) {
        origin.execute("INSERT INTO public.t VALUES (" + id + ")");
        return Instant.now().toString();
    }

    private String value(String query) {
        return origin.query(query).get(0);
    }

    /** Switches to a new WAL segment, and returns the name of the previous one once it is archived. */
    private String archive() {
        String segment = origin.completeSegment();
        awaitArchived(origin, segment);
        return segment;
    }

    private void awaitArchived(TestServer server, String segment) {
        servers.await(
                () -> Files.exists(server.dataFile("pg_wal/archive_status/" + segment + ".done")),
                () -> segment + " is archived");
    }

    private Path archived(String prefix) throws IOException {
        try (Stream<Path> all = Files.walk(repository.resolve("archive"))) {
            return all.filter(file -> String.valueOf(file.getFileName()).startsWith(prefix))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private RestorePoint to(String target) {
        return RestorePoint.of(plan, target);
    }

    private RestorePoint including(String target) {
        return new RestorePoint(plan, RecoveryTarget.parse(target), true, Optional.empty(), Optional.empty());
    }

    private RestorePoint on(long timeline, String target) {
        return new RestorePoint(
                plan, RecoveryTarget.parse(target), false, Optional.of(new Timeline(timeline)), Optional.empty());
    }

    private RestorePoint from(String backup, String target) {
        return new RestorePoint(plan, RecoveryTarget.parse(target), false, Optional.empty(), Optional.of(backup));
    }

    private ActionResult<List<String>> restore(RestorePoint point) throws IOException, InterruptedException {
        if (Files.exists(host.settings().data())) {
            FileTree.remove(host.settings().data());
        }
        return new FreshRestore(host.settings(), host.account(), point, StanzaUse.TAKE_OVER).run(phase -> {});
    }

    private String refusal(RestorePoint point) throws IOException, InterruptedException {
        return host.failed(restore(point));
    }

    /** Asserts that the restore yields the given rows, and returns its report. */
    private String assertRestores(RestorePoint point, String rows) throws IOException, InterruptedException {
        String report = String.join("\n", host.done(restore(point)));
        start("");
        assertThat(sql(ROWS)).as(report).isEqualTo(rows);
        stop();
        return report;
    }

    private void start(String settings) throws IOException {
        Path hba = Files.writeString(servers.root().resolve("plain-hba.conf"), "local all all trust\n");
        Path config = Files.writeString(
                servers.root().resolve("plain.conf"),
                "listen_addresses = ''\nfsync = off\nmax_prepared_transactions = 2\nhba_file = '" + hba
                        + "'\nunix_socket_directories = '" + repository + "'\n" + settings);
        pgCtl("start", "-l", repository.resolve("plain.log").toString(), "-o", "-c config_file=" + config);
    }

    private void stop() {
        pgCtl("stop");
    }

    private void pgCtl(String... arguments) {
        ProgramRun run = host.runManually(
                "pg_ctl",
                Stream.concat(Stream.of("-w", "-D", host.settings().data().toString()), Stream.of(arguments))
                        .toArray(String[]::new));
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }

    private String sql(String query) {
        ProgramRun run = host.runManually(
                "psql",
                "-AtXqc",
                query,
                "-h",
                repository.toString(),
                "-p",
                "5432",
                "-U",
                host.settings().superuser(),
                "postgres");
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
        return run.output().strip();
    }

    /** Lets the restored data commit two rows and archive them. Returns a time between the commits. */
    private String continueWith(int first, int second) throws IOException {
        start(archiving());
        sql("INSERT INTO public.t VALUES (" + first + ")");
        String between = Instant.now().toString();
        sql("INSERT INTO public.t VALUES (" + second + ")");
        awaitArchived(host, sql("SELECT pg_walfile_name(pg_switch_wal())"));
        stop();
        return between;
    }

    private List<String> filesBelow(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile)
                    .map(file -> file + " " + file.toFile().lastModified())
                    .sorted()
                    .toList();
        }
    }

    private IsolatedCopy copyIn(Path directory) {
        return new IsolatedCopy(
                new IsolatedCopy.Request(
                        directory,
                        origin.settings().binaries(),
                        origin.settings().superuser(),
                        Optional.of(origin.settings())),
                origin.account());
    }

    private String inCopy(Path copy, String query) {
        String socket = copy.resolve("socket").toString();
        return origin.runManually(
                        "psql",
                        "-AtXqc",
                        query,
                        "-h",
                        socket,
                        "-p",
                        "5432",
                        "-U",
                        origin.settings().superuser(),
                        "postgres")
                .output()
                .strip();
    }

    @Test
    void an_isolated_copy_touches_neither_the_repository_nor_the_tablespace_nor_the_publisher() throws Exception {
        Path location = servers.root().resolve("fast");
        Path mapped = servers.root().resolve("mapped");
        Path copy = servers.root().resolve("my copy");
        for (Path directory : List.of(location, mapped, copy)) {
            TestServers.makeDirectory(directory);
        }
        origin.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        origin.execute("ALTER TABLE public.t SET TABLESPACE fast");
        origin.execute(
                "CREATE SUBSCRIPTION s CONNECTION 'host=" + repository + "' PUBLICATION p WITH (connect = false)");
        origin.execute("ALTER SUBSCRIPTION s ENABLE");
        Files.writeString(origin.dataFile("more.conf"), archiving());
        Files.writeString(origin.dataFile("postgresql.conf"), "include 'more.conf'\n", StandardOpenOption.APPEND);
        Files.writeString(
                origin.dataFile("postgresql.auto.conf"),
                archiving() + "max_logical_replication_workers = 3\n",
                StandardOpenOption.APPEND);
        backUp("full");
        String first = insert(1);
        insert(2);
        origin.execute("CHECKPOINT");
        archive();
        Files.writeString(ownFile, "tablespace-map=fast=" + mapped + "\n", StandardOpenOption.APPEND);
        List<String> archive = filesBelow(repository.resolve("archive"));
        List<String> tablespace = filesBelow(location);

        for (Path used : List.of(location.resolve("copy"), origin.dataFile("copy"), repository.resolve("copy"))) {
            assertThat(origin.failed(copyIn(used).create(to(first), phase -> {})))
                    .contains("outside");
        }
        assertThat(origin.failed(copyIn(location).create(to(first), phase -> {})))
                .contains("empty");
        assertThat(origin.failed(
                        copyIn(origin.settings().data().resolveSibling("")).remove()))
                .contains("has created");
        try {
            assertThat(String.join("\n", origin.done(copyIn(copy).create(to(first), phase -> {}))))
                    .contains("psql -h '" + copy + "/socket'", "restore-copy --remove '" + copy + "'");
            assertThat(inCopy(copy, ROWS)).isEqualTo("1");
            assertThat(inCopy(copy, "DROP SUBSCRIPTION s")).contains("read-only");
            assertThat(inCopy(copy, "SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ 'logical|archiver'"))
                    .isEqualTo("0");
            assertThat(inCopy(copy, "BEGIN READ WRITE; TRUNCATE public.t; COMMIT; SELECT pg_switch_wal(); CHECKPOINT"))
                    .doesNotContain("ERROR");
            assertThat(inCopy(copy, "SELECT system_identifier FROM pg_control_system()"))
                    .isNotEqualTo(value("SELECT system_identifier FROM pg_control_system()"));
            assertThat(origin.failed(copyIn(copy).create(to(first), phase -> {})))
                    .contains("already has a copy");
            assertThat(mapped).isEmptyDirectory();
        } finally {
            origin.done(copyIn(copy).remove());
        }

        assertThat(copy).doesNotExist();
        assertThat(filesBelow(repository.resolve("archive"))).isEqualTo(archive);
        assertThat(filesBelow(location)).isEqualTo(tablespace);
        assertThat(value(ROWS)).isEqualTo("1 2");
    }

    @Test
    @Tag("slow")
    void an_isolated_copy_does_not_replay_the_creation_of_a_tablespace() throws Exception {
        Path location = servers.root().resolve("fast");
        Path copy = servers.root().resolve("copy");
        TestServers.makeDirectory(location);
        TestServers.makeDirectory(copy);
        backUp("full");
        origin.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        origin.execute("ALTER TABLE public.t SET TABLESPACE fast");
        archive();

        assertThat(origin.failed(copyIn(copy).create(to("latest"), phase -> {})))
                .contains("creates a tablespace", "--remove");

        origin.done(copyIn(copy).remove());
        assertThat(copy).doesNotExist();
    }

    @Tag("slow")
    @Test
    void a_drill_gets_no_setting_that_writes_to_the_stanza() throws Exception {
        Files.writeString(
                origin.dataFile("quorate.settings"),
                archiving() + "backup.stanza = 'test'\ndump.directory = '/dumps'\nwork_mem = '7MB'\n");
        Files.writeString(origin.dataFile("postgresql.auto.conf"), archiving(), StandardOpenOption.APPEND);
        backUp("full");

        host.done(new FreshRestore(host.settings(), host.account(), to("latest"), StanzaUse.DRILL).run(phase -> {}));

        assertThat(host.dataFile("quorate.settings"))
                .content()
                .contains("archive_mode = 'off'", "max_logical_replication_workers = '0'", "7MB")
                .doesNotContain("pgbackrest", "backup.", "dump.");
        assertThat(host.dataFile("postgresql.auto.conf")).content().doesNotContain("archive_");
    }

    @Test
    @Tag("slow")
    void a_takeover_warns_if_the_old_cluster_archives_wal_or_the_search_for_it_fails() throws Exception {
        StanzaTakeover takeover = new StanzaTakeover(context(), plan, StanzaUse.TAKE_OVER, Deadline.in(LIMIT));
        Path data = Files.createDirectory(servers.root().resolve("restored"));
        List<String> warnings = new ArrayList<>();

        insert(1);
        archive();
        assertThat(takeover.apply(data, line -> {}, warnings::add, Deadline.in(LIMIT)))
                .isTrue();
        for (String name : List.of("backup.info", "backup.info.copy")) {
            Files.writeString(repository.resolve("backup/test/" + name), "damaged");
        }
        assertThat(takeover.apply(data, line -> {}, warnings::add, Deadline.in(LIMIT)))
                .isTrue();

        assertThat(warnings).hasSize(2);
        assertThat(warnings.get(0)).contains("WAL was archived during the restore");
        assertThat(warnings.get(1)).contains("may be running, because the check failed");
    }

    @Test
    @Tag("slow")
    void no_inherited_backup_expires_until_the_takeover_is_confirmed() throws Exception {
        String inherited = backUp("full");
        Path data = Files.createDirectory(servers.root().resolve("restored"));
        Path copy = Files.writeString(
                data.resolve("quorate.settings"),
                "backup.stanza = 'test'\nbackup.keep = '1'\nbackup.repository = '%s'\nbackup.config = '%s'\n"
                                .formatted(repository, ownFile)
                        + "repository.keep_inherited = 'test'\n");
        long version = 0;

        for (boolean isConfirmed : List.of(false, true)) {
            if (isConfirmed) {
                assertThat(new StanzaTakeover(context(), plan, StanzaUse.TAKE_OVER, Deadline.in(LIMIT))
                                .apply(data, line -> {}, line -> {}, Deadline.in(LIMIT)))
                        .isTrue();
            }
            PostgresSettings restored = SettingsCopy.read(copy).orElseThrow();
            origin.nodeSettings().recorded(new SettingsVersion(++version, restored, "ops", 1));

            assertThat(new ServerBackups(origin.server().context())
                            .runBackup(
                                    BackupPlan.of(restored.parameters()).orElseThrow(),
                                    Set.of(),
                                    Optional.of("full"),
                                    phase -> {},
                                    LIMIT))
                    .isPresent();

            assertThat(Files.exists(repository.resolve("backup/test/" + inherited)))
                    .isEqualTo(!isConfirmed);
        }
    }

    private ServerContext context() {
        return ServerContext.of(
                origin.settings(),
                origin.account(),
                new DataDirectoryProcesses(origin.settings().data()));
    }

    @Test
    @Tag("slow")
    void a_copy_that_becomes_the_data_of_a_cluster_gets_its_own_configuration_back() throws Exception {
        origin.execute("ALTER SYSTEM SET work_mem = '7MB'");
        backUp("full");
        Path directory = servers.root().resolve("copy");
        Path data = directory.resolve("data");
        origin.done(copyIn(directory).create(to("latest"), phase -> {}));
        assertThat(origin.runManually("pg_ctl", "stop", "-D", data.toString()).isSuccess())
                .isTrue();

        var _ = new SuppliedData(context(), data).makeNew(Deadline.in(LIMIT));

        assertThat(data.resolve("postgresql.conf")).content().doesNotContain("An isolated copy");
        assertThat(data.resolve("pg_hba.conf")).hasSameTextualContentAs(origin.dataFile("pg_hba.conf"));
        assertThat(data.resolve("postgresql.auto.conf"))
                .content()
                .contains("7MB")
                .doesNotContain("recovery_target");
    }

    @Tag("slow")
    @Test
    void a_second_restore_to_a_later_time_returns_the_later_state() throws Exception {
        backUp("full");
        String first = insert(1);
        String second = insert(2);
        insert(3);
        archive();

        assertRestores(to(first), "1");
        continueWith(11, 12);

        assertThat(assertRestores(to(second), "1 2")).contains("on timeline 2", "the last replayed commit was at 20");
        assertThat(host.dataFile("pg_wal/00000004.history")).exists();
        assertThat(host.dataFile("pg_wal/archive_status/00000003.history.done"))
                .as("a placeholder under that name would conflict with the archived file")
                .exists();
    }

    @Test
    @Tag("slow")
    void the_timeline_and_the_backup_are_those_of_the_target_and_an_ambiguous_target_is_refused() throws Exception {
        backUp("full");
        String first = insert(1);
        String second = insert(2);
        String abandoned = backUp("incr");
        String afterLastCommit = insert(3);
        archive();
        assertThat(refusal(to(afterLastCommit))).contains("has no commit at or after that time", "--to lsn:");

        assertRestores(to(first), "1");
        String onNewTimeline = continueWith(11, 12);
        assertRestores(to(onNewTimeline), "1 11");
        assertThat(assertRestores(to("latest"), "1 11 12"))
                .contains("on timeline 3", "the archive ends at that point", "--timeline 2 restores those instead");
        assertRestores(on(2, "latest"), "1 2 3");
        assertThat(refusal(to(afterLastCommit))).contains("no timeline", "timeline 2 (", "timeline 3 (");
        String beforeTimeline = refusal(on(3, afterLastCommit));
        assertThat(beforeTimeline).contains("a restore started timeline 3");
        // A checkpoint records whole seconds, so the timeline began after the time that the message names.
        String wholeSecond = beforeTimeline.replaceFirst("(?s).*timeline 3 at (\\S+Z),.*", "$1");
        assertThat(refusal(on(3, wholeSecond))).contains("a restore started timeline 3");
        assertThat(refusal(from(abandoned, onNewTimeline))).contains("does not descend from backup " + abandoned);
        assertThat(refusal(on(9, "latest"))).contains("no WAL of timeline 9");

        assertRestores(to(second), "1 2");
        continueWith(21, 22);
        assertThat(assertRestores(to("latest"), "1 2 21 22"))
                .contains("--timeline 2 restores", "--timeline 3 restores");

        insert(4);
        archive();
        assertThat(refusal(to(onNewTimeline))).contains("ambiguous", "--timeline");
        assertThat(refusal(to("latest"))).contains("ambiguous", "--timeline");
        assertRestores(on(2, onNewTimeline), "1 2 3");
    }

    @Test
    @Tag("slow")
    void a_target_before_a_failover_leaves_a_history_without_the_later_timeline() throws Exception {
        backUp("full");
        String first = insert(1);
        insert(2);
        origin.done(origin.server().stopFast(LIMIT));
        String whileDown = Instant.now().toString();
        origin.done(origin.server().startFenced(LIMIT));
        servers.promote(origin, 3);
        String third = insert(3);
        insert(4);
        archive();

        assertRestores(to(whileDown), "1 2");
        assertThat(assertRestores(to(third), "1 2 3")).contains("on timeline 3");
        assertThat(assertRestores(to(first), "1")).contains("on timeline 2");
        assertThat(Files.readAllLines(host.dataFile("pg_wal/00000004.history")))
                .noneMatch(line -> line.startsWith("3\t"));
    }

    /** Runs the statements in a transaction and returns its ID. */
    private String inTransaction(String statements, String end) throws Exception {
        try (ServerSession session = origin.openSession()) {
            session.execute("BEGIN; " + statements);
            String xid = session.text("SELECT txid_current()");
            session.execute(end);
            return xid;
        }
    }

    @Test
    @Tag("slow")
    void a_transaction_an_lsn_and_a_restore_point_are_found_before_a_later_backup() throws Exception {
        String tooEarly = inTransaction("CREATE TABLE public.early ()", "COMMIT");
        backUp("full");
        insert(1);
        String lsn = value("SELECT pg_current_wal_lsn()");
        String xid = inTransaction("INSERT INTO public.t VALUES (2)", "COMMIT");
        value("SELECT pg_create_restore_point('it''s \"a\" \\ $name ')");
        String aborted = inTransaction("INSERT INTO public.t VALUES (99)", "ROLLBACK");
        String prepared = inTransaction(
                "SAVEPOINT s; INSERT INTO public.t VALUES (3); DROP TABLE public.early", "PREPARE TRANSACTION 'p'");
        origin.execute("COMMIT PREPARED 'p'");
        value("SELECT pg_create_restore_point('twice')");
        String second = backUp("incr");
        insert(4);
        value("SELECT pg_create_restore_point('twice')");
        insert(5);
        String end = value("SELECT pg_switch_wal()");
        awaitArchived(origin, value("SELECT pg_walfile_name('" + end + "')"));

        assertThat(assertRestores(to("lsn:" + lsn), "1")).contains("ended at LSN " + Lsn.parse(lsn));
        assertRestores(to("lsn:" + end), "1 2 3 4 5");
        assertRestores(to("xid:" + xid), "1");
        assertRestores(including("xid:" + prepared), "1 2 3");
        assertThat(assertRestores(to("xid:" + prepared), "1 2")).contains("pg_prepared_xacts");
        assertRestores(to("name:it's \"a\" \\ $name "), "1 2");
        assertRestores(from(second, "name:twice"), "1 2 3 4");

        assertThat(refusal(to("name:twice"))).contains("ambiguous, with 2 matches", "--to lsn:");
        assertThat(refusal(to("name:never"))).contains("not in the WAL");
        assertThat(refusal(to("xid:" + aborted))).contains("was rolled back");
        assertThat(refusal(to("xid:" + value("SELECT xmin FROM public.t WHERE id = 3"))))
                .contains("is a subtransaction", "--to xid:" + prepared);
        assertThat(refusal(to("xid:" + (Long.parseLong(xid) + (1L << 32))))).contains("not in the WAL");
        assertThat(refusal(to("xid:" + tooEarly))).containsAnyOf("no backup ends before", "not in the WAL");
        assertThat(refusal(from(second, "xid:" + xid))).contains("not in the WAL after backup");
        assertThat(refusal(from(second, "lsn:" + lsn))).contains("no chosen backup ends before");
        assertThat(refusal(to("lsn:FF/0"))).contains("not in the WAL");
        assertThat(refusal(to("lsn:FFFFFFFF/FFFFFFFF"))).contains("not in the WAL");
    }

    @Test
    @Tag("slow")
    void a_damaged_backup_is_used_only_when_it_is_named() throws Exception {
        insert(1);
        origin.execute("CREATE TABLE public.orders AS SELECT generate_series(1, 2000) AS id");
        String valid = backUp("full");
        Path table = origin.dataFile(value("SELECT pg_relation_filepath('public.orders')"));
        try (FileChannel file = FileChannel.open(table, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap("X".repeat(16).getBytes(StandardCharsets.US_ASCII)), 8192 * 3 + 4000);
        }
        String damaged = backUp("full");
        String dependent = backUp("incr");
        insert(2);
        archive();

        assertThat(assertRestores(to("latest"), "1 2"))
                .contains("skipped backup " + damaged + ",", "skipped backup " + dependent);
        start("");
        assertThat(sql("SELECT sum(id) FROM public.orders")).isEqualTo("2001000");
        stop();
        assertThat(assertRestores(to(damaged), "1")).contains("warning: backup " + damaged + " is damaged");

        List<String> expire = new ArrayList<>(origin.account().commandPrefix());
        expire.addAll(List.of("pgbackrest", "expire", "--set=" + valid));
        expire.addAll(plan.locationOptions());
        assertThat(new Programs().run(expire, Map.of(), LIMIT).isSuccess()).isTrue();
        assertThat(refusal(to("latest")))
                .contains("all backups from which it can be reached are damaged", "--backup " + dependent);
        assertThat(refusal(from(valid, "latest"))).contains("may have expired");
        assertThat(assertRestores(from(dependent, "latest"), "1 2")).contains("is damaged");
    }

    @Test
    @Tag("slow")
    void foreign_recovery_settings_are_ignored_and_a_gap_and_unlogged_tables_are_reported() throws Exception {
        origin.execute("CREATE UNLOGGED TABLE public.cache AS SELECT 1 AS id");
        Files.writeString(
                origin.dataFile("postgresql.auto.conf"),
                "RECOVERY_TARGET = 'immediate'\nrecovery_min_apply_delay = '1h'\n",
                StandardOpenOption.APPEND);
        backUp("full");
        Files.writeString(
                ownFile,
                "delta=y\n[test]\nrecovery-option=recovery_target=immediate\nrecovery-option=recovery_end_command=false\n",
                StandardOpenOption.APPEND);
        String first = insert(1);
        insert(2);
        archive();
        String inGap = insert(3);
        String missing = archive();
        insert(4);
        archive();

        assertThat(assertRestores(to("latest"), "1 2 3 4")).contains("unlogged tables are empty");
        assertThat(Files.readString(host.dataFile("postgresql.auto.conf"))).doesNotContain("recovery_end_command");

        Files.delete(archived(missing + "-"));
        String refusal = refusal(to(inGap));
        assertThat(refusal).contains("the archive has a gap: segment " + missing);
        assertRestores(to(refusal.replaceFirst("(?s).*--to (lsn:\\S+).*", "$1")), "1 2");
        assertRestores(to(first), "1");
    }

    @Test
    @Tag("slow")
    void a_damaged_segment_after_the_target_does_not_prevent_the_restore() throws Exception {
        String backup = backUp("full");
        String first = insert(1);
        String xid = inTransaction("INSERT INTO public.t VALUES (2)", "COMMIT");
        archive();
        String inDamaged = insert(3);
        insert(4);
        String damaged = archive();
        try (FileChannel file = FileChannel.open(archived(damaged + "-"), StandardOpenOption.WRITE)) {
            file.truncate(100);
        }

        assertThat(assertRestores(to(first), "1")).contains("warning: could not read " + damaged);
        assertRestores(to("xid:" + xid), "1");
        assertRestores(to(backup), "");
        assertThat(refusal(to(inDamaged))).contains("could not read " + damaged, "--to lsn:");
        assertThat(refusal(to("latest"))).contains("could not read " + damaged);
    }

    /** PostgreSQL archives a history file only at the promotion, so an archive that was set up later does not have it. */
    @Test
    @Tag("slow")
    void an_archive_without_the_history_file_of_the_backup_can_be_restored_repeatedly() throws Exception {
        backUp("full");
        String first = insert(1);
        insert(2);
        archive();
        Files.delete(archived("00000002.history"));

        assertThat(assertRestores(to(first), "1")).contains("on timeline 2");
        assertThat(Files.readString(host.dataFile("pg_wal/00000003.history"))).startsWith("2\t");
        assertRestores(to(continueWith(11, 12)), "1 11");
    }

    @Test
    @Tag("slow")
    void a_refusal_names_the_remedy_for_a_wrong_stanza_and_for_a_gap_before_a_damaged_backup() throws Exception {
        backUp("full");
        insert(1);
        String missing = archive();
        String damaged = backUp("full");
        insert(2);
        archive();
        Files.delete(archived(missing + "-"));
        Files.delete(repository.resolve("backup/test/" + damaged + "/backup.manifest"));
        Files.delete(repository.resolve("backup/test/" + damaged + "/backup.manifest.copy"));

        assertThat(refusal(to("latest"))).contains("the archive has a gap", "--backup " + damaged);
        BackupPlan other = BackupPlan.of(Map.of("backup.stanza", "other", "backup.repository", repository.toString()))
                .orElseThrow();
        assertThat(refusal(RestorePoint.of(other, "latest")))
                .contains("stanza \"other\" does not exist", "--stanza")
                .doesNotContain("io.quorate", "--create-stanza");
    }
}
