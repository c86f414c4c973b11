package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ProcessLivenessTest {
    private static final long NO_PROCESS = 0;

    private final ProcessLiveness watch = new ProcessLiveness();
    private StandInServer server;

    @TempDir
    private Path directory;

    @BeforeEach
    void set_up() {
        server = new StandInServer(directory);
    }

    @AfterEach
    void kill_remaining_processes() {
        server.close();
    }

    @Test
    void a_process_lives_until_it_is_killed_also_while_it_is_stopped() {
        long process = server.startProcess();
        assertThat(watch.isAlive(process)).isTrue();
        StandInServer.stop(process);
        assertThat(watch.isAlive(process)).isTrue();

        StandInServer.signal("-KILL", process);

        StandInServer.awaitTrue("exit of process " + process, () -> !watch.isAlive(process));
        assertThat(watch.isAlive(process)).isFalse();
    }

    @Test
    void each_process_is_distinguished_from_the_previous_one() {
        long ended = server.startProcess();
        assertThat(watch.isAlive(ended)).isTrue();
        StandInServer.signal("-KILL", ended);
        StandInServer.awaitTrue("exit of process " + ended, () -> !StandInServer.isLiving(ended));

        assertThat(watch.isAlive(server.startProcess())).isTrue();
        assertThat(watch.isAlive(ended)).isFalse();
        assertThat(watch.isAlive(NO_PROCESS)).isFalse();
    }

    @Test
    void a_zombie_does_not_live() {
        assertThat(watch.isAlive(server.startZombie())).isFalse();
    }
}
