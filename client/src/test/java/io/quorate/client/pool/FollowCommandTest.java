package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class FollowCommandTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            --file=DIR/f --socket=DIR/s                           | Missing required option: '--pgbouncer'
            --pgbouncer --file=DIR/f --socket=DIR/s --drain=11    | invalid value "11000ms" for --drain: expected at most 10s
            --pgbouncer --file=DIR/f --socket=DIR/s --max-pause=5 | invalid value "5000ms" for --max-pause: expected more than --drain, which is 5000ms
            --pgbouncer --file=DIR/f --socket=DIR                 | invalid value "DIR" for --socket: expected the socket
            --pgbouncer --file=DIR/no/f --socket=DIR/s            | --file DIR/no/f cannot be replaced: expected a file in a directory
            --pgbouncer --file=DIR --socket=DIR/s                 | --file DIR: not a databases file
            """)
    void reports_invalid_options(String options, String message) {
        String typed = "follow " + options.replace("DIR", directory.toString());

        ClusterctlRunner.Result result = new ClusterctlRunner().run(typed.split(" ", -1));

        assertThat(result.err()).contains(message.replace("DIR", directory.toString()));
        assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
    }

    @Test
    void exits_without_writing_when_agents_do_not_support_followers() {
        try (FakeAgent old = new FakeAgent()) {
            ClusterctlRunner.Result result = new ClusterctlRunner()
                    .endpoints(old.endpoint())
                    .run(
                            "follow",
                            "--pgbouncer",
                            "--file=" + directory.resolve("f"),
                            "--socket=" + directory.resolve("s"));

            assertThat(result.err())
                    .contains("could not connect to PgBouncer at " + directory.resolve("s"))
                    .contains("refused: " + old.endpoint()
                            + ": the agent's version does not support following the primary");
            assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
            assertThat(directory).isEmptyDirectory();
        }
    }
}
