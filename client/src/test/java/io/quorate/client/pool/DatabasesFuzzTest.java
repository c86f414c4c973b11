package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DatabasesFuzzTest {
    private static final Endpoint DB2 = new Endpoint("db2", 5433);
    private static final Endpoint DB3 = new Endpoint("db3", 5434);
    private static final String VALID_FILE = """
            [databases]
            app = host=db1 port=5432 pool_size=20
            'my shop' = connect_query='SET x = ''y'' ' password=secret
            [users]
            app = pool_mode=session
            """;
    private static final String STRAY = " \t\n\r\0'=;#%[]*a1\u00a0\u0085";

    @Test
    void a_corrupt_file_is_rejected_or_keeps_no_trace_of_the_previous_primary() throws IOException {
        Random random = new Random(1);
        int read = 0;
        for (int i = 0; i < 10_000; i++) {
            String text = damaged(random);
            String pointed;
            try {
                pointed = DatabasesText.pointedAt(text, DB2);
            } catch (IOException refused) {
                assertThat(refused).as(text).hasMessageContaining(": expected ").hasMessageNotContaining("secret");
                continue;
            }
            read++;
            assertThat(DatabasesText.pointedAt(pointed, DB3)).as(text).isEqualTo(DatabasesText.pointedAt(text, DB3));
            assertThat(pointed.contains("secret")).as(text).isEqualTo(text.contains("secret"));
        }
        assertThat(read).as("files that were read").isBetween(1_000, 9_000);
    }

    private static String damaged(Random random) {
        StringBuilder text = new StringBuilder(VALID_FILE);
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            int at = random.nextInt(text.length());
            if (random.nextBoolean()) {
                text.deleteCharAt(at);
            } else {
                text.insert(at, STRAY.charAt(random.nextInt(STRAY.length())));
            }
        }
        return text.toString();
    }
}
