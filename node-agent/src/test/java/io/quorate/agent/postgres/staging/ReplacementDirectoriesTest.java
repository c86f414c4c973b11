package io.quorate.agent.postgres.staging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.feature.upgrade.UpgradeRun;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LeftOverPrograms;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.RetainedDataReport;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that after an agent crash at any point of an upgrade, the next start uses the complete data directory whose
 * system identifier is recorded in the Raft log.
 */
class ReplacementDirectoriesTest {
    private static final long OLD = 15_000;
    private static final long NEW = -18_000;

    @TempDir
    private Path directory;

    private ServerContext context;
    private ReplacementDirectories places;
    private String incarnation = "";

    @BeforeEach
    void createDataDirectory() throws IOException {
        Path data = system(directory.resolve("data"), "15", OLD);
        ServerConfig settings = new ServerConfig(
                "main",
                new NodeId("node-a"),
                directory.resolve("bin"),
                data,
                Files.createDirectory(directory.resolve("state")),
                "127.0.0.1",
                5432,
                directory.resolve("user.conf"),
                directory.resolve("user_hba.conf"),
                "postgres",
                directory.resolve("secrets"),
                "app",
                "appdb",
                1L << 30,
                new ReservedSpace(directory, 0));
        context = ServerContext.of(settings, ServerAccount.ofAgent(), new DataDirectoryProcesses(data));
        places = new ReplacementDirectories(context, Staging.UPGRADE);
        context.fence().restore();
        incarnation = context.incarnation().read().orElseThrow();
    }

    private static Path system(Path location, String version, long identifier) throws IOException {
        Files.createDirectories(location.resolve("global"));
        Files.createDirectories(location.resolve("pg_wal"));
        Files.createDirectories(location.resolve("pg_replslot"));
        Files.writeString(location.resolve("PG_VERSION"), version + "\n");
        byte[] control = ByteBuffer.allocate(512)
                .order(ByteOrder.nativeOrder())
                .putLong(identifier)
                .array();
        Files.write(location.resolve("global/pg_control"), control);
        return location;
    }

    private void upgradeTo18() throws IOException {
        system(context.files().upgrading(), "18", NEW);
        places.begin(Optional.of(18));
        places.moveOld();
    }

    private void settle(long clusters, boolean isHolder) throws IOException, OperationFailed, InterruptedException {
        ReplacementDirectories.settleAll(context, Optional.of(clusters), isHolder, false);
    }

    private void assertInUse(String version) throws IOException {
        assertThat(context.files().data().resolve("PG_VERSION")).hasContent(version);
        assertThat(new StandingFence(context.files().data()).isRaised()).isTrue();
        assertThat(context.incarnation().read()).contains(incarnation);
        assertThat(context.files().beforeUpgrade()).doesNotExist();
        assertThat(context.files().upgrading()).doesNotExist();
    }

