package io.quorate.agent.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.ActionResult;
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

class ChoreTest {
    private static final Chore.Work FAILING = phases -> {
        throw new IOException("the disk is full");
    };

    private final AtomicLong now = new AtomicLong();
    private final Chore chore = new Chore(
            "backup", new Chore.Patience(Duration.ofSeconds(10), Duration.ofSeconds(30), 1), now::get, () -> {});

    @AfterEach
    void close() {
        chore.close();
    }

    private ActionResult<String> run(Chore.Work work) throws Exception {
        return chore.order(work, phase -> {}).get(20, TimeUnit.SECONDS);
    }

    @Test
    void the_second_failure_in_a_row_is_an_alarm_until_it_works() throws Exception {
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
    void people_wait_for_what_is_under_way_and_not_without_a_limit() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        Chore.Work slow = phases -> Optional.of("ended: " + end.await(20, TimeUnit.SECONDS));
        List<String> told = new ArrayList<>();
        assertThat(chore.offer(slow)).isTrue();
        assertThat(chore.offer(slow)).isFalse();
        CompletableFuture<ActionResult<String>> second = chore.order(slow, told::add);
        CompletableFuture<ActionResult<String>> third = chore.order(slow, told::add);

        assertThat(run(slow)).isInstanceOf(ActionResult.Failed.class);
        assertThat(told).containsOnly("waiting for the backup that is under way");
        end.countDown();
        assertThat(List.of(second.get(20, TimeUnit.SECONDS), third.get(20, TimeUnit.SECONDS)))
                .containsOnly(ActionResult.done("ended: true"));
    }
}
