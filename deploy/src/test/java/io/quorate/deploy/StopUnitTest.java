package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the script that systemd runs when the agent's unit stops, with stubs for systemd and the agent. */
class StopUnitTest {
    private static final Path SCRIPT =
            Path.of(System.getProperty("basedir", "")).resolve("src/main/libexec/stop-unit");

    @TempDir
    Path folder;

    private Path home = Path.of("");

    @BeforeEach
    void lay_out_a_distribution() throws IOException {
        home = folder.resolve("a distribution");
        Files.createDirectories(home.resolve("libexec"));
        Files.copy(SCRIPT, home.resolve("libexec/stop-unit"));
        program(home.resolve("bin/quorate-agent"), "echo \"agent: $*\"; exit 4");
    }

    private static void program(Path file, String script) throws IOException {
        Files.createDirectories(file.resolveSibling(""));
        Files.writeString(file, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private CommandRun run(String systemctl) throws IOException {
        return run(systemctl, "exec sh \"$0\"");
    }

    /**
     * Runs the script with a stub for systemctl.
     *
     * @param call the shell command that invokes the script, whose path is in $0
     */
    private CommandRun run(String systemctl, String call) throws IOException {
        program(folder.resolve("programs/systemctl"), systemctl);
        return CommandRun.of(
                Map.of("PATH", folder.resolve("programs") + ":/usr/bin:/bin"),
                List.of("sh", "-c", call, home.resolve("libexec/stop-unit").toString()));
    }

    @Test
    void after_the_agent_exits_the_node_is_stopped_only_if_processes_remain() throws IOException {
        Path processes = folder.resolve("cgroup.procs");
        String stop = "echo '1234 quorate-agent.service stop running'";
        CommandRun stopped = new CommandRun(4, "agent: stop --accept-slot-loss\n");

        assertThat(run(stop, "echo $$ >" + processes + "; exec sh \"$0\" " + processes))
                .isEqualTo(new CommandRun(0, ""));
        assertThat(run(stop, "printf '%s\\n' 1 $$ >" + processes + "; exec sh \"$0\" " + processes))
                .isEqualTo(stopped);
        assertThat(run(stop, "exec sh \"$0\" " + folder.resolve("missing"))).isEqualTo(stopped);
    }

    @Test
    void a_server_that_is_left_in_a_subgroup_is_stopped() throws IOException {
        Path processes = Files.createFile(folder.resolve("cgroup.procs"));
        Files.writeString(Files.createDirectory(folder.resolve("postgres")).resolve("cgroup.procs"), "1\n");

        assertThat(run("echo '1234 quorate-agent.service stop running'", "exec sh \"$0\" " + processes))
                .isEqualTo(new CommandRun(4, "agent: stop --accept-slot-loss\n"));
    }

    @Test
    void controllers_are_disabled_only_if_systemd_would_start_the_next_agent_in_the_services_own_group()
            throws IOException {
        Path group = Files.createDirectory(folder.resolve("quorate-agent.service"));
        String call = "exec sh \"$0\" " + Files.createFile(group.resolve("cgroup.procs"));
        Path controllers = Files.writeString(group.resolve("cgroup.subtree_control"), "cpu memory\n");

        assertThat(run("echo 'systemd 257 (257.4)'", call).exitCode()).isZero();
        assertThat(controllers).hasContent("cpu memory");

        assertThat(run("echo 'systemd 252 (252.38)'", call).exitCode()).isZero();
        assertThat(controllers).hasContent("cpu memory\n-cpu\n-memory");
    }

    @Test
    void stopping_the_unit_stops_the_node() throws IOException {
        assertThat(
                        run(
                                "[ \"$1 $4\" = 'list-jobs quorate-agent.service' ] && echo '1234 quorate-agent.service stop running'"))
                .isEqualTo(new CommandRun(4, "agent: stop --accept-slot-loss\n"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo '1234 quorate-agent.service restart running'",
                "echo '1234 quorate-agent.service start waiting'",
                "echo 'No jobs listed.'",
                "exit 1",
                "echo '7 stop.service stop running'"
            })
    void postgresql_keeps_running_on_a_restart_or_an_unknown_job(String systemctl) throws IOException {
        assertThat(run(systemctl)).isEqualTo(new CommandRun(0, ""));
    }

    @Test
    void the_node_is_stopped_as_the_user_of_the_unit() throws IOException {
        program(folder.resolve("programs/setpriv"), "echo \"$1 $3 $5\"");

        assertThat(run("[ $1 = show ] && echo nobody || echo '1234 quorate-agent.service stop running'"))
                .isEqualTo(new CommandRun(0, "--reuid=nobody --init-groups stop\n"));
    }

    @Test
    void an_instance_reacts_only_to_a_stop_of_its_own_unit() throws IOException {
        String call = "QUORATE_INSTANCE=sales exec sh \"$0\"";

        assertThat(run("echo '1 quorate-agent@sales.service stop running'", call))
                .isEqualTo(new CommandRun(4, "agent: stop --accept-slot-loss\n"));
        assertThat(run("echo '1 quorate-agent.service stop running'", call)).isEqualTo(new CommandRun(0, ""));
    }
}
