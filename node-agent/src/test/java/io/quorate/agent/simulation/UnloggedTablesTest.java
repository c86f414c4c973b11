package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Timeline;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates the stop and the start of a cluster that has unlogged tables. Every invariant is checked after every event. */
@ExtendWith(SuppressAgentLogs.class)
class UnloggedTablesTest {
    private static final long SECOND = 1000 * Dice.MS;
    private static final long ROWS = 1000;

    private Parts parts = Parts.REAL;
    private Optional<String> sortOrder = Optional.empty();
    private World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);

    @AfterEach
    void stopAgents() {
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void a_stop_and_a_start_keep_the_rows_through_a_reboot_of_all_hosts_and_starts_by_hand(int seed) {
        Host primary = create(seed, 3);
        Timeline before = primary.postgres().disk.wal.timeline();
        stop();
        world.hosts().forEach(Host::powerOff);
        world.hosts().forEach(Host::powerOn);
        primary.manualStarts().repeatFor(60 * SECOND);

        start();

        assertThat(primary.postgres().isWritable()).isTrue();
        assertThat(primary.postgres().disk.unloggedRows).isEqualTo(ROWS);
        assertThat(primary.postgres().disk.wal.timeline().isAfter(before)).isTrue();
    }

    @Test
    void a_single_node_keeps_the_rows_through_a_clean_shutdown_that_did_not_release_the_lease() {
        Host only = create(1, 1);
        only.killAgent();
        only.postgres().stop();
        await(() -> !only.postgres().isRunning());
        only.powerOff();
        only.powerOn();

        await(() -> SimulationRun.isHealthy(world));

        assertThat(only.postgres().disk.unloggedRows).isEqualTo(ROWS);
    }

    @Test
    void a_standby_is_elected_if_the_primary_does_not_return_and_the_primary_then_follows_it() {
        Host old = create(1, 3);
        stop();
        old.powerOff();

        world.submit(new ResumeCluster("a test"));
        await(() -> world.servers().stream().anyMatch(server -> server.isWritable() && server.admitsClients()));
        old.powerOn();
        await(() -> SimulationRun.isHealthy(world));

        assertThat(old.postgres().isStreaming()).isTrue();
        assertThat(old.postgres().disk.unloggedRows).isZero();
    }

    @Test
    void a_primary_that_returns_to_an_earlier_shutdown_does_not_skip_recovery() {
        Host old = create(1, 3);
        stop();
        Runnable revert = old.postgres().disk.takeImage();
        start();
        runUntil(3, () -> false);
        stop();
        old.powerOff();
        Wal complete = old.postgres().disk.wal;
        revert.run();
        world.walLoss().occurred(old, complete, false);
        old.powerOn();

        start();

        assertThat(world.walLoss().outcomes()).contains(WalLossOutcome.DETECTED);
        assertThat(old.postgres().isStreaming()).isTrue();
    }

    @Test
    void the_simulation_detects_an_agent_that_skips_recovery_after_a_crash() {
        parts = RestartBug.ANY_STATE_ACCEPTED;
        create(1, 1).postgres().kill();

        assertThatThrownBy(() -> await(() -> SimulationRun.isHealthy(world))).hasMessageContaining("half-written");
    }

    @Test
    void a_cluster_without_unlogged_tables_starts_its_last_primary_in_recovery() {
        Host primary = create(1, 3);
        primary.postgres().disk.hasUnloggedTables = false;
        stop();
        assertThat(primary.postgres().disk.isStartLocked).isFalse();

        world.submit(new ResumeCluster("a test"));
        await(primary.postgres()::isRunning);

        assertThat(world.newest().lease()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void a_new_sort_order_on_all_hosts_of_a_stopped_cluster_keeps_the_rows(int seed) {
        Host primary = createAndStopWithSortOrder(seed);
        world.hosts().forEach(UnloggedTablesTest::rebootWithNewSortOrder);

        start();

        await(() -> world.servers().stream().allMatch(SimPostgres::admitsClients));
        assertThat(primary.postgres().disk.unloggedRows).isEqualTo(ROWS);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void a_primary_that_skips_recovery_with_another_sort_order_is_replaced_before_it_accepts_clients(int seed) {
        Host old = createAndStopWithSortOrder(seed);
        Timeline before = old.postgres().disk.wal.timeline();
        rebootWithNewSortOrder(old);

        submit(new ResumeCluster("a test"), () -> !world.newest().pause().isStopped());
        await(() -> old.postgres().admitsClients() || old.postgres().isStreaming());

        await(() -> world.servers().stream().anyMatch(server -> server.isWritable() && server.admitsClients()));
        assertThat(old.postgres().admitsClients()).isFalse();
        assertThat(world.newest().history().getLast().parentTimeline())
                .as("the successor has no WAL that was written with the other sort order")
                .isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void the_primary_keeps_the_rows_if_the_last_standby_returns_late_with_the_new_sort_order(int seed) {
        Host primary = createAndStopWithSortOrder(seed);
        Host late = startUpgradedWithoutOneStandby(primary);

        late.powerOn();

        await(() -> SimulationRun.isHealthy(world));
        assertThat(primary.postgres().isWritable()).isTrue();
        assertThat(primary.postgres().disk.unloggedRows).isEqualTo(ROWS);
    }

    @Test
    void an_excluded_primary_that_returns_to_the_old_sort_order_is_elected_and_keeps_the_rows() {
        Host primary = createAndStopWithSortOrder(1);
        Host _ = startUpgradedWithoutOneStandby(primary);
        primary.powerOff();
        primary.powerOn();
        runUntil(30, primary.postgres()::admitsClients);
        assertThat(primary.postgres().admitsClients()).as("before the repair").isFalse();

        primary.powerOff();
        primary.postgres().fitness.sortOrder = sortOrder;
        primary.powerOn();

        await(() -> primary.postgres().isWritable() && primary.postgres().admitsClients());
        assertThat(primary.postgres().disk.unloggedRows).isEqualTo(ROWS);
    }

    /** Returns the standby that stays down. The others remember its old sort order, and so exclude themselves. */
    private Host startUpgradedWithoutOneStandby(Host primary) {
        world.hosts().forEach(UnloggedTablesTest::rebootWithNewSortOrder);
        Host absent =
                world.hosts().stream().filter(host -> host != primary).toList().getLast();
        absent.powerOff();
        submit(new ResumeCluster("a test"), () -> !world.newest().pause().isStopped());
        runUntil(60, () -> false);
        assertThat(world.newest().lease()).isEmpty();
        return absent;
    }

    private Host createAndStopWithSortOrder(int seed) {
        sortOrder = Optional.of("2.36");
        Host primary = create(seed, 3);
        stop();
        return primary;
    }

    private static void rebootWithNewSortOrder(Host host) {
        host.powerOff();
        host.postgres().fitness.sortOrder = Optional.of("2.41");
        host.powerOn();
    }

    /** What is interrupted at a step. */
    enum Interruption {
        POWER_OF_PRIMARY,
        POWER_OF_ALL,
        POWER_OF_PRIMARY_UNTIL_FAILOVER,
        AGENT_OF_PRIMARY
    }

    /** {@link SimPostgres} reports a table that may be half written when a server skips recovery. */
    @ParameterizedTest
    @EnumSource
    void an_interruption_at_every_step_leaves_one_writable_node_and_no_half_written_table(Interruption interruption) {
        Set<Moment> reached = EnumSet.noneOf(Moment.class);
        Set<Long> rows = new TreeSet<>();
        for (int step = 0; ; step++) {
            stopAgents();
            Host primary = create(step, 3);
            Trigger trigger = new Trigger(step, moment -> {
                reached.add(moment);
                world.events().after(0, () -> interrupt(primary, interruption));
            });
            world.check().addListener(new Moments(trigger));
            stop();
            start();
            if (!trigger.hasFired()) {
                break;
            }
            runUntil(1, () -> false);
            await(() -> SimulationRun.isHealthy(world));
            rows.add(primary.postgres().disk.unloggedRows);
        }
        assertThat(reached)
                .contains(Moment.RELEASE, Moment.GRANT, Moment.RESERVATION, Moment.WRITABLE, Moment.ESTABLISHMENT)
                .containsAll(EnumSet.range(Moment.START_LOCK, Moment.UNLOCK));
        assertThat(rows).contains(0L, interruption == Interruption.POWER_OF_PRIMARY_UNTIL_FAILOVER ? 0L : ROWS);
    }

    /** Runs an action at one step, which is counted from zero. Renewals are no steps of a stop or a start. */
    private static final class Trigger implements Consumer<Moment> {
        private final Consumer<Moment> action;
        private int remaining;

        Trigger(int step, Consumer<Moment> action) {
            this.remaining = step;
            this.action = action;
        }

        @Override
        public void accept(Moment moment) {
            if (moment != Moment.RENEWAL && !moment.isPolicyStep() && remaining-- == 0) {
                action.accept(moment);
            }
        }

        boolean hasFired() {
            return remaining < 0;
        }
    }

    private void interrupt(Host primary, Interruption interruption) {
        switch (interruption) {
            case POWER_OF_PRIMARY -> cutPower(List.of(primary), SECOND);
            case POWER_OF_ALL -> cutPower(world.hosts(), SECOND);
            case POWER_OF_PRIMARY_UNTIL_FAILOVER -> cutPower(List.of(primary), 12 * SECOND);
            case AGENT_OF_PRIMARY -> primary.killAgent();
        }
    }

    /** Cuts the power, and starts PostgreSQL by hand when it returns, as a boot script would. */
    private void cutPower(List<Host> hosts, long nanos) {
        hosts.forEach(Host::powerOff);
        world.events().after(nanos, () -> {
            for (Host host : hosts) {
                host.powerOn();
                host.postgres().startByHand();
            }
        });
    }

    /** Creates a cluster with clients, and returns its primary. */
    private Host create(long seed, int nodes) {
        world = new World(seed, ClusterProfile.defaults(nodes), parts);
        world.servers().forEach(server -> server.disk.hasUnloggedTables = true);
        world.servers().forEach(server -> server.fitness.sortOrder = sortOrder);
        world.hosts().forEach(Host::startAgent);
        await(() -> SimulationRun.isHealthy(world));
        new Nemesis(world).useFormat(ClusterState.FORMAT_VERSION);
        new Clients(world, world.dice().split()).begin(2);
        runUntil(2, () -> false);
        Host primary = world.host(world.newest().lease().orElseThrow().holder());
        primary.postgres().disk.unloggedRows = ROWS;
        return primary;
    }

    private void stop() {
        submit(new PauseCluster("a test", true), () -> world.newest().pause().isStopped());
        await(() -> world.newest().lease().isEmpty() && world.servers().stream().noneMatch(SimPostgres::isRunning));
        runUntil(1, () -> false);
    }

    private void start() {
        submit(new ResumeCluster("a test"), () -> !world.newest().pause().isStopped());
        await(() -> SimulationRun.isHealthy(world));
    }

    /** Repeats the command until it is applied, because the Raft group may have no leader. */
    private void submit(ClusterCommand command, BooleanSupplier isApplied) {
        for (int attempt = 0; attempt < 60 && !isApplied.getAsBoolean(); attempt++) {
            world.submit(command);
            runUntil(1, isApplied);
        }
        await(isApplied);
    }

    private void await(BooleanSupplier condition) {
        runUntil(90, condition);
        assertThat(condition.getAsBoolean()).as(world::toString).isTrue();
    }

    private void runUntil(int seconds, BooleanSupplier condition) {
        long until = world.events().now() + seconds * SECOND;
        world.events().after(seconds * SECOND, () -> {});
        while (!condition.getAsBoolean() && world.events().next(until)) {
            world.check().check();
        }
    }
}
