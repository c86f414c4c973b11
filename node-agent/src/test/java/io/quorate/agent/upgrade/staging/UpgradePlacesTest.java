package io.quorate.agent.upgrade.staging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.postgres.ReservedSpace;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.KeptReport;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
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
class UpgradePlacesTest {
    private static final long OLD = 15_000;
    private static final long NEW = -18_000;

    @TempDir
    private Path directory;

    private ServerContext on;
    private UpgradePlaces places;
    private String life = "";

    @BeforeEach
    void make() throws IOException {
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
        on = ServerContext.of(settings, ServerAccount.ofAgent(), new DataDirectoryProcesses(data));
        places = new UpgradePlaces(on, Staging.UPGRADE);
        on.fence().restore();
        life = on.incarnation().read().orElseThrow();
    }

    private static Path system(Path place, String release, long identifier) throws IOException {
        Files.createDirectories(place.resolve("global"));
        Files.createDirectories(place.resolve("pg_wal"));
        Files.writeString(place.resolve("PG_VERSION"), release + "\n");
        byte[] control = ByteBuffer.allocate(512)
                .order(ByteOrder.nativeOrder())
                .putLong(identifier)
                .array();
        Files.write(place.resolve("global/pg_control"), control);
        return place;
    }

    private void upgradeTo18() throws IOException {
        system(on.files().upgrading(), "18", NEW);
        places.begin(Optional.of(18));
        places.moveOld();
    }

    private void settle(long clusters, boolean isHolder) throws IOException, OperationFailed, InterruptedException {
        UpgradePlaces.settleAll(on, Optional.of(clusters), isHolder);
    }

    private void assertInUse(String release) throws IOException {
        assertThat(on.files().data().resolve("PG_VERSION")).hasContent(release);
        assertThat(new StandingFence(on.files().data()).stands()).isTrue();
        assertThat(on.incarnation().read()).contains(life);
        assertThat(on.files().beforeUpgrade()).doesNotExist();
        assertThat(on.files().upgrading()).doesNotExist();
    }

