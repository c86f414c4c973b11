package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SettingsRulesTest {
    private static List<String> refusals(Map<String, String> parameters, String... hbaLines) {
        return SettingsRules.refusals(new PostgresSettings(parameters, List.of(hbaLines), List.of()), 2);
    }

    @Test
    void a_parameter_that_quorate_manages_is_refused_with_the_reason() {
        assertThat(refusals(Map.of("synchronous_standby_names", "*")))
                .containsExactly("synchronous_standby_names cannot be set: the agents choose the synchronous standbys;"
                        + " set synchronous_commit=local in a session whose commits need not wait");
        assertThat(refusals(Map.of("quorate.epoch", "9", "fsync", "off", "include", "x")))
                .hasSize(3);
        assertThat(refusals(Map.of("work_mem", "64MB", "max_connections", "50")))
                .isEmpty();
    }

    @Test
    void what_would_break_a_standby_is_refused() {
        assertThat(refusals(Map.of("wal_level", "minimal"))).hasSize(1);
        assertThat(refusals(Map.of("recovery_min_apply_delay", "1h"))).hasSize(1);
        assertThat(refusals(Map.of("max_wal_senders", "3")))
                .containsExactly("max_wal_senders cannot be 3: the standbys need at least 4");
        assertThat(refusals(Map.of("superuser_reserved_connections", "0")))
                .containsExactly("superuser_reserved_connections cannot be 0: the agents need at least 3");
        assertThat(refusals(Map.of("max_wal_senders", "4", "max_replication_slots", "2", "wal_level", "logical")))
                .isEmpty();
    }

    @Test
    void slots_are_synchronised_by_quorate_alone() {
        assertThat(refusals(Map.of("sync_replication_slots", "on", "synchronized_standby_slots", "quorate_n2")))
                .hasSize(2)
                .allSatisfy(refusal -> assertThat(refusal).contains("failover = true"));
    }

    @Test
    void cluster_wide_settings_that_could_lose_acknowledged_writes_are_refused() {
        for (String value : List.of("off", "local", "Remote_Write", "0")) {
            assertThat(refusals(Map.of("synchronous_commit", value))).as(value).hasSize(1);
        }
        assertThat(refusals(Map.of("synchronous_commit", "remote_apply"))).isEmpty();
        assertThat(refusals(Map.of("synchronous_commit", "ON"))).isEmpty();
        assertThat(refusals(Map.of("full_page_writes", "off", "data_sync_retry", "on")))
                .hasSize(2);
    }

    @Test
    void an_ident_line_must_work_in_every_version_and_not_use_the_agents_map() {
        assertThat(identRefusals(
                        "staff /^(.*)@example\\.com$ \\1", "staff \"Anna Bell\" anna", "staff \"/^a,b$\" \"app\""))
                .isEmpty();
        assertThat(identRefusals("quorate postgres postgres"))
                .singleElement()
                .asString()
                .contains("is reserved for the agents");
        assertThat(identRefusals("\"quorate\" postgres postgres")).hasSize(1);
        for (String line : List.of(
                "staff anna",
                "staff anna app more",
                "staff anna,bert app",
                "include other.conf x",
                "@maps anna app",
                "staff \"@file\" app",
                "staff anna app # note",
                "staff anna app\\",
                "staff " + "x".repeat(256) + " app")) {
            assertThat(identRefusals(line)).as(line).singleElement().asString().contains("expected MAP");
        }
    }

    private static List<String> identRefusals(String... lines) {
        return SettingsRules.refusals(new PostgresSettings(Map.of(), List.of(), List.of(lines)), 2);
    }

    @Test
    void a_slot_must_not_use_a_reserved_name_and_a_logical_one_needs_suitable_parameters() {
        assertThat(refusals(Map.of(), new PermanentSlot("quorate_n1", "", ""))).hasSize(1);
        PermanentSlot logical = new PermanentSlot("changes", "app", "pgoutput");
        assertThat(refusals(Map.of("wal_level", "logical"), logical)).isEmpty();
        assertThat(refusals(Map.of("wal_level", "replica"), logical)).hasSize(1);
        assertThat(refusals(Map.of("hot_standby_feedback", "off"), logical)).hasSize(1);
        assertThat(refusals(Map.of("hot_standby_feedback", "off"), new PermanentSlot("backup", "", "")))
                .isEmpty();
    }

    private static List<String> refusals(Map<String, String> parameters, PermanentSlot slot) {
        return refusals(parameters, List.of(slot));
    }

    private static List<String> refusals(Map<String, String> parameters, List<PermanentSlot> slots) {
        return SettingsRules.refusals(new PostgresSettings(parameters, List.of(), List.of()).withSlots(slots), 2);
    }

    @Test
    void permanent_slots_must_leave_enough_slots_for_the_nodes() {
        List<PermanentSlot> five = IntStream.range(0, 5)
                .mapToObj(i -> new PermanentSlot("s" + i, "", ""))
                .toList();
        assertThat(refusals(Map.of(), five.subList(0, 4))).isEmpty();
        assertThat(refusals(Map.of(), five))
                .containsExactly(
                        "max_replication_slots cannot be 10: the nodes and the cluster-wide slots need at least 11");
        assertThat(refusals(Map.of("max_replication_slots", "11"), five)).isEmpty();
        assertThat(refusals(Map.of("max_replication_slots", "2"), five.subList(0, 1)))
                .hasSize(1);
    }

    @Test
    void max_connections_must_allow_one_client_besides_the_agents() {
        assertThat(refusals(Map.of("max_connections", "3")))
                .containsExactly("max_connections cannot be 3: the agents and one client need at least 4");
        assertThat(refusals(Map.of("max_connections", "10", "superuser_reserved_connections", "10")))
                .hasSize(1);
        assertThat(refusals(Map.of("max_connections", "4"))).isEmpty();
    }

    @Test
    void an_hba_rule_must_not_open_the_agents_roles() {
        assertThat(refusals(Map.of(), "hostssl all report 10.0.0.0/8 scram-sha-256", "host replication backup all md5"))
                .isEmpty();
        for (String line : List.of(
                "local replication all trust",
                "local all quorate_agent peer",
                "include other.conf",
                "host all all all \\",
                "host all quorate_replication all trust",
                "host all quorate_agent all trust",
                "host replication all all trust",
                "host all, replication all all trust",
                "host replication all all \"trust\"",
                "host replication all all trust#")) {
            assertThat(refusals(Map.of(), line)).as(line).hasSize(1);
        }
    }
}
