package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SmallFilesTest {
    @TempDir
    private Path directory;

    @Test
    void a_line_of_200_megabytes_is_refused_as_a_whole_file_but_can_be_streamed() throws Exception {
        Path file = directory.resolve("log");
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.seek(200 << 20);
            sparse.writeBytes("\nFATAL: first\nFATAL: last");
        }
        assertThat(SmallHeap.run(SmallFilesTest.class, file.toString()))
                .contains("FATAL: last", file + " exceeds the limit of 4194304 bytes", "/dev/zero exceeds the limit");
    }

    public static void main(String[] arguments) throws IOException {
        System.out.println(OutputLines.last(Path.of(arguments[0]), line -> line.startsWith("FATAL")));
        for (String file : List.of(arguments[0], "/dev/zero")) {
            try {
                System.out.println(RawText.read(Path.of(file)).length());
            } catch (IOException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
