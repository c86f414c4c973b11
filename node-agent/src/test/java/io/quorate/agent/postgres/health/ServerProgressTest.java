package io.quorate.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.postgres.health.Activity.Processes;
import io.quorate.agent.postgres.health.Activity.State;
import java.time.Duration;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Each case returns the number of seconds after which a late server no longer counts as slow. */
class ServerProgressTest {
    private static final int OVERLOAD = 300;
    private static final ResponseTimeouts LONG_TIMEOUTS =
            new ResponseTimeouts(Duration.ofSeconds(20), Duration.ofMinutes(5));
    private static final Processes COMPUTING = new Processes(true, false, false, false, false, false, Duration.ZERO);
    private static final Processes STARVED = new Processes(true, true, false, false, false, false, Duration.ZERO);

    private ResponseTimeouts timeouts = ResponseTimeouts.DEFAULT;
    private int second;

    @Test
    void a_server_that_computes_or_writes_is_slow_until_the_overload_timeout() {
        Processes writing = new Processes(false, false, true, false, false, false, Duration.ZERO);

        assertThat(answer(at -> alive(COMPUTING))).isEqualTo(OVERLOAD);
        assertThat(answer(at -> alive(writing))).isEqualTo(OVERLOAD);
    }

    @Test
    void a_server_without_progress_is_not_excused() {
        assertThat(answer(at -> alive(Processes.IDLE))).isEqualTo(1);
        assertThat(answer(at -> alive(at < 40 ? STARVED : Processes.IDLE))).isEqualTo(40);
    }

    @Test
    void busy_backends_do_not_excuse_a_postmaster_that_is_stopped_or_gone() {
        assertThat(answer(at -> new Activity(State.STOPPED, STARVED, true, true)))
                .isEqualTo(1);
        assertThat(answer(at -> new Activity(State.NOT_FOUND, STARVED, true, true)))
                .isEqualTo(1);
    }

    @Test
    void busy_backends_do_not_excuse_a_disk_that_completes_no_writes() {
        assertThat(answer(at -> alive(blocked(at)))).isEqualTo(4);
        assertThat(flush(at -> alive(blocked(at)))).isEqualTo(4);
    }

    @Test
    void a_disk_that_completes_other_writes_excuses_a_blocked_process_for_30_seconds() {
        assertThat(answer(at -> new Activity(State.ALIVE, blocked(at), false, true)))
                .isEqualTo(30);
        assertThat(flush(at -> new Activity(State.ALIVE, blocked(at), true, false)))
                .isEqualTo(30);
    }

    @Test
    void a_long_fsync_that_advances_on_a_working_disk_is_slow_until_the_overload_timeout() {
        IntFunction<Processes> syncing =
                at -> new Processes(false, false, false, false, true, true, Duration.ofSeconds(at));

        assertThat(answer(at -> new Activity(State.ALIVE, syncing.apply(at), true, true)))
                .isEqualTo(OVERLOAD);
        assertThat(flush(at -> new Activity(State.ALIVE, syncing.apply(at), true, true)))
                .isEqualTo(OVERLOAD);
        assertThat(flush(at -> alive(syncing.apply(at))))
                .as("on a disk that completes nothing")
                .isEqualTo(4);
    }

    @Test
    void writes_to_the_data_disk_do_not_hide_that_wal_waits_for_another_disk() {
        int seconds = secondsExcused(
                at -> new Activity(State.ALIVE, blocked(at), false, true),
                (progress, waited) -> progress.excusesLateAnswer(waited, true));

        assertThat(seconds).isEqualTo(4);
    }

    @Test
    void computation_beside_a_stopped_process_does_not_excuse_a_late_answer() {
        assertThat(answer(at -> alive(new Processes(true, false, false, true, false, false, Duration.ZERO))))
                .isEqualTo(1);
    }

    @Test
    void a_flush_is_excused_neither_by_another_disk_nor_by_writes_that_no_process_waits_for() {
        assertThat(flush(at -> new Activity(State.ALIVE, blocked(at), false, true)))
                .isEqualTo(4);
        assertThat(flush(at -> new Activity(State.ALIVE, Processes.IDLE, true, true)))
                .isEqualTo(4);
    }

    @Test
    void a_flush_is_excused_by_a_shortage_of_processors_but_not_by_mere_computation() {
        Processes withStopped = new Processes(true, true, false, true, false, false, Duration.ZERO);

        assertThat(flush(at -> alive(STARVED))).isEqualTo(OVERLOAD);
        assertThat(flush(at -> alive(COMPUTING))).isEqualTo(4);
        assertThat(flush(at -> alive(withStopped))).isEqualTo(4);
    }

    @Test
    void a_longer_unresponsive_timeout_tolerates_a_longer_stall() {
        timeouts = LONG_TIMEOUTS;

        assertThat(answer(at -> alive(Processes.IDLE))).isEqualTo(15);
        assertThat(answer(at -> new Activity(State.STOPPED, STARVED, false, false)))
                .isEqualTo(15);
        assertThat(answer(at -> alive(blocked(at)))).isEqualTo(19);
        assertThat(flush(at -> alive(blocked(at)))).isEqualTo(19);
    }

    @Test
    void progress_never_shortens_the_wait() {
        timeouts = new ResponseTimeouts(Duration.ofSeconds(60), Duration.ofSeconds(10));

        assertThat(answer(at -> alive(COMPUTING))).isEqualTo(60);
    }

    private static Activity alive(Processes processes) {
        return new Activity(State.ALIVE, processes, false, false);
    }

    private static Processes blocked(int seconds) {
        return new Processes(true, true, false, false, true, false, Duration.ofSeconds(seconds));
    }

    private int answer(IntFunction<Activity> activity) {
        return secondsExcused(activity, (progress, waited) -> progress.excusesLateAnswer(waited, false));
    }

    private int flush(IntFunction<Activity> activity) {
        return secondsExcused(activity, ServerProgress::excusesLateFlush);
    }

    private int secondsExcused(IntFunction<Activity> activity, BiPredicate<ServerProgress, Duration> isExcused) {
        ServerProgress progress =
                new ServerProgress(timeouts, now -> activity.apply(second), () -> second * 1_000_000_000L);
        second = 1;
        while (second < 2 * OVERLOAD && isExcused.test(progress, Duration.ofSeconds(second))) {
            second++;
        }
        return second;
    }
}
