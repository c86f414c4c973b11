package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LockFileTest {
    @TempDir
    Path data;

    @Test
    void a_server_is_known_whatever_its_directory_is_called() throws IOException {
        LockFile file = read("4711\n/srv/B\u00fcro\n1766361600\n5432\n/run\n*\n 1 2\nready   \n");

        assertThat(file.pid()).contains(4711L);
        assertThat(file.port()).contains("5432");
        assertThat(file.status()).contains("ready");
    }

    @Test
    void reads_the_pid_of_a_server_in_single_user_mode() throws IOException {
        assertThat(read("-4711\n/srv\n").pid()).contains(4711L);
    }

    @Test
    void an_empty_or_invalid_file_has_no_pid() throws IOException {
        for (String text : new String[] {"", "\n", "\0\0\0\0", "0\n", "x\n"}) {
            assertThat(read(text).pid()).as(text).isEmpty();
        }
        assertThat(LockFile.read(data.resolve("elsewhere"))).isEmpty();
    }

    private LockFile read(String text) throws IOException {
        Files.write(data.resolve("postmaster.pid"), RawText.bytes(text));
        return LockFile.read(data).orElseThrow();
    }
}
