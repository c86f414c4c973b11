package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.ArchiveGap;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.RepositoryHealth.Detected;
import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a repository that is not mounted, is out of date or lacks WAL. RepositoryFaultsIT in the deploy module covers a
 * whole cluster.
 */
@Tag("backup")
class RepositoryInspectionIT {
    private BackedUpServer server;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer();
    }

    @AfterEach
    void remove() throws IOException {
        server.close();
    }

    /** Runs the check that precedes every change of the cluster-wide parameters. */
    private void checkParameters(Map<String, String> parameters) throws Exception {
        assertThat(server.backups()
                        .obstacles(new PostgresSettings(parameters, List.of(), List.of()), Deadline.in(LIMIT)))
                .isEmpty();
    }

    private List<ArchiveGap> gaps() throws Exception {
        return server.inspect().gaps().stream().map(Detected::fault).toList();
    }

    /** Waits for the archiver first, because an archive-push that has already read the stanza would write into the mount point. */
    private Path unmount() throws IOException {
        server.awaitArchiver();
        Path share = Files.move(server.repository, server.servers.root().resolve("share"));
        TestServers.makeDirectory(server.repository);
        return share;
    }

    @Test
    void only_setup_or_the_explicit_command_creates_a_stanza() throws Exception {
        server.startWithoutStanza("repo1-path=" + server.repository + "\n");
        assertThatThrownBy(server::backUpIfDue)
                .as("an upgraded or rebuilt node")
                .isInstanceOf(StanzaMissing.class);
        assertThat(server.repository).isEmptyDirectory();

        checkParameters(server.parameters());
        assertThat(server.inspectAtOnce().contents().backups()).isEmpty();
        assertThat(server.repository.resolve("backup/test/backup.info")).exists();

        assertThat(unmount()).isNotEmptyDirectory();
        server.primary.restartAgent();
        checkParameters(server.parameters());
        assertThatThrownBy(server::backUpIfDue)
                .isInstanceOf(StanzaMissing.class)
                .hasMessageContaining("--create-stanza");
        assertThatThrownBy(server::list).isInstanceOf(StanzaMissing.class);
        assertThat(server.repository).isEmptyDirectory();

        assertThat(server.backups().createStanza(server.plan, LIMIT)).isEqualTo("created stanza test");
        assertThat(server.list()).isEmpty();
    }

    @Tag("slow")
    @Test
    void wal_that_postgresql_counts_as_archived_must_be_in_the_repository() throws Exception {
        server.start("repo1-bundle=y\n");
        assertThat(server.backUpIfDue()).isPresent();
        assertThat(gaps()).isEmpty();
        server.dropWal(true);
        String first = server.archiveSegment();
        String last = server.archiveSegment();

        assertThat(gaps()).singleElement().satisfies(gap -> {
            assertThat(gap.files()).isEqualTo(first + " to " + last);
            assertThat(gap.from()).isPresent();
            assertThat(gap.until()).isEmpty();
        });
        assertThatThrownBy(() -> server.backups().verify(server.plan, phase -> {}, Duration.ofSeconds(2)))
                .hasMessageContaining("the archive ends with");

        server.dropWal(false);
        assertThat(server.backUpIfDue()).isPresent();
        assertThat(server.backUpIfDue()).isEmpty();
        assertThat(gaps())
                .singleElement()
                .satisfies(gap -> assertThat(gap.until()).isPresent());
    }

    @Test
    @Tag("slow")
    void the_archive_is_checked_across_timelines_with_asynchronous_archiving() throws Exception {
        server.start("archive-async=y\n");
        assertThat(server.backUpIfDue()).isPresent();
        String segment = server.archiveSegment();
        assertThat(gaps()).isEmpty();
        server.primary.done(server.primary.server().stopFast(LIMIT));
        server.primary.done(server.primary.server().startFenced(LIMIT));
        server.servers.promote(server.primary, 5);
        assertThat(server.inspectAtOnce().gaps())
                .as("during the change of timeline")
                .isEmpty();
        assertThat(server.archiveSegment()).startsWith("00000005");
        assertThat(gaps()).isEmpty();

        Files.delete(server.file("archive", "00000004.history"));
        Files.delete(server.file("archive", segment));

        assertThat(gaps()).extracting(ArchiveGap::files).containsExactly(segment, "00000004.history");
        assertThat(server.backUpIfDue()).isPresent();
        assertThat(server.backUpIfDue()).isEmpty();
    }

    @Test
    @Tag("slow")
    void wal_that_expires_before_its_backup_is_no_gap() throws Exception {
        server.start("repo1-retention-full=5\nrepo1-retention-archive=1\n");
        assertThat(server.backUp("full")).isNotEmpty();
        String segment = server.archiveSegment();
        assertThat(server.backUp("full")).isNotEmpty();

        assertThatThrownBy(() -> server.file("archive", segment)).isInstanceOf(NoSuchElementException.class);
        assertThat(server.list()).hasSize(2);
        assertThat(gaps()).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_repository_that_was_replaced_by_an_older_copy_is_detected() throws Exception {
        server.start("");
        assertThat(server.backUp("full")).isNotEmpty();
        Path copy = server.directory("copies").resolve("old");
        server.run("cp", "-a", server.repository.toString(), copy.toString());
        assertThat(server.backUp("incr")).isNotEmpty();
        String newest = server.list().get(1).label();
        assertThat(gaps()).isEmpty();
        server.awaitArchiver();
        Files.move(server.repository, copy.resolveSibling("current"));
        Files.move(copy, server.repository);
        server.primary.restartAgent();

        RepositoryHealth health = server.inspect();

        assertThat(health.lostBackup().map(Detected::fault)).contains(newest);
        assertThat(health.gaps()).hasSize(1);
        assertThat(server.backUpIfDue()).isPresent();
        assertThat(server.backUpIfDue()).isEmpty();
        assertThat(server.inspect().lostBackup())
                .as("a new backup does not hide the loss")
                .isPresent();
    }

    @Test
    @Tag("slow")
    void a_new_stanza_name_is_created_by_setup_while_the_old_one_is_missing() throws Exception {
        server.start("");
        assertThat(unmount()).isNotEmptyDirectory();
        Map<String, String> renamed = Map.of("backup.stanza", "other", "backup.config", server.config.toString());

        checkParameters(renamed);
        server.backups().inspect(BackupPlan.of(renamed).orElseThrow(), Set.of(), health -> {}, LIMIT);

        assertThat(server.repository.resolve("backup/other/backup.info")).exists();
        assertThat(server.repository.resolve("backup/test")).doesNotExist();
    }

    /** Returns the parameters of a repository on a host whose stub of ssh needs two seconds to connect. */
    private Map<String, String> slowRepository(String timeout) throws IOException {
        Path ssh = Files.writeString(
                server.servers.root().resolve("ssh"),
                "#!/bin/sh\nsleep 2\nfor command; do :; done\nexec /bin/sh -c \"$command\"\n");
        Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path config = Files.writeString(
                server.servers.root().resolve("slow.conf"),
                "[global]\nlog-level-file=off\nrepo1-host=localhost\ncmd-ssh=" + ssh + "\nrepo1-host-config="
                        + server.config + "\n");
        return Map.of("backup.stanza", "test", "backup.config", config.toString(), "repository.timeout", timeout);
    }

    @Tag("slow")
    @Test
    void only_the_repository_timeout_limits_a_slow_repository_and_it_fails_no_verification() throws Exception {
        server.start("");
        BackupPlan patient = BackupPlan.of(slowRepository("1min")).orElseThrow();
        BackupPlan impatient = BackupPlan.of(slowRepository("1s")).orElseThrow();

        assertThat(server.backups().list(patient, Duration.ofSeconds(1)).all()).isEmpty();
        assertThatThrownBy(() -> server.backups().verify(impatient, phase -> {}, LIMIT))
                .hasMessageContainingAll("cannot be verified now", "after 1s without progress", "repository.timeout");
        assertThat(server.backups().ownFailedVerification()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_missing_stanza_or_backup_is_not_a_failed_verification() throws Exception {
        server.start("");
        assertThatThrownBy(server::verify).hasMessageContaining("sees no backup");
        assertThat(unmount()).isNotEmptyDirectory();
        assertThatThrownBy(server::verify).hasMessageContaining("does not exist");

        assertThat(server.backups().ownFailedVerification()).isEmpty();
    }

    @Tag("slow")
    @Test
    void an_earlier_directory_does_not_silently_override_the_repository_of_a_new_configuration_file() throws Exception {
        server.start("");
        Map<String, String> before = Map.of("backup.stanza", "test", "backup.repository", server.repository.toString());
        server.primary
                .nodeSettings()
                .recorded(new SettingsVersion(1, new PostgresSettings(before, List.of(), List.of()), "test", 0));
        Path other = server.directory("other");
        Path file =
                Files.writeString(server.servers.root().resolve("new.conf"), "[global]\nrepo1-path=" + other + "\n");
        Map<String, String> wanted = new HashMap<>(before);
        wanted.put("backup.config", file.toString());

        assertThat(server.backups().obstacles(new PostgresSettings(wanted, List.of(), List.of()), Deadline.in(LIMIT)))
                .singleElement()
                .asString()
                .contains("sets repo1-path=" + other, "backup.repository is " + server.repository, "--repository ''");

        checkParameters(Map.of("backup.stanza", "test", "backup.config", file.toString()));
        Files.writeString(file, "[global]\ncompress-type=lz4\n");
        checkParameters(wanted);
    }
}
