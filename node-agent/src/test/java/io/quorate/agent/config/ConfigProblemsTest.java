package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the configuration errors that the operator sees: location, key, actual value and expected value. */
class ConfigProblemsTest {
    @TempDir
    Path directory;

    private ConfigText text;

    @BeforeEach
    void healthy() {
        text = new ConfigText(directory);
    }

    @Test
    void reports_all_problems_at_once() {
        assertThat(text.replace("cluster: demo", "clutser: demo")
                        .replace("data: /srv/quorate/data", "data: data\n  port: 5432")
                        .with("lease: {duration: 6 parsecs, margin: [1s]}")
                        .with("status_interval: 1h")
                        .withVariable("QUORATE_POSTGRES_PORT", "5432")
                        .problems())
                .containsExactly(
                        "FILE:1: clutser: unknown setting: did you mean cluster?",
                        "FILE:10: postgres.port: unknown setting: expected one of adopt, application_database,"
                                + " application_role, binaries, clone_max_rate, config, create_application, data, divergent_wal_quota,"
                                + " drop_slots, encoding, hba, keep_slots, listen, local_clients, locale, log, log_max_size,"
                                + " overload_timeout, superuser, unresponsive_timeout, wal_directory, wal_segment_size",
                        "FILE:11: lease.margin: the value is a list: expected a duration from 1ms to 10min,"
                                + " such as 500ms, 6s or 2min",
                        "environment: QUORATE_POSTGRES_PORT: unknown setting: expected QUORATE_ followed by the path"
                                + " of a setting in upper case, such as QUORATE_POSTGRES_LISTEN",
                        "FILE: cluster: the setting is missing: expected " + NodeId.RULE,
                        "FILE:9: postgres.data: invalid value \"data\": expected an absolute path, such as /var/lib/quorate",
                        "FILE:11: lease.duration: invalid value \"6 parsecs\": expected a duration from 1s to 1h,"
                                + " such as 500ms, 6s or 2min",
                        "FILE:12: status_interval: invalid value \"1h\": expected a duration from 100ms to 2s,"
                                + " such as 500ms, 6s or 2min");
    }

    @Test
    void suggests_the_right_section_for_a_misplaced_key() {
        assertThat(text.with("renewal_interval: 1s").problem())
                .isEqualTo("FILE:10: renewal_interval: unknown setting: did you mean lease.renewal_interval?");
    }

    @Test
    void rejects_a_duplicate_key() {
        assertThat(text.with("node: node-b").problem())
                .isEqualTo("FILE:10: node: duplicate key, first specified at line 2");
    }

    @Test
    void suggests_the_right_name_for_a_misspelled_variable() {
        assertThat(text.withVariable("QUORATE_LEASE_DURATON", "6s").problem())
                .isEqualTo("environment: QUORATE_LEASE_DURATON: unknown setting: did you mean QUORATE_LEASE_DURATION?");
        assertThat(new ConfigText(directory).withVariable("QUORATE_NODE", "").problem())
                .startsWith("environment QUORATE_NODE: node: invalid value \"\": expected");
    }

    @Test
    void invalid_setting_is_not_also_reported_as_missing() {
        assertThat(text.replace("cluster: demo", "cluster: [demo]")
                        .replace("state_directory: /srv/quorate/state", "state_directory: state")
                        .replace("data: /srv/quorate/data", "data: {}")
                        .problems())
                .hasSize(3);
    }

    @Test
    void text_that_is_not_yaml_names_the_line() {
        assertThat(text.with("lease: {duration: 6s").problem())
                .startsWith("FILE: invalid YAML: ")
                .contains("at line 10");
        assertThat(text.withText("cluster: demo\n\tnode: x\n").problem())
                .startsWith("FILE: invalid YAML: ")
                .contains("at line 2, column 1");
    }

    @Test
    void something_other_than_settings_is_refused() {
        assertThat(text.withText("").problem())
                .startsWith("FILE: the file content is empty: expected a YAML mapping of settings");
        assertThat(text.withText("- a\n").problem()).startsWith("FILE: the file content is a list: expected");
        assertThat(text.withText("cluster: a\n---\ncluster: b\n").problem()).contains("a second YAML document");
        assertThat(text.withText("cluster: &a demo\nnode: *a\n").problem()).contains("aliases (*a) are not supported");
    }

    @Test
    void a_setting_without_a_value_is_refused_and_an_empty_section_is_not() {
        assertThat(text.with("kind:").problem())
                .isEqualTo(
                        "FILE:10: kind: the value is empty: expected data or witness; omit the key to use the default");
    }

    @Test
    void an_empty_section_means_its_defaults() {
        assertThat(text.with("lease:\nlisten:\n").problems()).isEmpty();
    }

    @Test
    void a_value_in_place_of_a_section_is_refused() {
        assertThat(text.with("lease: 6s").problem())
                .isEqualTo("FILE:10: lease: the value is '6s': expected a section with the keys duration,"
                        + " guard_stop_time_floor, margin, renewal_interval");
    }

