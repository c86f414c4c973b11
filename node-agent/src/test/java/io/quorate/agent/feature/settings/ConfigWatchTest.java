package io.quorate.agent.feature.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.ActiveSettings;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.network.peer.FormatHold;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigWatchTest {
    private static final String PEERS = peer("node-a") + peer("node-b") + peer("node-c");

    @TempDir
    Path state;

    private final ScriptedLog log =
            new ScriptedLog().state(TestCluster.healthy().state());

    private static String peer(String name) {
        return "  - {name: N, raft: 'N:7001', api: 'N:7002', postgres: 'N:5432'}\n".replace("N", name);
    }

    private Path file() {
        return state.resolve("agent.yaml");
    }

    private void write(String first, String peers) throws IOException {
        Files.writeString(
                file(),
                first + "cluster: orders\nnode: node-a\ntransport: plaintext\nstate_directory: " + state
                        + "\npostgres: {data: /srv/data, binaries: /srv/bin}\npeers:\n" + peers);
    }

    private ConfigWatch start(Map<String, String> environment) throws ConfigException {
        return new ConfigWatch(new ConfigSource(file(), environment, ConfigFile.read(file(), environment)), log);
    }

    private static List<String> notes(ConfigWatch watch) throws IOException {
        assertThat(watch.check()).isTrue();
        return watch.notes().stream().map(Remark::text).toList();
    }

    private List<String> notesOfCheckCommand() throws IOException, ConfigException {
        return ActiveSettings.read(state).orElseThrow().differences(ConfigFile.read(file(), Map.of())).stream()
                .map(ActiveSettings.Difference::message)
                .toList();
    }

    @Test
    void settings_that_are_fixed_at_creation_are_reported_with_both_values() throws Exception {
        write("durability: strict\nlease: {duration: 15s, margin: 1000ms}\n", PEERS);
        ConfigWatch watch = start(Map.of());
        assertThat(notes(watch))
                .satisfiesExactly(
                        note -> assertThat(note)
                                .startsWith("lease.duration is 15s in " + file() + ":2, but the active value is 6s"),
                        note -> assertThat(note)
                                .isEqualTo("durability is strict in " + file() + ":1, but the active value is"
                                        + " quorum: change it with 'clusterctl policy set'"))
                .isEqualTo(notesOfCheckCommand());

        write("", PEERS);
        assertThat(notes(watch)).isEmpty();

        log.state(TestCluster.healthy().async().state());
        assertThat(notes(watch)).anyMatch(note -> note.startsWith("durability is quorum by default, but"));
    }

    @Test
    void a_restart_is_not_advised_for_the_source_or_the_options_of_initdb() throws Exception {
        write("", PEERS);
        ConfigWatch watch = start(Map.of());
        write("source: {hosts: 'db1:5432', require_tls: True}\n", PEERS);
        assertThat(notes(watch)).hasSize(2).allMatch(note -> note.contains("standby-cluster demote"));

        write("", PEERS);
        Files.writeString(file(), Files.readString(file()).replace("{data:", "{wal_segment_size: 64MB, data:"));
        assertThat(notes(watch)).singleElement().asString().endsWith("has no effect on existing data");
    }

    @Test
    void edits_are_reported_until_the_agent_is_reloaded_or_restarted() throws Exception {
        write("listen: {role: '127.0.0.1:9'}\n", PEERS);
        ConfigWatch watch = start(Map.of());
        assertThat(notes(watch)).isEmpty();

        write("hooks: {timeout: 30s}\n", PEERS);
        assertThat(notes(watch))
                .hasSize(2)
                .anyMatch(note -> note.startsWith("hooks.timeout is 30s in ") && note.contains("value is 10s"))
                .anyMatch(note -> note.startsWith("listen.role is not set"))
                .anyMatch(note -> note.endsWith("at the next reload of the agent"));

        List<AgentConfig> applied = new ArrayList<>();
        assertThat(watch.reload(applied::add))
                .hasSize(2)
                .contains("applied: hooks.timeout")
                .anyMatch(message -> message.startsWith("not applied: listen.role"));
        assertThat(notes(watch))
                .singleElement()
                .asString()
                .startsWith("listen.role")
                .endsWith("at the next start of the agent");

        write("hooks: {timeout: soon}\n", PEERS);
        assertThat(notes(watch)).singleElement().asString().contains("would not start", "\"soon\"");
        assertThatThrownBy(() -> watch.reload(applied::add)).hasMessageContaining("soon");
        assertThat(applied).extracting(config -> config.hooks().timeout()).containsExactly(Duration.ofSeconds(30));
    }

    @Test
    void peers_are_compared_with_the_members_and_a_removed_member_is_not_in_the_status() throws Exception {
        write("", PEERS + peer("node-d"));
        ConfigWatch watch = start(Map.of());
        assertThat(notes(watch)).isEmpty();
        assertThat(notesOfCheckCommand()).singleElement().asString().startsWith("peer node-d in ");

        String edited = PEERS.replace("name: node-b,", "name: node-b, priority: 0, sync: false,")
                .replace("node-c:5432", "node-c:5433");
        write("", peer("node-e") + edited + peer("node-d"));
        assertThat(notes(watch))
                .satisfiesExactly(
                        note -> assertThat(note).contains("peer node-e", "'clusterctl member add'"),
                        note -> assertThat(note).contains("priority of peer node-b is 0", "is 50", "member set node-b"),
                        note -> assertThat(note).startsWith("sync of peer node-b is false"),
                        note -> assertThat(note).contains("node-c:5433", "value is node-c:5432"));
    }

    @Test
    void a_variable_of_the_service_is_reported_only_if_it_hides_a_value_in_the_file() throws Exception {
        write("hooks: {timeout: 30s}\n", PEERS);
        ConfigWatch watch = start(Map.of("QUORATE_HOOKS_TIMEOUT", "20s", "QUORATE_STATUS_INTERVAL", "1s"));
        assertThat(notes(watch)).isEmpty();
        assertThat(notesOfCheckCommand()).singleElement().asString().contains("is 30s", "is 20s", "environment");
    }

    @Test
    void damaged_active_settings_never_fail_the_comparison() throws Exception {
        write("", PEERS);
        ConfigWatch watch = start(Map.of());
        assertThat(notes(watch)).isEmpty();
        Path stored = state.resolve("active-settings");
        String intact = Files.readString(stored);
        var configured = ConfigFile.read(file(), Map.of());
        Random random = new Random(1);
        int unreadable = 0;
        for (int i = 0; i < 300; i++) {
            int from = random.nextInt(intact.length());
            Files.writeString(
                    stored,
                    new StringBuilder(intact).replace(from, from + random.nextInt(30), i % 2 == 0 ? " " : "\n"));
            unreadable += ActiveSettings.read(state)
                            .map(active -> active.differences(configured))
                            .isEmpty()
                    ? 1
                    : 0;
        }
        assertThat(unreadable).isPositive();
    }

    @Test
    void a_format_hold_is_reported_before_the_first_check_and_until_it_ends() throws Exception {
        write("", PEERS);
        new FormatHold(state).set(true);
        ConfigWatch watch = start(Map.of());
        assertThat(watch.notes()).extracting(Remark::code).containsExactly(ProblemCode.FORMAT_HELD);
        assertThat(notes(watch)).hasSize(1);

        new FormatHold(state).set(false);
        assertThat(notes(watch)).isEmpty();
    }
}
