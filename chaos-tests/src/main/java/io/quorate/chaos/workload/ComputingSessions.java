package io.quorate.chaos.workload;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.InfrastructureException;
import io.quorate.chaos.lab.Lab;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a CPU-bound loop in many sessions of one server. The sessions connect directly to the host, because a relay would need a process for each
 * of them. Their statements are not part of the history.
 */
public final class ComputingSessions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ComputingSessions.class);

    /**
     * Computes with a single snapshot. A PL/pgSQL loop takes one in each iteration, so some preempted session would
     * always hold ProcArrayLock and block all commits and logins. The time limit ends the load if the test dies.
     */
    private static final String LOOP = "SELECT n FROM (SELECT generate_series(1, 1000000000000) AS n) AS numbers"
            + " WHERE clock_timestamp() > now() + '10 min' LIMIT 1";

    private static final int CONNECTING_THREADS = 6;
    private static final long STACK_BYTES = 256 * 1024;

    private final Map<Long, Connection> byBackend = new ConcurrentHashMap<>();

    private ComputingSessions() {}

    /** Opens the sessions. They stay idle until {@link #compute}, because a saturated server accepts new connections very slowly. */
    public static ComputingSessions open(Host host, String password, int count) {
        String url = "jdbc:postgresql://" + host.address() + ":" + Lab.POSTGRES_PORT + "/" + Route.DATABASE
                + "?sslmode=disable&preferQueryMode=simple&loginTimeout=60";
        ComputingSessions sessions = new ComputingSessions();
        ExecutorService threads = Executors.newFixedThreadPool(CONNECTING_THREADS);
        try {
            CompletableFuture.allOf(IntStream.range(0, count)
                            .mapToObj(number ->
                                    CompletableFuture.runAsync(() -> sessions.connect(url, password), threads))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
            return sessions;
        } catch (CompletionException e) {
            sessions.close();
            throw new InfrastructureException("could not open " + count + " sessions on " + host.name(), e);
        } finally {
            threads.shutdown();
        }
    }

    private void connect(String url, String password) {
        try {
            Connection connection = DriverManager.getConnection(url, Route.ROLE, password);
            try (Statement statement = connection.createStatement();
                    ResultSet row = statement.executeQuery("SELECT pg_backend_pid()")) {
                row.next();
                byBackend.put(row.getLong(1), connection);
            }
        } catch (SQLException e) {
            throw new InfrastructureException("could not open computing session " + (byBackend.size() + 1), e);
        }
    }

    /** Returns the process IDs of the backends in the host's container. */
    public Set<Long> backends() {
        return Set.copyOf(byBackend.keySet());
    }

    /** Starts the loop in every session. It runs until its backend is terminated. */
    public void compute() {
        byBackend.forEach((pid, connection) -> {
            Thread thread = new Thread(null, () -> loop(pid, connection), "computing-" + pid, STACK_BYTES);
            thread.setDaemon(true);
            thread.start();
        });
    }

    private static void loop(long pid, Connection connection) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(LOOP);
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("pid", pid).log("a computing session ended: {}", e.getMessage());
        }
    }

    /** Closes the connections. A backend that is computing does not notice that, so the caller has to terminate it. */
    @Override
    public void close() {
        byBackend.values().forEach(Session::abort);
    }
}
