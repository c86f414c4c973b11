package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SchedulerTest {
    private final Scheduler scheduler = new Scheduler();
    private final Semaphore runs = new Semaphore(0);
    private final Semaphore gate = new Semaphore(0);

    @AfterEach
    void stop() {
        scheduler.close();
    }

    private void awaitRuns(int count) throws InterruptedException {
        assertThat(runs.tryAcquire(count, 4, TimeUnit.SECONDS)).isTrue();
    }

    private void assertNoRun() throws InterruptedException {
        assertThat(runs.tryAcquire(200, TimeUnit.MILLISECONDS)).isFalse();
    }

    private void block() throws InterruptedException {
        runs.release();
        gate.acquire();
    }

    @Test
    void an_event_does_not_bring_the_first_run_forward() throws InterruptedException {
        scheduler.start(TaskRunner.of(Task.BACKUPS, runs::release));
        scheduler.observe(TaskEvent.SETTINGS, "n1", List.of());
        assertNoRun();
    }

    @Test
    void only_a_listed_event_with_new_values_starts_a_task_even_while_another_is_blocked() throws InterruptedException {
        scheduler.start(TaskRunner.of(Task.PARAMETERS, this::block));
        scheduler.start(TaskRunner.of(Task.ADDRESSES, runs::release));
        awaitRuns(2);

        scheduler.observe(TaskEvent.SETTINGS, "n1", List.of(1));
        awaitRuns(1);

        scheduler.observe(TaskEvent.SETTINGS, "n1", List.of(1));
        scheduler.observe(TaskEvent.STATUS, "n1", List.of(2));
        assertNoRun();
    }

    @Test
    void requests_during_a_run_cause_exactly_one_more() throws InterruptedException {
        try (TaskRunner task = TaskRunner.of(Task.OFFLINE_RESTORE, this::block)) {
            task.start();
            awaitRuns(1);
            task.runSoon();
            task.runSoon();
            gate.release(3);
            awaitRuns(1);
            assertNoRun();
        }
    }

    @Test
    void the_short_period_follows_a_failure_unfinished_work_and_any_event() throws InterruptedException {
        AtomicInteger count = new AtomicInteger();
        try (TaskRunner task = new TaskRunner(Task.DISK_RESERVE, () -> {
            runs.release();
            if (count.incrementAndGet() == 1) {
                throw new IOException("failed");
            }
            return count.get() > 2;
        })) {
            task.start(Duration.ofHours(1));
            awaitRuns(3);
            assertNoRun();
            assertNoRun();

            task.on(TaskEvent.CLUSTER);
            awaitRuns(2);
        }
    }

    @Test
    void an_outage_postpones_a_run_only_for_a_limited_time() throws InterruptedException {
        scheduler.start(TaskRunner.of(Task.PARAMETERS, runs::release));
        awaitRuns(1);

        scheduler.setOutage(true);
        scheduler.observe(TaskEvent.SETTINGS, "n1", List.of());

        assertNoRun();
        awaitRuns(1);
    }

    @Test
    void a_stop_completes_the_waiting_actions_and_refuses_new_ones() throws InterruptedException {
        TaskRunner task = TaskRunner.of(Task.OFFLINE_RESTORE, this::block);
        task.start();
        awaitRuns(1);
        assertThat(task.execute(runs::release)).isTrue();

        task.stopAfterCurrentRun();
        task.close();
        gate.release();

        awaitRuns(1);
        assertThat(task.execute(runs::release)).isFalse();
    }

    @Test
    void closing_interrupts_a_run() throws InterruptedException {
        scheduler.start(TaskRunner.of(Task.REPAIR, () -> {
            try {
                block();
            } finally {
                runs.release();
            }
        }));
        awaitRuns(1);

        scheduler.close();

        awaitRuns(1);
    }
}
