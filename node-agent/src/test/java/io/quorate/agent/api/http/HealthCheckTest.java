package io.quorate.agent.api.http;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests every health check path on every kind of node. */
class HealthCheckTest {
    private static final long BEHIND = 20L << 20;

    /** The nodes for the columns of the tables, in column order. */
    private static final List<Node> NODES = List.of(
            new Node("a primary", NodeSnapshotBuilder.primary()),
            new Node(
                    "a primary of a paused cluster",
                    NodeSnapshotBuilder.primary()
                            .noDeadline()
                            .state(ClusterStates.quorum(ClusterStates.paused()))
                            .reports(NodeSnapshotBuilder.primaryStatus().inPause())),
            new Node(
                    "a primary whose lease has expired, before its loop has noticed",
                    NodeSnapshotBuilder.primary().leaseHasPassed()),
            new Node(
                    "a primary that has just released the lease",
                    NodeSnapshotBuilder.primary().noDeadline()),
            new Node(
                    "a primary whose loop is stalled",
                    NodeSnapshotBuilder.primary().silent(ClusterStates.NODE_A)),
            new Node(
                    "a primary whose epoch is not established",
                    NodeSnapshotBuilder.primary()
                            .reports(NodeSnapshotBuilder.primaryStatus().refusesClients())),
            new Node(
                    "a server that was promoted manually",
                    NodeSnapshotBuilder.primary()
                            .noDeadline()
                            .reports(NodeSnapshotBuilder.primaryStatus().withoutLease())),
            new Node("a standby", NodeSnapshotBuilder.standby()),
            new Node(
                    "a standby that has received everything, replayed less, and is not waited for",
                    NodeSnapshotBuilder.standby()
                            .state(ClusterStates.healthy())
                            .reports(standby().replayed(NodeSnapshotBuilder.END - BEHIND))),
            new Node("a standby after the loss of the primary", NodeSnapshotBuilder.successor()),
            new Node(
                    "a standby that is partitioned",
                    NodeSnapshotBuilder.standby()
                            .noLeader()
                            .silent(ClusterStates.NODE_A)
                            .reports(standby().state(NodeState.CATCHING_UP))),
            new Node(
                    "a standby that has started and has no upstream yet",
                    NodeSnapshotBuilder.standby().reports(standby().refusesClients())),
            new Node("a witness", NodeSnapshotBuilder.witness()),
            new Node(
                    "an agent that has just started",
                    NodeSnapshotBuilder.primary().neverReported(ClusterStates.NODE_A)));

    private record Node(String what, NodeSnapshotBuilder snapshot) {}

