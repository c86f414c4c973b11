package io.quorate.client.invocation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Outcome;
import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ProgressWaitTest {
    private static final Duration STALL = Duration.ofMillis(1500);

    private final ProgressWait wait = new ProgressWait(STALL, false, line -> {}, reason -> () -> {});

    @Test
    void a_call_continues_while_messages_arrive() {
        Consumer<String> messages = wait.counting(message -> {});

        Outcome<String> outcome = wait.call(timeout -> {
            Timeouts work = Timeouts.of(STALL.multipliedBy(2));
            while (work.pauseBeforeRetry()) {
                messages.accept("progress");
            }
            return new Outcome.Done<>(timeout.compareTo(work.elapsed()) > 0 ? "done" : "timed out");
        });

        assertThat(outcome).isEqualTo(new Outcome.Done<>("done"));
    }

    @Test
    void a_note_that_does_not_change_is_no_progress() {
        ClusterStatus status = statusWithNote("checkpoint in progress for 1 s: 8 MB written");

        Outcome<String> outcome = wait.call(timeout -> {
            for (Timeouts work = Timeouts.of(timeout); work.pauseBeforeRetry(); ) {
                wait.observe(status, "n1");
            }
            return new Outcome.Done<>("done");
        });

        assertThat(outcome).isEqualTo(new Outcome.Unknown<>("no progress was reported for 1 s"));
    }

    @Test
    void a_note_that_changes_is_progress() {
        for (Timeouts work = Timeouts.of(STALL.multipliedBy(2)); work.left().toMillis() > 0; ) {
            wait.observe(statusWithNote("checkpoint in progress for " + work.elapsed()), "n1");
            assertThat(wait.pauseBeforeRetry()).isTrue();
        }
    }

    @Test
    void an_explicit_timeout_is_passed_to_the_call() {
        assertThat(new ProgressWait(STALL, true, line -> {}, reason -> () -> {}).call(Outcome.Done::new))
                .isEqualTo(new Outcome.Done<>(STALL));
    }

    private static ClusterStatus statusWithNote(String note) {
        return ClusterStatus.newBuilder()
                .addProblems(Problem.newBuilder()
                        .setCode(ProblemCode.OPERATION_IN_PROGRESS.id())
                        .setNode("n1")
                        .setWhat(note))
                .build();
    }
}
