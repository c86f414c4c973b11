package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.Volume;
import io.quorate.consensus.model.Lsn;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ArchiveSlotTest {
    @ParameterizedTest(name = "{4}")
    @CsvSource({
        "100, 130, 50, 100, the backlog fits",
        "100, 160, 20, 140, the backlog exceeds the free space",
        "100, 101, 5, 101, the volume is low on space",
        "100, 90, 5, 100, the mark is ahead of the replay"
    })
    void the_slot_retains_no_more_wal_than_the_volume_has_free(
            long mark, long end, long free, long start, String name) {
        Volume volume = new Volume(Path.of("pg_wal"), 1, free << 30, 100L << 30);

        assertThat(ArchiveSlot.withinSpace(new Lsn(mark << 30), new Lsn(end << 30), volume))
                .as(name)
                .isEqualTo(new Lsn(start << 30));
    }
}
