package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.model.KnownBackups.Verification;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.FreshRestore;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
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
 * Tests pgBackRest backups of one server into an encrypted repository. BackupIT and RestoreIT in the deploy module
 * cover a whole cluster.
 */
@Tag("backup")
class ServerBackupsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private Path repository;
    private Path pgBackRestConfig;
    private BackupPlan plan;
    private final ServerBackups.Watcher watcher = phase -> {};

    @BeforeEach
    void create() throws Exception {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        repository = servers.root().resolve("repository");
        TestServers.makeDirectory(repository);
        pgBackRestConfig = Files.writeString(
                servers.root().resolve("pgbackrest.conf"),
                "[global]\nrepo1-cipher-type=aes-256-cbc\nrepo1-cipher-pass=secret\ncompress-type=lz4\nrepo1-bundle=y\ndb-exclude=postgres\n"
                        + "log-level-file=off\nspool-path=" + repository + "/spool\nlock-path=" + repository
                        + "/locks\n");
        plan = plan(Map.of());
        archiving(a);
        serve(a);
        var _ = backups(a).createStanza(plan, LIMIT);
        a.execute("CREATE TABLE t AS SELECT generate_series(1, 1000) AS id");
    }

    /** Initializes the server with its own system identifier and promotes it. */
    private void serve(TestServer server) {
        server.done(server.server().initialise(LIMIT));
        server.done(server.server().startFenced(LIMIT));
        servers.promote(server, 2);
    }

    private BackupPlan plan(Map<String, String> more) {
        Map<String, String> all = new HashMap<>(Map.of(
                "backup.stanza",
                "test",
                "backup.repository",
                repository.toString(),
                "backup.config",
                pgBackRestConfig.toString()));
        all.putAll(more);
        return BackupPlan.of(all).orElseThrow();
    }

    private void archiving(TestServer server) throws IOException {
        Files.writeString(
                server.settings().userConfig(),
                "archive_mode = on\narchive_command = 'pgbackrest " + String.join(" ", plan.locationOptions())
                        + " --pg1-path=\"${PGDATA:-$(pwd -P)}\" archive-push \"%p\"'\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private static ServerBackups backups(TestServer server) {
        return server.backups();
    }

    private Optional<String> backUpIfDue() throws IOException, InterruptedException {
        return backups(a).runBackup(plan, Set.of(), Optional.empty(), watcher, LIMIT);
    }

    private String verify() throws IOException, InterruptedException {
        try {
            return backups(a).verify(plan, phase -> {}, LIMIT);
        } finally {
            assertThat(backups(a).hasLeftoverVerification()).isFalse();
        }
    }

    /** Runs the statement, switches the WAL segment, and returns the segment's name once it has been archived. */
    private String archived(String statement) {
        a.execute(statement);
        String segment = a.completeSegment();
        servers.await(
                () -> Files.exists(a.dataFile("pg_wal/archive_status/" + segment + ".done")),
                () -> segment + " is archived");
        return segment;
    }

    @Tag("slow")
    @Test
    @Requires(maxPostgres = 18)
    void a_backup_waits_for_the_first_checkpoint_after_a_promotion() throws Exception {
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        long checkpointer = a.suspendCheckpointer();
        List<String> phases = new ArrayList<>();
        try {
            for (String name : List.of("standby.signal", "recovery.signal")) {
                Files.deleteIfExists(a.dataFile(name));
            }
            FileOwner.of(a.settings().data()).assignTo(Files.createFile(a.dataFile("standby.signal")));
            assertThat(a.query("SELECT pg_promote()::text")).containsExactly("true");

            Optional<String> made = backups(a)
                    .runBackup(
                            plan,
                            Set.of(),
                            Optional.of("full"),
                            phase -> {
                                if (phases.isEmpty()) {
                                    StandInServer.signal("-CONT", checkpointer);
                                    a.execute("CHECKPOINT");
                                }
                                phases.add(phase);
                            },
                            LIMIT);

            assertThat(made.orElseThrow()).startsWith("created backup");
            assertThat(phases).first().isEqualTo("waiting for the first checkpoint after the promotion");
        } finally {
            StandInServer.signal("-CONT", checkpointer);
        }
    }

    private Path inRepository(String segment) throws IOException {
        try (Stream<Path> all = Files.walk(repository)) {
            return all.filter(file -> file.getFileName().toString().startsWith(segment + "-"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private ActionResult<List<String>> restoreOnB(String target) throws InterruptedException {
        return new FreshRestore(b.settings(), b.account(), RestorePoint.of(plan, target), StanzaUse.TAKE_OVER)
                .run(phase -> {});
    }

    @Tag("quick")
    @Test
    void a_backup_is_verified_and_restored_on_a_new_host_and_both_fail_on_an_archive_gap() throws Exception {
        a.execute("CREATE EXTENSION amcheck");
        assertThat(backUpIfDue()).hasValueSatisfying(made -> assertThat(made).startsWith("created backup 2"));
        assertThat(backUpIfDue()).as("nothing else is due").isEmpty();
        Path first = inRepository(archived("INSERT INTO t SELECT generate_series(1001, 1200)"));
        String last = archived("INSERT INTO t SELECT generate_series(1201, 1500)");
        Path moved = Files.move(first, repository.resolve("aside"));

        assertThatThrownBy(this::verify).hasMessageContaining("could not replay the archived WAL up to " + last);
        assertThat(backups(a).lastVerification()).isEmpty();
        assertThat(b.failed(restoreOnB("latest"))).contains("the archive has a gap", last);
        Files.writeString(first, "damaged");
        assertThat(b.failed(restoreOnB("latest"))).containsPattern("[0-9A-F]{24} cannot be read from the archive");

        Files.move(moved, first, StandardCopyOption.REPLACE_EXISTING);
        String label = backups(a).list(plan, LIMIT).all().get(0).label();
        String verification = verify();
        assertThat(verification).contains(label, "read every table of");
        // PostgreSQL 13 does not have pg_amcheck.
        assertThat(verification.contains("pg_amcheck found no damage"))
                .as(verification)
                .isEqualTo(DataDirectoryProbe.majorVersion(a.settings().data()).orElseThrow() >= 14);
        assertThat(backups(a).lastVerification().map(Verification::label)).contains(label);
        b.done(restoreOnB("latest"));
        assertThat(b.dataFile("pg_wal/archive_status/00000003.history.ready"))
                .as("otherwise the next restore would stop before this timeline")
                .exists();
        b.restartAgent();
        b.done(b.server().startFenced(LIMIT));
        assertThat(b.query("SELECT count(*) FROM t")).containsExactly("1500");
        assertThat(b.failed(restoreOnB("latest"))).contains("the data directory", "is not empty");
    }

    @Test
    void a_verification_never_writes_into_a_tablespace_created_after_the_backup() throws Exception {
        assertThat(backUpIfDue()).isPresent();
        Path location = servers.root().resolve("fast");
        TestServers.makeDirectory(location);
        a.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        assertThat(archived("CREATE TABLE f TABLESPACE fast AS SELECT generate_series(1, 10) AS id"))
                .isNotEmpty();

        assertThatThrownBy(this::verify).hasMessageContaining("creates a tablespace");

        assertThat(backUpIfDue()).as("a backup is due for it").isPresent();
        assertThat(backUpIfDue()).isEmpty();
        assertThat(verify()).contains("read every table");
    }

    @Test
    @Tag("slow")
    void a_tablespace_that_was_created_and_dropped_fails_no_verification() throws Exception {
        assertThat(backUpIfDue()).isPresent();
        try (ServerSession session = a.openSession()) {
            session.execute("SET allow_in_place_tablespaces = on");
            session.execute("CREATE TABLESPACE inside LOCATION ''");
        }
        assertThat(archived("DROP TABLESPACE inside")).isNotEmpty();
        assertThat(verify()).contains("read every table");

        Path location = servers.root().resolve("fast");
        TestServers.makeDirectory(location);
        a.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        assertThat(archived("DROP TABLESPACE fast")).isNotEmpty();
        assertThatThrownBy(this::verify).hasMessageContainingAll("cannot be verified now", "creates a tablespace");
        assertThat(backups(a).ownFailedVerification()).isEmpty();

        assertThat(backUpIfDue()).as("the verification needs a later backup").isPresent();
        assertThat(backUpIfDue()).isEmpty();
        assertThat(verify()).contains("read every table");
    }

    /** Only pgBackRest 2.56 and later lock a restore. */
    @Test
    @Tag("slow")
    void a_restore_does_not_take_the_lock_of_another_restore_on_this_host() throws Exception {
        assertThat(backUpIfDue()).isPresent();
        Path locks = repository.resolve("locks");
        Files.setPosixFilePermissions(locks, PosixFilePermissions.fromString("r-xr-xr-x"));

        assertThat(backups(a)
                        .verify(
                                plan,
                                phase -> {
                                    if (phase.equals("replaying WAL")) {
                                        assertThat(locks.toFile().setWritable(true))
                                                .isTrue();
                                    }
                                },
                                LIMIT))
                .contains("read every table");
    }

    @Test
    @Tag("slow")
    void a_verification_detects_an_unreadable_page() throws Exception {
        a.execute("CHECKPOINT");
        Path table = a.dataFile(a.query("SELECT pg_relation_filepath('t')").get(0));
        Files.writeString(table, "x".repeat(100), StandardOpenOption.WRITE);
        Files.writeString(pgBackRestConfig, "checksum-page=n\n", StandardOpenOption.APPEND);
        assertThat(backUpIfDue()).isPresent();

        assertThatThrownBy(this::verify)
                .hasMessageContaining("could not read a table")
                .hasMessageContaining("invalid page");
    }

    @Test
    @Tag("slow")
    void a_backup_is_due_after_a_gap_in_the_archive_and_not_after_each_promotion() throws Exception {
        assertThat(backUpIfDue()).isPresent();
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        assertThat(backUpIfDue()).isEmpty();

        ServerArchive fed = a.upkeep().archive();
        fed.recordPrimaryMark(new WalPosition(new Timeline(2), new Lsn(1)));
        var _ = fed.poll(List.of(), LIMIT);

        assertThat(backUpIfDue()).as("no node has the first segment").isPresent();
        assertThat(backUpIfDue()).isEmpty();
    }

    /** Simulates a nightly load job that still holds its lock at the end of the last segment. */
    @Test
    @Tag("slow")
    void a_verification_succeeds_while_a_table_is_locked() throws Exception {
        assertThat(backUpIfDue()).isPresent();
        try (ServerSession load = a.openSession()) {
            load.execute("BEGIN; TRUNCATE public.t");
            assertThat(archived("CREATE TABLE other ()")).isNotEmpty();

            assertThat(verify()).contains("read every table");
        }
    }

    /** The stanza was created before Quorate. It is neither recreated nor are any of its backups removed. */
    @Test
    @Tag("slow")
    void an_existing_stanza_is_reused_with_all_its_backups() throws Exception {
        for (int i = 0; i < 3; i++) {
            runManually(
                    "backup", "--type=full", "--start-fast", "--exclude=recovery.signal", "--exclude=standby.signal");
        }

        assertThat(backUpIfDue()).isEmpty();
        assertThat(backups(a).runBackup(plan, Set.of(), Optional.of("incr"), watcher, LIMIT))
                .isPresent();
        assertThat(backups(a).list(plan, LIMIT).all())
                .extracting(StoredBackup::type)
                .containsExactly("full", "full", "full", "incr");
        assertThat(verify()).contains("I: restored it");
    }

    private void runManually(String... command) throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(a.account().commandPrefix());
        all.add("pgbackrest");
        all.addAll(plan.locationOptions());
        connectionOptions("pg1", a).forEach(option -> all.add("--" + option));
        all.addAll(List.of(command));
        ProgramRun run = new Programs().run(all, Map.of(), LIMIT);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }

    private static List<String> connectionOptions(String name, TestServer server) {
        return List.of(
                name + "-path=" + server.settings().data(),
                name + "-port=" + server.settings().port(),
                name + "-socket-path=" + server.settings().state().resolve("socket"),
                name + "-user=" + server.settings().superuser());
    }

    @Test
    @Tag("slow")
    void the_backup_is_taken_from_a_standby_if_pgbackrest_reaches_one_and_otherwise_from_the_primary()
            throws Exception {
        Files.writeString(
                pgBackRestConfig,
                "[test]\n" + String.join("\n", connectionOptions("pg2", b)) + "\n",
                StandardOpenOption.APPEND);
        plan = plan(Map.of("backup.from_standby", "on"));
        assertThat(backUpIfDue()).hasValueSatisfying(made -> assertThat(made).endsWith("F"));

        servers.makeStandby(b, a);
        assertThat(backups(a).runBackup(plan, Set.of(), Optional.of("full"), watcher, LIMIT))
                .hasValueSatisfying(made -> assertThat(made).endsWith("F from a standby"));
        assertThat(verify()).contains("read every table");
    }

    @Test
    @Tag("slow")
    void backups_of_another_database_are_left_alone_unless_the_cluster_had_it_before() throws Exception {
        assertThat(backUpIfDue()).isPresent();
        long systemOfA = a.observe().systemIdentifier().orElseThrow();
        archiving(b);
        serve(b);

        assertThatThrownBy(() -> backups(b).runBackup(plan, Set.of(), Optional.empty(), watcher, LIMIT))
                .hasMessageContaining("belongs to another database system")
                .hasMessageMatching(".*'quorate-agent restore'.*--stanza.*");

        assertThat(backups(b)
                        .runBackup(
                                plan(Map.of("backup.keep", "1")), Set.of(systemOfA), Optional.empty(), watcher, LIMIT))
                .isPresent();
        assertThat(backups(b).list(plan, LIMIT).all())
                .extracting(StoredBackup::isFormer)
                .containsExactly(true, false);
    }
}
