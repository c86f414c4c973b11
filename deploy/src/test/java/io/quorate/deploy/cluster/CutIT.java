package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
@Tag("slow")
class CutIT {
    private static final Duration LEASE = Duration.ofSeconds(6);
    private static final Duration TWO_LEASES = LEASE.multipliedBy(2);
    private static final Duration LONGER_THAN_LEASE = LEASE.plusSeconds(3);
    private static final Duration LONG_CUT = Duration.ofSeconds(29);
    private static final Duration AFTER_LONG_CUT = Duration.ofSeconds(18);
    private static final int ROWS = 20;
    private static final int ATTEMPTS = 10;

    private final FigureTable figures = new FigureTable();
    private NetworkedCluster cluster;
    private ClusterStatus before;
    private String primary;

    @BeforeAll
    void make_a_cluster_with_networks() throws IOException {
        Optional<String> obstacle = NodeNetwork.obstacle();
        // A class that is skipped as a whole does not appear in the test counts, and the reason is not shown, so print
        // it.
        obstacle.ifPresent(why -> System.out.println("CutIT is skipped: " + why));
        assumeTrue(obstacle.isEmpty());
        cluster = NetworkedCluster.up();
    }

    @BeforeEach
    void await_a_whole_one() {
        before = cluster.awaitWhole();
        primary = before.primary().orElseThrow();
    }

    @AfterEach
    void mend() {
        cluster.network.heal();
    }

    @AfterAll
    void remove_it() throws IOException {
        System.out.print(figures.text());
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void a_primary_cut_off_with_a_client_acknowledges_nothing_to_it_and_is_not_writable_beyond_its_lease()
            throws SQLException, IOException {
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
                LonelyClient lonely = LonelyClient.start(cluster, primary)) {
            awaitRowsOf(load, lonely);
            long cut = momentAfter(() -> cluster.network.cut(primary));
            awaitSuccessor();
            awaitRowsBegunAfter(cut + TWO_LEASES.toNanos(), load);
            assertNothingAcknowledged(lonely, cut);
            assertNotWritableBeyondLease(lonely, cut);
            Duration rejoin = heal(primary);
            awaitRowsBegunAfter(System.nanoTime(), load);
            lonely.end();
            assertNothingAcknowledged(lonely, cut);
            assertNotWritableBeyondLease(lonely, cut);
            assertFailover(report("primary partitioned with a client" + lastYes(lonely, cut), load, lonely, rejoin));
        }
    }

