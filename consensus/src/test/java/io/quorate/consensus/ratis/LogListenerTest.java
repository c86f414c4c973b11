package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LogListenerTest {
    private static final Leadership LED = new Leadership(3, Optional.of(new NodeId("node-a")), false);
    private static final Leadership WITHOUT_LEADER = new Leadership(3, Optional.empty(), false);

    private final AtomicReference<AppliedState> applied =
            new AtomicReference<>(new AppliedState(1, ClusterState.EMPTY));
    private final AtomicReference<Leadership> leadership = new AtomicReference<>(LED);
    private final List<String> deaths = new CopyOnWriteArrayList<>();
    private final List<Long> notified = new CopyOnWriteArrayList<>();
    private final LogListener listener = new LogListener(applied::get, leadership::get, () -> false, deaths::add);

    @BeforeEach
    void start() {
        listener.start();
    }

    @AfterEach
    void close() {
        listener.close();
    }

    @Test
    void an_applied_entry_is_reported_on_the_listener_thread() {
        List<String> threads = new CopyOnWriteArrayList<>();
        listener.subscribe(state -> {
            threads.add(Thread.currentThread().getName());
            notified.add(state.index());
        });

        applied.set(new AppliedState(2, ClusterState.EMPTY));
        listener.changed();

        await().untilAsserted(() -> assertThat(notified).containsExactly(2L));
        assertThat(threads).containsExactly("log-listener");
    }

    @Test
    void a_lost_leader_is_reported_even_without_a_ratis_event() {
        listener.subscribe(state -> notified.add(state.index()));

        leadership.set(WITHOUT_LEADER);

        await().untilAsserted(() -> assertThat(notified).hasSize(1));
    }

    @Test
    void a_listener_that_throws_is_called_again_and_the_others_are_too() {
        listener.subscribe(state -> {
            throw new IllegalStateException("a listener's fault");
        });
        listener.subscribe(state -> notified.add(state.index()));

        listener.changed();
        await().untilAsserted(() -> assertThat(notified).hasSize(1));
        listener.changed();

        await().untilAsserted(() -> assertThat(notified).hasSize(2));
        assertThat(deaths).isEmpty();
    }

    @Test
    void a_failing_watch_marks_the_log_as_dead() {
        LogListener blind = new LogListener(
                applied::get,
                leadership::get,
                () -> {
                    throw new IllegalStateException("a bug");
                },
                deaths::add);

        blind.start();

        await().untilAsserted(
                        () -> assertThat(deaths).hasSize(1).first().asString().contains("a bug"));
        blind.close();
    }
}