    @Test
    void an_unsafe_lease_is_refused_with_the_arithmetic() {
        assertThat(text.with("lease: {duration: 3s}").problem())
                .isEqualTo("FILE:10: lease.duration: unsafe lease timing: invalid value \"3000 ms\" for lease.duration:"
                        + " expected at least 5000 ms with lease.margin 1000 ms and lease.renewal_interval 1000 ms"
                        + " (to leave time for a Raft election after a missed renewal)");
        assertThat(new ConfigText(directory).with("lease: {margin: 100ms}").problem())
                .contains("FILE:10: lease.margin: unsafe lease timing: invalid value \"100 ms\" for lease.margin");
    }

    @Test
    void rejects_a_guard_stop_time_that_is_too_long_for_the_lease() {
        assertThat(text.with("lease: {guard_stop_time_floor: 2s}").problem())
                .isEqualTo("FILE:10: lease.guard_stop_time_floor: invalid value \"2s\": it requires a lease of at"
                        + " least 6012ms, but the lease is 6s. Reduce this setting or increase lease.duration");
        assertThat(new ConfigText(directory)
                        .with("lease: {guard_stop_time_floor: 100ms}")
                        .problem())
                .contains("lease.guard_stop_time_floor: invalid value \"100ms\":"
                        + " expected a duration from 500ms to 1min");
    }

    @Test
    void rejects_election_timeouts_that_do_not_fit_the_lease() {
        assertThat(text.with("raft: {election_timeout_max: 3s}").problem())
                .contains("invalid value \"3s\": expected a duration from");
        assertThat(new ConfigText(directory)
                        .with("raft: {election_timeout_min: 1200ms}")
                        .problem())
                .contains("raft.election_timeout_max: invalid value \"1200ms\":"
                        + " expected more than raft.election_timeout_min");
    }

    @Test
    void non_loopback_address_needs_explicit_plaintext_transport() {
        ConfigText reachable = text.with("listen: {api: \"0.0.0.0:7401\"}");

        assertThat(reachable.problem())
                .startsWith("FILE:10: listen.api: address 0.0.0.0:7401 is reachable from other machines")
                .contains("anyone who can reach this port can promote")
                .contains("transport: plaintext");
        assertThat(reachable.with("transport: plaintext").problems()).isEmpty();
    }

    @Test
    void the_own_peer_entry_is_held_to_the_same_rule_and_a_host_name_is_not_trusted() {
        assertThat(text.replace("127.0.0.1", "db1.example.org").problems())
                .hasSize(2)
                .allMatch(problem -> problem.contains("anyone who can reach this port can promote"));
    }

    @Test
    void an_unknown_transport_is_refused() {
        assertThat(text.with("transport: tls").problem())
                .isEqualTo("FILE:10: transport: invalid value \"tls\": expected plaintext");
    }

    @Test
    void a_raft_directory_in_the_data_directory_is_refused_and_the_other_way_round() {
        assertThat(text.with("raft_directory: /srv/quorate/data/raft").problem())
                .isEqualTo("FILE:10: raft_directory: directory \"/srv/quorate/data/raft\" is the same as or"
                        + " inside postgres.data (/srv/quorate/data): use a separate directory");
        assertThat(new ConfigText(directory)
                        .with("raft_directory: /srv/quorate/../quorate")
                        .problems())
                .anyMatch(problem -> problem.contains(
                        "postgres.data: directory \"/srv/quorate/data\" is the same as or inside raft_directory"));
        assertThat(new ConfigText(directory)
                        .with("raft_directory: /srv/quorate/data")
                        .problems())
                .hasSize(2);
    }

    @Test
    void a_state_directory_in_the_data_directory_is_refused() {
        assertThat(text.replace("state_directory: /srv/quorate/state", "state_directory: /srv/quorate/data/state")
                        .problems())
                .anyMatch(problem -> problem.contains("state_directory: directory \"/srv/quorate/data/state\""));
    }

    @Test
    void a_state_directory_too_long_for_a_socket_is_refused() {
        assertThat(text.replace("/srv/quorate/state", "/srv/" + "x".repeat(80)).problem())
                .contains("is 85 bytes long")
                .contains("expected at most 70");
    }

    @Test
    void user_configuration_files_must_be_outside_the_data_directory() {
        assertThat(text.with("  config: /srv/quorate/data/postgresql.conf").problem())
                .contains("postgres.config: invalid value \"/srv/quorate/data/postgresql.conf\":"
                        + " expected a file outside postgres.data");
    }

    @Test
    void two_listeners_on_one_port_are_refused() {
        assertThat(text.with("listen: {api: \"127.0.0.1:5432\"}").problem())
                .isEqualTo("FILE: postgres.listen: address 127.0.0.1:5432 conflicts with listen.api (127.0.0.1:5432):"
                        + " use a different port");
    }

