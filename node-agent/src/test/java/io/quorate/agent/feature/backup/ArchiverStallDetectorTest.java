package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.archive.ArchiverActivity;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiverStallDetectorTest {
    @TempDir
    Path wal;

    private ArchiverStallDetector detector;
    private ArchiverActivity activity = new ArchiverActivity(Optional.empty(), Optional.empty(), false);

    @BeforeEach
    void create() {
        detector = new ArchiverStallDetector(new WalSegments(wal), () -> activity);
    }

    static String segment(int number) {
        return "0000000100000000%08X".formatted(number);
    }

    static void queue(Path wal, String name) throws IOException {
        Files.createFile(Files.createDirectories(wal.resolve("archive_status")).resolve(name + ".ready"));
        Files.createFile(wal.resolve(name));
    }

    static void archive(Path wal, String name) throws IOException {
        Files.move(wal.resolve("archive_status/" + name + ".ready"), wal.resolve("archive_status/" + name + ".done"));
    }

    private Optional<String> at(int second) throws IOException {
        return detector.observe(Duration.ofSeconds(second).toNanos());
    }

    @Test
    void an_archiver_is_stuck_when_the_same_file_waits_for_a_minute_but_not_while_it_is_idle() throws IOException {
        assertThat(at(0)).isEmpty();
        assertThat(at(900)).isEmpty();
        queue(wal, segment(1));
        assertThat(at(1000)).isEmpty();
        assertThat(at(1059)).isEmpty();
        assertThat(at(1060)).contains(segment(1) + " is waiting, and no file has been archived for at least 1 min");
        archive(wal, segment(1));
        assertThat(at(1061)).isEmpty();
    }

    @Test
    void a_command_that_keeps_running_hangs_and_one_that_keeps_exiting_fails() throws IOException {
        queue(wal, segment(1));
        activity = new ArchiverActivity(Optional.of(7L), Optional.of(0L), true);
        assertThat(at(0)).isEmpty();
        assertThat(at(20)).isEmpty();
        assertThat(at(60).orElseThrow()).endsWith("archive_command hangs");
        activity = new ArchiverActivity(Optional.of(8L), Optional.of(0L), true);
        assertThat(at(80).orElseThrow()).endsWith("archive_command fails");
    }

    @Test
    void a_slow_archive_with_a_growing_backlog_is_not_stuck() throws IOException {
        queue(wal, segment(0));
        for (int i = 0; i < 10; i++) {
            queue(wal, segment(2 * i + 1));
            queue(wal, segment(2 * i + 2));
            assertThat(at(50 * i)).isEmpty();
            assertThat(at(50 * i + 45)).isEmpty();
            archive(wal, segment(i));
        }
    }

    @Test
    void an_archiver_that_takes_newer_files_first_is_not_stuck() throws IOException {
        queue(wal, segment(1));
        for (int second = 0; second < 300; second += 5) {
            activity = new ArchiverActivity(Optional.empty(), Optional.of(second / 30L), false);
            assertThat(at(second)).isEmpty();
        }
    }

    @Test
    void a_file_that_jumps_the_queue_does_not_end_the_stall() throws IOException {
        queue(wal, segment(1));
        assertThat(at(0)).isEmpty();
        queue(wal, "00000002.history");
        assertThat(at(60)).isPresent();
    }

    @Test
    void a_resumed_stall_ends_if_the_new_primary_never_queues_a_file() throws IOException {
        detector.resume("00000002.history", 0);
        assertThat(at(0)).isPresent();
        assertThat(at(60)).isEmpty();
    }
}
