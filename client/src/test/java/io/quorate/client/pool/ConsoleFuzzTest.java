package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the follower gets either rows or an {@link IOException}, which it can handle, whatever the console socket
 * sends.
 */
@Timeout(60)
class ConsoleFuzzTest {
    private static final String READY = message('Z', "I");
    private static final String COLUMN = "\0".repeat(1 + 18);
    private static final String VALID_RESPONSE = message('R', "\0\0\0\0")
            + READY
            + message('T', "\0\2name" + COLUMN + "host" + COLUMN)
            + message('D', "\0\2\0\0\0\3app\0\0\0\3db1")
            + message('C', "SHOW\0")
            + READY;

    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private ServerSocketChannel listener;
    private Path socket;

    @BeforeEach
    void listen(@TempDir Path directory) throws IOException {
        socket = directory.resolve("s");
        listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
    }

    @AfterEach
    void tearDown() throws IOException {
        thread.shutdownNow();
        listener.close();
    }

    @Test
    void a_valid_response_is_parsed() throws Exception {
        assertThat(rowsOf(VALID_RESPONSE.getBytes(UTF_8))).containsExactly(Map.of("name", "app", "host", "db1"));
    }

    @Test
    void a_corrupt_response_is_parsed_or_rejected_with_a_message() throws Exception {
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 2_000; i++) {
            byte[] answer = damaged(random);
            try {
                assertThat(rowsOf(answer)).hasSizeLessThan(3);
            } catch (IOException e) {
                assertThat(e.getMessage()).as(Arrays.toString(answer)).isNotBlank();
                refused++;
            }
        }
        assertThat(refused).as("answers that were refused").isBetween(200, 1_800);
    }

    private static byte[] damaged(Random random) {
        byte[] answer = VALID_RESPONSE.getBytes(UTF_8);
        byte[] stray = {0, 1, 4, 127, -1, -128, 'D', 'E', 'R', 'T', 'Z'};
        for (int left = 1 + random.nextInt(2); left > 0; left--) {
            answer[random.nextInt(answer.length)] = stray[random.nextInt(stray.length)];
        }
        return answer;
    }

    private List<Map<String, String>> rowsOf(byte[] answer) throws Exception {
        Callable<SocketChannel> answering = () -> {
            SocketChannel session = listener.accept();
            session.write(ByteBuffer.wrap(answer));
            return session.shutdownOutput();
        };
        Future<SocketChannel> session = thread.submit(answering);
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            return console.run("SHOW DATABASES");
        } finally {
            session.get().close();
        }
    }

    /** Builds a protocol message, which must be shorter than 128 bytes. */
    private static String message(char type, String body) {
        return type + "\0\0\0" + (char) (Integer.BYTES + body.length()) + body;
    }
}
