package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.Progress;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DeadlineTest {
    private static final Duration STALL = Duration.ofMillis(200);
    private static final Duration POLL = Duration.ofMillis(5);

    private final AtomicLong counter = new AtomicLong();
    private final Progress advancing = () -> Optional.of(counter.incrementAndGet());

    @Test
    void a_deadline_is_extended_while_the_value_changes_and_passes_when_it_stalls() throws Exception {
        Deadline working = Deadline.in(STALL.multipliedBy(3));
        Deadline deadline =
                Deadline.afterStall(STALL, () -> working.hasPassed() ? Optional.of(0L) : advancing.measure());

        deadline.await("for the work", POLL, working::hasPassed);

        assertThatThrownBy(() -> deadline.await("for a condition that is never true", POLL, () -> false))
                .isInstanceOf(OperationFailed.class);
    }

    @Test
    void a_measurement_that_fails_intermittently_is_not_progress() {
        Progress flapping = () -> counter.incrementAndGet() % 2 == 0 ? Optional.empty() : Optional.of("same");
        Deadline deadline = Deadline.afterStall(STALL, flapping).extendedBy(() -> Optional.of("constant"));

        assertThatThrownBy(() -> deadline.await("for a condition that is never true", POLL, () -> false))
                .isInstanceOf(OperationFailed.class);
    }

    @Test
    void a_limit_for_one_step_is_not_extended() {
        Deadline step = Deadline.afterStall(STALL, advancing).atMost(Duration.ofHours(1));

        assertThatThrownBy(() -> step.await("for a condition that is never true", POLL, () -> false))
                .isInstanceOf(OperationFailed.class);
    }

    @Test
    void a_program_continues_while_its_child_writes() throws Exception {
        String writer = "(for i in $(seq 30); do printf %9000s x; sleep 0.1; done >/dev/null); true";

        assertThat(run(writer, Duration.ofMillis(1500)).isSuccess()).isTrue();
    }

    @Test
    void an_idle_program_is_killed() throws Exception {
        assertThat(run("sleep 50", STALL).isTimedOut()).isTrue();
    }

    @Test
    void progress_is_shown_until_the_note_is_closed() throws Exception {
        Problems problems = new Problems();
        Deadline deadline;
        try (Problems.ProgressNote note = problems.progressOf("checkpoint")) {
            deadline = Deadline.afterStall(STALL, note.showing(advancing, () -> "8 MB written"));
            deadline.await("for the note", POLL, () -> !problems.all().isEmpty());
            assertThat(problems.remarks().notes())
                    .filteredOn(remark -> remark.code() == ProblemCode.OPERATION_IN_PROGRESS)
                    .extracting(Remark::text)
                    .singleElement()
                    .asString()
                    .matches("checkpoint in progress for \\d+ s: 8 MB written");
        }
        long measurements = counter.get();
        deadline.await("for another measurement", POLL, () -> counter.get() > measurements);
        assertThat(problems.all()).isEmpty();
    }

    @Test
    void an_operation_that_stalls_in_its_first_second_is_shown() throws Exception {
        Problems problems = new Problems();
        try (Problems.ProgressNote note = problems.progressOf("rewind")) {
            note.show("copied 0 of 99 MB");

            Deadline.in(Duration.ofSeconds(30))
                    .await("for the note", POLL, () -> !problems.all().isEmpty());

            assertThat(problems.all())
                    .singleElement()
                    .asString()
                    .matches("rewind in progress for [1-9]\\d* s: copied 0 of 99 MB");
        }
    }

    private static ProgramRun run(String script, Duration limit) throws Exception {
        return new Programs()
                .run(List.of("bash", "-c", script), Map.of(), Deadline.afterIdleProgram(limit)::limit, line -> {});
    }
}
