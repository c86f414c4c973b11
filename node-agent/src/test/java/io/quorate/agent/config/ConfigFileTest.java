package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.ListenAddresses;
import io.quorate.agent.config.AgentConfig.RaftSettings;
import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import io.quorate.agent.core.server.LocalClients;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFileTest {
    @TempDir
    Path directory;

    private ConfigText text;

    @BeforeEach
    void healthy() {
        text = new ConfigText(directory);
    }

    @Test
    void a_short_file_gives_every_default() throws ConfigException {
        AgentConfig config = text.load();

        assertThat(config.cluster()).isEqualTo("demo");
        assertThat(config.node()).isEqualTo(new NodeId("node-a"));
        assertThat(config.postgres()).isPresent();
        assertThat(config.directories())
                .isEqualTo(new Directories(
                        Path.of("/srv/quorate/state"),
                        Path.of("/srv/quorate/state/raft"),
                        Path.of("/srv/quorate/state/secrets"),
                        Path.of("/srv/quorate/state/lease")));
        assertThat(config.listen())
                .isEqualTo(new ListenAddresses(
                        new Address("127.0.0.1", 7400),
                        new Address("127.0.0.1", 7401),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
        assertThat(config.httpUrl()).isEmpty();
        assertThat(config.toClusterSettings()).isEqualTo(ClusterSettings.DEFAULT);
        assertThat(config.raft())
                .isEqualTo(new RaftSettings(Duration.ofMillis(700), Duration.ofMillis(1200), 64L << 20));
        assertThat(config.statusInterval()).isEqualTo(Duration.ofMillis(500));
    }

    @Test
    void the_peers_become_the_first_topology() throws ConfigException {
        List<Member> members = text.replace(", postgres: \"127.0.0.3:5432\"", ", priority: 7")
                .load()
                .members();

        assertThat(members)
                .containsExactly(
                        member("node-a", MemberKind.DATA, "127.0.0.1", "127.0.0.1:5432", 50),
                        member("node-b", MemberKind.DATA, "127.0.0.2", "127.0.0.2:5432", 50),
                        member("node-c", MemberKind.WITNESS, "127.0.0.3", "", 7));
    }

    private static Member member(String name, MemberKind kind, String host, String postgres, int priority) {
        return new Member(new NodeId(name), kind, host + ":7400", host + ":7401", postgres, priority, 1);
    }

    @Test
    void the_adapter_of_postgres_gets_what_it_needs() throws ConfigException {
        ServerConfig settings =
                text.with("  binaries: /usr/lib/postgresql/15/bin").load().toServerSettings();

        // The peers have the same port on other loopback addresses.
        assertThat(settings.localClients()).isEqualTo(new LocalClients(false, true));
        assertThat(settings)
                .usingRecursiveComparison()
                .ignoringFields("localClients")
                .isEqualTo(new ServerConfig(
                        "demo",
                        new NodeId("node-a"),
                        Path.of("/usr/lib/postgresql/15/bin"),
                        Path.of("/srv/quorate/data"),
                        Path.of("/srv/quorate/state/postgres"),
                        "127.0.0.1",
                        5432,
                        Path.of("/srv/quorate/state/postgresql.user.conf"),
                        Path.of("/srv/quorate/state/pg_hba.user.conf"),
                        "postgres",
                        Path.of("/srv/quorate/state/secrets"),
                        "app",
                        "app",
                        16L << 30,
                        new ReservedSpace(Path.of("/srv/quorate/state/raft"), 64L << 20)));
    }

    @Test
    void a_witness_has_no_postgres() throws ConfigException {
        AgentConfig config = witness().load();

        assertThat(config.postgres()).isEmpty();
        assertThat(config.postgres()).isEmpty();
        assertThatThrownBy(config::toServerSettings).isInstanceOf(IllegalStateException.class);
    }

    private ConfigText witness() {
        return text.replace("node: node-a", "node: node-c\nkind: witness")
                .replace(", postgres: \"127.0.0.3:5432\"", "")
                .replace("postgres:\n  data: /srv/quorate/data\n", "");
    }

    @Test
    void an_environment_variable_wins_over_the_file_and_over_the_default() throws ConfigException {
        LoadedConfig loaded = text.with("lease: {duration: 8s}")
                .withVariable("QUORATE_LEASE_DURATION", "10s")
                .withVariable("QUORATE_POSTGRES_LISTEN", "[::1]:5433")
                .read();

        assertThat(loaded.config().toClusterSettings().leaseDuration()).isEqualTo(Duration.ofSeconds(10));
        assertThat(loaded.config().postgres().orElseThrow().listen()).isEqualTo(new Address("::1", 5433));
        assertThat(loaded.values())
                .contains(new EffectiveValue("lease.duration", "10s", "environment QUORATE_LEASE_DURATION"))
                .contains(new EffectiveValue("lease.margin", "1s", "default"))
                .contains(new EffectiveValue("cluster", "demo", text.file() + ":1"))
                .contains(new EffectiveValue("max_lag_on_failover", "16MB", "default"));
    }

    @Test
    void a_broken_file_is_repaired_by_a_variable() {
        assertThat(text.with("lease: {duration: soon}")
                        .withVariable("QUORATE_LEASE_DURATION", "10s")
                        .problems())
                .isEmpty();
    }

    @Test
    void the_peers_may_come_from_the_environment() throws ConfigException {
        AgentConfig config = text.withVariable(
                        "QUORATE_PEERS",
                        "[{name: node-a, raft: 'localhost:1', api: 'localhost:2', postgres: 'localhost:3'}]")
                .load();

        assertThat(config.members()).hasSize(1);
        assertThat(config.listen().raft()).isEqualTo(new Address("localhost", 1));
    }

    @Test
    void http_url_uses_the_api_host_when_listening_on_all_addresses() throws ConfigException {
        String peers = "[{name: node-a, raft: 'db1:7400', api: 'db1:7401', postgres: 'db1:5432'}]";
        text.with("transport: plaintext").withVariable("QUORATE_PEERS", peers);

        assertThat(text.withVariable("QUORATE_LISTEN_HTTP", "0.0.0.0:8008")
                        .load()
                        .httpUrl())
                .contains("http://db1:8008");
        assertThat(text.withVariable("QUORATE_LISTEN_HTTP", "10.0.0.1:8009")
                        .load()
                        .httpUrl())
                .contains("http://10.0.0.1:8009");
    }

    @Test
    void launcher_variables_are_not_treated_as_settings() {
        assertThat(text.withVariable("QUORATE_AGENT_JAVA_OPTS", "-Xmx96m")
                        .withVariable("QUORATE_CONFIG", "/x")
                        .withVariable("QUORATE_AGENT_SOCKET_LINK_DIRECTORY", "/run/postgresql")
                        .withVariable("PATH", "/bin")
                        .problems())
                .isEmpty();
    }

    @Test
    void an_even_number_of_voters_and_a_single_one_are_worth_a_warning() throws ConfigException {
        String third =
                "  - {name: node-c, raft: \"127.0.0.3:7400\", api: \"127.0.0.3:7401\", postgres: \"127.0.0.3:5432\"}\n";

        assertThat(text.read().warnings()).isEmpty();
        assertThat(text.replace(third, "").read().warnings())
                .singleElement()
                .asString()
                .contains("2 voters");
    }

    @Test
    void each_environment_variable_maps_to_one_setting() {
        assertThat(Schema.NODE_SETTINGS.stream().map(Setting::variable)).doesNotHaveDuplicates();
        assertThat(Schema.NODE_SETTINGS.stream().map(Setting::variable))
                .doesNotContainAnyElementsOf(EnvironmentOverrides.NON_SETTING_VARIABLES)
                .doesNotContain(EnvironmentOverrides.PEERS_VARIABLE);
    }

    @Test
    void reports_a_missing_file() {
        Path missing = directory.resolve("nowhere.yaml");

        assertThatThrownBy(() -> ConfigFile.read(missing, Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(
                        "configuration file \"" + missing + "\" does not exist: specify the file with --config");
    }
}
