package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.model.Epoch;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates servers on which every login fails. Every invariant is checked after every event. */
@ExtendWith(SuppressAgentLogs.class)
class FailingLoginsTest {
    private World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);

    @AfterEach
    void stopAgents() {
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
    }

    @Test
    void a_primary_is_replaced_and_its_successor_is_restarted_in_place_on_its_timeline() {
        Host first = start(3, 2);
        assertIsRepaired(first, HealthCondition.SHARED_MEMORY_LOST);
        Host second = holder();
        assertThat(second).isNotEqualTo(first);
        Epoch epoch = world.newest().lastEpoch();

        assertIsRepaired(second, HealthCondition.SHARED_MEMORY_LOST);

        assertThat(world.newest().lastEpoch()).isEqualTo(epoch);
        assertThat(world.restarts().counts()).containsKey(RestartSituation.TIMELINE_KEPT);
    }

    @Test
    void a_standby_is_restarted_at_most_once_in_ten_minutes() {
        Host primary = start(3, 0);
        Host standby = standbysOf(primary).get(0);
        assertIsRepaired(standby, HealthCondition.SHARED_MEMORY_LOST);

        assertIsLeftAlone(standby, HealthCondition.SHARED_MEMORY_LOST, 540);

        assertThat(runUntil(60, () -> standby.loginFailure().isEmpty())).isTrue();
        assertThat(holder()).isEqualTo(primary);
    }

    @Test
    void no_server_is_stopped_in_a_pause() {
        start(3, 0);
        world.submit(new PauseCluster("a test"));
        assertThat(runUntil(10, () -> world.newest().isLeasePaused())).isTrue();

        world.hosts().forEach(host -> assertIsLeftAlone(host, HealthCondition.SHARED_MEMORY_LOST, 15));
    }

    @Test
    void no_server_is_stopped_for_a_lack_of_resources() {
        start(3, 0);

        world.hosts().forEach(host -> assertIsLeftAlone(host, HealthCondition.RESOURCES_EXHAUSTED, 15));
    }

    @Test
    void an_unreadable_catalog_stops_a_server_that_the_cluster_can_do_without() {
        Host primary = start(3, 0);

        assertIsRepaired(standbysOf(primary).get(0), HealthCondition.CATALOG_UNREADABLE);
        assertIsRepaired(primary, HealthCondition.CATALOG_UNREADABLE);
    }

    @Test
    void an_unreadable_catalog_stops_neither_the_only_standby_nor_a_primary_that_shares_it() {
        Host primary = start(2, 0);

        assertIsLeftAlone(standbysOf(primary).get(0), HealthCondition.CATALOG_UNREADABLE, 15);
        assertIsLeftAlone(primary, HealthCondition.CATALOG_UNREADABLE, 30);
    }

    @Test
    void a_single_node_is_restarted_only_if_that_repairs_it() {
        Host only = start(1, 0);

        assertIsLeftAlone(only, HealthCondition.CATALOG_UNREADABLE, 30);
        assertIsRepaired(only, HealthCondition.SHARED_MEMORY_LOST);
    }

    private Host start(int nodes, int clients) {
        world = new World(1, ClusterProfile.defaults(nodes), Parts.REAL);
        world.hosts().forEach(Host::startAgent);
        assertThat(runUntil(60, () -> SimulationRun.isHealthy(world))).isTrue();
        new Clients(world, world.dice().split()).begin(clients);
        run(12);
        return holder();
    }

    private void assertIsRepaired(Host host, HealthCondition cause) {
        host.failLogins(cause);
        assertThat(runUntil(15, () -> host.loginFailure().isEmpty() && SimulationRun.isHealthy(world)))
                .as(world.toString())
                .isTrue();
        run(5);
    }

    private void assertIsLeftAlone(Host host, HealthCondition cause, int seconds) {
        Optional<Long> postmaster = host.postgres().postmaster();
        host.failLogins(cause);
        run(seconds);
        assertThat(host.postgres().postmaster()).isEqualTo(postmaster);
    }

    private List<Host> standbysOf(Host primary) {
        return world.hosts().stream().filter(host -> host != primary).toList();
    }

    private Host holder() {
        return world.host(world.newest().lease().orElseThrow().holder());
    }

    private void run(int seconds) {
        assertThat(runUntil(seconds, () -> false)).isFalse();
    }

    private boolean runUntil(int seconds, BooleanSupplier condition) {
        long end = world.events().now() + 1000 * Dice.MS * seconds;
        while (!condition.getAsBoolean() && world.events().next(end)) {
            world.check().check();
        }
        return condition.getAsBoolean();
    }
}
