package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates slow disks and links on the voters. Every invariant is checked after every event. */
@ExtendWith(SuppressAgentLogs.class)
class DegradedSimulationTest {
    private final World world = new World(Seeds.first(1), ClusterProfile.defaults(3), Parts.REAL);
    private NodeId coordinator;
    private Lease lease;

    @BeforeEach
    void bootstrap() {
        slowDownAllDisks(1);
        world.hosts().forEach(Host::startAgent);
        run(30);
        assertThat(SimulationRun.isHealthy(world)).isTrue();
        coordinator = world.raft().leader().orElseThrow();
        lease = world.newest().lease().orElseThrow();
    }

    @AfterEach
    void stopAgents() {
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
    }

    @Test
    void a_coordinator_with_a_slow_disk_leaves_and_does_not_return() {
        world.raft().member(coordinator).slowDownDisk(300);
        assertLeavesWithin(18);
    }

    @ParameterizedTest
    @CsvSource({"150, 18", "800, 6"})
    void a_coordinator_with_a_slow_link_leaves_and_does_not_return(int oneWayMs, int seconds) {
        world.network().delay(coordinator, oneWayMs);
        assertLeavesWithin(seconds);
    }

    @Test
    void the_role_stays_if_all_voters_are_slow() {
        long term = world.raft().member(coordinator).leadership().term();
        slowDownAllDisks(500);
        world.hosts().forEach(host -> world.network().delay(host.id(), 100));
        run(40);
        assertThat(world.raft().member(coordinator).leadership().term()).isEqualTo(term);
    }

    @Test
    void a_slow_coordinator_stays_for_a_failover_if_the_others_are_no_majority() {
        world.raft().member(coordinator).slowDownDisk(300);
        world.host(lease.holder()).powerOff();
        run(30);
        assertThat(world.raft().leader()).contains(coordinator);
        assertThat(world.others(lease.holder())).anyMatch(server -> server.isWritable() && server.admitsClients());
    }

    private void assertLeavesWithin(int seconds) {
        var postmaster = world.host(lease.holder()).postgres().postmaster();
        run(seconds);
        for (int i = 0; i < 25; i++) {
            assertThat(world.raft().leader().orElseThrow()).isNotEqualTo(coordinator);
            run(1);
        }
        assertThat(world.newest().lastEpoch()).isEqualTo(lease.epoch());
        assertThat(world.host(lease.holder()).postgres().postmaster()).isEqualTo(postmaster);
    }

    private void slowDownAllDisks(int millis) {
        world.hosts().forEach(host -> world.raft().member(host.id()).slowDownDisk(millis));
    }

    private void run(int seconds) {
        long end = world.events().now() + 1000 * Dice.MS * seconds;
        while (world.events().next(end)) {
            world.check().check();
        }
    }
}
