package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.MountTable;
import io.quorate.agent.postgres.datadir.MissingVolume.Cause;
import io.quorate.agent.postgres.datadir.NeededDirectory.Contents;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class VolumeRecordTest {
    private static final String PATH = "/mnt/ts/pg";
    private static final NeededDirectory TABLESPACE = new NeededDirectory("tablespace_16384", Path.of(PATH));
    private static final MountTable UNMOUNTED = MountTable.parse("1 1 8:1 / / rw - ext4 a rw\n");
    private static final MountTable MOUNTED =
            MountTable.parse("1 1 8:1 / / rw - ext4 a rw\n2 1 8:2 / /mnt/ts rw - ext4 b rw\n");
    private static final Contents ORIGINAL = new Contents(PATH, Optional.of(12L), false, false);
    private static final Contents OTHER = new Contents(PATH, Optional.of(99L), false, false);
    private static final Contents NOTHING = new Contents(PATH, Optional.empty(), true, false);

    private VolumeRecord record = VolumeRecord.first(TABLESPACE, ORIGINAL, MOUNTED, List.of());

    private Optional<Cause> stopped(Contents found, MountTable mounts) {
        return check(found, mounts, false);
    }

    private Optional<Cause> running(Contents found, MountTable mounts) {
        return check(found, mounts, true);
    }

    private Optional<Cause> check(Contents found, MountTable mounts, boolean hasRun) {
        record = VolumeRecord.parse(record.after(found, mounts, hasRun).line()).orElseThrow();
        return record.fault(found, mounts, "/").map(MissingVolume::cause);
    }

    @Test
    void a_volume_is_awaited_until_it_is_back() {
        assertThat(stopped(NOTHING, UNMOUNTED)).contains(Cause.UNMOUNTED);
        assertThat(stopped(new Contents(PATH, Optional.of(99L), true, false), UNMOUNTED))
                .contains(Cause.UNMOUNTED);
        assertThat(stopped(ORIGINAL, MOUNTED)).isEmpty();
        assertThat(running(NOTHING, UNMOUNTED)).contains(Cause.UNMOUNTED);
        assertThat(running(ORIGINAL, MOUNTED)).isEmpty();
    }

    @Test
    void data_that_was_moved_off_its_volume_updates_the_record() {
        assertThat(stopped(OTHER, UNMOUNTED)).isEmpty();
        assertThat(record.mountPoint()).isEqualTo("/");
        assertThat(running(NOTHING, UNMOUNTED)).contains(Cause.REMOVED);
        assertThat(running(OTHER, UNMOUNTED)).isEmpty();
    }

    @Test
    void a_directory_that_replay_has_created_below_the_mount_point_is_not_the_data() {
        assertThat(running(OTHER, UNMOUNTED)).contains(Cause.UNMOUNTED);
        assertThat(stopped(OTHER, UNMOUNTED)).contains(Cause.UNMOUNTED);
        assertThat(stopped(ORIGINAL, MOUNTED)).contains(Cause.REPLACED);
    }

    @Test
    void an_empty_disk_stays_replaced_although_replay_creates_the_directory() {
        assertThat(stopped(NOTHING, MOUNTED)).contains(Cause.REPLACED);
        assertThat(running(OTHER, MOUNTED)).contains(Cause.REPLACED);
    }

    @Test
    void an_unreadable_directory_is_awaited_or_reported_but_not_cloned() {
        Contents unreadable = new Contents(PATH, Optional.empty(), true, true);
        assertThat(stopped(unreadable, UNMOUNTED)).contains(Cause.UNMOUNTED);
        assertThat(stopped(unreadable, MOUNTED)).contains(Cause.UNREADABLE);
        assertThat(running(ORIGINAL, MOUNTED)).isEmpty();
    }

    @Test
    void the_right_disk_may_follow_a_wrong_one() {
        assertThat(stopped(NOTHING, MOUNTED)).contains(Cause.REPLACED);
        assertThat(stopped(ORIGINAL, MOUNTED)).isEmpty();
    }

    @Test
    void a_tablespace_that_a_later_mount_hides_is_cloned() {
        record = VolumeRecord.first(TABLESPACE, OTHER, UNMOUNTED, List.of());
        assertThat(stopped(NOTHING, MOUNTED)).contains(Cause.REPLACED);
    }

    @Test
    void without_a_record_only_fstab_shows_that_a_volume_is_missing() {
        record = VolumeRecord.first(TABLESPACE, NOTHING, UNMOUNTED, List.of("/", "/mnt/ts"));
        assertThat(stopped(NOTHING, UNMOUNTED)).contains(Cause.UNMOUNTED);

        record = VolumeRecord.first(TABLESPACE, NOTHING, UNMOUNTED, List.of("/", "/mnt/other"));
        assertThat(running(NOTHING, UNMOUNTED)).contains(Cause.UNKNOWN);
        assertThat(running(OTHER, UNMOUNTED)).contains(Cause.UNKNOWN);
        assertThat(running(ORIGINAL, MOUNTED)).contains(Cause.REPLACED);
    }

    @Test
    void a_clone_that_lacks_the_tablespace_is_not_cloned_again() {
        record = VolumeRecord.first(TABLESPACE, NOTHING, MOUNTED, List.of("/mnt/ts"));
        assertThat(stopped(NOTHING, MOUNTED)).contains(Cause.REMOVED);
    }

    @Test
    void every_path_survives_the_file_format() {
        Random random = new Random(1);
        String alphabet = "a %+2F\n\t\\/";
        for (int round = 0; round < 2000; round++) {
            String path = random.ints(random.nextInt(9), 0, alphabet.length())
                    .mapToObj(index -> alphabet.substring(index, index + 1))
                    .collect(Collectors.joining("", "/", ""));
            VolumeRecord written = new VolumeRecord(
                    new NeededDirectory("wal", Path.of(path)), path, VolumeRecord.State.DATA, random.nextLong());
            assertThat(written.line().lines()).hasSize(1);
            assertThat(VolumeRecord.parse(written.line())).contains(written);
        }
    }
}
