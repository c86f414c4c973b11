package io.quorate.deploy.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.EpochOrder;
import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests network partitions between running hosts, in which packets are dropped silently. Requires root and permission
 * to create network namespaces, and is skipped otherwise.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("fencing")
@Requires(namespaces = true)
class CutIT {
    private static final Duration LEASE = Duration.ofSeconds(6);
    private static final Duration TWO_LEASES = LEASE.multipliedBy(2);
    private static final Duration LONGER_THAN_LEASE = LEASE.plusSeconds(3);
    private static final Duration LONG_PARTITION = Duration.ofSeconds(29);
    private static final Duration MAX_RECONNECT_TIME = Duration.ofSeconds(18);
    private static final int ROWS = 20;
    private static final int ATTEMPTS = 10;

    private final MeasurementTable figures = new MeasurementTable();
    private NetworkedCluster cluster;
    private ClusterStatus before;
    private String primary;

    @BeforeAll
    void make_a_cluster_with_networks() throws IOException {
        cluster = NetworkedCluster.up();
    }

    @BeforeEach
    void await_a_healthy_cluster() {
        before = cluster.awaitHealthy();
        primary = before.primary().orElseThrow();
    }

    @AfterEach
    void healNetwork() {
        cluster.network.heal();
    }

    @AfterAll
    void remove_the_cluster() throws IOException {
        System.out.print(figures.text());
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void a_partitioned_primary_acknowledges_nothing_and_is_not_writable_beyond_its_lease()
            throws SQLException, IOException {
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
                NodeLocalClient isolated = NodeLocalClient.start(cluster, primary)) {
            awaitRowsOf(load, isolated);
            long cut = momentAfter(() -> cluster.network.partition(primary));
            awaitSuccessor();
            awaitRowsBegunAfter(cut + TWO_LEASES.toNanos(), load);
            assertNothingAcknowledged(isolated, cut);
            assertNotWritableBeyondLease(isolated, cut);
            Duration rejoin = heal(primary);
            awaitRowsBegunAfter(System.nanoTime(), load);
            isolated.stop();
            assertNothingAcknowledged(isolated, cut);
            assertNotWritableBeyondLease(isolated, cut);
            assertFailover(report(
                    "primary partitioned with a client" + describeLastWritable(isolated, cut), load, isolated, rejoin));
        }
    }