    private List<String> kept() throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.map(path -> path.getFileName().toString())
                    .filter(name -> name.startsWith("data.moved-"))
                    .toList();
        }
    }

    @Test
    void new_data_that_the_log_names_take_the_place_and_the_old_ones_are_kept_under_a_name_that_tells()
            throws Exception {
        upgradeTo18();
        places.made();

        settle(NEW, true);

        assertInUse("18");
        assertThat(kept()).singleElement().asString().endsWith("-postgresql-15");
    }

    @Test
    void an_upgrade_that_was_broken_off_leaves_the_old_data_in_use_and_nothing_else() throws Exception {
        upgradeTo18();

        settle(OLD, true);

        assertInUse("15");
        assertThat(kept()).isEmpty();
    }

    /** The restored backup has the same system identifier as the cluster. */
    @Test
    void a_backup_whose_recovery_was_broken_off_never_takes_the_place() throws Exception {
        system(on.files().upgrading(), "14", OLD);
        places.begin(Optional.of(14));
        places.moveOld();

        settle(OLD, true);

        assertInUse("15");
        assertThat(kept()).isEmpty();
    }

    @Test
    void while_the_log_may_yet_name_the_new_data_neither_is_started() throws Exception {
        upgradeTo18();
        places.made();

        assertThatThrownBy(() -> settle(OLD, true))
                .isInstanceOf(OperationFailed.class)
                .hasMessageContaining("gives its lease back");
        assertThat(on.files().data()).doesNotExist();

        settle(OLD, false);
        assertInUse("15");
    }

    @Test
    void new_data_that_were_refused_do_not_keep_the_old_ones_from_starting() throws Exception {
        upgradeTo18();
        places.made();
        places.giveUp();

        settle(OLD, true);

        assertInUse("15");
    }

    @Test
    void data_that_the_log_names_are_used_whatever_this_node_thinks_of_them() throws Exception {
        upgradeTo18();
        places.made();
        places.giveUp();

        settle(NEW, false);

        assertInUse("18");
    }

    @Test
    void data_that_the_log_names_are_used_also_when_somebody_has_put_the_old_ones_back() throws Exception {
        upgradeTo18();
        places.made();
        Files.move(on.files().beforeUpgrade(), on.files().data());

        settle(NEW, true);

        assertInUse("18");
        assertThat(kept()).singleElement().asString().endsWith("-postgresql-15");
    }

    @Test
    void new_data_that_the_log_may_yet_name_stay_also_when_somebody_has_put_the_old_ones_back() throws Exception {
        upgradeTo18();
        places.made();
        Files.move(on.files().beforeUpgrade(), on.files().data());

        settle(OLD, true);
        assertThat(on.files().upgrading()).exists();

        settle(NEW, true);
        assertInUse("18");
    }

    @Test
    void the_new_data_make_room_before_anything_is_written_for_the_old_ones() throws Exception {
        upgradeTo18();
        // Make writing the incarnation fail, as on a full volume.
        Path inTheWay = Files.createDirectories(on.files().state().resolve("incarnation.next/full"));

        assertThatThrownBy(() -> settle(OLD, true)).isInstanceOf(IOException.class);

        assertThat(on.files().upgrading()).doesNotExist();
        Files.delete(inTheWay);
        settle(OLD, true);
        assertInUse("15");
    }

    @Test
    void what_cannot_be_removed_keeps_no_server_from_starting() throws Exception {
        system(on.files().upgrading(), "18", NEW);
        Path inTheWay = Files.createDirectories(on.files().state().resolve("upgrade.conf/full"));

        settle(OLD, true);

        Files.delete(inTheWay);
        settle(OLD, true);
        assertInUse("15");
    }

    @Test
    void the_tablespaces_of_a_clone_that_has_come_meanwhile_are_left_alone() throws Exception {
        upgradeTo18();
        Path place = Files.createDirectories(directory.resolve("fast/node-a.cloned-20260101T000000.000Z"));
        Path tables = Files.createDirectory(place.resolve("PG_18_202506291"));
        Path clone = system(on.files().data(), "18", 18_001);
        Files.createSymbolicLink(
                Files.createDirectory(clone.resolve("pg_tblspc")).resolve("16400"), place);

        settle(18_001, false);

        assertThat(tables).exists();
        assertThat(on.files().upgrading()).doesNotExist();
        assertThat(kept()).hasSize(1);
    }

    @Test
    void new_data_that_are_not_used_go_with_their_tablespaces() throws Exception {
        upgradeTo18();
        Path place = Files.createDirectories(directory.resolve("fast"));
        Path before = Files.createDirectory(place.resolve("PG_15_202209061"));
        Path after = Files.createDirectory(place.resolve("PG_18_202506291"));
        Path links = Files.createDirectory(on.files().upgrading().resolve("pg_tblspc"));
        Files.createSymbolicLink(links.resolve("16400"), place);

        settle(OLD, true);

        assertThat(before).exists();
        assertThat(after).doesNotExist();
    }

    private static void link(Path data, Path tablespace) throws IOException {
        Files.createSymbolicLink(
                Files.createDirectories(data.resolve("pg_tblspc")).resolve("16400"), tablespace);
    }

    private UpgradePlaces restore() throws IOException {
        UpgradePlaces restore = new UpgradePlaces(on, Staging.RESTORE);
        system(Staging.RESTORE.incoming(on.files()), "15", NEW);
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
        UpgradePlaces unused = restore();
        Path incoming = Staging.RESTORE.incoming(on.files());
        link(incoming, directory.resolve("fast"));
        Files.delete(incoming.resolve("pg_wal"));
        Files.createSymbolicLink(incoming.resolve("pg_wal"), directory.resolve("wal"));

        settle(OLD, true);

        assertInUse("15");
        assertThat(incoming).doesNotExist();
        assertThat(table).exists();
        assertThat(wal).exists();
        assertThat(new RetainedDirectories(on.files()).haveTablespaces()).isTrue();
    }

    @Test
    void a_restore_that_the_log_has_accepted_is_completed_and_no_name_says_upgrade() throws Exception {
        restore().made();
        assertThat(DataDirectoryLook.state(on.files(), on.rejoin())).isEqualTo(DataDirectory.PRESENT);
        assertThat(directory.toFile().list()).noneMatch(name -> name.contains("upgrad"));

        settle(NEW, false);

        assertThat(DataDirectoryLook.systemIdentifier(on.files())).contains(NEW);
        assertThat(kept()).singleElement().asString().endsWith("-before-restore-postgresql-15");
        assertThat(UpgradePlaces.kept(on, OLD)).isPresent();
    }

    @Test
    void wal_of_retained_data_below_the_present_wal_prevents_a_rewind() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("wal"));
        Files.delete(on.files().wal());
        Files.createSymbolicLink(on.files().wal(), volume);
        RetainedDirectories directories = new RetainedDirectories(on.files());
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
        link(on.files().data(), location);
        link(system(directory.resolve("data.moved-20260101T000000.000Z-postgresql-14"), "14", 14_000), location);

        KeptReport.of(on).refresh();
        assertThat(on.problems().all()).singleElement().asString().contains("(with " + ofFourteen + ")");

        link(system(directory.resolve("data.moved-20260102T000000.000Z"), "15", OLD), location);
        KeptReport.of(on).refresh();
        assertThat(on.problems().all()).anyMatch(text -> text.startsWith("a tablespace shares " + location));
    }

    @Test
    void an_agent_that_was_lost_between_the_two_renames_is_followed_by_one_that_makes_the_second() throws Exception {
        upgradeTo18();
        places.made();
        on.incarnation()
                .goOnIn(new ServerFiles(on.files().upgrading(), on.files().state()));
        Files.move(on.files().upgrading(), on.files().data());

        settle(NEW, false);

        assertThat(on.files().data().resolve("PG_VERSION")).hasContent("18");
        assertThat(on.incarnation().read()).contains(life);
        assertThat(kept()).hasSize(1);
        settle(NEW, false);
        assertThat(kept()).hasSize(1);
    }

    @Test
    void old_data_whose_files_are_shared_already_can_be_started_again() throws Exception {
        upgradeTo18();
        Path control = on.files().beforeUpgrade().resolve("global/pg_control");
        Files.move(control, control.resolveSibling("pg_control.old"));

        settle(OLD, true);

        assertInUse("15");
        assertThat(on.files().control()).exists();
    }

    @Test
    void older_data_that_were_to_be_used_again_are_kept_when_they_are_not() throws Exception {
        Path kept = system(directory.resolve("data.moved-20260101T000000.000Z-postgresql-13"), "13", 13_000);
        assertThat(UpgradePlaces.kept(on, 13_000)).contains(kept);
        places.begin(Optional.empty());
        places.moveOld();
        Files.move(kept, on.files().upgrading());

        settle(OLD, true);

        assertInUse("15");
        assertThat(UpgradePlaces.kept(on, 13_000)).isPresent();
    }
}
