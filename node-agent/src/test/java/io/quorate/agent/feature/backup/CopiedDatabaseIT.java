package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.FreshRestore;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.local.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests backups during which PostgreSQL copied the files of a database, which the replay of their WAL repeats. */
@Tag("slow")
@Tag("backup")
class CopiedDatabaseIT {
    private BackedUpServer server;
    private Path hold;

    @BeforeEach
    void create() throws Exception {
        server = new BackedUpServer();
        server.start("repo1-bundle=y\n");
        hold = server.servers.root().resolve("hold");
        String command = "while test -e " + hold + "; do sleep 0.1; done; "
                + server.primary.query("SHOW archive_command").getFirst();
        server.primary.execute("ALTER SYSTEM SET archive_command = '" + command + "'");
        server.primary.execute("SELECT pg_reload_conf()");
        server.primary.execute("CREATE DATABASE original");
        psql(server.primary, "original", "CREATE TABLE items AS SELECT generate_series(1, 1000) AS id");
    }

    @AfterEach
    void remove() throws IOException {
        server.close();
    }

    private static String psql(TestServer node, String database, String sql) {
        var settings = node.settings();
        var run = node.runManually(
                "psql",
                "--host=" + settings.state().resolve("socket"),
                "--port=" + settings.port(),
                "--username=" + settings.superuser(),
                "--dbname=" + database,
                "-AtXqc",
                sql);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
        return run.output().strip();
    }

    /** Copies the database and then changes the template, while pgBackRest waits for the archiver at the start of a backup. */
    private void backUpWhileCopying(String copy, String changeOfTemplate) throws Exception {
        var _ = server.archiveSegment();
        Files.createFile(hold);
        String before = server.primary.query("SELECT pg_current_wal_lsn()").getFirst();
        server.primary.execute("INSERT INTO t SELECT max(id) + 1 FROM t");
        FutureTask<String> backup = new FutureTask<>(() -> server.backUp("full"));
        Thread.ofPlatform().start(backup);
        try {
            server.servers.await(
                    () -> server.primary
                            .query("SELECT (redo_lsn > '" + before + "')::text FROM pg_control_checkpoint()")
                            .equals(List.of("true")),
                    () -> "the backup has started");
            boolean hasStrategies = Integer.parseInt(
                            server.primary.query("SHOW server_version_num").getFirst())
                    >= 150000;
            server.primary.execute(
                    "CREATE DATABASE " + copy + " TEMPLATE original" + (hasStrategies ? " STRATEGY FILE_COPY" : ""));
            psql(server.primary, "original", changeOfTemplate);
            server.primary.execute("CHECKPOINT");
        } finally {
            Files.delete(hold);
        }
        assertThat(backup.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).startsWith("created backup");
    }

    @Test
    void verification_marks_a_backup_that_restores_a_wrong_database_and_another_one_follows() throws Exception {
        backUpWhileCopying("copy", "DELETE FROM items WHERE id > 10");

        assertThatThrownBy(server::verify).hasMessageContaining("copies a template");

        assertThat(server.inspect().damage())
                .hasValueSatisfying(text -> assertThat(text).contains("restores a wrong database"));
        assertThat(server.backUpIfDue()).isPresent();
        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(true, false);
        assertThat(server.verify()).contains("read every table");
        assertThat(server.backUpIfDue()).isEmpty();
    }

    @Test
    void a_restore_skips_such_a_backup_without_a_verification_but_not_the_copy_of_an_unchanged_template()
            throws Exception {
        backUpWhileCopying("harmless", "SELECT 1");
        backUpWhileCopying("copy", "DELETE FROM items WHERE id > 10");
        TestServer other = server.servers.node(1);

        List<String> report = other.done(new FreshRestore(
                        other.settings(), other.account(), RestorePoint.of(server.plan, "latest"), StanzaUse.DRILL)
                .run(phase -> {}));

        other.restartAgent();
        other.done(other.server().startFenced(LIMIT));
        assertThat(psql(other, "copy", "SELECT count(*) FROM items")).isEqualTo("1000");
        assertThat(psql(other, "harmless", "SELECT count(*) FROM items")).isEqualTo("1000");
        String skipped = "skipped backup " + server.list().getLast().label();
        assertThat(report).anyMatch(line -> line.contains(skipped) && line.contains("copies a template"));
    }
}
