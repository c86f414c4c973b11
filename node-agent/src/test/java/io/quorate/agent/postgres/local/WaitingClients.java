package io.quorate.agent.postgres.local;

import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Runs clients whose commits may have to wait, each in its own session and thread. */
final class WaitingClients implements AutoCloseable {
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(60);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Client> clients = new CopyOnWriteArrayList<>();

    /** Starts a commit in the background, and returns immediately. */
    Client commit(TestServer primary) {
        try {
            Connection connection = primary.connectAsApplication();
            Client client = new Client(connection, backend(connection));
            clients.add(client);
            threads.execute(client::run);
            return client;
        } catch (SQLException | IOException e) {
            throw new AssertionError("could not connect as a client: " + e.getMessage() + "\n" + primary.endOfLog(), e);
        }
    }

    private static String backend(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("SELECT pg_backend_pid()")) {
            result.next();
            return result.getString(1);
        }
    }

    /** Closes all clients. The servers must already have stopped, so that no client is still waiting. */
    @Override
    public void close() {
        clients.forEach(Client::close);
        threads.shutdown();
        try {
            if (!threads.awaitTermination(SHUTDOWN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("clients are still waiting: " + clients);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A client that runs one commit. */
    static final class Client {
        private final Connection connection;
        private final String backend;
        private final String table;
        private final CompletableFuture<Boolean> outcome = new CompletableFuture<>();

        private Client(Connection connection, String backend) {
            this.connection = connection;
            this.backend = backend;
            this.table = "t_" + backend + "_" + System.nanoTime();
        }

        private void run() {
            try (Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE " + table + " ()");
                outcome.complete(statement.getWarnings() == null);
            } catch (SQLException e) {
                outcome.completeExceptionally(e);
            } finally {
                close();
            }
        }

        /** Returns true if the commit was acknowledged without a warning about standbys. */
        boolean isAcknowledged() {
            return outcome.isDone() && !outcome.isCompletedExceptionally() && outcome.join();
        }

        /** Returns true if the server has written the commit and is waiting for standbys. */
        boolean isWaiting(TestServer primary) {
            return !outcome.isDone()
                    && primary.query("SELECT COALESCE(wait_event, '') FROM pg_stat_activity WHERE pid = " + backend)
                            .equals(List.of("SyncRep"));
        }

        /** Returns true if the commit is visible to other sessions on the given server. */
        boolean isSeenOn(TestServer server) {
            return !server.queryIn(
                            server.settings().applicationDatabase(),
                            "SELECT relname::text FROM pg_class WHERE relname = '" + table + "'")
                    .isEmpty();
        }

        private void close() {
            try {
                connection.close();
            } catch (SQLException e) {
                outcome.completeExceptionally(e);
            }
        }

        @Override
        public String toString() {
            return "client of backend " + backend + ": " + outcome;
        }
    }
}
