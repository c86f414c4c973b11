package io.quorate.client.cli;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.ClusterHistory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Runs clusterctl in a separate process, as in {@code clusterctl status --watch | head}. No signal notifies a JVM that
 * the reader of its output has exited.
 */
class ClosedPipeTest {
    @Test
    void a_watch_ends_when_its_reader_has_gone() throws IOException, InterruptedException {
        try (FakeAgent agent = new FakeAgent()) {
            agent.service().status(with(Statuses.healthy().build())).history(with(ClusterHistory.getDefaultInstance()));
            Process watch = new ProcessBuilder(
                            Path.of(System.getProperty("java.home", ""), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path", ""),
                            ClusterctlMain.class.getName(),
                            "status",
                            "--watch=0.1",
                            "--timeout=60",
                            "--access=none",
                            "--endpoints=" + agent.endpoint())
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            // A test timeout cannot interrupt a read from a pipe.
            CompletableFuture.delayedExecutor(2, TimeUnit.MINUTES).execute(watch::destroyForcibly);
            try {
                try (InputStream shown = watch.getInputStream()) {
                    assertThat(shown.read()).as("the first byte").isPositive();
                }

                assertThat(watch.waitFor(30, TimeUnit.SECONDS)).as("has exited").isTrue();
                assertThat(watch.exitValue()).isEqualTo(ExitCode.OK.number());
            } finally {
                watch.destroyForcibly();
            }
        }
    }
}
