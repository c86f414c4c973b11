package io.quorate.agent.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests damaged files. {@link FileFormatsIT} reads the files of a real server. */
class HeapFilesTest {
    private static final int PAGE_BYTES = 8192;
    private static final int PAGES = 500;

    @Test
    void a_damaged_page_causes_no_other_error_than_one_that_names_the_file(@TempDir Path data) throws IOException {
        Random random = new Random(1);
        Path table = data.resolve("16384");
        int rejected = 0;
        for (int i = 0; i < PAGES; i++) {
            byte[] page = new byte[PAGE_BYTES];
            random.nextBytes(page);
            ByteBuffer.wrap(page).order(ByteOrder.nativeOrder()).putShort(12, (short) random.nextInt(100));
            Files.write(table, page);
            try {
                assertThat(new HeapFiles(data, PAGE_BYTES).anyRow(table, row -> row.getLong(100) == 0))
                        .isFalse();
            } catch (IOException e) {
                assertThat(e).hasMessage("invalid page in " + table);
                rejected++;
            }
        }
        assertThat(rejected).isBetween(1, PAGES - 1);
    }
}