    private List<String> kept() throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.map(path -> path.getFileName().toString())
                    .filter(name -> name.startsWith("data.moved-"))
                    .toList();
        }
    }

    @Test
    void new_data_recorded_in_the_raft_log_is_installed_and_the_old_data_is_retained_with_its_version()
            throws Exception {
        upgradeTo18();
        places.markComplete();

        settle(NEW, true);

        assertInUse("18");
        assertThat(kept()).singleElement().asString().endsWith("-postgresql-15");
    }

    @Test
    void an_interrupted_upgrade_leaves_only_the_old_data_in_use() throws Exception {
        upgradeTo18();

        settle(OLD, true);

        assertInUse("15");
        assertThat(kept()).isEmpty();
    }

    /** The restored backup has the same system identifier as the cluster. */
    @Test
    void a_backup_whose_recovery_was_interrupted_is_never_installed() throws Exception {
        system(context.files().upgrading(), "14", OLD);
        places.begin(Optional.of(14));
        places.moveOld();

        settle(OLD, true);

        assertInUse("15");
        assertThat(kept()).isEmpty();
    }

    @Test
    void neither_directory_is_started_while_the_raft_log_may_still_record_the_new_data() throws Exception {
        upgradeTo18();
        places.markComplete();

        assertThatThrownBy(() -> settle(OLD, true))
                .isInstanceOf(OperationFailed.class)
                .hasMessageContaining("must release its lease");
        assertThat(context.files().data()).doesNotExist();

        settle(OLD, false);
        assertInUse("15");
    }

    @Test
    void rejected_new_data_does_not_prevent_the_old_data_from_starting() throws Exception {
        upgradeTo18();
        places.markComplete();
        places.abandon();

        settle(OLD, true);

        assertInUse("15");
    }

    @Test
    void data_recorded_in_the_raft_log_is_used_even_if_this_node_had_abandoned_it() throws Exception {
        upgradeTo18();
        places.markComplete();
        places.abandon();

        settle(NEW, false);

        assertInUse("18");
    }

    @Test
    void data_recorded_in_the_raft_log_is_used_even_if_the_old_data_was_moved_back() throws Exception {
        upgradeTo18();
        places.markComplete();
        Files.move(context.files().beforeUpgrade(), context.files().data());

        settle(NEW, true);

        assertInUse("18");
        assertThat(kept()).singleElement().asString().endsWith("-postgresql-15");
    }

    @Test
    void new_data_that_may_still_be_recorded_is_kept_even_if_the_old_data_was_moved_back() throws Exception {
        upgradeTo18();
        places.markComplete();
        Files.move(context.files().beforeUpgrade(), context.files().data());

        settle(OLD, true);
        assertThat(context.files().upgrading()).exists();

        settle(NEW, true);
        assertInUse("18");
    }

    @Test
    void the_new_data_is_deleted_before_anything_is_written_for_the_old_data() throws Exception {
        upgradeTo18();
        // Make writing the incarnation fail, as on a full volume.
        Path inTheWay = Files.createDirectories(context.files().state().resolve("incarnation.next/full"));

        assertThatThrownBy(() -> settle(OLD, true)).isInstanceOf(IOException.class);

        assertThat(context.files().upgrading()).doesNotExist();
        Files.delete(inTheWay);
        settle(OLD, true);
        assertInUse("15");
    }

    @Test
    void a_failed_cleanup_does_not_prevent_the_server_from_starting() throws Exception {
        system(context.files().upgrading(), "18", NEW);
        Path inTheWay = Files.createDirectories(context.files().state().resolve("upgrade.conf/full"));

        settle(OLD, true);

        Files.delete(inTheWay);
        settle(OLD, true);
        assertInUse("15");
    }

    @Test
    void the_tablespaces_of_a_clone_that_has_come_meanwhile_are_left_alone() throws Exception {
        upgradeTo18();
        Path location = Files.createDirectories(directory.resolve("fast/node-a.cloned-20260101T000000.000Z"));
        Path tables = Files.createDirectory(location.resolve("PG_18_202506291"));
        Path clone = system(context.files().data(), "18", 18_001);
        Files.createSymbolicLink(
                Files.createDirectory(clone.resolve("pg_tblspc")).resolve("16400"), location);

        settle(18_001, false);

        assertThat(tables).exists();
        assertThat(context.files().upgrading()).doesNotExist();
        assertThat(kept()).hasSize(1);
    }

    @Test
    void unused_new_data_is_removed_with_its_tablespaces() throws Exception {
        upgradeTo18();
        Path location = Files.createDirectories(directory.resolve("fast"));
        Path before = Files.createDirectory(location.resolve("PG_15_202209061"));
        Path after = Files.createDirectory(location.resolve("PG_18_202506291"));
        Path links = Files.createDirectory(context.files().upgrading().resolve("pg_tblspc"));
        Files.createSymbolicLink(links.resolve("16400"), location);

        settle(OLD, true);

        assertThat(before).exists();
        assertThat(after).doesNotExist();
    }

    private static void link(Path data, Path tablespace) throws IOException {
        Files.createSymbolicLink(
                Files.createDirectories(data.resolve("pg_tblspc")).resolve("16400"), tablespace);
    }

    private ReplacementDirectories restore() throws IOException {
        ReplacementDirectories restore = new ReplacementDirectories(context, Staging.RESTORE);
        system(Staging.RESTORE.incoming(context.files()), "15", NEW);
        restore.begin(Optional.of(15));
        restore.moveOld();
        return restore;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"data.moved-20260101T000000.000Z-postgresql-15", "data.moved-20260101T000000.000Z", "data.old"})
    void a_failed_restore_deletes_no_tablespace_and_no_wal_of_retained_data(String name) throws Exception {
        Path table = Files.createFile(Files.createDirectories(directory.resolve("fast/PG_15_202209061/5"))
                .resolve("16401"));
        Path wal = Files.createDirectories(directory.resolve("wal/pg.cloned-20260101T000000.000Z"));
        Path retained = system(directory.resolve(name), "15", 14_000);
        link(retained, directory.resolve("fast"));
        Files.delete(retained.resolve("pg_wal"));
        Files.createSymbolicLink(retained.resolve("pg_wal"), wal);
        var _ = restore();
        Path incoming = Staging.RESTORE.incoming(context.files());
        link(incoming, directory.resolve("fast"));
        Files.delete(incoming.resolve("pg_wal"));
        Files.createSymbolicLink(incoming.resolve("pg_wal"), directory.resolve("wal"));

        settle(OLD, true);

        assertInUse("15");
        assertThat(incoming).doesNotExist();
        assertThat(table).exists();
        assertThat(wal).exists();
        assertThat(new RetainedDirectories(context.files()).haveTablespaces()).isTrue();
    }

    @Test
    void a_restore_that_the_log_has_accepted_is_completed_and_no_name_says_upgrade() throws Exception {
        restore().markComplete();
        assertThat(DataDirectoryProbe.state(context.files(), context.rejoin())).isEqualTo(DataDirectory.PRESENT);
        assertThat(directory.toFile().list()).noneMatch(name -> name.contains("upgrad"));

        settle(NEW, false);

        assertThat(DataDirectoryProbe.systemIdentifier(context.files())).contains(NEW);
        assertThat(kept()).singleElement().asString().endsWith("-before-restore-postgresql-15");
        assertThat(new RetainedDirectories(context.files()).replaced(OLD)).isPresent();
    }

    @Test
    void wal_of_retained_data_below_the_present_wal_prevents_a_rewind() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("wal"));
        Files.delete(context.files().wal());
        Files.createSymbolicLink(context.files().wal(), volume);
        RetainedDirectories directories = new RetainedDirectories(context.files());
        assertThat(directories.belowLinksOfPresent()).isEmpty();

        Path retained = system(directory.resolve("data.moved-20260101T000000.000Z-postgresql-15"), "15", 14_000);
        Files.delete(retained.resolve("pg_wal"));
        Files.createSymbolicLink(retained.resolve("pg_wal"), Files.createDirectory(volume.resolve("inner")));

        assertThat(directories.belowLinksOfPresent().map(RetainedDirectories.Owned::owner))
                .contains(retained);
    }

    @Test
    void the_status_assigns_each_directory_of_a_tablespace_to_its_version_and_reports_a_shared_one() throws Exception {
        Path location = directory.toRealPath().resolve("fast");
        Path ofFourteen = Files.createDirectories(location.resolve("PG_14_202107181"));
        Files.createDirectories(location.resolve("PG_15_202209061"));
        link(context.files().data(), location);
        link(system(directory.resolve("data.moved-20260101T000000.000Z-postgresql-14"), "14", 14_000), location);

        RetainedDataReport.of(context).refresh();
        assertThat(context.problems().all()).singleElement().asString().contains("(with " + ofFourteen + ")");

        link(system(directory.resolve("data.moved-20260102T000000.000Z"), "15", OLD), location);
        RetainedDataReport.of(context).refresh();
        assertThat(context.problems().all()).anyMatch(text -> text.startsWith("a tablespace shares " + location));
    }

    @Test
    void the_next_agent_completes_the_second_rename_after_a_crash_between_the_two() throws Exception {
        upgradeTo18();
        places.markComplete();
        context.incarnation()
                .transferTo(new ServerFiles(
                        context.files().upgrading(), context.files().state()));
        Files.move(context.files().upgrading(), context.files().data());

        settle(NEW, false);

        assertThat(context.files().data().resolve("PG_VERSION")).hasContent("18");
        assertThat(context.incarnation().read()).contains(incarnation);
        assertThat(kept()).hasSize(1);
        settle(NEW, false);
        assertThat(kept()).hasSize(1);
    }

    @Test
    void old_data_whose_files_are_shared_already_can_be_started_again() throws Exception {
        upgradeTo18();
        Path control = context.files().beforeUpgrade().resolve("global/pg_control");
        Files.move(control, control.resolveSibling("pg_control.old"));

        settle(OLD, true);

        assertInUse("15");
        assertThat(context.files().control()).exists();
    }

    @Test
    void retained_data_is_kept_when_a_rollback_to_it_does_not_complete() throws Exception {
        Path kept = system(directory.resolve("data.moved-20260101T000000.000Z-postgresql-13"), "13", 13_000);
        assertThat(new RetainedDirectories(context.files()).replaced(13_000)).contains(kept);
        places.begin(Optional.empty());
        places.moveOld();
        Files.move(kept, context.files().upgrading());

        settle(OLD, true);

        assertInUse("15");
        assertThat(new RetainedDirectories(context.files()).replaced(13_000)).isPresent();
    }

    @Test
    void a_timeout_of_pg_upgrade_kills_its_server_and_fences_the_old_data() throws IOException {
        Path staging = Files.createDirectories(context.files().upgrading());
        // The agent would read the subscriptions of an earlier version from catalogs that this directory lacks.
        Files.writeString(context.files().data().resolve("PG_VERSION"), "17\n");
        writeProgram("postgres", "echo 'postgres (PostgreSQL) 18.0'");
        writeProgram("pg_controldata", """
                echo "Database system identifier: 15000
                Database cluster state: shut down
                Latest checkpoint's TimeLineID: 1
                Latest checkpoint location: 0/1000028
                Min recovery ending loc's timeline: 0
                Data page checksum version: 1"
                """);
        // Like a postmaster, the first sleep is not a descendant of pg_upgrade.
        writeProgram("pg_upgrade", "(sleep 60 >/dev/null 2>&1 &); touch started; exec sleep 60");
        UpgradeRun upgrade = new UpgradeRun(context, new Replacement.Upgrade(18, false, false, true));

        assertThatThrownBy(() -> upgrade.createNewData(Findings.NONE, Deadline.in(Duration.ofSeconds(5))))
                .isInstanceOf(OperationFailed.class);

        assertThat(staging.resolve("started")).exists();
        assertThat(new LeftOverPrograms(context.files().data()).all()).isEmpty();
        assertThat(new StandingFence(context.files().beforeUpgrade()).isRaised())
                .isTrue();
    }

    @Test
    void new_data_whose_progress_file_is_lost_is_never_deleted() throws Exception {
        upgradeTo18();
        places.markComplete();
        Files.delete(context.files().state().resolve("upgrade"));

        assertThatThrownBy(() -> settle(OLD, true)).hasMessageContaining("must release its lease");
        settle(OLD, false);

        assertInUse("15");
        assertThat(kept()).singleElement().asString().endsWith("-postgresql-18");
    }

    private void writeProgram(String name, String script) throws IOException {
        Path file = Files.createDirectories(directory.resolve("bin")).resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
