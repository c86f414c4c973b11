package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A plain PostgreSQL server outside the cluster that subscribes to the table {@code orders}, as in the manual. */
public final class Subscriber implements AutoCloseable {
    public static final String TABLE = "orders";
    public static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final int ROWS_IN_MESSAGE = 20;

    private final LocalCluster cluster;
    private final DebianServer server;

    public Subscriber(LocalCluster cluster) throws IOException {
        this.cluster = cluster;
        this.server = DebianServer.make("wal_retrieve_retry_interval = 1s\n", "");
    }

    /** Enables logical decoding, publishes the table and starts inserting into it. The caller must close the load. */
    public static InsertLoad publish(LocalCluster cluster) throws SQLException {
        cluster.succeed("clusterctl", "settings", "set", "wal_level=logical");
        cluster.succeed("clusterctl", "restart", "--pending", "--yes");
        cluster.awaitHealthy(TIMEOUT);
        InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), TABLE);
        cluster.queryPrimary("""
                CREATE ROLE subscriber LOGIN REPLICATION PASSWORD 'change-me';
                GRANT SELECT ON orders TO subscriber;
                CREATE PUBLICATION orders_pub FOR TABLE orders;
                """);
        return load;
    }

    /** Creates the subscription {@code orders_sub} with the given WITH clause, and waits for the initial copy. */
    public void subscribe(String options) {
        String hosts = cluster.names().stream().map(name -> "127.0.0.1").collect(Collectors.joining(","));
        String ports = cluster.names().stream()
                .map(name -> Integer.toString(cluster.postgresPort(name)))
                .collect(Collectors.joining(","));
        server.query("CREATE TABLE orders (id bigint PRIMARY KEY)");
        server.query("CREATE SUBSCRIPTION orders_sub CONNECTION 'host=" + hosts + " port=" + ports
                + " dbname=app user=subscriber password=change-me target_session_attrs=read-write connect_timeout=2'"
                + " PUBLICATION orders_pub " + options);
        cluster.awaitThat(
                "the initial copy is complete",
                TIMEOUT,
                () -> server.query("SELECT srsubstate FROM pg_subscription_rel").equals("r"));
    }

    /** Enables or disables the subscription. */
    public void setEnabled(boolean isEnabled) {
        server.query("ALTER SUBSCRIPTION orders_sub " + (isEnabled ? "ENABLE" : "DISABLE"));
    }

    /** Stops the load, asserts that the subscriber's table becomes equal to the primary's, and returns its IDs. */
    public Set<Long> assertEqualsPrimary(InsertLoad load) throws SQLException {
        load.close();
        Set<Long> committed;
        try (ServerProbe probe =
                cluster.probe(cluster.awaitHealthy(TIMEOUT).primary().orElseThrow())) {
            committed = probe.ids(TABLE);
        }
        assertNone(
                "acknowledged rows that the primary lacks",
                load.acknowledgements().ids(),
                committed);
        assertReceives("the subscriber", committed, this::ids, server::endOfLog);
        System.out.printf(
                "%d rows acknowledged, %d on the primary and the subscriber%n", load.count(), committed.size());
        return committed;
    }

    private Set<Long> ids() {
        return server.query("SELECT id FROM orders").lines().map(Long::valueOf).collect(Collectors.toSet());
    }

    /** Waits until a consumer has all committed rows, and asserts that it has no others. */
    public static void assertReceives(
            String consumer, Set<Long> committed, Supplier<Set<Long>> received, Supplier<String> state) {
        Waiting.until(
                consumer + " has all " + committed.size() + " committed rows",
                TIMEOUT,
                () -> received.get().containsAll(committed),
                () -> "it lacks " + describe(difference(committed, received.get())) + "\n" + state.get());
        assertNone("discarded rows that " + consumer + " has", received.get(), committed);
    }

    private static void assertNone(String what, Set<Long> rows, Set<Long> allowed) {
        Set<Long> others = difference(rows, allowed);
        assertThat(others.size()).as(what + ": " + describe(others)).isZero();
    }

    private static Set<Long> difference(Set<Long> rows, Set<Long> removed) {
        Set<Long> rest = new TreeSet<>(rows);
        rest.removeAll(removed);
        return rest;
    }

    private static String describe(Set<Long> rows) {
        return rows.size() + " rows, starting with "
                + rows.stream().limit(ROWS_IN_MESSAGE).toList();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
