package io.quorate.agent.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalSegmentsTest {
    private static final long SEGMENT = 16L << 20;

    @TempDir
    private Path directory;

    @Test
    void a_name_counts_segments_whatever_their_size() {
        assertThat(WalSegments.segmentNumber(Lsn.parse("0/16B3748"), SEGMENT)).isEqualTo("0000000000000001");
        assertThat(WalSegments.segmentNumber(Lsn.parse("A/FF000000"), SEGMENT)).isEqualTo("0000000A000000FF");
        assertThat(WalSegments.segmentNumber(Lsn.parse("A/FF000000"), 1L << 30)).isEqualTo("0000000A00000003");
    }

    @Test
    void wal_before_the_first_segment_is_unavailable() throws IOException {
        WalSegments segments = new WalSegments(directory);
        assertThat(segments.reachBackTo(Lsn.parse("0/5000000"), SEGMENT)).isFalse();
        for (String name : List.of("000000030000000000000005", "000000020000000000000004", "00000003.history")) {
            Files.createFile(directory.resolve(name));
        }

        assertThat(segments.reachBackTo(Lsn.parse("0/4000028"), SEGMENT)).isTrue();
        assertThat(segments.reachBackTo(Lsn.parse("1/0"), SEGMENT)).isTrue();
        assertThat(segments.reachBackTo(Lsn.parse("0/3FFFFFF"), SEGMENT)).isFalse();
    }

    @Test
    void the_segments_of_a_copy_are_never_archived_again() throws IOException {
        Files.createFile(directory.resolve("000000020000000000000004"));

        new WalSegments(directory).markArchived(DurableFiles.ownedBy(FileOwner.of(directory)));

        assertThat(directory.resolve("archive_status/000000020000000000000004.done"))
                .isEmptyFile();
    }

    @Test
    void unarchived_files_stay_unarchived_after_a_rewind() throws IOException {
        WalSegments segments = new WalSegments(directory);
        Path status = Files.createDirectory(directory.resolve("archive_status"));
        List<String> left = List.of("00000003.history", "000000020000000000000004", "000000020000000000000005");
        for (String name : left) {
            Files.createFile(directory.resolve(name));
            Files.createFile(status.resolve(name + ".ready"));
        }
        Files.createFile(status.resolve("000000010000000000000001.ready"));
        assertThat(segments.unarchived()).isEqualTo(left);

        for (String name : left) {
            Files.move(status.resolve(name + ".ready"), status.resolve(name + ".done"));
        }
        Files.delete(directory.resolve("000000020000000000000005"));
        String ofSource = "000000040000000000000006";
        Files.createFile(directory.resolve(ofSource));
        Files.createFile(status.resolve(ofSource + ".ready"));
        segments.correctStatusAfterRewind(DurableFiles.ownedBy(FileOwner.of(directory)), left);

        assertThat(segments.isArchived(ofSource)).isTrue();
        assertThat(segments.unarchived()).isEqualTo(left.subList(0, 2));
    }
}
