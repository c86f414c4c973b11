package io.quorate.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskWritesTest {
    @TempDir
    Path directory;

    private long kilobytesRead = 100;

    @Test
    void sustained_writes_count_until_they_stop() throws IOException {
        assertThat(afterWriting(0, 15_000, 15_000, 15_000, 0)).containsExactly(false, false, true, true, false);
    }

    @Test
    void a_burst_or_a_trickle_of_writes_does_not_count() throws IOException {
        assertThat(afterWriting(0, 50_000, 100, 100, 100)).containsOnly(false);
    }

    @Test
    void sustained_reads_count_because_a_flush_waits_behind_them() throws IOException {
        kilobytesRead = 3000;
        assertThat(afterWriting(0, 0, 0)).containsExactly(false, false, true);
    }

    @Test
    void a_directory_without_a_block_device_has_no_statistics() {
        assertThat(DiskWrites.of(Path.of("/proc"))).isEmpty();
    }

    /** Returns the verdict after each second, in which the device has written the given number of kilobytes. */
    private List<Boolean> afterWriting(int... kilobytes) throws IOException {
        Path statistics = directory.resolve("stat");
        DiskWrites disk = new DiskWrites(statistics);
        List<Boolean> verdicts = new ArrayList<>();
        long sectors = 1000;
        for (int second = 0; second < kilobytes.length; second++) {
            sectors += 2L * kilobytes[second];
            Files.writeString(
                    statistics,
                    "   10  0  " + (2L * second * kilobytesRead) + "  5  20  0  " + sectors + "  7  0  9  12\n");
            verdicts.add(disk.isWriting(second * 1_000_000_000L));
        }
        return verdicts;
    }
}
