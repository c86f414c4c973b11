package io.quorate.agent.app.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.service.AgentLock;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests commands that root runs on behalf of the owning user, with a fake launcher. */
@Requires(root = true)
class RunAsOwnerTest {
    private static final String HOME = "quorate.home";
    private static final int UNPRIVILEGED_ID = 65_534;

    @TempDir
    Path folder;

    private String homeBefore = "";
    private final StringWriter err = new StringWriter();

    @BeforeEach
    void lay_out_a_distribution() throws IOException {
        homeBefore = System.getProperty(HOME, "");
        Files.setAttribute(folder, "unix:mode", 01777);
        Path launcher = Files.createDirectories(folder.resolve("bin")).resolve("quorate-agent");
        Files.writeString(
                launcher, "#!/bin/sh\nfor word; do echo \"$(id -u) $word\"; done >" + folder + "/heard\nexit 5\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        System.setProperty(HOME, folder.toString());
    }

    @AfterEach
    void restore_home_property() {
        System.setProperty(HOME, homeBefore);
    }

    private Optional<Integer> run(Path file) throws Exception {
        return RunAsOwner.runNew(file, List.of("init", "a b"), new PrintWriter(err, true));
    }

    @Test
    void new_node_is_created_as_the_owner_of_its_directory() throws Exception {
        Path etc = Files.createDirectory(folder.resolve("etc"));
        Files.setAttribute(etc, "unix:uid", UNPRIVILEGED_ID);
        Files.setAttribute(etc, "unix:gid", UNPRIVILEGED_ID);

        assertThat(run(etc.resolve("quorate-agent.yaml"))).contains(5);
        assertThat(folder.resolve("heard"))
                .content()
                .isEqualTo(UNPRIVILEGED_ID + " init\n" + UNPRIVILEGED_ID + " a b\n");
    }

    @Test
    void secrets_are_created_as_the_owner_of_their_directory() throws Exception {
        Path secrets = Files.createDirectory(folder.resolve("secrets"));
        Files.setAttribute(secrets, "unix:uid", UNPRIVILEGED_ID);
        Files.setAttribute(secrets, "unix:gid", UNPRIVILEGED_ID);

        assertThat(new CommandLine(new SecretsCommand()).execute("--directory", secrets.toString()))
                .isEqualTo(5);

        assertThat(Files.readAllLines(folder.resolve("heard")))
                .containsExactly(
                        UNPRIVILEGED_ID + " secrets",
                        UNPRIVILEGED_ID + " --directory",
                        UNPRIVILEGED_ID + " " + secrets);
        assertThat(secrets).isEmptyDirectory();
    }

    /** Such an agent has neither a data directory nor a Raft log. */
    @Test
    void bootstrapping_agent_is_also_stopped_as_its_user() throws Exception {
        Path file = writeConfig(folder);
        RunAsOwner program = new RunAsOwner(ConfigFile.read(file, Map.of()).config());
        PrintWriter out = new PrintWriter(err, true);
        assertThat(program.run(file, List.of("stop"), "nothing to stop", out)).contains(0);
        assertThat(err.toString()).contains("nothing to stop");

        Path lock = AgentLock.path(Files.createDirectory(folder.resolve("state")));
        Files.setAttribute(Files.createFile(lock), "unix:uid", UNPRIVILEGED_ID);
        Files.setAttribute(lock, "unix:gid", UNPRIVILEGED_ID);

        assertThat(program.run(file, List.of("stop"), "nothing to stop", out)).contains(5);
        assertThat(folder.resolve("heard")).content().isEqualTo(UNPRIVILEGED_ID + " stop\n");
    }

    @Test
    void does_not_switch_user_if_the_directory_is_missing_or_owned_by_root() throws Exception {
        assertThat(run(folder.resolve("missing/quorate-agent.yaml"))).isEmpty();
        assertThat(run(Files.createDirectory(folder.resolve("roots")).resolve("quorate-agent.yaml")))
                .isEmpty();
        assertThat(folder.resolve("heard")).doesNotExist();
    }

    @Test
    void a_configuration_that_names_a_directory_of_root_is_used_as_its_own_user() throws Exception {
        Path etc = Files.createDirectory(folder.resolve("etc"));
        Files.setAttribute(etc, "unix:uid", UNPRIVILEGED_ID);
        Files.createDirectory(folder.resolve("data"));
        Path file = writeConfig(etc);
        RunAsOwner program = new RunAsOwner(ConfigFile.read(file, Map.of()).config());

        assertThat(program.run(file, List.of("stop"), "nothing to stop", new PrintWriter(err, true)))
                .contains(5);

        assertThat(folder.resolve("heard")).content().isEqualTo(UNPRIVILEGED_ID + " stop\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"etc", "etc/agent.yaml", "data"})
    void a_user_who_can_change_the_configuration_or_a_link_cannot_choose_another_account(String owned)
            throws Exception {
        Path file = writeConfig(Files.createDirectory(folder.resolve("etc")));
        Path other = Files.createDirectory(folder.resolve("other"));
        Files.setAttribute(other, "unix:uid", UNPRIVILEGED_ID - 1);
        Files.createSymbolicLink(folder.resolve("data"), other);
        Files.setAttribute(folder.resolve(owned), "unix:uid", UNPRIVILEGED_ID, LinkOption.NOFOLLOW_LINKS);

        assertThat(stop(file)).contains(AgentExit.PRECONDITION.code());
        assertThat(err.toString()).contains("root does not switch to user");
        assertThat(folder.resolve("heard")).doesNotExist();
    }

    @Test
    void a_file_of_another_user_in_a_directory_of_root_is_not_used_as_root() throws Exception {
        Files.createDirectory(folder.resolve("data"));
        Path file = writeConfig(folder);
        assertThat(RunAsOwner.refusalOfRoot(file)).isEmpty();
        Files.setAttribute(file, "unix:uid", UNPRIVILEGED_ID);
        assertThat(RunAsOwner.refusalOfRoot(file)).isPresent();

        assertThat(stop(file)).contains(5);
        assertThat(folder.resolve("heard")).content().isEqualTo(UNPRIVILEGED_ID + " stop\n");
    }

    private Optional<Integer> stop(Path file) throws Exception {
        return new RunAsOwner(ConfigFile.read(file, Map.of()).config())
                .run(file, List.of("stop"), "nothing to stop", new PrintWriter(err, true));
    }

    private Path writeConfig(Path directory) throws IOException {
        return Files.writeString(directory.resolve("agent.yaml"), """
                cluster: demo
                node: node-a
                state_directory: %1$s/state
                raft_directory: %1$s/raft
                peers: [{name: node-a, raft: "127.0.0.1:1", api: "127.0.0.1:2", postgres: "127.0.0.1:3"}]
                postgres: {data: %1$s/data, binaries: /srv/bin}
                """.formatted(folder));
    }

    @Test
    void the_owner_gets_the_typed_input_but_not_the_terminal() throws Exception {
        Process terminal = inTerminal("""
                echo "controlling terminal $(cut -d' ' -f7 /proc/$$/stat)."
                ls -l /proc/$$/fd
                printf 'read %s\\033\\n' "$(cat)" >&2
                exit 5
                """);
        try (OutputStream keyboard = terminal.getOutputStream()) {
            keyboard.write("token\n\4".getBytes(UTF_8));
            keyboard.flush();
            assertThat(new String(terminal.getInputStream().readAllBytes(), UTF_8))
                    .contains("controlling terminal 0.", "read token")
                    .doesNotContain("/dev/pts", "\33");
        }
        assertThat(terminal.waitFor()).isEqualTo(5);
    }

    @Test
    void ctrl_c_stops_the_command() throws Exception {
        Process terminal = inTerminal("echo $$; exec sleep 30");
        long pid = Long.parseLong(terminal.inputReader(UTF_8).readLine());
        try (OutputStream keyboard = terminal.getOutputStream()) {
            keyboard.write(3);
            keyboard.flush();
            assertThat(terminal.waitFor()).isEqualTo(130);
        }
        assertThat(ProcessHandle.of(pid)).isEmpty();
    }

    /** Runs {@code join} as root in a new pseudo-terminal, with the script as the owner's launcher. */
    private Process inTerminal(String script) throws IOException {
        Files.writeString(folder.resolve("bin/quorate-agent"), "#!/bin/sh\n" + script);
        Files.setAttribute(Files.createDirectory(folder.resolve("etc")), "unix:uid", UNPRIVILEGED_ID);
        String command =
                "exec env --default-signal=INT %1$s/bin/java -XX:TieredStopAtLevel=1 -Dquorate.home=%2$s io.quorate.agent.AgentMain join --config %2$s/etc/agent.yaml -"
                        .formatted(System.getProperty("java.home"), folder);
        ProcessBuilder builder = new ProcessBuilder("script", "-qec", command, "/dev/null");
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        builder.environment().remove("JAVA_TOOL_OPTIONS");
        return builder.start();
    }
}
