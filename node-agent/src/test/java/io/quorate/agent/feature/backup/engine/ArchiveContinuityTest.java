package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.engine.ArchiveContinuity.Backup;
import io.quorate.agent.feature.backup.engine.ArchiveContinuity.Horizon;
import io.quorate.agent.feature.backup.engine.ArchivedWal.Range;
import io.quorate.agent.feature.backup.model.ArchiveGap;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Timeline;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ArchiveContinuityTest {
    private static final long SEGMENT = 16 << 20;
    /** Timeline 2 ends within segment 5, timeline 3 within the same segment, and timeline 4 exactly at the start of segment 9. */
    private static final TimelineHistory HISTORY = TimelineHistory.parse(
            new Timeline(5), "1\t0/1000100\tx\n2\t0/5000100\tx\n3\t0/5000200\tx\n4\t0/9000000\tx\n");

    private static final String LISTING =
            "{\".\":{\"type\":\"path\"},\"00000003.history\":{\"type\":\"file\",\"size\":4,\"time\":7},"
                    + "\"latest\":{\"type\":\"link\",\"destination\":\"x\"}}";

    private final ArchivedWal wal = new ArchivedWal(SEGMENT);

    private static String name(long timeline, long number) {
        return "%08X%08X%08X".formatted(timeline, number / 256, number % 256);
    }

    private static void add(ArchivedWal to, String name, String suffix, long time) {
        to.file(
                name.substring(0, 16) + "/" + name + suffix + "-" + "a".repeat(40) + ".gz",
                1,
                Instant.ofEpochSecond(time));
    }

    private void archive(long timeline, long... numbers) {
        LongStream.of(numbers).forEach(number -> add(wal, name(timeline, number), "", number));
        wal.file(TimelineHistory.fileName(new Timeline(timeline)), 1, Instant.EPOCH);
    }

    private static Backup backup(long timeline, long number) {
        Instant end = Instant.ofEpochSecond(number);
        return new Backup(
                new StoredBackup("F" + number, "full", 7, false, end, end, Optional.empty(), 1, 1, false),
                name(timeline, number),
                name(timeline, number));
    }

    private ArchiveContinuity check(long horizon, boolean mayWalExpireEarly, Backup... backups) {
        return new ArchiveContinuity(
                wal, HISTORY, List.of(backups), new Horizon(horizon, new Timeline(5)), mayWalExpireEarly);
    }

    @Test
    void a_segment_is_needed_on_the_timeline_on_which_it_ends() {
        archive(2, 3, 4, 5, 6);
        archive(3);
        archive(4, 6, 7, 8);
        archive(5, 9);
        add(wal, name(4, 5), ".partial", 5);

        assertThat(check(10, false, backup(2, 3)).gaps())
                .containsExactly(new ArchiveGap(
                        name(4, 5), name(4, 5), Optional.of(Instant.ofEpochSecond(3)), Optional.empty()));
        archive(4, 5);
        assertThat(check(10, false, backup(2, 3)).gaps()).isEmpty();
    }

    @Test
    void a_gap_across_timelines_ends_with_the_next_backup() {
        archive(4, 6);
        archive(5, 11, 12);

        ArchiveContinuity archive = check(13, false, backup(4, 6), backup(5, 12));

        assertThat(archive.gaps()).singleElement().satisfies(gap -> {
            assertThat(gap.files()).isEqualTo(name(4, 7) + " to " + name(5, 10));
            assertThat(gap.until()).contains(Instant.ofEpochSecond(12));
        });
        assertThat(archive.affectsNewestBackup()).isFalse();
        assertThat(check(13, false, backup(4, 6), backup(5, 10)).backupsWithoutWal())
                .containsExactly("F10");
    }

    @Test
    void only_wal_that_is_missing_entirely_between_the_oldest_backups_counts_as_expired() {
        archive(5, 10, 14, 15, 18);
        Backup[] backups = {backup(5, 10), backup(5, 14), backup(5, 18)};

        assertThat(check(19, true, backups).gaps())
                .extracting(ArchiveGap::first)
                .containsExactly(name(5, 16));
        assertThat(check(19, false, backups).gaps()).hasSize(2);
    }

    @Tag("slow")
    @Test
    void half_a_million_segments_are_checked() {
        LongStream.range(9, 500_000)
                .filter(number -> number != 300_000)
                .forEach(number -> add(wal, name(5, number), "", 0));

        assertThat(wal.missing(HISTORY, 9, 500_000)).containsExactly(new Range(300_000, 300_000));
    }

    @Test
    void any_order_of_the_listing_gives_exactly_the_missing_segments() {
        Random random = new Random(39);
        for (int round = 0; round < 300; round++) {
            ArchivedWal some = new ArchivedWal(SEGMENT);
            List<Long> present = new ArrayList<>(random.longs(20, 0, 16).boxed().toList());
            Collections.shuffle(present, random);
            present.forEach(number -> add(some, some.name(HISTORY, number), "", 0));

            assertThat(some.missing(HISTORY, 0, 16).stream()
                            .flatMap(range -> LongStream.rangeClosed(range.first(), range.last())
                                    .boxed()))
                    .containsExactlyElementsOf(LongStream.range(0, 16)
                            .boxed()
                            .filter(number -> !present.contains(number))
                            .toList());
        }
    }

    private void read(String json) throws IOException {
        RepositoryListing.read(new ByteArrayInputStream(json.getBytes(StandardCharsets.UTF_8)), wal);
    }

    @Test
    void a_truncated_listing_is_refused() throws IOException {
        read(LISTING);
        assertThat(wal.hasHistoryFile(new Timeline(3))).isTrue();
        for (int length = 0; length < LISTING.length(); length++) {
            String truncated = LISTING.substring(0, length);
            assertThatThrownBy(() -> read(truncated)).as(truncated).isInstanceOf(IOException.class);
        }
    }

    @Test
    void a_changed_listing_is_read_or_refused() {
        Random random = new Random(39);
        for (int i = 0; i < 2_000; i++) {
            StringBuilder text = new StringBuilder(LISTING);
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(4), String.valueOf("09-.e\"[{}, ".charAt(random.nextInt(11))));
            try {
                read(text.toString());
            } catch (IOException refused) {
                assertThat(refused).hasMessageMatching("(?s).+");
            }
        }
    }
}
