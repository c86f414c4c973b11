package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.SmallHeap;
import io.quorate.consensus.model.Timeline;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;

class WalFileNamesTest {
    @Test
    void names_are_returned_by_timeline_and_in_order() {
        WalFileNames names = new WalFileNames();
        List.of(
                        "0000000A00000001000000FF",
                        "0000000A.history",
                        "0000000A0000000200000000",
                        "000000020000000000000007",
                        "0000000A00000001000000FD",
                        "0000000A00000001000000FF",
                        "000000000000000000000001")
                .forEach(names::add);

        assertThat(names.timelines()).containsExactly(new Timeline(2), new Timeline(10));
        assertThat(names.histories()).containsExactly(new Timeline(10));
        assertThat(names.newestFirst(new Timeline(10)))
                .containsExactly("0000000A0000000200000000", "0000000A00000001000000FF", "0000000A00000001000000FD");
        assertThat(names.newestFirst(new Timeline(3))).isEmpty();
    }

    @Test
    void ranges_behave_like_a_sorted_set() {
        Random random = new Random(1);
        for (long step = 1; step <= 1 << 30; step *= 4) {
            NumberRanges ranges = new NumberRanges(step);
            NavigableSet<Long> expected = new TreeSet<>();
            for (int i = 0; i < 100; i++) {
                long probe = step * random.nextInt(42);
                assertThat(ranges.contains(probe)).isEqualTo(expected.contains(probe));
                assertThat(ranges.upFrom(probe)).containsExactlyElementsOf(expected.tailSet(probe, true));
                assertThat(ranges.downFrom(probe))
                        .containsExactlyElementsOf(expected.headSet(probe, true).descendingSet());
                long number = step * random.nextInt(40);
                ranges.add(number);
                expected.add(number);
                assertThat(ranges.last()).isEqualTo(expected.last());
            }
        }
    }

    @Test
    void the_segments_of_an_archive_of_8_terabytes_fit_into_a_small_heap() throws Exception {
        assertThat(SmallHeap.run(ListArchive.class)).endsWith("500000");
    }

    static final class ListArchive {
        private ListArchive() {}

        public static void main(String[] arguments) {
            HexFormat hex = HexFormat.of().withUpperCase();
            WalFileNames names = new WalFileNames();
            for (int i = 0; i < 500_000; i++) {
                names.add("00000001" + hex.toHexDigits(i / 256) + hex.toHexDigits(i % 256));
            }
            System.out.println(
                    StreamSupport.stream(names.newestFirst(new Timeline(1)).spliterator(), false)
                            .count());
        }
    }
}
