package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;

/**
 * A fault injected into a healthy cluster. Holds the state before the fault and waits for the expected recovery. The
 * timeouts allow for busy machines, and the actual measurements go to a table.
 *
 * @param primary the primary before the fault
 */
public record Incident(LocalCluster cluster, ClusterStatus before, String primary, MeasurementTable figures) {
    public static final Duration WRITABLE = Duration.ofSeconds(40);
    public static final Duration STREAMS = Duration.ofSeconds(90);

    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(25);

    public static Incident in(LocalCluster cluster, MeasurementTable figures) {
        ClusterStatus before = cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        return new Incident(cluster, before, before.primary().orElseThrow(), figures);
    }

    /** Returns the nodes that were standbys before the fault. */
    public List<String> standbys() {
        return cluster.dataNamesExcept(primary);
    }

    /** Starts an application that inserts into whichever server is writable. The caller must close it. */
    public InsertLoad load() throws SQLException {
        return InsertLoad.start(cluster.jdbcUrl());
    }

    /**
     * Waits until another node holds the next epoch and rows are acknowledged again. Polls the servers first and runs
     * clusterctl only afterwards, because starting it would take CPU time from the measured failover.
     */
    public Succession awaitSuccessor(InsertLoad load) {
        Succession seen = Succession.watch(cluster, primary, WRITABLE);
        ClusterStatus after = cluster.await(
                "another primary than " + primary,
                WRITABLE,
                now -> now.isQuorum()
                        && now.primary().filter(name -> !name.equals(primary)).isPresent());
        assertThat(after.epoch()).as("epoch").isEqualTo(before.epoch() + 1);
        awaitRows("rows on the new primary", load);
        return seen;
    }

    /** Waits for the given time, so that faults occur at different points of the lease. */
    public void awaitDelay(Duration later) {
        long start = System.nanoTime();
        cluster.awaitThat(
                "the delay has elapsed", later.plus(WRITABLE), () -> System.nanoTime() - start >= later.toNanos());
    }

    public void awaitRows(String what, InsertLoad load) {
        int count = load.count();
        cluster.awaitThat(what, WRITABLE, () -> load.count() > count);
    }

    /** Starts the node and returns the time until it streams. */
    public Duration start(String node) {
        // The last report of the node stays valid for two seconds after it went down.
        cluster.await(node + " is no longer reported as a standby", STREAMS, now -> !now.isStreaming(node));
        long start = System.nanoTime();
        cluster.start(node);
        return awaitStreaming(node, start);
    }

    /**
     * Waits until the node streams, and returns the time elapsed since {@code start}, a {@link System#nanoTime} value.
     */
    public Duration awaitStreaming(String node, long start) {
        cluster.await(node + " streams", STREAMS, now -> now.isStreaming(node));
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Waits until the node has no PostgreSQL process left. */
    public void awaitGone(String node) {
        Callable<Boolean> isGone = () -> cluster.processes(node).postgres().isEmpty();
        cluster.awaitThat("PostgreSQL of " + node + " is gone", WRITABLE, isGone);
    }

    /**
     * Starts applications that connect only to the old primary, with a timeout longer than any freeze in these tests.
     * The caller must close them.
     */
    public Loads loadsOnPrimary(int count) throws SQLException {
        return Loads.start(cluster.jdbcUrlOf(primary, CLIENT_TIMEOUT), count);
    }

    public FaultMeasurement report(String fault, InsertLoad load, Duration rejoin) throws SQLException {
        return report(fault, List.of(load), rejoin);
    }

    /**
     * Stops the loads, waits until the cluster is healthy, and records and returns the measurements. The gap is that of
     * the first load. Fails if an acknowledged row is missing or if a row was acknowledged in a superseded epoch.
     */
    public FaultMeasurement report(String fault, List<InsertLoad> loads, Duration rejoin) throws SQLException {
        Duration gap = loads.get(0).acknowledgements().longestGap();
        loads.forEach(InsertLoad::close);
        ClusterStatus after = cluster.awaitHealthy(STREAMS);
        List<Answer> all = new ArrayList<>();
        Set<String> missing = new TreeSet<>();
        try (ServerProbe probe = cluster.probe(after.primary().orElseThrow())) {
            for (InsertLoad load : loads) {
                all.addAll(load.acknowledgements().all());
                Set<Long> lacking = new TreeSet<>(load.acknowledgements().ids());
                lacking.removeAll(probe.ids(load.table()));
                lacking.forEach(id -> missing.add(load.table() + " " + id));
            }
        }
        FaultMeasurement figure =
                new FaultMeasurement(fault, raftLeader(), gap, rejoin, after.epoch(), all.size(), missing);
        figures.add(figure);
        figure.assertNothingMissing();
        assertThat(EpochOrder.begunTooLate(all))
                .as("acknowledged in a superseded epoch: " + fault)
                .isEmpty();
        System.out.printf(
                "%s: %d answers were overtaken%n",
                fault, EpochOrder.overtaken(all).size());
        return figure;
    }

    private String raftLeader() {
        String leader = before.coordinator();
        return leader.equals(primary) ? leader + ", with the primary" : leader;
    }

    /** Asserts that the reason of the last promotion in the history contains the text. */
    public void assertLastReason(String text) {
        assertThat(lastPromotion().path("reason").asText()).contains(text);
    }

    /** Returns the first node that was promoted after the fault. On a busy machine it may no longer be the primary. */
    public String nextHolder() {
        return promotions().stream()
                .filter(promotion -> promotion.path("epoch").asLong() > before.epoch())
                .map(promotion -> promotion.path("holder").asText())
                .findFirst()
                .orElse("none");
    }

    private JsonNode lastPromotion() {
        List<JsonNode> promotions = promotions();
        return promotions.getLast();
    }

    /** Returns the promotions, oldest first. */
    public List<JsonNode> promotions() {
        List<JsonNode> promotions = new ArrayList<>();
        cluster.awaitThat("clusterctl history answers", WRITABLE, () -> {
            cluster.history().forEach(promotions::add);
            return !promotions.isEmpty();
        });
        return promotions;
    }
}
