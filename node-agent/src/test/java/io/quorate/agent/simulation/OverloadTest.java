package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.model.ClusterState;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates a cluster whose servers or guards are slow. Every invariant is checked after every event. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("sampled")
class OverloadTest {
    private static final long SECOND = 1000 * Dice.MS;

    private final World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);
    private Host primary;
    private ClusterState before;

    @BeforeEach
    void bootstrap() {
        world.hosts().forEach(Host::startAgent);
        assertThat(runUntil(60, () -> SimulationRun.isHealthy(world))).isTrue();
        new Clients(world, world.dice().split()).begin(3);
        runUntil(15, () -> false);
        before = world.newest();
        primary = world.host(before.lease().orElseThrow().holder());
    }

    @AfterEach
    void stopAgents() {
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
    }

    @Test
    void slow_servers_cause_neither_a_failover_nor_a_change_of_the_synchronous_standbys() {
        var postmaster = primary.postgres().postmaster();
        world.hosts().forEach(host -> host.overload(true));

        runUntil(120, () -> false);

        assertThat(world.newest().lastEpoch()).isEqualTo(before.lastEpoch());
        assertThat(world.newest().established()).isEqualTo(before.established());
        assertThat(primary.postgres().postmaster()).isEqualTo(postmaster);
    }

    @Test
    void a_slow_primary_that_then_hangs_is_replaced() {
        primary.overload(true);
        runUntil(10, () -> false);

        primary.postgres().hang();

        assertThat(runUntil(15, this::hasFailedOver)).isTrue();
    }

    @Test
    void slow_standbys_take_over_from_a_lost_primary() {
        world.hosts().forEach(host -> host.overload(true));
        runUntil(10, () -> false);

        primary.powerOff();

        assertThat(runUntil(90, this::hasFailedOver)).isTrue();
    }

    @Test
    void a_slow_guard_that_keeps_to_the_margin_fences_in_time() {
        freezeAgentWithSlowGuard(Parts.REAL);

        assertThat(runUntil(15, this::hasFailedOver)).isTrue();
    }

    @Test
    void a_guard_that_is_slower_than_the_margin_violates_an_invariant() {
        freezeAgentWithSlowGuard(SeededBug.GUARD_IS_SLOWER_THAN_THE_MARGIN);

        assertThatThrownBy(() -> runUntil(15, this::hasFailedOver))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("more than one server accepts writes");
    }

    @Test
    void no_invariant_is_violated_when_overload_coincides_with_other_faults() {
        int count = Math.max(1, Integer.getInteger("simulation.seeds", 50) / 5);

        new SimulationRuns(Parts.OVERLOADED).run(Seeds.first(0), count);
        new SimulationRuns(Parts.OVERLOADED_EAGER).run(Seeds.first(0), Math.max(1, count / 2));
    }

    private void freezeAgentWithSlowGuard(Parts parts) {
        primary.guard().delay(parts.slowGuardDelay());
        primary.agent().orElseThrow().process().stop();
    }

    private boolean hasFailedOver() {
        return world.others(primary.id()).stream().anyMatch(server -> server.isWritable() && server.admitsClients());
    }

    private boolean runUntil(int seconds, BooleanSupplier condition) {
        long end = world.events().now() + seconds * SECOND;
        while (!condition.getAsBoolean() && world.events().next(end)) {
            world.check().check();
        }
        return condition.getAsBoolean();
    }
}
