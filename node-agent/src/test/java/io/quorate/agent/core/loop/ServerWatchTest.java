package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.os.LoneServerProcess;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ServerWatchTest {
    @Test
    void the_exit_of_the_postmaster_makes_a_poll_due() {
        CompletableFuture<Boolean> exit = new CompletableFuture<>();
        CompletableFuture<Thread> polling = new CompletableFuture<>();
        try (LoopCluster cluster = LoopCluster.healthy()) {
            FakePostgresServer server = cluster.a().server();
            ServerWatch watch = new ServerWatch(
                    server,
                    new ChildProcess(server.postmaster(), exit),
                    () -> 0,
                    (observation, generation) -> polling.complete(Thread.currentThread()));
            try (watch) {
                watch.start();
                await().until(() -> exit.getNumberOfDependents() == 1);
            }
            await().until(() -> !polling.join().isAlive());
            assertThat(watch.isDue(Duration.ZERO, Optional.empty())).isFalse();

            exit.complete(true);

            assertThat(watch.isDue(Duration.ZERO, Optional.empty())).isTrue();
        }
    }

    @Test
    void the_exit_of_a_standby_is_left_to_the_next_poll() {
        CompletableFuture<Boolean> exit = new CompletableFuture<>();
        AtomicInteger polls = new AtomicInteger();
        try (LoopCluster cluster = LoopCluster.healthy();
                ServerWatch watch = new ServerWatch(
                        cluster.b().server(),
                        new ChildProcess(cluster.b().server().postmaster(), exit),
                        () -> 0,
                        (observation, generation) -> polls.incrementAndGet())) {
            watch.requestPoll();
            watch.start();
            await().until(() -> polls.get() >= 2);

            assertThat(exit.getNumberOfDependents()).isZero();
        }
    }

    private record ChildProcess(Optional<Long> postmaster, CompletableFuture<?> exit) implements LoneServerProcess {
        @Override
        public Optional<CompletableFuture<?>> exitOf(long pid) {
            return Optional.of(exit);
        }

        @Override
        public boolean killAll(Duration deadline) {
            throw new AssertionError("the watch must not kill the server");
        }
    }
}
