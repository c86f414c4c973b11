package io.quorate.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.observation.Observations;
import io.quorate.agent.observation.Replication;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.common.OperationCode;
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
    private final LoopMemory memory = new LoopMemory(nanoTime::get, CrashPolicy.DEFAULT);
    private final ServerRequests coordinator = new ServerRequests(memory, nanoTime::get);

    private CompletableFuture<ActionResult<List<PendingRestart>>> asked(ServerRequest order) {
        CompletableFuture<ActionResult<List<PendingRestart>>> answer = new CompletableFuture<>();
        coordinator.look(SEEN, new Epoch(7));
        coordinator.ask(order, answer);
        coordinator.look(SEEN, new Epoch(7));
        assertThat(memory.view().order()).isEqualTo(order);
        return answer;
    }

    @Test
    void data_that_another_primary_may_need_is_not_given_up_by_an_order_from_before() {
        var answer = asked(ServerRequest.REINIT);

        coordinator.look(SEEN, new Epoch(8));

        assertThat(answer)
                .isCompletedWithValue(ActionResult.failed("another primary was chosen before it has come to it"));
        assertThat(memory.view().order()).isEqualTo(ServerRequest.NONE);
    }

    @Test
    void a_reload_is_as_good_under_any_primary() {
        var answer = asked(ServerRequest.RELOAD);

        coordinator.look(SEEN, new Epoch(8));

        assertThat(answer).isNotDone();
    }

    @Test
    void a_server_that_comes_up_and_does_not_stream_is_told_after_a_minute_and_the_next_order_is_taken() {
        var answer = asked(ServerRequest.RESTART);
        coordinator.begun();
        coordinator.stopped(ActionResult.done());
        coordinator.look(SEEN, new Epoch(7));
        nanoTime.addAndGet(Duration.ofSeconds(59).toNanos());
        coordinator.look(SEEN, new Epoch(7));
        assertThat(answer).isNotDone();

        nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
        coordinator.look(SEEN, new Epoch(7));

        assertThat(answer)
                .isCompletedWithValue(ActionResult.failed("it was started again, and does not stream after 60 s"));
        assertThat(asked(ServerRequest.RESTART)).isNotDone();
    }

    @Test
    void a_long_start_is_no_reason_to_give_up() {
        var answer = asked(ServerRequest.RESTART);
        coordinator.begun();
        coordinator.stopped(ActionResult.done());
        memory.operationStarted(OperationCode.START.named("starting"), false);
        ServerObservation down = Observations.server(ServerProcess.DOWN, Replication.NONE, true);
        coordinator.look(down, new Epoch(7));

        nanoTime.addAndGet(Duration.ofMinutes(5).toNanos());
        coordinator.look(down, new Epoch(7));

        assertThat(answer).isNotDone();
    }
}
