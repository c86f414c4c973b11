package io.quorate.client;

import static io.quorate.client.FakeClusterService.elsewhere;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.PauseState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the client against agents that are healthy but slow, and on an overloaded machine. */
@Tag("lengthy")
class BusyMachineTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final PauseReply PAUSED = PauseReply.newBuilder()
            .setPause(PauseState.newBuilder().setKind(PauseState.Kind.KIND_PAUSED))
            .build();

    private final FakeAgent n1 = new FakeAgent();
    private final List<String> retryMessages = new ArrayList<>();

    @AfterEach
    void close() {
        n1.close();
    }

    private Outcome<PauseState> pause(Duration retryTimeout, Duration timeout) {
        try (ClusterClient client = new ClusterClient(
                List.of(n1.endpoint()), new Patience(retryTimeout, retryMessages::add), Optional.empty())) {
            return client.pause("a@b", timeout);
        }
    }

    @Test
    void a_command_outlasts_an_agent_that_is_silent_for_some_seconds() {
        n1.service()
                .pause(with(PAUSED))
                .status(hanging -> n1.service().status(with(Statuses.healthy().build())));

        assertThat(pause(LONG, LONG)).isInstanceOf(Outcome.Done.class);
        assertThat(retryMessages)
                .containsExactly("no agent responded: " + n1.endpoint() + ": timed out waiting for a response");
    }

    /** Retrying with a short timeout never succeeds if every response takes longer than the retry interval. */
    @Test
    void a_command_waits_for_slow_agents_as_long_as_it_has_time() {
        n1.service()
                .pause(with(PAUSED))
                .status(first -> n1.service().status(second -> {
                    n1.service().status(third -> {});
                    late(Duration.ofSeconds(1)).accept(second);
                }));

        try (Channels channels = new Channels(Optional.empty())) {
            Outcome<PauseReply> outcome = new CoordinatorSearch(
                            channels,
                            List.of(n1.endpoint()),
                            new Patience(LONG, retryMessages::add),
                            Duration.ofMillis(200))
                    .run(
                            ClusterServiceGrpc.getPauseMethod(),
                            PauseRequest.getDefaultInstance(),
                            Deadline.after(LONG.toSeconds(), TimeUnit.SECONDS),
                            answer -> {});
            assertThat(outcome).isEqualTo(new Outcome.Done<>(PAUSED));
        }
    }

    @Test
    void a_status_waits_for_silent_agents_only_until_one_answer_is_enough() {
        n1.service().status(late(Duration.ofMillis(600)));

        try (FrozenAgent frozen = new FrozenAgent();
                ClusterClient client = new ClusterClient(List.of(frozen.endpoint(), n1.endpoint()))) {
            Outcome<ClusterStatus> status = client.status(Duration.ofMillis(100), LONG);
            assertThat(status).isInstanceOf(Outcome.Done.class);
        }
    }

    /** Returns an answer that sends a status without quorum after the given delay. */
    private static FakeClusterService.Answer<ClusterStatus> late(Duration time) {
        ClusterStatus status = Statuses.partial().clearMembers().build();
        return observer -> CompletableFuture.delayedExecutor(time.toMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> with(status).accept(observer));
    }

    @Test
    void without_a_coordinator_a_command_is_retried_until_the_retry_timeout() {
        n1.service().status(with(Statuses.partial().clearMembers().build())).pause(elsewhere(""));

        assertThat(pause(Duration.ofMillis(900), LONG)).isInstanceOf(Outcome.Unreached.class);
        assertThat(n1.service().commands()).hasSizeBetween(1, 4);
        assertThat(retryMessages)
                .singleElement()
                .asString()
                .startsWith("no coordinator is available: " + n1.endpoint());
    }

    @Test
    void an_unresponsive_agent_does_not_block_the_history() {
        ClusterHistory known = ClusterHistory.newBuilder().setCluster("demo").build();
        n1.service().status(with(Statuses.partial().clearMembers().build())).history(with(known));

        try (FrozenAgent frozen = new FrozenAgent();
                ClusterClient client = new ClusterClient(List.of(frozen.endpoint(), n1.endpoint()))) {
            assertThat(client.history(Duration.ofSeconds(2))).isEqualTo(new Outcome.Done<>(known));
        }
    }

    @Test
    void reconnects_if_the_transport_threads_start_late() {
        n1.service().status(with(Statuses.healthy().build()));
        try (Channels channels = withLateThreads()) {
            StatusSurvey.Result found = new StatusSurvey(channels)
                    .run(List.of(n1.endpoint()), Deadline.after(60, TimeUnit.SECONDS), Duration.ZERO);
            assertThat(found.isConfirmed()).isTrue();
        }
    }

    @Test
    void a_command_is_sent_once_if_the_transport_threads_start_late() {
        n1.service().pause(with(PAUSED));

        assertThat(pauseWithLateThreads(n1.endpoint()).last()).contains(PAUSED);
        assertThat(n1.service().commands()).hasSize(1);
    }

    @Test
    void a_command_with_late_threads_does_not_wait_for_a_stopped_agent_until_its_deadline() {
        Endpoint stopped = n1.endpoint();
        n1.close();

        assertThat(pauseWithLateThreads(stopped).end().status().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    private static Exchange.Result<PauseReply> pauseWithLateThreads(Endpoint endpoint) {
        try (Channels channels = withLateThreads()) {
            return Exchange.run(
                    channels,
                    endpoint,
                    ClusterServiceGrpc.getPauseMethod(),
                    PauseRequest.getDefaultInstance(),
                    Deadline.after(LONG.toSeconds(), TimeUnit.SECONDS),
                    reply -> {});
        }
    }

    private static Channels withLateThreads() {
        AtomicInteger tasks = new AtomicInteger();
        Executor late = CompletableFuture.delayedExecutor(1_500, TimeUnit.MILLISECONDS);
        Executor usual = task -> new Thread(task, "transport").start();
        Executor busy = task -> (tasks.incrementAndGet() == 2 ? late : usual).execute(task);
        return new Channels(Optional.empty(), builder -> builder.transportExecutor(busy));
    }
}
