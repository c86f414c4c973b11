package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.FailedVerification;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.backup.StoredBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests backups with damaged pages or missing files: they are reported, fail verification and never replace an intact
 * backup.
 */
@Tag("backup")
class DamagedBackupsIT {
    private BackedUpServer server;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer();
    }

    @AfterEach
    void remove() throws IOException {
        server.close();
    }

    @Test
    void backup_with_a_damaged_page_fails_and_does_not_expire_the_intact_one() throws Exception {
        server.start("repo1-retention-full=1\nrepo1-bundle=y\n");
        assertThat(server.backUp("full")).startsWith("created backup");
        String index = server.damageIndex();

        assertThatThrownBy(() -> server.backUp("full")).hasMessageContaining("invalid page checksums in " + index);

        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(false, true);
        assertThat(server.inspect().damage())
                .hasValueSatisfying(text -> assertThat(text).endsWith(index));
        assertThatThrownBy(server::verify).hasMessageContaining(index);
        assertThat(server.backUpIfDue())
                .as("another backup would be damaged too")
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void only_intact_backups_count_for_the_retention_of_backups_and_wal() throws Exception {
        server.start("repo1-retention-full=2\n");
        assertThat(server.backUp("full")).isNotEmpty();
        String oldest = server.list().get(0).label();
        String segment = server.archiveSegment();
        String index = server.damageIndex();
        assertThatThrownBy(() -> server.backUp("full")).hasMessageContaining(index);
        assertThatThrownBy(() -> server.backUp("incr"))
                .as("it refers to the damaged file")
                .hasMessageContaining(index);
        server.primary.execute("REINDEX INDEX t_pkey; CHECKPOINT");

        assertThat(server.backUp("full")).startsWith("created backup");

        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(false, true, true, false);
        assertThat(server.file("archive", segment)).exists();
        assertThat(server.inspect().damage()).isEmpty();
        assertThat(server.backUp("full")).isNotEmpty();
        assertThat(server.list())
                .hasSize(2)
                .noneMatch(StoredBackup::isDamaged)
                .noneMatch(each -> each.label().equals(oldest));
        assertThat(server.inspect().gaps()).as("expiry leaves no gap").isEmpty();
    }

    @Test
    @Tag("slow")
    void verification_finds_a_damaged_index_page_that_pgbackrest_did_not_report() throws Exception {
        server.start("checksum-page=n\nrepo1-retention-full=1\n");
        String index = server.damageIndex();
        assertThat(server.backUp("full")).isNotEmpty();
        assertThat(server.backUp("incr")).isNotEmpty();

        assertThatThrownBy(server::verify).hasMessageContaining("invalid page checksums in " + index);

        server.primary.restartAgent();
        assertThat(server.backups().ownFailedVerification().map(FailedVerification::suspendsExpiry))
                .contains(true);
        assertThat(server.list())
                .as("the full backup holds the file")
                .extracting(StoredBackup::isDamaged)
                .containsExactly(true, true);
        assertThat(server.inspect().damage())
                .hasValueSatisfying(text -> assertThat(text).endsWith(index));
        server.primary.execute("REINDEX INDEX t_pkey; CHECKPOINT");
        assertThat(server.backUp("incr")).endsWith("F; no backup expires until a verification succeeds");
        assertThat(server.list()).hasSize(3);
        assertThat(server.verify()).contains("all page checksums are valid");
        assertThat(server.backups().ownFailedVerification()).isEmpty();
        assertThat(server.backUp("full")).endsWith("F");
        assertThat(server.list()).hasSize(1);
        assertThat(server.backups().list(server.plan, BackedUpServer.LIMIT).verified())
                .as("the verified backup has expired")
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void a_file_that_was_deleted_from_the_repository_makes_a_full_backup_due() throws Exception {
        server.start("");
        assertThat(server.backUp("full")).isNotEmpty();
        assertThat(server.backUp("incr")).isNotEmpty();
        String full = server.list().get(0).label();
        String table = server.primary.query("SELECT pg_relation_filenode('t')").get(0);
        Files.delete(server.file("backup/test/" + full, table + "."));

        RepositoryHealth health = server.inspect();

        assertThat(health.incomplete()).hasSize(2);
        assertThat(health.damage()).hasValueSatisfying(text -> assertThat(text).contains("missing or truncated files"));
        assertThat(server.backUpIfDue())
                .hasValueSatisfying(made -> assertThat(made).endsWith("F"));
        assertThat(server.backUpIfDue()).isEmpty();
        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(true, true, false);
    }

    @Test
    @Tag("slow")
    void a_backup_with_a_corrupt_file_in_the_repository_does_not_count_for_retention() throws Exception {
        server.start("repo1-retention-full=2\nrepo1-bundle=y\njob-retry=0\n");
        assertThat(server.backUp("full")).isNotEmpty();
        assertThat(server.backUp("full")).isNotEmpty();
        Path bundle = server.file("backup/test/" + server.list().get(1).label() + "/bundle", "1");
        byte[] intact = Files.readAllBytes(bundle);
        Files.write(bundle, new byte[intact.length]);

        assertThatThrownBy(server::verify).hasMessageContaining("pgbackrest restore");
        assertThat(server.inspect().damage())
                .hasValueSatisfying(text -> assertThat(text).contains("corrupt files"));

        Files.write(bundle, intact);
        assertThat(server.verify()).contains("read every table");
        assertThat(server.list()).as("the file was repaired").noneMatch(StoredBackup::isDamaged);

        Files.write(bundle, new byte[intact.length]);
        assertThatThrownBy(server::verify).hasMessageContaining("pgbackrest restore");
        assertThat(server.backUp("incr")).contains("F; no backup expires");
        assertThat(server.verify()).contains("read every table");
        assertThat(server.backUp("incr")).endsWith("I");
        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(false, true, false, false);
    }

    @Test
    @Tag("slow")
    void a_copy_of_a_relation_file_in_the_data_directory_is_no_damage() throws Exception {
        server.start("repo1-bundle=y\n");
        server.primary.execute("CREATE TABLESPACE other LOCATION '" + server.directory("other") + "'");
        server.primary.execute("ALTER INDEX t_pkey SET TABLESPACE other; CHECKPOINT");
        for (String path :
                server.primary.query("SELECT pg_relation_filepath(r) FROM unnest('{t,t_pkey}'::regclass[]) r")) {
            server.run(
                    "cp",
                    server.primary.dataFile(path).toString(),
                    server.primary.dataFile(path + ".bak").toString());
        }
        assertThat(server.backUp("full")).isNotEmpty();

        assertThat(server.verify()).contains("all page checksums are valid");

        String index =
                server.primary.query("SELECT pg_relation_filepath('t_pkey')").get(0);
        assertThat(server.primary.dataFile(index + ".bak")).exists();
    }

    @Test
    @Tag("slow")
    void expiry_leaves_other_repositories_alone() throws Exception {
        Path second = server.directory("second");
        server.start("repo1-bundle=y\nrepo2-bundle=y\nrepo1-retention-full=1\nrepo2-path=" + second + "\n");
        for (int i = 0; i < 2; i++) {
            server.run(
                    "pgbackrest",
                    "backup",
                    "--stanza=test",
                    "--config=" + server.config,
                    "--repo=2",
                    "--type=full",
                    "--start-fast",
                    "--pg1-path=" + server.primary.settings().data(),
                    "--pg1-socket-path=" + server.primary.settings().state().resolve("socket"),
                    "--pg1-user=" + server.primary.settings().superuser(),
                    "--pg1-port=" + server.primary.settings().port());
        }
        server.configure("repo2-retention-full=1\n");

        assertThat(server.backUp("full")).isNotEmpty();

        assertThat(second.resolve("backup/test").toFile().list((directory, name) -> name.endsWith("F")))
                .hasSize(2);
    }

    @Test
    @Tag("slow")
    void without_checksums_verification_says_so_and_still_marks_a_backup_with_an_unreadable_table() throws Exception {
        server.start("repo1-bundle=y\n");
        server.primary.done(server.primary.server().stopFast(BackedUpServer.LIMIT));
        assertThat(server.primary
                        .runManually(
                                "pg_checksums",
                                "--disable",
                                "--no-sync",
                                "--pgdata=" + server.primary.settings().data())
                        .isSuccess())
                .isTrue();
        server.primary.done(server.primary.server().startFenced(BackedUpServer.LIMIT));
        server.servers.promote(server.primary, 3);
        assertThat(server.backUp("full")).isNotEmpty();

        assertThat(server.verify()).contains("the cluster has no data checksums");

        Path table = server.primary.dataFile(
                server.primary.query("SELECT pg_relation_filepath('t')").get(0));
        Files.writeString(table, "x".repeat(100), StandardOpenOption.WRITE);
        assertThat(server.backUp("full")).isNotEmpty();
        assertThatThrownBy(server::verify).hasMessageContaining("invalid page");
        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(false, true);
    }
}
