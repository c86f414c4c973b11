package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("backup")
class ServerDumpsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final Instant NOW = Instant.parse("2026-12-23T02:00:07Z");

    private TestServers servers;
    private TestServer node;
    private Path dumpDirectory;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        node = servers.node(0);
        servers.initialise(node);
        node.done(node.server().startFenced(LIMIT));
        servers.promote(node, 2);
        dumpDirectory = servers.root().resolve("dumps");
        TestServers.makeDirectory(dumpDirectory);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private ServerBackups dumps() {
        return node.backups();
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void each_database_gets_a_complete_file_and_the_last_good_dump_is_kept() throws Exception {
        node.execute("CREATE DATABASE \"it's 100%/\\x=\u00e4\"");
        node.execute("CREATE TABLE t AS SELECT 4711 AS id");
        DumpPlan plan = new DumpPlan(dumpDirectory.toString(), CronSchedule.parse("* * * * *"), 0, 0, 0);
        Instant now = Instant.parse("2026-12-23T02:00:07Z");
        Path cluster = dumpDirectory.resolve(node.settings().cluster());

        assertThat(dumps().dump(plan, now, LIMIT)).endsWith("2026-12-23T0200Z");
        assertThat(dumps().lastDump(plan, now)).contains(Instant.parse("2026-12-23T02:00:00Z"));
        Path first = cluster.resolve("2026-12-23T0200Z");
        assertThat(names(first)).contains("globals.sql", "postgres.dump", "it%27s%20100%25%2F%5Cx%3D%C3%A4.dump");
        assertThat(node.runManually(
                                "pg_restore",
                                "--file=-",
                                first.resolve("postgres.dump").toString())
                        .output())
                .contains("4711");

        TestServers.makeDirectory(cluster.resolve("2026-12-23T0201Z.lost-node.partial"));
        TestServers.makeDirectory(cluster.resolve("unrelated files"));
        assertThat(dumps().dump(plan, now.plusSeconds(120), LIMIT)).endsWith("0202Z");
        assertThat(names(cluster)).containsExactly("2026-12-23T0202Z", "unrelated files");

        Files.delete(
                node.dataFile(node.query("SELECT pg_relation_filepath('t')").get(0)));
        assertThatThrownBy(() -> dumps().dump(plan, now.plusSeconds(240), LIMIT))
                .hasMessageContaining("database \"postgres\": pg_dump");
        assertThat(names(cluster))
                .containsExactly("2026-12-23T0202Z", "2026-12-23T0204Z.incomplete", "unrelated files");
        assertThat(dumps().lastDump(plan, now.plusSeconds(240))).contains(Instant.parse("2026-12-23T02:02:00Z"));
        Path incomplete = cluster.resolve("2026-12-23T0204Z.incomplete");
        assertThat(names(incomplete)).contains("globals.sql", "template1.dump").doesNotContain("postgres.dump");
        assertThat(incomplete.resolve("NOT_DUMPED.txt")).content().startsWith("database \"postgres\": pg_dump");

        assertThatThrownBy(() -> dumps().dump(plan, now.plusSeconds(360), LIMIT))
                .hasMessageContaining("0206Z.incomplete");
        assertThat(names(cluster))
                .containsExactly("2026-12-23T0202Z", "2026-12-23T0206Z.incomplete", "unrelated files");
    }

    @Tag("slow")
    @Test
    void every_database_that_accepts_connections_is_dumped_and_the_others_are_named() throws Exception {
        node.execute("CREATE DATABASE tenant IS_TEMPLATE true CONNECTION LIMIT 0");
        node.execute("CREATE DATABASE \"Tenant\" ENCODING LATIN1 LOCALE 'C' TEMPLATE template0");
        // The name is stored in LATIN1, which is not valid UTF-8. PostgreSQL 19 refuses a line break in it.
        char last = node.observe().version().compareTo("19") < 0 ? '\n' : '\t';
        node.executeIn("Tenant", "CREATE DATABASE \"" + "\u00e4".repeat(62) + last + "\"");
        node.execute("CREATE DATABASE closed ALLOW_CONNECTIONS false");
        node.execute("CREATE DATABASE invalid");
        node.execute("UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'invalid'");
        node.executeIn("tenant", "ALTER DATABASE postgres ALLOW_CONNECTIONS false");

        assertThat(dumps().dump(yearly(), NOW, LIMIT)).endsWith("do not accept connections: \"closed\", \"postgres\"");

        assertThat(names(firstDump("")))
                .contains(
                        "tenant.dump",
                        "Tenant.dump",
                        "template1.dump",
                        "%E4".repeat(62) + "%%%02X.dump".formatted((int) last),
                        "globals.sql")
                .doesNotContain("template0.dump", "invalid.dump");
        assertThat(dumps().dumpOmissions(yearly(), NOW)).hasSize(2);
        assertThat(firstDump("").resolve("NOT_DUMPED.txt"))
                .content()
                .contains("\"closed\": does not accept connections");
    }

    @Test
    void an_unmounted_directory_is_not_filled_again() throws Exception {
        dumps().dump(yearly(), NOW, LIMIT);
        Files.move(dumpDirectory, servers.root().resolve("unmounted"));
        TestServers.makeDirectory(dumpDirectory);

        assertThatThrownBy(() -> dumps().dump(yearly(), NOW, LIMIT)).hasMessageContaining("Mount " + dumpDirectory);
        assertThat(dumpDirectory).isEmptyDirectory();

        TestServers.makeDirectory(dumpDirectory.resolve(node.settings().cluster()));
        assertThat(dumps().dump(yearly(), NOW, LIMIT)).endsWith("0200Z");
    }

    @Test
    @Tag("slow")
    void a_locked_database_is_added_later_and_dropped_or_renamed_ones_are_no_failure() throws Exception {
        node.execute("CREATE TABLE t ()");
        node.execute("CREATE DATABASE to_drop");
        node.execute("CREATE DATABASE to_rename");
        try (ServerSession load = node.openSession()) {
            load.execute("BEGIN; LOCK public.t");
            FutureTask<String> dump = new FutureTask<>(() -> dumps().dump(yearly(), NOW, Duration.ofSeconds(30)));
            new Thread(dump, "dump").start();
            servers.await(
                    () -> !node.query("SELECT pid FROM pg_locks WHERE NOT granted")
                            .isEmpty(),
                    () -> "pg_dump waits for the lock");
            node.execute("ALTER DATABASE to_rename RENAME TO renamed");
            node.execute("DROP DATABASE to_drop");

            assertThatThrownBy(dump::get)
                    .hasMessageContainingAll("database \"postgres\"", "LOCK TABLE")
                    .hasMessageNotContaining("to_");
            load.execute("ROLLBACK");
        }
        FileTime written = Files.getLastModifiedTime(firstDump(".incomplete").resolve("renamed.dump"));

        assertThat(dumps().dump(yearly(), NOW.plusSeconds(600), LIMIT)).endsWith("0200Z");

        assertThat(names(firstDump(""))).contains("postgres.dump").doesNotContain("NOT_DUMPED.txt");
        assertThat(Files.getLastModifiedTime(firstDump("").resolve("renamed.dump")))
                .isEqualTo(written);
    }

    @Test
    @Tag("slow")
    void a_full_disk_is_a_failure_although_pg_dump_reports_success() throws Exception {
        Needs.require(
                succeeds("mount", "-t", "tmpfs", "-o", "size=8k", "tmpfs", dumpDirectory.toString()),
                "permission to mount");
        try {
            assertThatThrownBy(() -> dumps().dump(yearly(), NOW, LIMIT)).hasMessageContaining("check the free space");
            assertThat(dumps().lastDump(yearly(), NOW)).isEmpty();
        } finally {
            assertThat(succeeds("umount", dumpDirectory.toString())).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void a_dump_does_not_fill_a_volume_that_the_node_needs() throws Exception {
        Needs.require(
                succeeds("mount", "-t", "tmpfs", "-o", "size=36m", "tmpfs", dumpDirectory.toString()),
                "permission to mount");
        try {
            TestServers.makeDirectory(dumpDirectory.resolve("tablespace"));
            node.execute("CREATE TABLESPACE shared LOCATION '" + dumpDirectory.resolve("tablespace") + "'");
            node.execute("CREATE TABLE t AS SELECT md5(i::text) FROM generate_series(1, 1000000) i");

            assertThatThrownBy(() -> dumps().dump(yearly(), NOW, LIMIT))
                    .hasMessageContainingAll("database \"postgres\"", "must leave 33 MB free");

            assertThat(names(firstDump(".incomplete")))
                    .containsExactly("NOT_DUMPED.txt", "appdb.dump", "globals.sql", "template1.dump");
            node.execute("DROP TABLESPACE shared");
            assertThat(dumps().dump(yearly(), NOW, LIMIT)).endsWith("0200Z");
        } finally {
            assertThat(succeeds("umount", "-l", dumpDirectory.toString())).isTrue();
        }
    }

    private static boolean succeeds(String... command) throws IOException, InterruptedException {
        return new Programs().run(List.of(command), Map.of(), LIMIT).isSuccess();
    }

    private DumpPlan yearly() {
        return new DumpPlan(dumpDirectory.toString(), CronSchedule.parse("0 0 1 7 *"), 0, 0, 0);
    }

    private Path firstDump(String suffix) {
        return dumpDirectory.resolve(node.settings().cluster()).resolve("2026-12-23T0200Z" + suffix);
    }
}