    /** The primary cannot renew its lease but still has a standby that acknowledges commits. */
    @Test
    void a_primary_that_reaches_a_standby_but_not_the_leader_of_raft_is_followed_when_its_lease_is_over()
            throws SQLException, IOException {
        letStandbyLead();
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
                LonelyClient lonely = LonelyClient.start(cluster, primary)) {
            awaitRowsOf(load, lonely);
            long cut = momentAfter(() -> cluster.network.cutBetween(primary, before.coordinator()));
            awaitSuccessor();
            awaitRowsBegunAfter(cut + LONGER_THAN_LEASE.toNanos(), load);
            Duration rejoin = heal(primary);
            lonely.end();
            assertNotWritableBeyondLease(lonely, cut);
            assertFailover(report("primary partitioned from the Raft leader" + lastYes(lonely, cut), load, lonely, rejoin));
        }
    }

    @Test
    void a_primary_and_a_standby_that_are_cut_off_from_each_other_only_go_on() throws SQLException {
        String standby = cluster.namesBut(primary).stream()
                .filter(name -> !name.equals(before.coordinator()))
                .findFirst()
                .orElseThrow();
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            long cut = momentAfter(() -> cluster.network.cutBetween(primary, standby));
            awaitRowsBegunAfter(cut + LONGER_THAN_LEASE.toNanos(), load);
            cluster.await(
                    standby + " does not stream",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && !now.isStreaming(standby));
            assertNoFailover(report("primary and " + standby + " partitioned from each other", load, null, heal(standby)));
        }
    }

    @Test
    void a_standby_that_is_cut_off_holds_nobody_up_and_streams_again() throws SQLException {
        String standby = cluster.namesBut(primary).get(0);
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            long cut = momentAfter(() -> cluster.network.cut(standby));
            awaitRowsBegunAfter(cut + LONGER_THAN_LEASE.toNanos(), load);
            cluster.await(standby + " is unreachable", Incident.WRITABLE, now -> isOutOfReach(now, standby));
            assertNoFailover(report("standby " + standby + " partitioned", load, null, heal(standby)));
        }
    }

    /**
     * TCP would not retransmit until 51 s after the partition began. There is no Raft leader in the meantime, so every
     * Raft connection has data to send. A failover and a rewind may follow. The duration of a rewind is unrelated to
     * reconnecting, so a node counts as reconnected once it starts one.
     */
    @Test
    void nodes_that_were_all_cut_off_from_each_other_for_long_are_a_cluster_soon_after() throws SQLException {
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            cluster.namesBut(primary).forEach(cluster.network::cut);
            long cut = System.nanoTime();
            cluster.awaitThat(
                    "the partition has lasted long enough", Incident.STREAMS, () -> System.nanoTime() - cut > LONG_CUT.toNanos());

            long healed = momentAfter(cluster.network::heal);
            awaitRowsBegunAfter(healed, load);
            cluster.await("all nodes have reconnected", Incident.STREAMS, this::areAllBack);
            Duration back = Duration.ofNanos(System.nanoTime() - healed);
            cluster.awaitWhole();
            Duration whole = Duration.ofNanos(System.nanoTime() - healed);

            report("all partitioned for " + LONG_CUT.toSeconds() + " s", load, null, whole);
            assertThat(back).as(cluster::describe).isLessThan(AFTER_LONG_CUT);
        }
    }

    /**
     * Makes a standby the Raft leader by partitioning the primary. This may cause a failover, after which any node can
     * be the leader, including the new primary, so it retries.
     */
    private void letStandbyLead() {
        for (int attempt = 0; attempt < ATTEMPTS && before.coordinator().equals(primary); attempt++) {
            cluster.network.cut(primary);
            cluster.await(
                    "another Raft leader",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && cluster.namesBut(primary).contains(now.coordinator()));
            cluster.network.heal();
            await_a_whole_one();
        }
        assertThat(before.coordinator()).as("Raft leader").isNotEqualTo(primary);
    }

    private boolean areAllBack(ClusterStatus now) {
        return now.isQuorum()
                && now.primary().isPresent()
                && cluster.namesBut(now.primary().orElseThrow()).stream()
                        .allMatch(
                                name -> now.isStreaming(name) || now.state(name).equals("rewinding"));
    }

    private static boolean isOutOfReach(ClusterStatus now, String node) {
        return now.state(node).equals("unreachable");
    }

    private void awaitRowsOf(InsertLoad load, LonelyClient lonely) {
        cluster.awaitThat(
                "rows on both sides",
                Incident.WRITABLE,
                () -> load.count() > ROWS
                        && lonely.rows().size() > ROWS
                        && !lonely.writable().isEmpty());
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
    private static void assertNothingAcknowledged(LonelyClient lonely, long cut) {
        assertThat(lonely.rows())
                .as("writes sent after the partition began and acknowledged")
                .noneMatch(answer -> answer.begun() - cut > 0);
        assertThat(lonely.rows().stream().filter(answer -> answer.at() - cut > 0))
                .as("writes acknowledged after the partition began")
                .hasSizeLessThanOrEqualTo(1);
    }

    private static void assertNotWritableBeyondLease(LonelyClient lonely, long cut) {
        assertThat(lonely.writable())
                .as("writable after the lease expired")
                .isNotEmpty()
                .noneMatch(answer -> answer.begun() - cut > LEASE.toNanos());
    }

    private static String lastYes(LonelyClient lonely, long cut) {
        long last = lonely.writable().stream().mapToLong(Answer::at).max().orElseThrow();
        return " (writable there for " + Duration.ofNanos(last - cut).toMillis() + " ms)";
    }

    private void assertFailover(ClusterStatus after) {
        assertThat(after.epoch()).isEqualTo(before.epoch() + 1);
    }

    private void assertNoFailover(ClusterStatus after) {
        assertThat(after.epoch()).isEqualTo(before.epoch());
        assertThat(after.primary()).contains(primary);
    }

    /**
     * Stops the load, waits until the cluster is healthy, records the measurements and returns the status. Fails if an
     * acknowledged row is missing or if a server responded as primary in an epoch that had ended.
     *
     * @param lonely the isolated client, which must have been stopped, or null if there was none
     */
    private ClusterStatus report(String fault, InsertLoad load, @Nullable LonelyClient lonely, Duration rejoin)
            throws SQLException {
        Duration gap = load.acknowledgements().longestGap();
        load.close();
        ClusterStatus after = cluster.awaitWhole();
        List<Answer> answers = new ArrayList<>(load.acknowledgements().all());
        Set<String> missing = new TreeSet<>();
        try (ServerProbe probe = cluster.probe(after.primary().orElseThrow())) {
            addMissing(missing, probe, load.table(), answers);
            if (lonely != null) {
                addMissing(missing, probe, lonely.table(), lonely.rows());
                answers.addAll(lonely.rows());
            }
        }
        Figure figure = new Figure(fault, before.coordinator(), gap, rejoin, after.epoch(), answers.size(), missing);
        figures.add(figure);
        figure.assertNothingMissing();
        assertThat(EpochOrder.overtaken(answers))
                .as("acknowledged after a later epoch had acknowledged a write")
                .isEmpty();
        if (lonely != null) {
            answers.addAll(lonely.writable());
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
