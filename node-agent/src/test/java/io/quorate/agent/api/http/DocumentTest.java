package io.quorate.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.ServerVersion;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Schedule;
import io.quorate.consensus.model.ScheduledOperations;
import io.quorate.consensus.model.ScheduledTask;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the document formats that tools for Patroni read. */
class DocumentTest {

    @Test
    void a_primary_reports_its_state() throws JsonProcessingException {
        assertThat(json("/patroni", NodeSnapshotBuilder.primary())).isEqualTo(json("""
                {"state": "running", "role": "primary", "server_version": 150013, "xlog": {"location": 50331648}, "timeline": 2,
                 "dcs_last_seen": 1767225600, "database_system_identifier": "17375808098319191535",
                 "patroni": {"version": "4.0.0", "scope": "orders", "name": "node-a"},
                 "quorate": {"version": "0.1.0", "epoch": 1, "primary": true, "lease_seconds": 4.8, "admits_clients": true, "status_age_seconds": 0.1}}
                """));
    }

    @Test
    void a_standby_reports_its_state() throws JsonProcessingException {
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.successor()
                .reports(NodeSnapshotBuilder.standbyStatus(ClusterStates.NODE_B).replayed(50331000));

        assertThat(json("/patroni", snapshot)).isEqualTo(json("""
                {"state": "running", "role": "replica", "server_version": 150013,
                 "xlog": {"received_location": 50331648, "replayed_location": 50331000, "paused": false}, "timeline": 2,
                 "replication_state": "streaming", "quorum_standby": true, "cluster_unlocked": true,
                 "dcs_last_seen": 1767225600, "database_system_identifier": "17375808098319191535",
                 "patroni": {"version": "4.0.0", "scope": "orders", "name": "node-b"},
                 "quorate": {"version": "0.1.0", "epoch": 1, "primary": false, "admits_clients": true, "status_age_seconds": 0.1}}
                """));
    }

    @Test
    void a_stalled_loop_reports_no_role() throws JsonProcessingException {
        JsonNode frozen = json("/patroni", NodeSnapshotBuilder.primary().silent(ClusterStates.NODE_A));

        assertThat(frozen.path("role").asText()).isEqualTo("unknown");
        assertThat(frozen.path("state").asText()).isEqualTo("unknown");
        assertThat(frozen.path("quorate").path("status_age_seconds").asDouble()).isEqualTo(7.0);
    }

    @Test
    void the_cluster_document_lists_each_member() throws JsonProcessingException {
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.standby()
                .state(ClusterStates.quorum(ClusterStates.paused()))
                .reports(NodeSnapshotBuilder.standbyStatus(ClusterStates.NODE_B).replayed(50331000))
                .silent(ClusterStates.NODE_C);

        assertThat(json("/cluster", snapshot)).isEqualTo(json("""
                {"members": [
                  {"name": "node-a", "role": "leader", "state": "running", "api_url": "http://node-a:8008/patroni",
                   "host": "node-a", "port": 5432, "timeline": 2},
                  {"name": "node-b", "role": "quorum_standby", "state": "streaming", "host": "node-b", "port": 5432, "timeline": 2,
                   "lag": 648},
                  {"name": "node-c", "role": "quorum_standby", "state": "unknown", "host": "node-c", "port": 5432, "timeline": 2,
                   "lag": "unknown"}],
                 "scope": "orders", "pause": true}
                """));
    }

    /** check_patroni reads the timeline of every member, and fails if one is missing. */
    @Test
    void every_member_has_a_timeline_even_if_it_never_reported() throws JsonProcessingException {
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.standby()
                .neverReported(ClusterStates.NODE_A)
                .reports(NodeSnapshotBuilder.standbyStatus(ClusterStates.NODE_C).noPosition());

        assertThat(json("/cluster", snapshot).path("members"))
                .allSatisfy(
                        member -> assertThat(member.path("timeline").asInt()).isEqualTo(2));
    }

    @Test
    void scheduled_operations_have_the_fields_of_patroni() throws JsonProcessingException {
        Schedule schedule = Schedule.EMPTY
                .with(ScheduledOperations.pending(1, ScheduledTask.Kind.SWITCHOVER, Optional.of(ClusterStates.NODE_B)))
                .with(ScheduledOperations.restart(2).cancelled("ops"))
                .with(ScheduledOperations.pending(3, ScheduledTask.Kind.RESTART_PRIMARY, Optional.empty()));
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.primary()
                .state(ClusterStates.healthy().change().schedule(schedule).build());

        assertThat(json("/cluster", snapshot).path("scheduled_switchover")).isEqualTo(json("""
                {"at": "2027-01-09T01:00:00+00:00", "from": "node-a", "to": "node-b"}"""));
        assertThat(json("/cluster", snapshot).findValues("scheduled_restart")).hasSize(1);
        assertThat(json("/patroni", snapshot).at("/scheduled_restart/schedule").asText())
                .isEqualTo("2027-01-09T01:00:02+00:00");
    }

    @Test
    void a_pending_restart_is_reported() throws JsonProcessingException {
        Remarks waits = new Remarks(Optional.empty(), List.of(), List.of(), true);
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.primary()
                .reports(NodeSnapshotBuilder.primaryStatus().remarks(waits));

        assertThat(json("/patroni", snapshot).path("pending_restart").asBoolean())
                .isTrue();
        assertThat(json("/cluster", snapshot)
                        .path("members")
                        .path(0)
                        .path("pending_restart")
                        .asBoolean())
                .isTrue();
        assertThat(json("/cluster", snapshot).path("members").path(1).has("pending_restart"))
                .isFalse();
    }

    @Test
    void the_history_lists_the_previous_timelines() throws JsonProcessingException {
        assertThat(json("/history", NodeSnapshotBuilder.primary()))
                .isEqualTo(json("[[1, 33554432, \"first primary\", null, \"node-a\"]]"));
    }

    @Test
    void the_interface_describes_all_its_paths() throws JsonProcessingException {
        JsonNode paths = json("/openapi.json", NodeSnapshotBuilder.primary()).path("paths");

        for (HealthCheck check : HealthChecks.ALL) {
            assertThat(check.paths()).allMatch(path -> paths.path(path).has("options"));
        }
        for (Document document : Document.ALL) {
            assertThat(paths.path(document.path()).has("get")).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"15.13, 150013", "18beta1, 180000", "13, 130000", "'', 0", "17.2 (Debian 17.2-1), 170002"})
    void a_version_is_reported_as_a_number(String text, int number) {
        assertThat(ServerVersion.number(text)).isEqualTo(number);
    }

    private static JsonNode json(String path, NodeSnapshotBuilder snapshot) throws JsonProcessingException {
        return json(new HttpRouter(snapshot::build).answer("GET", path).text());
    }

    /** Parses JSON. Both sides of a comparison are parsed from text, so that numeric types do not matter. */
    private static JsonNode json(String text) throws JsonProcessingException {
        return new ObjectMapper().readTree(text);
    }
}
