package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RescuedWalTest {
    private static final int SEGMENT = 2 << 20;

    @ParameterizedTest
    @ValueSource(ints = {0, 35, SEGMENT / 2, SEGMENT})
    void only_a_segment_of_its_whole_length_is_rescued(int length, @TempDir Path directory) throws IOException {
        byte[] whole = ByteBuffer.allocate(SEGMENT)
                .order(ByteOrder.nativeOrder())
                .putInt(32, SEGMENT)
                .array();
        Path file = Files.write(directory.resolve("segment"), Arrays.copyOf(whole, length));

        assertThat(RescuedWal.isComplete(file)).isEqualTo(length == SEGMENT);
    }
}
