package io.quorate.client.invocation;

import static io.quorate.client.FakeClusterService.elsewhere;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.FrozenAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.ResumeReply;
import io.quorate.proto.v1.StatusSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("lengthy")
class HeartbeatTest {
    private static final String STILL_WAITING = "clusterctl: still waiting after \\d+ s: ";

    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Runs the commands together, because each has to wait for longer than the interval. */
    @Test
    void every_kind_of_wait_is_reported_on_stderr() throws InterruptedException, ExecutionException {
        PauseState resuming =
                PauseState.newBuilder().setKind(PauseState.Kind.KIND_RESUMING).build();
        try (FrozenAgent frozen = new FrozenAgent();
                FakeAgent agent = new FakeAgent()) {
            agent.service()
                    .status(with(Statuses.healthy().setPause(resuming).build()))
                    .resume(with(ResumeReply.newBuilder().setPause(resuming).build()))
                    .decisions(with(DecisionLog.newBuilder()
                            .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                            .build()))
                    .pause(elsewhere(""));
            ClusterctlRunner runner = new ClusterctlRunner().endpoints(agent.endpoint());

            var query = start(new ClusterctlRunner().endpoints(frozen.endpoint()), "status", "-o", "json");
            var stream = start(runner, "switchover", "--yes");
            var search = start(runner, "pause");
            var polling = start(runner, "resume", "-o", "json");
            var following = start(runner, "events", "--follow");

            assertThat(query.get().err())
                    .containsPattern(STILL_WAITING + "the agent at " + frozen.endpoint() + " has not answered yet");
            assertThat(query.get().out()).isEmpty();
            assertThat(stream.get().err()).containsPattern(STILL_WAITING + ".* is changing the primary");
            assertThat(search.get().err()).containsPattern(STILL_WAITING + "(no coordinator|the agent at)");
            assertThat(polling.get().err())
                    .containsPattern(STILL_WAITING + "the lease holder has not renewed its lease");
            assertThat(polling.get().out()).startsWith("{").doesNotContain("still waiting");

            threads.shutdownNow();
            assertThat(following.get().err()).doesNotContain("still waiting");
        } finally {
            threads.shutdownNow();
        }
    }

    private Future<ClusterctlRunner.Result> start(ClusterctlRunner runner, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--timeout=10");
        return threads.submit(() -> runner.run(all.toArray(String[]::new)));
    }
}
