package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the agent lock with two competing processes. */
public class AgentLockTest {
    @TempDir
    Path folder;

    /**
     * Runs as the competing process. It tries to take the lock, prints the result, and holds the lock until it is
     * killed.
     */
    public static void main(String[] state) throws IOException {
        Optional<AgentLock> lock = AgentLock.tryAcquire(Path.of(state[0]));
        System.out.println(lock.isPresent());
        var _ = System.in.read();
    }

    /** Starts a process that takes the lock like an agent. */
    public static Process start(Path state) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        AgentLockTest.class.getName(),
                        state.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    @Test
    void one_process_holds_the_lock_until_it_exits_or_is_killed() throws Exception {
        Path state = folder.resolve("new/state");
        Process other = start(state);
        try {
            assertThat(other.inputReader().readLine()).isEqualTo("true");
            assertThat(AgentLock.acquire(state, Duration.ofMillis(100))).isEmpty();
        } finally {
            other.destroyForcibly();
        }

        Optional<AgentLock> taken = AgentLock.acquire(state, Duration.ofSeconds(30));

        assertThat(taken).isPresent();
        taken.get().close();
    }

    @Test
    void keeping_agents_out_needs_no_write_permission() throws Exception {
        Files.copy(Path.of("/bin/sleep"), folder.resolve("agent.lock"));
        // The file of a running program cannot be opened for writing, even by root.
        Process busy = new ProcessBuilder(folder.resolve("agent.lock").toString(), "600").start();
        try (AgentLock held = AgentLock.tryAcquireShared(folder).orElseThrow()) {
            assertThat(held).isNotNull();
        } finally {
            busy.destroyForcibly().waitFor();
        }

        try (AgentLock held = AgentLock.tryAcquireShared(folder).orElseThrow()) {
            assertThat(held).isNotNull();
            Process other = start(folder);
            assertThat(other.inputReader().readLine()).isEqualTo("false");
            other.destroyForcibly();
        }
        Process agent = start(folder);
        try {
            assertThat(agent.inputReader().readLine()).isEqualTo("true");
            assertThat(AgentLock.tryAcquireShared(folder)).isEmpty();
        } finally {
            agent.destroyForcibly();
        }
    }
}
