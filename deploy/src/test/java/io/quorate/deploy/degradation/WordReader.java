package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.WordTables;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Keeps looking up rows of {@link WordTables} on every node that accepts a connection. That covers every way in which a client could be
 * sent to a node.
 */
final class WordReader implements AutoCloseable {
    private static final int ROWS = 40;
    private static final String QUERY = "SELECT count(*) FROM generate_series(1, " + ROWS + ") g"
            + " WHERE (SELECT count(*) FROM words WHERE word = translate(md5(g::text), 'ace', 'ACE')) = 1";

    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(NetworkedCluster.NAMES.size());
    private final List<String> wrong = new CopyOnWriteArrayList<>();
    private final Set<String> answered = ConcurrentHashMap.newKeySet();

    WordReader(NetworkedCluster cluster) {
        for (String node : NetworkedCluster.NAMES) {
            String url = cluster.jdbcUrlOf(node, Duration.ofSeconds(5));
            var _ = threads.scheduleWithFixedDelay(() -> read(node, url), 0, 200, TimeUnit.MILLISECONDS);
        }
    }

    private void read(String node, String url) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet found = statement.executeQuery(QUERY)) {
            answered.add(node);
            if (found.next() && found.getInt(1) != ROWS) {
                wrong.add(LocalTime.now(ZoneOffset.UTC) + " " + node + " found " + found.getInt(1) + " of " + ROWS
                        + " rows");
            }
        } catch (SQLException unavailable) {
            // A node may reject the reader, or be down.
        }
    }

    void assertNoWrongRow() {
        assertThat(answered).containsExactlyInAnyOrderElementsOf(NetworkedCluster.NAMES);
        assertThat(wrong).isEmpty();
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
