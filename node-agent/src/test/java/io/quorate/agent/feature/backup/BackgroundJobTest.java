package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.operations.Registries;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.OperationKind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BackgroundJobTest {
    private static final BackgroundJob.Work FAILING = phases -> {
        throw new IOException("the disk is full");
    };

    private final AtomicLong now = new AtomicLong();
    private final RunningOperations operations = Registries.alone();
    private final BackgroundJob chore = new BackgroundJob(
            "backup",
            OperationKind.BACKUP,
            operations,
            new BackgroundJob.Backoff(Duration.ofSeconds(10), Duration.ofSeconds(30), 1),
            now::get,
            () -> {});

    @AfterEach
    void close() {
        chore.close();
    }

    private ActionResult<String> run(BackgroundJob.Work work) throws Exception {
        return chore.submit("backup", "anna", work, phase -> {}).get(20, TimeUnit.SECONDS);
    }

    @Test
    void second_consecutive_failure_raises_an_alarm_until_a_run_succeeds() throws Exception {
        assertThat(run(FAILING)).isEqualTo(ActionResult.failed("the disk is full"));
        assertThat(chore.alarm()).isEmpty();
        assertThat(run(FAILING)).isInstanceOf(ActionResult.Failed.class);
        assertThat(chore.alarm()).contains("the disk is full");

        assertThat(run(phases -> Optional.of("made one"))).isEqualTo(ActionResult.done("made one"));
        assertThat(chore.alarm()).isEmpty();
    }

    @Test
    void the_schedule_waits_longer_after_each_failure_up_to_a_limit() throws Exception {
        for (int i = 0; i < 70; i++) {
            assertThat(run(FAILING)).isInstanceOf(ActionResult.Failed.class);
        }
        now.set(Duration.ofSeconds(29).toNanos());
        assertThat(chore.offer(FAILING)).isFalse();
        now.set(Duration.ofSeconds(30).toNanos());
        assertThat(chore.offer(FAILING)).isTrue();
    }

    @Test
    void a_cancelled_run_is_no_failure_and_postpones_the_schedule() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        CompletableFuture<ActionResult<String>> result = chore.submit(
                "backup",
                "anna",
                phases -> {
                    started.countDown();
                    return Optional.of("ended: " + new CountDownLatch(1).await(20, TimeUnit.SECONDS));
                },
                phase -> {});
        assertThat(started.await(20, TimeUnit.SECONDS)).isTrue();

        assertThat(operations.cancel(OperationKind.BACKUP, "bob")).isEmpty();

        assertThat(result.get(10, TimeUnit.SECONDS)).isEqualTo(ActionResult.failed("the backup was cancelled by bob"));
        assertThat(chore.hasFailed()).isFalse();
        assertThat(chore.offer(FAILING)).isFalse();
        now.set(Duration.ofHours(1).toNanos());
        assertThat(chore.offer(FAILING)).isTrue();
    }

    @Test
    void queues_a_limited_number_of_operator_requests_behind_the_running_job() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        BackgroundJob.Work slow = phases -> Optional.of("ended: " + end.await(20, TimeUnit.SECONDS));
        List<String> reportedPhases = new ArrayList<>();
        assertThat(chore.offer(slow)).isTrue();
        assertThat(chore.offer(slow)).isFalse();
        CompletableFuture<ActionResult<String>> second = chore.submit("backup", "anna", slow, reportedPhases::add);
        CompletableFuture<ActionResult<String>> third = chore.submit("backup", "anna", slow, reportedPhases::add);

        assertThat(run(slow)).isInstanceOf(ActionResult.Failed.class);
        assertThat(reportedPhases).containsOnly("waiting for the running job of type \"backup\" to finish");
        end.countDown();
        assertThat(List.of(second.get(20, TimeUnit.SECONDS), third.get(20, TimeUnit.SECONDS)))
                .containsOnly(ActionResult.done("ended: true"));
    }
}
