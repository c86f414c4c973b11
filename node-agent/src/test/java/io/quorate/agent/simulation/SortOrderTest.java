package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Switchover;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates hosts whose operating system changes the sort order. After every event, the usual invariants are checked, and that only
 * servers with the sort order of the data accept clients.
 */
@ExtendWith(SuppressAgentLogs.class)
class SortOrderTest {
    private static final long SECOND = 1000 * Dice.MS;
    private static final Optional<String> OLD = Optional.of("2.36");
    private static final Optional<String> NEW = Optional.of("2.41");

    private World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);

    /** The sort order with which clients must be served, or empty if the next primary determines it. */
    private Optional<String> ofData = OLD;

    @AfterEach
    void stopAgents() {
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void a_crashed_primary_restarts_in_place_if_both_standbys_have_another_sort_order(int seed) {
        Host primary = start(seed);
        standbysOf(primary).forEach(this::upgrade);
        assertThat(world.newest().established().orElseThrow().isAlone()).isFalse();
        var epoch = world.newest().lastEpoch();

        primary.postgres().kill();

        assertThat(runUntil(30, () -> serves(primary))).isTrue();
        assertThat(world.newest().lastEpoch()).isEqualTo(epoch);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void the_standby_with_the_sort_order_of_the_data_takes_over(int seed) {
        Host primary = start(seed);
        upgrade(standbysOf(primary).getFirst());

        primary.powerOff();

        assertThat(runUntil(30, () -> serves(standbysOf(primary).getLast()))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void standbys_that_are_upgraded_in_an_outage_wait_for_the_primary_or_an_operator(boolean doesPrimaryReturn) {
        Host primary = start(1);
        world.hosts().forEach(Host::powerOff);
        standbysOf(primary).forEach(this::bootWithNewOrder);
        assertThat(runUntil(60, this::hasPrimary)).isFalse();
        assertThat(electionHint().text()).contains("which loses no commit");
        assertThat(electionHint().commands()).singleElement().asString().startsWith("clusterctl failover --to ");

        if (doesPrimaryReturn) {
            primary.powerOn();
            assertThat(runUntil(60, () -> serves(primary))).isTrue();
            return;
        }
        ofData = NEW;
        new HintOperator(world).begin();
        assertThat(runUntil(60, this::hasPrimary)).isTrue();
        assertThat(world.newest().lease().orElseThrow().fields().cause()).isEqualTo(PromotionCause.LEASE_EXPIRED);
        assertThat(world.newest().lastSwitchover().orElseThrow().succeeded()).isTrue();
        primary.powerOn();
        assertThat(runUntil(60, primary.postgres()::isStreaming)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_primary_that_returns_with_another_sort_order_is_replaced(boolean isRestartInPlace) {
        Host primary = start(2);
        if (isRestartInPlace) {
            // The running server keeps its libraries, so nothing is checked until it has stopped.
            ofData = Optional.empty();
            primary.postgres().fitness.sortOrder = NEW;
            primary.restartServer();
            assertThat(runUntil(30, () -> !serves(primary))).isTrue();
            ofData = OLD;
        } else {
            world.hosts().forEach(Host::powerOff);
            bootWithNewOrder(primary);
            standbysOf(primary).forEach(Host::powerOn);
        }

        assertThat(runUntil(90, this::hasPrimary)).isTrue();
        assertThat(runUntil(60, primary.postgres()::isStreaming)).isTrue();
    }

    @Test
    void a_sort_order_that_all_nodes_share_needs_no_operator() {
        Host _ = start(1);
        world.hosts().forEach(Host::powerOff);
        ofData = NEW;
        world.hosts().forEach(this::bootWithNewOrder);

        assertThat(runUntil(60, () -> SimulationRun.isHealthy(world))).isTrue();
        assertThat(runUntil(10, this::areAllOpen)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void after_an_accepted_switchover_the_nodes_with_the_old_sort_order_are_the_wrong_ones(int seed) {
        Host old = start(seed);
        Host first = standbysOf(old).getFirst();
        upgrade(first);

        ofData = Optional.empty();
        world.submit(new BeginSwitchover(1, Switchover.Kind.SWITCHOVER, Optional.of(old.id()), first.id(), "a test"));
        // An open standby is right until it receives WAL from the new primary.
        BooleanSupplier isAnyWrong = () -> standbysOf(first).stream()
                .map(Host::postgres)
                .anyMatch(server -> server.admitsClients() && server.upstream().equals(Optional.of(first.id())));
        assertThat(runUntil(15, isAnyWrong)).isFalse();
        assertThat(serves(first) && SimulationRun.isHealthy(world)).isTrue();
        ofData = NEW;

        world.hosts().forEach(Host::powerOff);
        standbysOf(first).forEach(Host::powerOn);
        assertThat(runUntil(60, this::hasPrimary)).isFalse();
        first.powerOn();
        assertThat(runUntil(60, () -> serves(first))).isTrue();

        standbysOf(first).forEach(this::upgrade);
        assertThat(runUntil(30, this::areAllOpen)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void a_standby_that_missed_the_switchover_and_an_election_serves_no_reads_with_the_old_sort_order(int seed) {
        Host old = start(seed);
        Host first = standbysOf(old).getFirst();
        Host late = standbysOf(old).getLast();
        upgrade(first);
        late.powerOff();
        assertThat(runUntil(15, () -> !hasPrimary())).isFalse();
        ofData = Optional.empty();
        world.submit(new BeginSwitchover(1, Switchover.Kind.SWITCHOVER, Optional.of(old.id()), first.id(), "a test"));
        assertThat(runUntil(30, () -> serves(first))).isTrue();
        assertThat(runUntil(5, () -> !hasPrimary())).isFalse();
        first.powerOff();
        old.powerOff();
        ofData = NEW;
        late.powerOn();
        old.powerOn();
        assertThat(runUntil(30, this::hasPrimary)).isFalse();

        old.powerOff();
        first.powerOn();

        assertThat(runUntil(60, () -> serves(first) && late.postgres().isStreaming()))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void no_sequence_of_failures_and_upgrades_opens_a_node_with_another_sort_order(int seed) {
        Host _ = start(seed);
        Random random = new Random(seed);
        List<Host> hosts = List.copyOf(world.hosts());
        Host neverUpgraded = hosts.get(random.nextInt(hosts.size()));
        for (int step = 0; step < 12; step++) {
            Host host = hosts.get(random.nextInt(hosts.size()));
            switch (random.nextInt(5)) {
                case 0 -> host.postgres().kill();
                case 1 -> host.killAgent();
                case 2 -> hosts.forEach(Host::powerOff);
                default -> {
                    host.powerOff();
                    host.postgres().fitness.sortOrder = host == neverUpgraded || random.nextInt(3) == 0 ? OLD : NEW;
                }
            }
            var _ = runUntil(random.nextInt(10), () -> false);
            hosts.stream().filter(Host::isOff).forEach(Host::powerOn);
            var _ = runUntil(random.nextInt(10), () -> false);
        }

        if (!runUntil(60, this::hasPrimary)) {
            assertThat(electionHint().text()).contains("which loses no commit");
            ofData = Optional.empty();
            new HintOperator(world).begin();
            assertThat(runUntil(60, this::hasPrimary)).isTrue();
        }
    }

    private Hint electionHint() {
        return new HintOperator(world)
                .findings().stream()
                        .filter(finding -> finding.code().equals(ProblemCode.NO_LEASE_HOLDER.id()))
                        .findFirst()
                        .orElseThrow()
                        .hint();
    }

    private Host start(int seed) {
        world = new World(seed, ClusterProfile.defaults(3), Parts.REAL);
        new Nemesis(world).useFormat(ClusterState.FORMAT_VERSION);
        world.hosts().forEach(host -> host.postgres().fitness.sortOrder = OLD);
        world.hosts().forEach(Host::startAgent);
        assertThat(runUntil(60, () -> SimulationRun.isHealthy(world))).isTrue();
        new Clients(world, world.dice().split()).begin(1);
        assertThat(runUntil(5, () -> !hasPrimary())).isFalse();
        return world.host(world.newest().lease().orElseThrow().holder());
    }

    /** Reboots a standby with the new sort order, and waits until the synchronous standbys have been chosen again. */
    private void upgrade(Host standby) {
        standby.powerOff();
        bootWithNewOrder(standby);
        assertThat(runUntil(60, standby.postgres()::isStreaming)).isTrue();
        assertThat(runUntil(10, () -> !hasPrimary())).isFalse();
    }

    private void bootWithNewOrder(Host host) {
        host.postgres().fitness.sortOrder = NEW;
        host.powerOn();
    }

    private List<Host> standbysOf(Host primary) {
        return world.hosts().stream().filter(host -> host != primary).toList();
    }

    private static boolean serves(Host host) {
        return host.postgres().isWritable() && host.postgres().admitsClients();
    }

    private boolean hasPrimary() {
        return world.hosts().stream().anyMatch(SortOrderTest::serves);
    }

    private boolean areAllOpen() {
        return world.hosts().stream().allMatch(host -> host.postgres().admitsClients());
    }

    private boolean runUntil(int seconds, BooleanSupplier condition) {
        long end = world.events().now() + seconds * SECOND;
        while (!condition.getAsBoolean() && world.events().next(end)) {
            world.check().check();
            for (Host host : world.hosts()) {
                if (host.postgres().admitsClients() && ofData.isPresent()) {
                    assertThat(host.postgres().fitness.sortOrder)
                            .as("the sort order of %s, which accepts clients", host.id())
                            .isEqualTo(ofData);
                }
            }
        }
        return condition.getAsBoolean();
    }
}
