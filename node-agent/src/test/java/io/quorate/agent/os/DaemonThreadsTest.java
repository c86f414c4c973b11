package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

class DaemonThreadsTest {
    @Test
    void threads_are_named_daemons_that_have_not_started() {
        ThreadFactory numbered = DaemonThreads.numbered("api");

        List<Thread> threads = List.of(
                DaemonThreads.create("probe", () -> {}),
                DaemonThreads.named("slots").newThread(() -> {}),
                numbered.newThread(() -> {}),
                numbered.newThread(() -> {}));

        assertThat(threads).extracting(Thread::getName).containsExactly("probe", "slots", "api-1", "api-2");
        assertThat(threads).allMatch(thread -> thread.isDaemon() && thread.getState() == Thread.State.NEW);
    }
}