    /** If the check fails but the agent is not certain, HAProxy's sessions continue. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', useHeadersInDisplayName = true, textBlock = """
            path             | prim | paus | expi | rele | froz | clos | hand | stan | lagg | succ | cut  | retu | witn | sile
            /primary         | up   | up   | ?    | ?    | ?    | down | ?    | down | down | down | down | down | down | ?
            /replica         | down | down | ?    | ?    | ?    | down | ?    | up   | up   | up   | up   | down | down | ?
            /replica?lag=1MB | down | down | ?    | ?    | ?    | down | ?    | up   | down | up   | down | down | down | ?
            /replica?drain=1MB&delayed=false | down | down | ? | ? | ? | down | ? | up | drain | up | drain | down | down | ?
            """)
    void an_agent_check_gives_the_same_results_except_for_unknown_states(ArgumentsAccessor row) {
        Map<String, String> responses =
                Map.of("up", "up ready", "drain", "up drain", "down", "down", "?", "#not known");
        for (int column = 0; column < NODES.size(); column++) {
            Node node = NODES.get(column);
            assertThat(new HttpRouter(node.snapshot()::build).agentCheckResponse(requireNonNull(row.getString(0))))
                    .as(node.what())
                    .isEqualTo(responses.get(row.getString(column + 1)));
        }
    }

    @Test
    void a_delayed_standby_is_excluded_on_request_even_without_lag() {
        HttpRouter router =
                new HttpRouter(NodeSnapshotBuilder.standby().reports(standby().replayDelay("1h"))::build);

        assertThat(router.agentCheckResponse("/replica?lag=1MB")).isEqualTo("up ready");
        assertThat(router.agentCheckResponse("/replica?delayed=false")).isEqualTo("down");
    }

    @Test
    void a_starting_server_is_down_and_an_unresponsive_one_is_unknown() {
        assertThat(new HttpRouter(lost(NodeState.STARTING)::build).agentCheckResponse("/primary"))
                .isEqualTo("down");
        assertThat(new HttpRouter(lost(NodeState.STOPPED)::build).agentCheckResponse("/primary"))
                .isEqualTo("#not known");
    }

    private static NodeSnapshotBuilder lost(NodeState state) {
        return NodeSnapshotBuilder.primary().reports(StatusBuilder.unknown(ClusterStates.NODE_A.name(), state));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', useHeadersInDisplayName = true, textBlock = """
            path                              | prim | paus | expi | rele | froz | clos | hand | stan | lagg | succ | cut  | retu | witn | sile
            /                                 | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /primary                          | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /primary?tag_zone=a&lag=1         | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /read-write                       | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /master                           | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /leader                           | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /standby-leader                   | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /standby_leader                   | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /replica                          | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 200  | 200  | 200  | 503  | 503  | 503
            /replica?lag=16MB                 | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 200  | 503  | 503  | 503  | 503
            /replica?lag=20480kB              | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 200  | 200  | 503  | 503  | 503  | 503
            /replica?lag=20971519             | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 200  | 503  | 503  | 503  | 503
            /replica?replication_state=streaming | 503 | 503 | 503 | 503 | 503 | 503 | 503 | 200 | 200 | 503 | 503 | 503 | 503 | 503
            /replica?tag_zone=a               | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /read-only                        | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 200  | 200  | 200  | 200  | 503  | 503  | 503
            /read-only?lag=16MB               | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 200  | 503  | 503  | 503  | 503
            /synchronous                      | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /sync                             | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /read-only-sync                   | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503
            /quorum                           | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 200  | 503  | 503  | 503  | 503
            /read-only-quorum                 | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 200  | 503  | 503  | 503  | 503
            /asynchronous                     | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 503  | 503  | 503  | 503
            /async?lag=1GB                    | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 503  | 503  | 503  | 503
            /health                           | 200  | 200  | 200  | 200  | 503  | 200  | 200  | 200  | 200  | 200  | 200  | 200  | 503  | 503
            /liveness                         | 200  | 200  | 200  | 200  | 503  | 200  | 200  | 200  | 200  | 200  | 200  | 200  | 200  | 503
            /readiness                        | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 200  | 503  | 503  | 503  | 503  | 200  | 503
            /readiness?lag=1GB&mode=apply     | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 200  | 200  | 503  | 503  | 503  | 200  | 503
            /readiness?mode=write             | 200  | 200  | 503  | 503  | 503  | 503  | 503  | 200  | 200  | 503  | 503  | 503  | 200  | 503
            """)
    void each_path_answers_by_its_code(ArgumentsAccessor row) {
        String path = requireNonNull(row.getString(0));
        for (int column = 1; column <= NODES.size(); column++) {
            Node node = NODES.get(column - 1);
            assertThat(codeOf(path, node.snapshot()))
                    .as(path + " on " + node.what())
                    .isEqualTo(row.getInteger(column));
        }
    }

    /** With two standbys and one acknowledgement, only one of them needs to have a write. */
    @ParameterizedTest
    @ValueSource(strings = {"/sync", "/synchronous", "/read-only-sync", "/quorum"})
    void the_only_standby_that_writes_wait_for_is_synchronous(String path) {
        NodeId standby = ClusterStates.NODE_B;
        Map<NodeId, Incarnation> members = Map.of(standby, ClusterStates.incarnation(standby));
        ClusterState state = ClusterStates.healthy()
                .change()
                .sync(Optional.of(ClusterStates.established(members, 1)))
                .build();

        assertThat(codeOf(path, NodeSnapshotBuilder.standby().state(state))).isEqualTo(HttpAnswer.OK);
    }

    /** Patroni's tag noloadbalance affects the same paths. */
    @Test
    void load_balance_false_fails_every_check_that_selects_a_standby() {
        List<NodeSnapshotBuilder> standbys = List.of(
                NodeSnapshotBuilder.standby(), NodeSnapshotBuilder.standby().state(ClusterStates.healthy()));
        for (NodeSnapshotBuilder standby : standbys) {
            assertThat(passingPaths(standby)).contains("/replica", "/read-only");
            assertThat(passingPaths(standby.notLoadBalanced())).containsExactly("/health", "/liveness", "/readiness");
            assertThat(RolePortHandler.of(standby.build())).isEqualTo("OFFLINE");
            assertThat(StatusDocument.of(standby.build())).contains("\"tags\":{\"noloadbalance\":true}");
        }
        assertThat(passingPaths(NodeSnapshotBuilder.primary().notLoadBalanced()))
                .isEqualTo(passingPaths(NodeSnapshotBuilder.primary()));
    }

