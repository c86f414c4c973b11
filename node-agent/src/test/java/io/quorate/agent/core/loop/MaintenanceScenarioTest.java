package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node in maintenance, whose PostgreSQL server the operator manages. */
@Tag("lengthy")
class MaintenanceScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(10);

    private final LoopCluster cluster = LoopCluster.healthyWithoutRestartInPlace();

    @AfterEach
    void close() {
        cluster.close();
    }

    private void set(LoopNode node, boolean isOn) {
        set(Member.Change.of(node.id()).withMaintenance(isOn));
    }

    private void set(Member.Change change) {
        assertThat(cluster.propose(new ChangeMember(change, "ops")).isApplied()).isTrue();
    }

    private void begin(LoopNode node) {
        set(node, true);
        cluster.passUntil(
                SOON, node.id() + " is in maintenance", () -> cluster.state().isInMaintenance(node.id()));
    }

    private boolean isSynchronous(NodeId node) {
        return cluster.state().established().orElseThrow().members().containsKey(node);
    }

    @Test
    void its_server_is_left_as_the_operator_leaves_it_and_comes_back_by_one_command() {
        begin(cluster.b());

        cluster.b().server().killBy("an operator");
        cluster.pass(Duration.ofMinutes(1));

        assertThat(cluster.b().server().isStreaming()).isFalse();
        assertThat(cluster.b().server().serves()).isFalse();
        assertThat(isSynchronous(cluster.b().id())).isFalse();
        assertThat(cluster.a().server().serves()).isTrue();
        set(cluster.b(), false);
        cluster.passUntil(
                SOON,
                "node-b is synchronous again",
                () -> isSynchronous(cluster.b().id()));
    }

    @Test
    void a_failover_meanwhile_neither_waits_for_it_nor_touches_it() {
        begin(cluster.b());
        cluster.b().server().killBy("an operator");

        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(
                Duration.ofSeconds(4),
                "node-c serves",
                () -> cluster.c().server().serves());

        cluster.pass(SOON);
        assertThat(cluster.b().server().isStreaming()).isFalse();
        restart.open();
        set(cluster.b(), false);
        cluster.passUntil(
                Duration.ofSeconds(30),
                "all are back",
                () -> isSynchronous(cluster.a().id())
                        && isSynchronous(cluster.b().id()));
    }

    @Test
    void losing_the_primary_before_maintenance_has_begun_does_not_block_it() {
        set(cluster.b(), true);
        Gate restart = cluster.crash(cluster.a());

        cluster.passUntil(
                Duration.ofSeconds(4),
                "node-c serves",
                () -> cluster.c().server().serves());

        cluster.passUntil(
                SOON,
                "node-b is in maintenance",
                () -> cluster.state().isInMaintenance(cluster.b().id()));
        restart.open();
    }

    @Test
    void maintenance_invalidates_the_nodes_earlier_promise() {
        set(Member.Change.of(cluster.b().id()).withMayAcknowledge(false));
        cluster.passUntil(
                SOON,
                "only node-c is synchronous",
                () -> !isSynchronous(cluster.b().id()));
        Gate c = cluster.crash(cluster.c());
        Gate a = cluster.crash(cluster.a());
        // Otherwise node-a could keep its lease and restart in place.
        cluster.isolate(cluster.a());
        cluster.passUntil(
                Duration.ofSeconds(20),
                "node-b has promised",
                () -> cluster.b().status().promise().isPresent());

        begin(cluster.b());
        cluster.pass(Duration.ofSeconds(1));

        assertThat(cluster.b().status().promise())
                .as("the operator may put older data there")
                .isEmpty();
        cluster.heal();
        c.open();
        a.open();
    }

    @Test
    void a_primary_of_priority_0_comes_back_where_only_it_has_everything() {
        set(Member.Change.of(cluster.a().id()).withPriority(0));
        Gate b = cluster.crash(cluster.b());
        Gate c = cluster.crash(cluster.c());
        cluster.passUntil(
                SOON,
                "it goes on alone",
                () -> cluster.state().established().orElseThrow().isAlone());
        cluster.a().server().write(100);

        Gate a = cluster.crash(cluster.a());
        b.open();
        c.open();
        cluster.pass(SOON);
        a.open();

        cluster.passUntil(
                Duration.ofSeconds(30),
                "node-a serves",
                () -> cluster.a().server().serves());
    }
}
