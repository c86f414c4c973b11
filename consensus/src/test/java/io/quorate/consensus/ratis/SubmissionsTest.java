package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SubmissionsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(20);

    private final Submissions submissions = new Submissions();
    private final CountDownLatch released = new CountDownLatch(1);

    @AfterEach
    void close() {
        released.countDown();
        submissions.close();
    }

    @Test
    void an_answer_is_passed_on() throws Exception {
        assertThat(get(submissions.request(LONG, reason -> reason, answer -> answer.complete("yes"))))
                .isEqualTo("yes");
    }

    @Test
    void a_request_without_a_response_completes_at_the_deadline() throws Exception {
        assertThat(get(submissions.request(SHORT, reason -> reason, answer -> {})))
                .isEqualTo("no response from the Raft log within 20 ms");
    }

    @Test
    void a_blocked_submission_delays_no_deadline_and_expired_requests_are_skipped() throws Exception {
        AtomicBoolean wasSubmitted = new AtomicBoolean();
        AtomicBoolean isBlocking = new AtomicBoolean();
        // On a busy machine the deadline may pass before the submission runs, so repeat until it has blocked the
        // thread.
        while (!isBlocking.get()) {
            CompletableFuture<String> blocked = submissions.request(SHORT, reason -> reason, answer -> {
                isBlocking.set(true);
                awaitRelease();
            });
            assertThat(get(blocked)).contains("no response");
        }
        CompletableFuture<String> second =
                submissions.request(SHORT, reason -> reason, answer -> wasSubmitted.set(true));

        assertThat(get(second)).contains("no response");
        released.countDown();
        get(submissions.request(LONG, reason -> reason, answer -> answer.complete("third")));
        assertThat(wasSubmitted).isFalse();
    }

    @Test
    void a_submission_that_throws_is_answered_with_its_reason() throws Exception {
        CompletableFuture<String> answer = submissions.request(LONG, reason -> reason, ignored -> {
            throw new IllegalStateException("no server");
        });

        assertThat(get(answer)).contains("no server");
    }

    @Test
    void closing_completes_pending_and_later_requests() throws Exception {
        CompletableFuture<String> open = submissions.request(LONG, reason -> reason, answer -> {});

        submissions.close();

        assertThat(get(open)).contains("closed");
        assertThat(get(submissions.request(LONG, reason -> reason, answer -> answer.complete("yes"))))
                .contains("closed");
    }

    @Test
    void requests_beyond_the_queue_limit_fail_immediately() throws Exception {
        List<CompletableFuture<String>> answers = new ArrayList<>();
        for (int number = 0; number < 1100; number++) {
            answers.add(submissions.request(LONG, reason -> reason, answer -> awaitRelease()));
        }

        assertThat(get(answers.getLast())).contains("1000 requests are already waiting");
    }

    private void awaitRelease() {
        try {
            released.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String get(CompletableFuture<String> answer) throws Exception {
        return answer.get(10, TimeUnit.SECONDS);
    }
}
