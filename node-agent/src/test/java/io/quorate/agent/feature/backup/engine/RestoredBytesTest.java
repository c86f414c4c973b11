package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RestoredBytesTest {
    private static final List<String> LINES = List.of(
            "P01 DETAIL: restore file /d/base/5/1 (1GB, 40.00%) checksum ab",
            "P01 DETAIL: restore file /d/base/5/2 - exists and matches backup (1.5MB, 41.00%) checksum ab",
            "P01 DETAIL: restore file /d/base/5/3 (bundle 1/16, bi 8KB/24KB, 100.00%) checksum ab",
            "P00   INFO: restore size = 1GB, file total = 3");

    private final RestoredBytes bytes = new RestoredBytes();

    @Test
    void copied_and_unchanged_bytes_are_counted_separately() {
        LINES.forEach(bytes);
        assertThat(bytes.copied()).isEqualTo((1 << 30) + 8192);
        assertThat(bytes.unchanged()).isEqualTo((1536 + 16) * 1024);
    }

    @Test
    void garbled_output_never_decreases_the_counts() {
        Random random = new Random(1);
        String letters = "0123456789.,/()%KMGB -";
        for (int i = 0; i < 20_000; i++) {
            StringBuilder line = new StringBuilder(LINES.get(i % LINES.size()));
            line.insert(
                    random.nextInt(line.length()),
                    String.valueOf(letters.charAt(random.nextInt(letters.length())))
                            .repeat(random.nextInt(22)));
            long copied = bytes.copied();
            long unchanged = bytes.unchanged();
            bytes.accept(line.toString());
            assertThat(bytes.copied()).isGreaterThanOrEqualTo(copied);
            assertThat(bytes.unchanged()).isGreaterThanOrEqualTo(unchanged);
        }
    }
}
