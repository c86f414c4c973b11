package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the supervisor script of the container manages the agent and PostgreSQL, both of which are stubs here. */
class ImageNodeTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /**
     * A stub agent that records each start. It exits with the code in the file {@code exit} if that exists, and
     * otherwise on a signal. Its stop command stops the node unless the file {@code refusing} exists.
     */
    private static final String AGENT = """
            #!/bin/bash
            if [[ $1 == stop ]]; then
                echo "$*" >stopped
                [[ ! -e refusing ]] || exit 4
                read -r pid <data/postmaster.pid
                kill -INT "$pid"
                kill -KILL "$(<agent.pid)"; exit
            fi
            echo "$*" >>started
            [[ ! -e exit ]] || exit "$(<exit)"
            trap 'read -r pid <data/postmaster.pid; [[ -e /proc/$pid ]] && echo "before the server" >ended; exit 143' TERM
            echo $$ >agent.pid
            while :; do sleep 0.05; done
            """;

    private final Path folder;
    private final Path data;
    private final Process server;
    private @Nullable Process node;

    ImageNodeTest(@TempDir Path temporary) throws IOException {
        folder = temporary.toRealPath();
        data = Files.createDirectory(folder.resolve("data"));
        server = new LocalCluster(temporary).startPostgresStandIn(data);
    }

    @BeforeEach
    void lay_out_a_distribution() throws IOException {
        Path agent = Files.createDirectories(folder.resolve("quorate/bin")).resolve("quorate-agent");
        Files.writeString(agent, AGENT);
        Files.setPosixFilePermissions(agent, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.copy(
                MODULE.resolve("src/main/libexec/restarts.sh"),
                Files.createDirectory(folder.resolve("quorate/libexec")).resolve("restarts.sh"));
    }

    @AfterEach
    void kill_started_processes() throws IOException {
        if (node != null) {
            node.destroyForcibly();
        }
        Path agent = folder.resolve("agent.pid");
        if (Files.exists(agent)) {
            ProcessHandle.of(Long.parseLong(Files.readString(agent).strip())).ifPresent(ProcessHandle::destroyForcibly);
        }
        server.destroyForcibly();
    }

    @Test
    void a_signal_makes_the_agent_stop_the_node() throws Exception {
        Process started = start();
        awaitFile("agent.pid");
        started.destroy();
        assertThat(exitCode(started)).isZero();
        assertThat(folder.resolve("stopped")).content().isEqualTo("stop --accept-slot-loss\n");
        assertThat(folder.resolve("ended")).doesNotExist();
        assertThat(isServerRunning()).isFalse();
    }

    @Test
    void terminates_the_agent_and_then_postgresql_if_the_stop_command_fails() throws Exception {
        Files.createFile(folder.resolve("refusing"));
        Process started = start();
        awaitFile("agent.pid");
        started.destroy();
        assertThat(exitCode(started)).isZero();
        assertThat(folder.resolve("ended")).content().isEqualTo("before the server\n");
        assertThat(isServerRunning()).isFalse();
    }

    @Test
    void a_killed_agent_is_restarted_while_postgresql_keeps_running() throws Exception {
        Process started = start();
        awaitFile("agent.pid");
        String first = Files.readString(folder.resolve("agent.pid")).strip();
        Files.delete(folder.resolve("agent.pid"));
        ProcessHandle.of(Long.parseLong(first)).ifPresent(ProcessHandle::destroyForcibly);
        awaitFile("agent.pid");
        assertThat(isServerRunning()).isTrue();
        assertThat(folder.resolve("started")).content().isEqualTo("run --bootstrap\nrun --bootstrap\n");
        started.destroy();
        assertThat(exitCode(started)).isZero();
    }

    @Test
    void an_error_that_needs_an_operator_stops_the_container_cleanly() throws Exception {
        Files.writeString(folder.resolve("exit"), "5");
        assertThat(exitCode(start())).isEqualTo(5);
        assertThat(folder.resolve("started")).content().isEqualTo("run --bootstrap\n");
        assertThat(isServerRunning()).isFalse();
    }

    /** Asks the kernel, because {@link Process#isAlive} is true until a thread of this JVM has noticed the exit. */
    private boolean isServerRunning() {
        return Files.exists(Path.of("/proc", Long.toString(server.pid()), "cwd"));
    }

    private Process start() throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(List.of(MODULE.resolve("image/quorate-node").toString(), "--bootstrap"));
        builder.environment().clear();
        builder.environment().put("PATH", folder.resolve("quorate/bin") + ":/usr/bin:/bin");
        builder.environment().put("PGDATA", data.toString());
        Process started = builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        node = started;
        return started;
    }

    private void awaitFile(String name) {
        await(name).atMost(DEADLINE).until(() -> Files.exists(folder.resolve(name)));
    }

    private int exitCode(Process started) throws InterruptedException, IOException {
        assertThat(started.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS))
                .as(Files.readString(folder.resolve("log")))
                .isTrue();
        return started.exitValue();
    }
}
