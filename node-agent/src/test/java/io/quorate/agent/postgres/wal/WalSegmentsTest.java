package io.quorate.agent.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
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
        assertThat(segments.unarchived()).containsExactlyElementsOf(left);

        for (String name : left) {
            Files.move(status.resolve(name + ".ready"), status.resolve(name + ".done"));
        }
        Files.delete(directory.resolve("000000020000000000000005"));
        String ofSource = "000000040000000000000006";
        Files.createFile(directory.resolve(ofSource));
        Files.createFile(status.resolve(ofSource + ".ready"));
        segments.correctStatusAfterRewind(DurableFiles.ownedBy(FileOwner.of(directory)), Set.copyOf(left));

        assertThat(segments.isArchived(ofSource)).isTrue();
        assertThat(segments.unarchived()).containsExactlyElementsOf(left.subList(0, 2));
    }

    @Test
    void names_are_kept_in_the_order_of_the_archiver() {
        List<String> ordered = List.of(
                "00000002.history",
                "0000000100000000000000FF",
                "0000000100000000000000FF.00000028.backup",
                "000000010000000000000100.partial",
                "000000010000000000000FFF",
                "000000010000000100000000",
                "000000020000000000000001",
                "x");
        WalNames names = new WalNames();
        ordered.stream().sorted(Comparator.reverseOrder()).forEach(names::add);
        assertThat(names.addAll(ordered)).isFalse();
        assertThat(names).containsExactlyElementsOf(ordered).isEqualTo(Set.copyOf(ordered));
        assertThat(names.contains("000000010000000000000100")).isFalse();
        assertThat(names.newestFirst()).startsWith("x", ordered.get(6), ordered.get(5), ordered.get(4));
    }

    @Test
    void a_reused_listing_hides_neither_progress_nor_new_files() throws IOException {
        Path status = Files.createDirectory(directory.resolve("archive_status"));
        List<String> names = IntStream.range(0, 2000)
                .mapToObj(number -> WalSegments.name(new Timeline(1), new Lsn(number * SEGMENT), SEGMENT))
                .toList();
        for (String name : names) {
            Files.createLink(status.resolve(name + ".ready"), Files.createFile(directory.resolve(name)));
        }
        WalSegments segments = new WalSegments(directory);
        ArchiveStatusScan.Listing listing = ArchiveStatusScan.of(status).now();
        assertThat(ArchiveStatusScan.of(status).reusable().isPresent()
                        || listing.expiry().hasPassed())
                .isTrue();

        Files.move(status.resolve(names.get(0) + ".ready"), status.resolve(names.get(0) + ".done"));
        assertThat(segments.firstUnarchived(name -> true)).contains(names.get(1));
        new WalSegments(directory).withhold(DurableFiles.ofAgent(), names.get(0));
        assertThat(segments.withheld()).containsExactly(names.get(0));
        Files.createFile(status.resolve(names.get(0) + ".ready"));
        assertThat(segments.confirmWithheld(names.get(0))).isFalse();
        assertThat(status.resolve(names.get(0) + ".held")).doesNotExist();

        String later = "000000020000000900000000";
        Files.createLink(status.resolve(later + ".ready"), Files.createFile(directory.resolve(later)));
        assertThat(segments.firstUnarchived(later::equals)).contains(later);
        assertThat(segments.backlogBefore(new Timeline(2)).toList()).isEqualTo(names);
    }
}
