package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.operations.Registries;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.common.CloneOptions;
import io.quorate.common.OperationCode;
import io.quorate.common.OperationKind;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ServerRequestsTest {
    private static final ServerObservation SEEN =
            Observations.server(ServerProcess.IN_RECOVERY, Replication.NONE, true);

    private final AtomicLong nanoTime = new AtomicLong();
    private final LoopMemory memory = new LoopMemory(nanoTime::get, nanoTime::get, CrashPolicy.DEFAULT);
    private final ServerRequests coordinator = new ServerRequests(memory, nanoTime::get);

    private CompletableFuture<ActionResult<List<PendingRestart>>> requested(ServerRequest order) {
        CompletableFuture<ActionResult<List<PendingRestart>>> answer = new CompletableFuture<>();
        coordinator.update(SEEN, new Epoch(7));
        coordinator.submit(order, answer);
        coordinator.update(SEEN, new Epoch(7));
        assertThat(memory.view().request()).isEqualTo(order);
        return answer;
    }

    @Test
    void reinit_request_is_dropped_when_the_primary_changes() {
        var answer = requested(ServerRequest.REINIT);

        coordinator.update(SEEN, new Epoch(8));

        assertThat(answer)
                .isCompletedWithValue(ActionResult.failed("the primary changed before the request could start"));
        assertThat(memory.view().request()).isEqualTo(ServerRequest.NONE);
    }

    @Test
    void a_reinit_that_is_cancelled_before_it_starts_is_withdrawn() {
        RunningOperations operations = Registries.alone();
        var answer =
                operations.<List<PendingRestart>>track(OperationKind.REINIT, "reinit", "anna", phase -> {}, entry -> {
                    var reinit = new ServerRequests.Reinit(CloneOptions.DEFAULT, entry, new CompletableFuture<>());
                    entry.onCancel(() -> coordinator.withdraw(reinit));
                    coordinator.submit(reinit);
                    return reinit.end();
                });
        assertThat(memory.view().request()).isEqualTo(ServerRequest.REINIT);

        assertThat(operations.cancel(OperationKind.REINIT, "bob")).isEmpty();

        assertThat(answer).isCompletedWithValue(ActionResult.failed("the reinit was cancelled by bob"));
        assertThat(memory.view().request()).isEqualTo(ServerRequest.NONE);
    }

    @Test
    void reload_request_survives_a_change_of_primary() {
        var answer = requested(ServerRequest.RELOAD);

        coordinator.update(SEEN, new Epoch(8));

        assertThat(answer).isNotDone();
    }

    @Test
    void restart_fails_after_a_minute_without_streaming_and_the_next_request_is_accepted() {
        var answer = requested(ServerRequest.RESTART);
        coordinator.markStarted();
        coordinator.stopped(ActionResult.done());
        coordinator.update(SEEN, new Epoch(7));
        nanoTime.addAndGet(Duration.ofSeconds(59).toNanos());
        coordinator.update(SEEN, new Epoch(7));
        assertThat(answer).isNotDone();

        nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
        coordinator.update(SEEN, new Epoch(7));

        assertThat(answer)
                .isCompletedWithValue(
                        ActionResult.failed("PostgreSQL was restarted, but is still not streaming after 60 s"));
        assertThat(requested(ServerRequest.RESTART)).isNotDone();
    }

    @Test
    void a_long_start_is_no_reason_to_give_up() {
        var answer = requested(ServerRequest.RESTART);
        coordinator.markStarted();
        coordinator.stopped(ActionResult.done());
        memory.operationStarted(OperationCode.START.named("starting"), false);
        ServerObservation down = Observations.server(ServerProcess.DOWN, Replication.NONE, true);
        coordinator.update(down, new Epoch(7));

        nanoTime.addAndGet(Duration.ofMinutes(5).toNanos());
        coordinator.update(down, new Epoch(7));

        assertThat(answer).isNotDone();
    }
}
