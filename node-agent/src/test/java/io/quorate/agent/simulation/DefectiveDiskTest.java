package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.DefectiveDisk;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates a primary whose flushes take a second. Every invariant is checked after every event. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("lengthy")
class DefectiveDiskTest {
    private static final long SECOND = 1000 * Dice.MS;
    private static final int IDLE = 4;

    private World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);

    private static final class Probing implements Parts {
        @Override
        public boolean probesPorts(NodeId node) {
            return true;
        }

        @Override
        public int format() {
            return ClusterState.FORMAT_VERSION;
        }
    }

    @AfterEach
    void stopAgents() {
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
    }

    @ParameterizedTest
    @EnumSource(names = {"QUORUM", "STRICT"})
    void the_primary_gives_way_and_the_history_names_the_disk(Durability durability) {
        Host old = start(false, durability, true);
        slowDown(old, IDLE);

        assertThat(runUntil(19, () -> !old.postgres().isRunning())).isFalse();
        assertThat(runUntil(10, () -> isReplaced(old))).isTrue();

        assertHistoryNamesTheDisk();
        assertThat(runUntil(30, old.postgres()::isStreaming)).isTrue();
        PortReport report =
                old.agent().flatMap(SimAgent::status).flatMap(NodeStatus::ports).orElseThrow();
        assertThat(report.gaveWay())
                .as("what earlier versions take for a blocked port")
                .isEmpty();
    }

    @Test
    void the_history_names_the_disk_if_the_lease_expires_before_its_release() {
        Host old = start(false, Durability.QUORUM, true);
        slowDown(old, IDLE);
        assertThat(runUntil(
                        30,
                        () -> viewBeside(old)
                                .fresh(old.id())
                                .flatMap(NodeStatus::ports)
                                .flatMap(PortReport::gaveWayForDisk)
                                .isPresent()))
                .isTrue();
        old.powerOff();

        assertThat(runUntil(15, () -> isReplaced(old))).isTrue();
        assertHistoryNamesTheDisk();
        assertThat(world.newest().primary().orElseThrow().fields().cause()).isEqualTo(PromotionCause.LEASE_EXPIRED);
    }

    @Test
    void the_next_primary_stays_although_its_agent_has_restarted() {
        Host first = start(false, Durability.QUORUM, true);
        slowDown(first, IDLE);
        assertThat(runUntil(30, () -> isReplaced(first))).isTrue();
        first.raft().slowDownDisk(1);
        Host second = holder();
        run(5);
        second.restartAgent(SECOND);
        slowDown(second, IDLE);

        assertThat(runUntil(40, () -> !second.postgres().isRunning())).isFalse();
        assertThat(DefectiveDisk.obstacle(viewBeside(second), second.id()))
                .contains("the last one was less than an hour ago");
    }

    @ParameterizedTest
    @ValueSource(strings = {"saturated", "no counters", "off", "async", "paused", "two data nodes", "slow standby"})
    void the_primary_stays(String reason) {
        Host primary = start(
                reason.equals("two data nodes"),
                reason.equals("async") ? Durability.ASYNC : Durability.QUORUM,
                !reason.equals("off"));
        slowDown(primary, IDLE);
        switch (reason) {
            case "saturated" -> primary.raft().loadDisk(100);
            case "no counters" -> primary.raft().loadDisk(0);
            case "paused" -> world.submit(new PauseCluster("a test"));
            case "slow standby" -> slowDown(other(primary), IDLE);
            default -> {}
        }

        assertThat(runUntil(30, () -> !primary.postgres().isRunning())).isFalse();
    }

    private void assertHistoryNamesTheDisk() {
        Promotion promotion = world.newest().primary().orElseThrow();
        assertThat(promotion.reason()).contains("disk is defective").doesNotContain("port");
        assertThat(promotion.fields().flags()).contains(ReasonFields.Flag.DEGRADED);
    }

    private Host start(boolean hasWitness, Durability durability, boolean isEnabled) {
        ClusterProfile usual = ClusterProfile.defaults(3);
        ClusterSettings timing = usual.settings();
        ClusterSettings settings = new ClusterSettings(
                timing.leaseDuration(),
                timing.leaseMargin(),
                timing.renewalInterval(),
                durability,
                1,
                timing.maxLagOnFailoverBytes());
        world = new World(
                Seeds.first(1),
                new ClusterProfile(3, hasWitness, usual.priorities(), settings, usual.machines()),
                new Probing());
        new Nemesis(world).useFormat(ClusterState.FORMAT_VERSION);
        world.hosts().forEach(host -> host.raft().slowDownDisk(1));
        world.hosts().forEach(Host::startAgent);
        assertThat(runUntil(60, () -> SimulationRun.isHealthy(world))).isTrue();
        ClusterSettings policy = world.newest().settings().withDegradedSwitchover(isEnabled);
        world.submit(new ChangePolicy(new PolicyVersion(1, policy, "a test", 0)));
        new Clients(world, world.dice().split()).begin(1);
        run(5);
        assertThat(world.newest().settings().degradedSwitchover()).isEqualTo(isEnabled);
        return holder();
    }

    private static void slowDown(Host host, int operationsPerSecond) {
        host.raft().slowDownDisk(1000);
        host.raft().loadDisk(operationsPerSecond);
    }

    private Host other(Host primary) {
        return world.hosts().stream()
                .filter(host -> host != primary)
                .findFirst()
                .orElseThrow();
    }

    private ClusterView viewBeside(Host primary) {
        ClusterView own = primary.agent().orElseThrow().view();
        // A simulated agent sees the health reports of the other nodes only.
        Map<NodeId, SeenStatus> statuses = new HashMap<>(own.statuses());
        other(primary)
                .agent()
                .orElseThrow()
                .view()
                .seen(primary.id())
                .ifPresent(seen -> statuses.put(primary.id(), seen));
        return new ClusterView(own.state(), statuses, own.reachableWithin());
    }

    private Host holder() {
        return world.host(world.newest().lease().orElseThrow().holder());
    }

    private boolean isReplaced(Host old) {
        return world.others(old.id()).stream().anyMatch(server -> server.isWritable() && server.admitsClients());
    }

    private void run(int seconds) {
        runUntil(seconds, () -> false);
    }

    private boolean runUntil(int seconds, BooleanSupplier condition) {
        long end = world.events().now() + seconds * SECOND;
        while (!condition.getAsBoolean() && world.events().next(end)) {
            world.check().check();
        }
        return condition.getAsBoolean();
    }
}
