package io.quorate.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.postgres.health.Activity.Processes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Samples a shell that stands in for a postmaster. It starts a child for each line of input. */
class ProcessSamplerTest {
    private static final long SECOND = 1_000_000_000;

    private final List<Process> shells = new ArrayList<>();

    @AfterEach
    void killShells() {
        for (Process shell : shells) {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
    }

    @Test
    void a_new_runnable_child_counts_only_if_it_is_still_running_in_the_next_sample() throws IOException {
        Process shell = new ProcessBuilder(
                        "bash", "-c", "echo; read -r; while ((SECONDS < 60)); do :; done & echo; wait")
                .start();
        shells.add(shell);
        assertThat(shell.getInputStream().read()).isEqualTo('\n');
        ProcessSampler sampler = new ProcessSampler(shell.pid());
        awaitSleep(shell);
        assertThat(sampler.sample(SECOND).isComputing()).isFalse();

        shell.getOutputStream().close();
        assertThat(shell.getInputStream().read()).isEqualTo('\n');
        awaitSleep(shell);
        Processes withNewChild = sampler.sample(2 * SECOND);
        Processes later = sampler.sample(3 * SECOND);

        assertThat(withNewChild.isComputing()).isFalse();
        assertThat(later.isComputing()).isTrue();
    }

    private static void awaitSleep(Process shell) {
        await().atMost(Duration.ofMinutes(1))
                .until(() ->
                        ProcessSampler.file(shell.pid(), "status").orElse("").contains("State:\tS"));
    }
}
