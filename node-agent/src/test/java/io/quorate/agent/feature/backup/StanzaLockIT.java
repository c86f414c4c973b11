package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.archive.BackedUpServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the creation of a stanza while another process holds the lock that pgBackRest takes to archive WAL. */
@Tag("slow")
@Tag("backup")
class StanzaLockIT {
    private BackedUpServer server;
    private Process holder;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer();
        server.startWithoutStanza("repo1-path=" + server.repository + "\n");
    }

    @AfterEach
    void remove() throws Exception {
        holder.descendants().forEach(ProcessHandle::destroyForcibly);
        boolean hasEnded = holder.destroyForcibly().waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
        server.close();
        assertThat(hasEnded).isTrue();
    }

    @Test
    void the_agent_waits_for_a_lock_that_is_held_briefly() throws Exception {
        holdArchiveLock(Duration.ofSeconds(3));

        assertThat(server.backups().createStanza(server.plan, LIMIT)).startsWith("created stanza");
        assertThat(server.backUp("full")).startsWith("created backup");
    }

    @Test
    void a_lock_that_is_not_released_is_reported() throws Exception {
        holdArchiveLock(LIMIT);

        assertThatThrownBy(() -> server.backups().createStanza(server.plan, LIMIT))
                .hasMessageContaining("is another pgBackRest process running?");
    }

    /** Locks two files, because the name depends on the version of pgBackRest. */
    private void holdArchiveLock(Duration time) throws IOException {
        Path locks = server.servers.root().resolve("node-locks");
        holder = new ProcessBuilder(server.asServerUser(
                        "flock",
                        locks.resolve("test-archive.lock").toString(),
                        "flock",
                        locks.resolve("test-archive-1.lock").toString(),
                        "sh",
                        "-c",
                        "echo locked; exec sleep " + time.toSeconds()))
                .redirectErrorStream(true)
                .start();
        assertThat(holder.inputReader(UTF_8).readLine()).isEqualTo("locked");
    }
}
