package io.quorate.agent.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.app.cli.DataDirectoryOperations.Report;
import io.quorate.agent.config.ActiveSettings;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.SlotLists;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.service.AgentLockTest;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class AgentCliTest {
    @TempDir
    Path root;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final List<String> launched = new ArrayList<>();
    private final List<String> startFailures = new ArrayList<>();
    private final Map<String, String> environment = new TreeMap<>();
    private final FakeDataDirectories dataDirectories = new FakeDataDirectories();
    private Path file = Path.of("/");

    @BeforeEach
    void writeConfiguration() throws IOException {
        file = root.resolve("agent.yaml");
        Files.writeString(file, """
                cluster: demo
                node: node-a
                state_directory: /srv/quorate/state
                peers: [{name: node-a, raft: "127.0.0.1:1", api: "127.0.0.1:2", postgres: "127.0.0.1:3"}]
                postgres: {data: /srv/quorate/data, binaries: /srv/bin}
                """);
    }

    @Test
    void run_starts_the_agent_and_exits_with_its_exit_code() {
        assertThat(run("run", "--config", file.toString())).isEqualTo(42);
        assertThat(run("--config", file.toString(), "--bootstrap")).isEqualTo(42);

        assertThat(run("--config", file.toString(), "--bootstrap", "--bootstrap-timeout", "90"))
                .isEqualTo(42);
        assertThat(launched)
                .containsExactly("node-a bootstrap=false", "node-a bootstrap=true", "node-a bootstrap=true for 90 s");
        for (String wrong : List.of("0", "1m", "-5")) {
            assertThat(run("--config", file.toString(), "--bootstrap-timeout=" + wrong))
                    .isEqualTo(2);
            assertThat(err.toString())
                    .contains("invalid value \"" + wrong + "\" for --bootstrap-timeout: expected a number of seconds");
        }
        assertThat(err.toString()).contains("warning: peers: the cluster has only one voter");
    }

    @Test
    void check_shows_the_active_value_of_a_setting_that_is_not_in_effect_and_succeeds() throws Exception {
        Files.writeString(file, Files.readString(file).replace("/srv/quorate/state", root.toString()));
        ActiveSettings.of(
                        ConfigFile.read(file, Map.of()),
                        ConfigFile.read(file, Map.of()),
                        TestCluster.healthy().async().state())
                .write(root);

        assertThat(run("check", "--config", file.toString())).isZero();

        assertThat(out.toString()).containsPattern("durability: quorum +# default; not in effect, active value: async");
        assertThat(err.toString()).contains("note: durability is quorum by default, but the active value is async");
    }

    @Test
    void the_file_may_be_named_by_the_environment() {
        environment.put("QUORATE_CONFIG", file.toString());

        assertThat(run()).isEqualTo(42);
    }

    @Test
    void invalid_file_reports_every_problem_without_a_stack_trace() throws IOException {
        Files.writeString(file, "clutser: demo\n");

        assertThat(run("run", "--config", file.toString())).isEqualTo(AgentExit.CONFIGURATION.code());

        assertThat(err.toString())
                .contains(file + ":1: clutser: unknown setting")
                .doesNotContain("Exception", "\tat ");
        assertThat(launched).isEmpty();
    }

    @Test
    void a_missing_file_is_named() {
        assertThat(run("run", "--config", "/nowhere.yaml")).isEqualTo(AgentExit.CONFIGURATION.code());
        assertThat(err.toString()).startsWith("configuration file \"/nowhere.yaml\" does not exist");
    }

    @Test
    void a_failed_start_check_keeps_the_agent_from_running() {
        startFailures.add("listen.api: cannot listen on 127.0.0.1:2: port 2 is in use by another process");

        assertThat(run("run", "--config", file.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(err.toString()).contains("port 2 is in use");
        assertThat(launched).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"run --confg x", "runn", "check --config", "secrets", "detach-data --data a --config b"})
    void a_wrong_command_line_is_answered_with_a_hint(String line) {
        assertThat(run(line.split(" "))).isEqualTo(AgentExit.USAGE.code());
        assertThat(err.toString())
                .startsWith("quorate-agent")
                .contains("Try 'quorate-agent")
                .doesNotContain("\tat ");
    }

    @Test
    void check_prints_the_effective_settings_with_their_source() {
        environment.put("QUORATE_LEASE_DURATION", "10s");

        assertThat(run("check", "--config", file.toString())).isZero();

        assertThat(out.toString())
                .containsPattern("(?m)^lease.duration: 10s +# environment QUORATE_LEASE_DURATION$")
                .containsPattern("(?m)^lease.margin: 1s +# default$")
                .containsPattern("(?m)^cluster: demo +# " + file + ":1$")
                .containsPattern("(?m)^peers\\[0\\].postgres: 127.0.0.1:3 +# ");
    }

    @Test
    void check_examines_the_machine_when_asked() {
        startFailures.add("user: the agent runs as root");

        assertThat(run("check", "--config", file.toString())).isZero();
        assertThat(run("check", "--machine", "--config", file.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(err.toString()).contains("user: the agent runs as root");
    }

    @Test
    void check_reports_a_busy_port_of_a_running_agent_only_if_the_setting_has_changed() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        Process agent = AgentLockTest.start(root);
        try (ServerSocket own = new ServerSocket(0, 1, loopback);
                ServerSocket foreign = new ServerSocket(0, 1, loopback)) {
            assertThat(agent.inputReader().readLine()).isEqualTo("true");
            String text = Files.readString(file).replace("/srv/quorate/state", root.toString());
            Files.writeString(file, text + "listen: {api: \"127.0.0.1:" + own.getLocalPort() + "\"}\n");
            ActiveSettings.of(
                            ConfigFile.read(file, Map.of()),
                            ConfigFile.read(file, Map.of()),
                            TestCluster.healthy().state())
                    .write(root);

            run("check", "--machine", "--config", file.toString());
            assertThat(err.toString()).contains("postgres.binaries:").doesNotContain("listen.api: cannot listen");

            Files.writeString(file, text + "listen: {api: \"127.0.0.1:" + foreign.getLocalPort() + "\"}\n");
            run("check", "--machine", "--config", file.toString());
            assertThat(err.toString()).contains("listen.api: cannot listen on 127.0.0.1:" + foreign.getLocalPort());
        } finally {
            agent.destroyForcibly();
        }
    }

    @Test
    void secrets_are_made_once_for_their_owner_only_and_never_shown() throws IOException {
        Path directory = root.resolve("new/secrets");

        assertThat(run("secrets", "--directory", directory.toString())).isZero();

        String replication = Files.readString(directory.resolve("replication.password"));
        String application = Files.readString(directory.resolve("application.password"));
        assertThat(replication).matches("[A-Za-z0-9]{32}").isNotEqualTo(application);
        assertThat(application).matches("[A-Za-z0-9]{32}");
        assertThat(mode(directory)).isEqualTo("rwx------");
        assertThat(mode(directory.resolve("replication.password"))).isEqualTo("rw-------");
        assertThat(out + "" + err).doesNotContain(replication, application);

        assertThat(run("secrets", "--directory", directory.toString())).isZero();
        assertThat(out.toString()).contains("kept existing file " + directory.resolve("replication.password"));
        assertThat(directory.resolve("replication.password")).hasContent(replication);
    }

    @Test
    void secrets_are_written_only_to_a_private_directory() throws IOException {
        Path open = Files.createDirectory(root.resolve("open"));
        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(run("secrets", "--directory", open.toString())).isZero();
        assertThat(mode(open)).isEqualTo("rwx------");

        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(run("secrets", "--directory", open.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(err.toString()).contains("has mode rwxr-xr-x, expected 0700");
    }

    @Test
    void certificate_authority_key_is_never_replaced() throws IOException {
        Path directory = root.resolve("secrets");
        run("secrets", "--directory", directory.toString());
        String key = Files.readString(directory.resolve("authority.key"));
        Files.delete(directory.resolve("authority.pem"));

        assertThat(run("secrets", "--directory", directory.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(err.toString())
                .contains("authority.key\" exists, but authority.pem is missing: copy that file from another node");
        assertThat(directory.resolve("authority.key")).hasContent(key);
    }

    @Test
    void an_empty_secret_is_not_taken_for_a_password() throws IOException {
        Path directory = root.resolve("secrets");
        run("secrets", "--directory", directory.toString());
        Files.writeString(directory.resolve("application.password"), "");

        assertThat(run("secrets", "--directory", directory.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(err.toString()).contains("application.password\" is empty: remove it");
    }

    @Test
    void a_restore_without_a_terminal_refuses_to_guess_whether_the_old_cluster_is_lost() {
        assertThat(run("restore", "--config", file.toString(), "--stanza=shop", "--repository=/srv/backup"))
                .isEqualTo(AgentExit.USAGE.code());

        assertThat(err.toString()).contains("--take-over or --drill is missing", "stanza \"shop\"");
        assertThat(out.toString()).isEmpty();
    }

    @Test
    void adopt_check_delegates_and_reports_the_outcome() {
        assertThat(run("adopt-check", "--config", file.toString())).isZero();
        assertThat(out.toString()).contains("would adopt /srv/quorate/data").doesNotContain("in full");
        assertThat(run("adopt-check", "--all", "--config", file.toString())).isZero();
        assertThat(out.toString()).contains("in full");

        dataDirectories.isDone = false;
        assertThat(run("adopt-check", "--config", file.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(err.toString()).contains("would adopt /srv/quorate/data");
    }

    @Test
    void stop_reports_progress_and_whether_the_node_is_down() throws IOException {
        Path data = Files.createDirectory(root.resolve("data"));
        Files.writeString(file, Files.readString(file).replace("/srv/quorate/data", data.toString()));
        assertThat(run("stop", "--config", file.toString(), "--timeout", "90")).isZero();
        assertThat(out.toString()).isEqualToNormalizingNewlines("stopped node-a within 90 s\n");

        dataDirectories.isDone = false;
        assertThat(run("stop", "--config", file.toString())).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(out.toString()).contains("stopped node-a unless it stalls for 60 s");
        assertThat(run("stop", "--config", file.toString(), "--timeout", "0")).isEqualTo(AgentExit.USAGE.code());
        assertThat(err.toString())
                .contains("invalid value \"0\" for --timeout: expected a number of seconds from 1 to 3600");
    }

    @Test
    void detach_data_uses_the_configured_data_directory() throws IOException {
        Path data = Files.createDirectory(root.resolve("data"));
        Files.writeString(file, Files.readString(file).replace("/srv/quorate/data", data.toString()));
        assertThat(run("detach-data", "--config", file.toString())).isZero();
        assertThat(run("detach-data", "--undo", "--config", file.toString())).isZero();
        assertThat(out.toString()).isEqualToNormalizingNewlines("detached " + data + "\nreattached " + data + "\n");
    }

    @Test
    void detach_copy_receives_the_given_directory_and_the_nodes_own() {
        assertThat(run("detach-copy", "--config", file.toString(), root.toString()))
                .isZero();
        assertThat(out.toString())
                .isEqualToNormalizingNewlines("detached " + root.toAbsolutePath() + ", not /srv/quorate/data\n");
    }

    @ParameterizedTest
    @EnumSource
    void help_explains_every_exit_code(AgentExit exit) {
        assertThat(run("run", "--help")).isZero();
        assertThat(out.toString().replaceAll("\\s+", " ")).contains(exit.code() + " " + exit.meaning());
    }

    @Test
    void the_version_is_printed() {
        assertThat(run("version")).isZero();
        assertThat(run("--version")).isZero();
        assertThat(run("run", "-V")).isZero();
        assertThat(out.toString().lines()).hasSize(3).allMatch(line -> line.startsWith("quorate-agent "));
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private int run(String... arguments) {
        AgentLauncher launcher = (source, isBootstrap, timeout) -> {
            launched.add(source.atStart().config().node() + " bootstrap=" + isBootstrap
                    + timeout.map(end -> " for " + end.toSeconds() + " s").orElse(""));
            return 42;
        };
        return new AgentCli(
                        launcher,
                        dataDirectories,
                        environment,
                        config -> startFailures,
                        new PrintWriter(out, true),
                        new PrintWriter(err, true))
                .run(arguments);
    }

    private static final class FakeDataDirectories extends UnusedDataDirectoryWork {
        private boolean isDone = true;

        @Override
        public Report restore(AgentConfig config, RestorePoint point, StanzaUse use, Consumer<String> progress) {
            return new Report(true, List.of("restored " + point + " for " + config.node()));
        }

        @Override
        public SlotLists slotsByConsumer(AgentConfig config) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Report checkAdoption(AgentConfig config, boolean isComplete) {
            return new Report(
                    isDone,
                    List.of("would adopt " + config.toServerSettings().data() + (isComplete ? " in full" : "")));
        }

        @Override
        public boolean killServer(AgentConfig config) {
            return isDone;
        }

        @Override
        public Report undoDetach(AgentConfig config) {
            return new Report(
                    isDone, List.of("reattached " + config.toServerSettings().data()));
        }

        @Override
        public Report detach(AgentConfig config) {
            return new Report(
                    isDone, List.of("detached " + config.toServerSettings().data()));
        }

        @Override
        public Report detachCopy(Optional<Path> own, Path copy) {
            return new Report(isDone, List.of("detached " + copy + ", not " + own.orElseThrow()));
        }

        @Override
        public boolean stop(AgentConfig config, StopLimit limit, Consumer<String> progress) {
            progress.accept("stopped " + config.node() + (limit.isFixed() ? " within " : " unless it stalls for ")
                    + limit.time().toSeconds() + " s");
            return isDone;
        }
    }

    @Test
    void an_instance_selects_its_own_file_and_the_option_overrides_the_environment() {
        environment.put("QUORATE_INSTANCE", "first");
        assertThat(run("check")).isEqualTo(3);
        environment.put("QUORATE_CONFIG", file.toString());
        assertThat(run()).isEqualTo(42);
        assertThat(run("check", "--instance", "second")).isEqualTo(3);
        assertThat(run("--instance", "third", "check")).isEqualTo(3);
        assertThat(run("--instance=fourth", "check")).isEqualTo(3);

        for (String name : List.of("first", "second", "third", "fourth")) {
            assertThat(err.toString()).contains("/etc/quorate/instances/" + name + "/quorate-agent.yaml");
        }
    }

    @Test
    void an_invalid_or_ambiguous_instance_is_a_usage_error() {
        for (String name : List.of("", "..", "a/b", "Sales", "a".repeat(31))) {
            assertThat(run("stop", "--instance", name)).isEqualTo(2);
            assertThat(err.toString()).contains("invalid value \"" + name + "\" for --instance: expected");
        }
        assertThat(run("check", "--instance", "sales", "--config", file.toString()))
                .isEqualTo(2);
    }
}
