package io.quorate.chaos.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.lab.HostProcesses.State;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class HostProcessesTest {
    private static final long USUAL_FLAGS = 0x400040;

    @Test
    void a_process_counts_as_killed_as_soon_as_sigkill_is_pending_but_not_when_it_is_stopped() {
        assertThat(HostProcesses.state(stat("R", USUAL_FLAGS, 0))).isEqualTo(State.ALIVE);
        assertThat(HostProcesses.state(stat("T", USUAL_FLAGS, 1 << 14))).isEqualTo(State.ALIVE);
        assertThat(HostProcesses.state(stat("R", USUAL_FLAGS, 1 << 8))).isEqualTo(State.KILLED);
        assertThat(HostProcesses.state(stat("R", USUAL_FLAGS | 0x4, 0))).isEqualTo(State.KILLED);
        assertThat(HostProcesses.state(stat("Z", USUAL_FLAGS | 0x4, 0))).isEqualTo(State.EXITED);
    }

    @Test
    void a_real_process_is_alive_until_it_is_killed() throws IOException, InterruptedException {
        Process process = new ProcessBuilder("sleep", "60").start();
        try {
            assertThat(HostProcesses.state(process.toHandle())).isEqualTo(State.ALIVE);
        } finally {
            process.destroyForcibly().waitFor();
        }
        assertThat(HostProcesses.state(process.toHandle())).isEqualTo(State.EXITED);
    }

    /** Returns fields 1 to 32 of {@code /proc/PID/stat}, with a command name that contains separators. */
    private static String stat(String state, long flags, long pendingSignals) {
        return "7 (a) b) " + state + " 1 7 7 0 -1 " + flags + " 0".repeat(21) + " " + pendingSignals + " 0";
    }
}
