package io.quorate.agent.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.NodeFile;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP port and the server log that a new node's configuration file gets. */
class NewNodeDefaultsTest {
    @TempDir
    private Path root;

    private final StringWriter err = new StringWriter();

    private int init(String name, String... options) {
        List<String> arguments = new ArrayList<>(List.of("init", "demo", "n1=127.0.0.2"));
        arguments.addAll(List.of(options));
        arguments.addAll(List.of("--config=" + file(name), "--directory=" + root.resolve(name)));
        return new AgentCli(
                        (config, isBootstrap, timeout) -> 42,
                        new UnusedDataDirectoryWork(),
                        Map.of(),
                        config -> List.of(),
                        new PrintWriter(new StringWriter()),
                        new PrintWriter(err, true))
                .run(arguments.toArray(String[]::new));
    }

    private Path file(String name) {
        return root.resolve(name).resolve("etc/agent.yaml");
    }

    private AgentConfig initialized(String name, String... options) throws ConfigException {
        assertThat(init(name, options)).as(err.toString()).isZero();
        return ConfigFile.read(file(name), Map.of()).config();
    }

    @Test
    void init_serves_http_on_loopback_unless_an_option_says_otherwise() throws ConfigException {
        assertThat(initialized("a").httpUrl()).contains("http://127.0.0.2:8008");
        assertThat(initialized("b", "--http=127.0.0.3", "--https").httpUrl()).contains("https://127.0.0.3:8008");
        assertThat(initialized("c", "--http=off").httpUrl()).isEmpty();

        assertThat(initialized("c", "--http=127.0.0.1:9").httpUrl()).isEmpty();
        assertThat(err.toString()).contains("listen.http: the option has no effect");
        for (String wrong : List.of("8008", "db1:0", "http://db1", "", "on")) {
            assertThat(init("d", "--http=" + wrong)).isEqualTo(2);
            assertThat(err.toString()).contains("invalid value \"" + wrong + "\" for --http");
        }
    }

    private Map<String, String> logSettings(NewNodeLog host, Map<String, String> offered) throws IOException {
        NodeFile.Locations locations = new NodeFile.Locations(
                root.resolve("state"), root, root, Optional.empty(), root.resolve("data"), Optional.empty());
        return host.addTo(new NodeFile("demo", new NodeId("n1"), List.of(), Map.of(), locations), offered)
                .own();
    }

    @Test
    void the_server_log_goes_to_the_distribution_and_has_a_limit_only_without_logrotate() throws IOException {
        String standard = root.resolve("postgresql-demo-n1.log").toString();
        NewNodeLog debian = new NewNodeLog(Optional.of(root), true);
        Map<String, String> limit = Map.of("postgres.log_max_size", "1GB");

        assertThat(logSettings(debian, limit)).isEqualTo(Map.of("postgres.log", standard));
        assertThat(logSettings(new NewNodeLog(Optional.of(root), false), Map.of()))
                .isEqualTo(Map.of("postgres.log", standard, "postgres.log_max_size", "256MB"));
        assertThat(logSettings(new NewNodeLog(Optional.empty(), true), limit)).isEqualTo(limit);
        assertThat(logSettings(debian, Map.of("postgres.log", "journal"))).isEqualTo(Map.of("postgres.log", "journal"));

        Path cluster = Files.createDirectories(root.resolve("17/main"));
        Files.createFile(cluster.resolve("start.conf"));
        Files.writeString(
                Files.createDirectory(root.resolve("data")).resolve("postmaster.opts"),
                "postgres \"-c\" \"config_file=" + cluster + "/postgresql.conf\"\n");
        assertThat(logSettings(new NewNodeLog(Optional.empty(), false), limit))
                .isEqualTo(Map.of("postgres.log", "/var/log/postgresql/postgresql-17-main.log"));
    }
}