    /** The primary cannot renew its lease but still has a standby that acknowledges commits. */
    @Tag("slow")
    @Test
    void a_primary_that_reaches_a_standby_but_not_the_raft_leader_is_replaced_when_its_lease_expires()
            throws SQLException, IOException {
        makeStandbyRaftLeader();
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
                NodeLocalClient isolated = NodeLocalClient.start(cluster, primary)) {
            awaitRowsOf(load, isolated);
            long cut = momentAfter(() -> cluster.network.partitionBetween(primary, before.coordinator()));
            awaitSuccessor();
            awaitRowsBegunAfter(cut + LONGER_THAN_LEASE.toNanos(), load);
            Duration rejoin = heal(primary);
            isolated.stop();
            assertNotWritableBeyondLease(isolated, cut);
            assertFailover(report(
                    "primary partitioned from the Raft leader" + describeLastWritable(isolated, cut),
                    load,
                    isolated,
                    rejoin));
        }
    }

    @Tag("slow")
    @Test
    void a_partition_between_the_primary_and_one_standby_causes_no_failover() throws SQLException {
        String standby = cluster.namesExcept(primary).stream()
                .filter(name -> !name.equals(before.coordinator()))
                .findFirst()
                .orElseThrow();
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            long cut = momentAfter(() -> cluster.network.partitionBetween(primary, standby));
            awaitRowsBegunAfter(cut + LONGER_THAN_LEASE.toNanos(), load);
            cluster.await(
                    standby + " does not stream",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && !now.isStreaming(standby));
            assertNoFailover(
                    report("primary and " + standby + " partitioned from each other", load, null, heal(standby)));
        }
    }

    @Tag("slow")
    @Test
    void a_partitioned_standby_does_not_block_writes_and_streams_again() throws SQLException {
        String standby = cluster.namesExcept(primary).get(0);
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            long cut = momentAfter(() -> cluster.network.partition(standby));
            awaitRowsBegunAfter(cut + LONGER_THAN_LEASE.toNanos(), load);
            cluster.await(standby + " is unreachable", Incident.WRITABLE, now -> isUnreachable(now, standby));
            assertNoFailover(report("standby " + standby + " partitioned", load, null, heal(standby)));
        }
    }

    /**
     * TCP would not retransmit until 51 s after the partition began. There is no Raft leader in the meantime, so every
     * Raft connection has data to send. A failover and a rewind may follow. The duration of a rewind is unrelated to
     * reconnecting, so a node counts as reconnected once it starts one.
     */
    @Tag("slow")
    @Test
    void nodes_reconnect_quickly_after_a_long_full_partition() throws SQLException {
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            cluster.namesExcept(primary).forEach(cluster.network::partition);
            long cut = System.nanoTime();
            cluster.awaitThat(
                    "the partition has lasted long enough",
                    Incident.STREAMS,
                    () -> System.nanoTime() - cut > LONG_PARTITION.toNanos());

            long healed = momentAfter(cluster.network::heal);
            awaitRowsBegunAfter(healed, load);
            cluster.await("all nodes have reconnected", Incident.STREAMS, this::areAllBack);
            Duration back = Duration.ofNanos(System.nanoTime() - healed);
            cluster.awaitHealthy();
            Duration whole = Duration.ofNanos(System.nanoTime() - healed);

            report("all partitioned for " + LONG_PARTITION.toSeconds() + " s", load, null, whole);
            assertThat(back).as(cluster::describe).isLessThan(MAX_RECONNECT_TIME);
        }
    }

    /**
     * Makes a standby the Raft leader by partitioning the primary. This may cause a failover, after which any node can
     * be the leader, including the new primary, so it retries.
     */
    private void makeStandbyRaftLeader() {
        for (int attempt = 0; attempt < ATTEMPTS && before.coordinator().equals(primary); attempt++) {
            cluster.network.partition(primary);
            cluster.await(
                    "another Raft leader",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && cluster.namesExcept(primary).contains(now.coordinator()));
            cluster.network.heal();
            await_a_healthy_cluster();
        }
        assertThat(before.coordinator()).as("Raft leader").isNotEqualTo(primary);
    }

    private boolean areAllBack(ClusterStatus now) {
        return now.isQuorum()
                && now.primary().isPresent()
                && cluster.namesExcept(now.primary().orElseThrow()).stream()
                        .allMatch(
                                name -> now.isStreaming(name) || now.state(name).equals("rewinding"));
    }

    private static boolean isUnreachable(ClusterStatus now, String node) {
        return now.state(node).equals("unreachable");
    }

    private void awaitRowsOf(InsertLoad load, NodeLocalClient isolated) {
        cluster.awaitThat(
                "rows on both sides",
                Incident.WRITABLE,
                () -> load.count() > ROWS
                        && isolated.rows().size() > ROWS
                        && !isolated.writable().isEmpty());
    }

    private void awaitSuccessor() {
        cluster.await(
                "another primary",
                Incident.WRITABLE,
                now -> now.isQuorum()
                        && now.primary().filter(name -> !name.equals(primary)).isPresent());
    }

    /** Ends the partition and returns how long it takes until the node streams again. */
    private Duration heal(String node) {
        long healed = momentAfter(cluster.network::heal);
        cluster.await(node + " streams", Incident.STREAMS, now -> now.isStreaming(node));
        return Duration.ofNanos(System.nanoTime() - healed);
    }

    /** Applies the change and returns the {@link System#nanoTime} after it. */
    private static long momentAfter(Runnable change) {
        change.run();
        return System.nanoTime();
    }

    private void awaitRowsBegunAfter(long moment, InsertLoad load) {
        cluster.awaitThat(
                "rows for the client that can reach all nodes",
                Incident.WRITABLE,
                () -> !load.acknowledgements().begunAfter(moment).isEmpty());
    }

    /** One INSERT may have been in flight, with its row already on a standby and only the response outstanding. */
    private static void assertNothingAcknowledged(NodeLocalClient isolated, long cut) {
        assertThat(isolated.rows())
                .as("writes sent after the partition began and acknowledged")
                .noneMatch(answer -> answer.begun() - cut > 0);
        assertThat(isolated.rows().stream().filter(answer -> answer.at() - cut > 0))
                .as("writes acknowledged after the partition began")
                .hasSizeLessThanOrEqualTo(1);
    }

    private static void assertNotWritableBeyondLease(NodeLocalClient isolated, long cut) {
        assertThat(isolated.writable())
                .as("writable after the lease expired")
                .isNotEmpty()
                .noneMatch(answer -> answer.begun() - cut > LEASE.toNanos());
    }

    private static String describeLastWritable(NodeLocalClient isolated, long cut) {
        long last = isolated.writable().stream().mapToLong(Answer::at).max().orElseThrow();
        return " (writable there for " + Duration.ofNanos(last - cut).toMillis() + " ms)";
    }

    private void assertFailover(ClusterStatus after) {
        assertThat(after.epoch()).as(this::describeEvents).isEqualTo(before.epoch() + 1);
    }

    private void assertNoFailover(ClusterStatus after) {
        assertThat(after.epoch()).as(this::describeEvents).isEqualTo(before.epoch());
        assertThat(after.primary()).contains(primary);
    }

    private String describeEvents() {
        return cluster.ask("history") + "\n" + cluster.ask("events") + "\n" + cluster.describe();
    }

    /**
     * Stops the load, waits until the cluster is healthy, records the measurements and returns the status. Fails if an
     * acknowledged row is missing or if a server responded as primary in an epoch that had ended.
     *
     * @param isolated the isolated client, which must have been stopped, or null if there was none
     */
    private ClusterStatus report(String fault, InsertLoad load, @Nullable NodeLocalClient isolated, Duration rejoin)
            throws SQLException {
        Duration gap = load.acknowledgements().longestGap();
        load.close();
        ClusterStatus after = cluster.awaitHealthy();
        List<Answer> answers = new ArrayList<>(load.acknowledgements().all());
        Set<String> missing = new TreeSet<>();
        try (ServerProbe probe = cluster.probe(after.primary().orElseThrow())) {
            addMissing(missing, probe, load.table(), answers);
            if (isolated != null) {
                addMissing(missing, probe, isolated.table(), isolated.rows());
                answers.addAll(isolated.rows());
            }
        }
        FaultMeasurement figure =
                new FaultMeasurement(fault, before.coordinator(), gap, rejoin, after.epoch(), answers.size(), missing);
        figures.add(figure);
        figure.assertNothingMissing();
        assertThat(EpochOrder.overtaken(answers))
                .as("acknowledged after a later epoch had acknowledged a write")
                .isEmpty();
        if (isolated != null) {
            answers.addAll(isolated.writable());
        }
        assertThat(EpochOrder.begunTooLate(answers))
                .as("responses as primary in an epoch that had ended")
                .isEmpty();
        return after;
    }

    private static void addMissing(Set<String> missing, ServerProbe probe, String table, List<Answer> acknowledged)
            throws SQLException {
        Set<Long> there = probe.ids(table);
        acknowledged.stream()
                .map(Answer::id)
                .filter(id -> !there.contains(id))
                .forEach(id -> missing.add(table + " " + id));
    }
}