    @Test
    void the_http_interface_needs_a_port_of_its_own_and_may_be_reached_by_others() {
        assertThat(text.with("listen: {http: \"0.0.0.0:7401\"}").problem())
                .isEqualTo("FILE:10: listen.http: address 0.0.0.0:7401 conflicts with listen.api (127.0.0.1:7401):"
                        + " use a different port");
        assertThat(new ConfigText(directory)
                        .with("listen: {http: \"0.0.0.0:8008\"}")
                        .problems())
                .isEmpty();
    }

    @Test
    void https_settings_that_cannot_work_are_refused() {
        assertThat(text.with("http: {tls: true}").problem()).contains("this node has no certificate of its own");
        assertThat(new ConfigText(directory)
                        .with("http: {key_file: /etc/tls.key}")
                        .problem())
                .contains("also set http.cert_file");
        assertThat(new ConfigText(directory)
                        .with("http: {tls: false, cert_file: /etc/tls.crt}")
                        .problem())
                .contains("invalid value \"false\" with http.cert_file");
    }

    @Test
    void a_server_log_in_the_data_directory_or_with_a_relative_path_is_refused() {
        assertThat(text.withVariable("QUORATE_POSTGRES_LOG", "/srv/quorate/data/server.log")
                        .problem())
                .contains("expected a file outside postgres.data");
        assertThat(text.withVariable("QUORATE_POSTGRES_LOG", "syslog").problem())
                .contains("invalid value \"syslog\": expected journal or the absolute path of a file");
    }

    @Test
    void a_witness_with_a_postgres_section_is_refused() {
        assertThat(text.replace("cluster: demo", "cluster: demo\nkind: witness").problems())
                .containsExactly(
                        "FILE:6: peers[0].postgres: a witness does not run PostgreSQL: remove this setting,"
                                + " or change the node's kind",
                        "FILE:10: postgres.data: a witness does not run PostgreSQL: remove this setting");
    }

    @Test
    void a_node_with_data_needs_a_data_directory_and_an_address() {
        assertThat(text.replace("postgres:\n  data: /srv/quorate/data\n", "")
                        .replace("api: \"127.0.0.1:7401\", postgres: \"127.0.0.1:5432\"", "api: \"127.0.0.1:7401\"")
                        .problems())
                .hasSize(2)
                .anyMatch(problem -> problem.contains("peers[0].postgres: the setting is missing:"
                        + " expected the host:port of this node's PostgreSQL"))
                .anyMatch(problem -> problem.contains("postgres.data: the setting is missing"));
    }

    @Test
    void peers_have_names_and_addresses_of_their_own() {
        assertThat(text.replace("name: node-c", "name: node-b")
                        .replace("127.0.0.3:7401", "127.0.0.2:7401")
                        .problems())
                .containsExactly(
                        "FILE:7: peers[2].name: the name \"node-b\" is already used by an earlier peer:"
                                + " names must be unique",
                        "FILE:7: peers[2].api: address 127.0.0.2:7401 is already used by node-b:"
                                + " addresses must be unique");
    }

    @Test
    void rejects_eager_failover_with_async_durability() {
        assertThat(text.replace("cluster:", "durability: async\neager_failover: true\ncluster:")
                        .problems())
                .singleElement()
                .asString()
                .contains("eager_failover: invalid value \"true\" with durability async", "set it to false");
    }

    @Test
    void peers_are_read_as_strictly_as_the_rest() {
        assertThat(text.replace(
                                "{name: node-c, raft: \"127.0.0.3:7400\"",
                                "{name: Node_C, rafd: \"127.0.0.3:7400\", priority: 101")
                        .problems())
                .containsExactly(
                        "FILE:7: peers[2].rafd: unknown setting: did you mean peers[2].raft?",
                        "FILE:7: peers[2].name: invalid value \"Node_C\": expected " + NodeId.RULE,
                        "FILE:7: peers[2].raft: the setting is missing: expected " + Address.RULE,
                        "FILE:7: peers[2].priority: invalid value \"101\": expected an integer from 0 to 100");
    }

    @Test
    void a_node_that_is_not_among_its_peers_is_refused() {
        assertThat(text.replace("node: node-a", "node: node-x").problems())
                .contains("FILE:2: node: invalid value \"node-x\": expected one of the names in peers:"
                        + " node-a, node-b, node-c");
    }

    @Test
    void a_list_of_peers_is_needed() {
        assertThat(text.withText("cluster: demo\nnode: a\nstate_directory: /s\npostgres: {data: /d}\npeers: node-a\n")
                        .problem())
                .startsWith("FILE: peers: the value is 'node-a': expected a list of all voters, including this node");
    }

    @Test
    void rejects_a_wildcard_peer_address() {
        assertThat(text.replace("127.0.0.2:7400", "0.0.0.0:7400").problem())
                .isEqualTo("FILE:6: peers[1].raft: invalid value \"0.0.0.0:7400\": expected an address"
                        + " that the other nodes can connect to");
    }

    @Test
    void the_application_is_not_the_superuser() {
        assertThat(text.with("  application_role: postgres").problem())
                .contains("postgres.application_role: invalid value \"postgres\":"
                        + " expected a role other than the superuser");
    }
}