    private static List<String> passingPaths(NodeSnapshotBuilder snapshot) {
        return HealthChecks.ALL.stream()
                .flatMap(check -> check.paths().stream())
                .filter(path -> codeOf(path, snapshot) == HttpAnswer.OK)
                .toList();
    }

    @Test
    void a_diverged_standby_fails_the_replica_check() {
        NodeSnapshotBuilder snapshot =
                NodeSnapshotBuilder.standby().reports(standby().leavesSync());

        assertThat(codeOf("/replica", snapshot)).isEqualTo(HttpAnswer.UNAVAILABLE);
    }

    @Test
    void a_standby_with_data_that_the_cluster_has_replaced_serves_no_clients() {
        NodeSnapshotBuilder snapshot =
                NodeSnapshotBuilder.standby().reports(standby().system(1));

        assertThat(passingPaths(snapshot)).containsExactly("/health", "/liveness");
    }

    /** Killing the agent would not help, because no other node may take over during a pause. */
    @Test
    void a_stalled_loop_counts_as_alive_during_a_pause() {
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.primary()
                .silent(ClusterStates.NODE_A)
                .state(ClusterStates.quorum(ClusterStates.paused()));

        assertThat(codeOf("/liveness", snapshot)).isEqualTo(HttpAnswer.OK);
        assertThat(codeOf("/primary", snapshot)).isEqualTo(HttpAnswer.UNAVAILABLE);
    }

    @Test
    void a_standby_cluster_serves_reads_and_measures_its_lag_against_the_source() {
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.standby()
                .reports(NodeSnapshotBuilder.standbyStatus(ClusterStates.NODE_A))
                .state(TestCluster.following(
                        ClusterStates.healthy(),
                        new WalPosition(ClusterStates.TIMELINE, new Lsn(NodeSnapshotBuilder.END + 100))));

        assertThat(passingPaths(snapshot))
                .contains("/replica", "/read-only", "/readiness")
                .doesNotContain("/", "/primary", "/standby-leader");
        assertThat(codeOf("/replica?lag=100", snapshot)).isEqualTo(HttpAnswer.OK);
        assertThat(codeOf("/replica?lag=99", snapshot)).isEqualTo(HttpAnswer.UNAVAILABLE);
        assertThat(Metrics.of(snapshot.build()))
                .containsPattern("quorate_lag_bytes.* 100.0")
                .containsPattern("quorate_standby_cluster.* 1.0");
        assertThat(passingPaths(snapshot.silent(ClusterStates.NODE_A))).contains("/standby-leader");
        assertThat(passingPaths(snapshot.noLeader())).doesNotContain("/standby-leader", "/readiness");
    }

    @ParameterizedTest
    @CsvSource({"SESSIONS, false, 503", "VOLUME, false, 503", "VOLUME, true, 200", "LIBRARY, false, 200"})
    void a_standby_fails_its_check_only_if_it_serves_no_reads_unlike_the_primary(
            Defect.Kind kind, boolean isShared, int code) {
        Defect defect = new Defect(kind, "subject", "", "cause", "repair");
        Fitness unfit = Fitness.UNKNOWN.and(List.of(defect));
        Fitness refutes = new Fitness(true, List.of(), Set.of(defect.key()), Map.of());
        NodeSnapshotBuilder snapshot = NodeSnapshotBuilder.standby()
                .reports(standby().health(unfit))
                .reports(NodeSnapshotBuilder.primaryStatus().health(isShared ? unfit : refutes));

        assertThat(codeOf("/replica", snapshot)).isEqualTo(code);
        assertThat(codeOf("/readiness", snapshot)).isEqualTo(code);
        assertThat(Metrics.of(snapshot.build()).contains("code=\"unfit_")).isNotEqualTo(isShared);
    }

    private static StatusBuilder standby() {
        return NodeSnapshotBuilder.standbyStatus(ClusterStates.NODE_B);
    }

    private static int codeOf(String path, NodeSnapshotBuilder snapshot) {
        return new HttpRouter(snapshot::build).answer("HEAD", path).code();
    }
}
