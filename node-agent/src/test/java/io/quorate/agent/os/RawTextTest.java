package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RawTextTest {
    @TempDir
    Path directory;

    @Test
    void every_byte_of_a_file_is_kept() throws IOException {
        byte[] all = new byte[256];
        for (int i = 0; i < all.length; i++) {
            all[i] = (byte) i;
        }
        Path file = Files.write(directory.resolve("file"), all);

        assertThat(RawText.bytes(RawText.read(file))).isEqualTo(all);
    }

    @Test
    void our_own_text_is_written_in_utf_8() {
        assertThat(RawText.bytes(RawText.of("Büro"))).isEqualTo("Büro".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void both_encodings_are_converted_to_readable_text() {
        assertThat(RawText.readable(RawText.of("Büro"))).isEqualTo("Büro");
        assertThat(RawText.readable("Büro")).isEqualTo("Büro");
    }
}
