package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class StatusBoardTest {
    private static final NodeId B = new NodeId("node-b");

    private final AtomicLong nanos = new AtomicLong(5_000);
    private final StatusBoard board = new StatusBoard(nanos::get);

    @Test
    void a_node_that_has_never_reported_has_no_status() {
        assertThat(board.last(B)).isEmpty();
        assertThat(board.all()).isEmpty();
    }

    @Test
    void the_age_of_a_status_counts_from_its_receipt() {
        board.put(standby(1).build());
        nanos.addAndGet(Duration.ofSeconds(3).toNanos());

        assertThat(board.last(B)).map(SeenStatus::age).contains(Duration.ofSeconds(3));
        assertThat(board.all()).containsKey(B);
    }

    @Test
    void a_report_that_was_overtaken_by_a_newer_one_is_dropped() {
        board.put(standby(8).state(NodeState.STREAMING).build());
        nanos.addAndGet(1000);

        boolean taken = board.put(standby(7).state(NodeState.STOPPED).build());

        assertThat(taken).isFalse();
        assertThat(board.last(B)).hasValueSatisfying(seen -> {
            assertThat(seen.status().state()).isEqualTo(NodeState.STREAMING);
            assertThat(seen.age()).isEqualTo(Duration.ofNanos(1000));
        });
    }

    @Test
    void a_repeated_report_does_not_make_a_status_younger() {
        board.put(standby(8).build());
        nanos.addAndGet(1000);

        assertThat(board.put(standby(8).build())).isFalse();
        assertThat(board.last(B)).map(SeenStatus::age).contains(Duration.ofNanos(1000));
    }

    @Test
    void a_restarted_agents_report_is_accepted_although_its_sequence_restarts() {
        board.put(standby(900).process("old").build());

        assertThat(board.put(standby(1).process("new").state(NodeState.STARTING).build()))
                .isTrue();
        assertThat(board.last(B))
                .hasValueSatisfying(seen -> assertThat(seen.status().state()).isEqualTo(NodeState.STARTING));
    }

    @Test
    void a_late_report_of_an_earlier_process_is_dropped() {
        board.put(standby(900).process("old").build());
        board.put(standby(1).process("new").build());

        assertThat(board.put(standby(901).process("old").build())).isFalse();
        assertThat(board.last(B))
                .hasValueSatisfying(
                        seen -> assertThat(seen.status().agentIncarnation()).isEqualTo("new"));
    }

    @Test
    void listeners_are_notified_only_of_accepted_changes() {
        List<NodeStatus> notified = new ArrayList<>();
        board.subscribe(notified::add);

        board.put(standby(2).build());
        board.put(standby(1).state(NodeState.CATCHING_UP).build());
        board.put(standby(3).build());
        board.put(standby(4).state(NodeState.CATCHING_UP).build());
        board.put(standby(1).process("next").state(NodeState.CATCHING_UP).build());

        assertThat(notified).extracting(NodeStatus::sequence).containsExactly(2L, 4L, 1L);
    }

    @Test
    void a_report_after_a_long_silence_notifies_listeners() {
        List<NodeStatus> notified = new ArrayList<>();
        board.put(standby(1).build());
        board.subscribe(notified::add);

        nanos.addAndGet(SeenStatus.FRESH.toNanos());
        board.put(standby(2).build());
        nanos.addAndGet(SeenStatus.FRESH.toNanos() + 1);
        board.put(standby(3).build());

        assertThat(notified).extracting(NodeStatus::sequence).containsExactly(3L);
    }

    private static StatusBuilder standby(long sequence) {
        return StatusBuilder.standby("node-b", "node-a").sequence(sequence);
    }
}
