package io.quorate.agent.core.events;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.common.EventCode;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReplicatedJournalTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final Instant NOW = Instant.ofEpochMilli(1_700_000_000_000L);

    private final ScriptedLog log = new ScriptedLog().state(ClusterStates.healthy());
    private final ReplicatedJournal journal =
            ReplicatedJournal.start(ClusterStates.NODE_A, log, log::propose, InstantSource.fixed(NOW));

    @AfterEach
    void close() {
        journal.close();
    }

    @Test
    void notes_are_recorded_in_their_order_with_node_and_time() {
        log.answering(this::apply);

        journal.note(Note.of(ClusterStates.EPOCH, EventCode.FENCED, "first"));
        journal.note(Note.requested(ClusterStates.EPOCH, "second", "anna"));

        awaitRecorded("first", "second");
        LoggedDecision last = recorded().get(1);
        assertThat(last.node()).isEqualTo(ClusterStates.NODE_A);
        assertThat(last.requestedBy()).isEqualTo("anna");
        assertThat(last.reportedAtMs()).isEqualTo(NOW.toEpochMilli());
    }

    @Test
    void notes_are_delayed_for_a_limited_time_while_no_node_holds_the_lease() {
        log.state(ClusterStates.expired()).answering(this::apply);
        long begin = System.nanoTime();

        journal.note(Note.of(ClusterStates.EPOCH, EventCode.FENCED, "first"));

        awaitRecorded("first");
        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(900));
    }

    @Test
    void a_note_whose_outcome_got_lost_is_recorded_once() {
        AtomicInteger tries = new AtomicInteger();
        log.answering(command -> {
            ProposalOutcome outcome = apply(command);
            return tries.incrementAndGet() == 1 ? new ProposalOutcome.Unknown("the answer got lost") : outcome;
        });

        journal.note(Note.of(ClusterStates.EPOCH, EventCode.FENCED, "first"));
        awaitRecorded("first");
        journal.note(Note.of(ClusterStates.EPOCH, EventCode.FENCED, "second"));

        awaitRecorded("first", "second");
    }

    @Test
    void notes_are_queued_without_a_leader_and_the_oldest_are_dropped_on_overflow() {
        List<String> notes = IntStream.range(0, 2 * ReplicatedJournal.MAX_QUEUE_SIZE)
                .mapToObj(i -> "note " + i)
                .toList();
        notes.forEach(note -> journal.note(Note.of(ClusterStates.EPOCH, EventCode.FENCED, note)));

        log.answering(this::apply);

        // Some of the oldest notes may already have been in flight when the others arrived.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(recorded())
                        .extracting(LoggedDecision::what)
                        .endsWith(notes.subList(ReplicatedJournal.MAX_QUEUE_SIZE, notes.size())
                                .toArray(String[]::new)));
        assertThat(recorded()).hasSizeLessThan(notes.size() - 100);
    }

    @Test
    void a_text_that_is_too_long_is_truncated_and_not_lost() {
        log.answering(this::apply);

        journal.note(Note.ofRule(ClusterStates.EPOCH, "C09", "x".repeat(10_000), List.of("y".repeat(10_000))));

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(recorded()).hasSize(1));
        assertThat(recorded().get(0).what())
                .hasSize(LoggedDecision.MAX_TEXT_LENGTH)
                .endsWith("…");
    }

    @Test
    void notes_that_are_too_long_for_one_command_take_several() {
        String text = "y".repeat(LoggedDecision.MAX_TEXT_LENGTH);
        List<String> facts = Collections.nCopies(LoggedDecision.MAX_FACTS, text);
        IntStream.range(0, 10).forEach(i -> journal.note(Note.ofRule(ClusterStates.EPOCH, "C09", "note " + i, facts)));

        log.answering(this::apply);

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(recorded()).hasSize(10));
    }

    /** Applies the command like the Raft log does, and makes the new state visible immediately. */
    private synchronized ProposalOutcome apply(ClusterCommand command) {
        ClusterState before = requireNonNull(log.applied()).state();
        Transition transition = ClusterStateMachine.apply(before, command);
        log.state(transition.state());
        return transition
                .rejection()
                .<ProposalOutcome>map(rejection -> new ProposalOutcome.Rejected(1, rejection))
                .orElse(new ProposalOutcome.Applied(1));
    }

    private List<LoggedDecision> recorded() {
        return log.applied().state().decisions().latest();
    }

    private void awaitRecorded(String... texts) {
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(recorded()).extracting(LoggedDecision::what).containsExactly(texts));
    }
}
