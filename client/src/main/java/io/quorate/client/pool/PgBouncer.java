package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Controls a PgBouncer through its admin console and an included configuration file. Each step opens its own session,
 * so a restart of PgBouncer does no harm.
 *
 * <p>PgBouncer is paused as a whole. A database that is paused individually keeps opening server connections (for
 * {@code min_pool_size}, and for the first client after a change). The pause closes them, and PgBouncer then rejects
 * clients as it does after a failed login.
 */
final class PgBouncer implements Pool {
    private static final String RESUME = "RESUME";
    private static final String LOGIN_TIMEOUT = "client_login_timeout";
    private static final Set<String> WAIT_TIMEOUTS = Set.of("query_wait_timeout", LOGIN_TIMEOUT);
    private static final Duration POLL = Duration.ofMillis(2);
    private static final Duration LOGIN_WAIT = Duration.ofMillis(500);
    /**
     * How long to wait for connections to the previous primary to close. A running server has terminated its sessions
     * long before. After a lost host, the wait prolongs the outage.
     */
    private static final Duration OLD_CONNECTION_WAIT = Duration.ofMillis(100);

    private static final Duration GUARD_DELAY = Duration.ofSeconds(2);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    /** The delay between failed reloads, each of which writes several lines to PgBouncer's log. */
    private static final Duration BETWEEN_FAILED_RELOADS = Duration.ofSeconds(5);

    private final Path socket;
    private final DatabasesFile file;
    private final UnaryOperator<Endpoint> addresses;
    private final Consumer<String> log;
    private final Set<String> warnedDatabases = new HashSet<>();
    /** The last primary that was given to {@link #pointAt}, with the address that the file has for it. */
    private Map<Endpoint, Endpoint> written = Map.of();

    private Optional<Endpoint> loaded = Optional.empty();
    private Optional<FailedReload> failedReload = Optional.empty();
    private Optional<PgBouncerConsole> pausing = Optional.empty();
    /** The resume guard, which is present while this process may have paused PgBouncer. */
    private Optional<ResumeGuard> guard = Optional.empty();

    private long nextReload = System.nanoTime();

    private record FailedReload(String message, long atNanos) {}

    /** Creates a pool whose file gets the address that {@code addresses} returns for the primary. */
    PgBouncer(Path socket, DatabasesFile file, UnaryOperator<Endpoint> addresses, Consumer<String> log) {
        this.addresses = addresses;
        this.socket = socket;
        this.file = file;
        this.log = log;
    }

    @Override
    public void takeOver(Duration maxPause) throws IOException {
        if (resume(socket, RESUME)) {
            log.accept("resumed PgBouncer, which was still paused");
        }
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            List<Map<String, String>> config = console.run("SHOW CONFIG");
            config.forEach(row -> warnIfShorter(row.getOrDefault("key", ""), row.getOrDefault("value", ""), maxPause));
            config.stream()
                    .filter(row -> "server_login_retry".equals(row.get("key")))
                    .map(row -> row.getOrDefault("value", ""))
                    .filter(seconds -> !seconds.matches("0(\\..*)?|1(\\.0*)?"))
                    .forEach(seconds -> log.accept("PgBouncer's server_login_retry is " + seconds
                            + ": it rejects clients for that many seconds after a failover; 0.2 is recommended"));
        }
    }

    /** Warns about a timeout that disconnects the clients that wait during a pause. The value 0 disables a timeout. */
    private void warnIfShorter(String parameter, String seconds, Duration maxPause) {
        if (!WAIT_TIMEOUTS.contains(parameter) || !seconds.matches("[0-9]+(\\.[0-9]+)?")) {
            return;
        }
        double millis = Double.parseDouble(seconds) * 1000;
        if (millis > 0 && millis < maxPause.toMillis()) {
            log.accept("PgBouncer's " + parameter + " is " + seconds + " seconds, less than --max-pause ("
                    + maxPause.toMillis()
                    + " ms): a client that waits longer during a pause fails; raise it in pgbouncer.ini");
        }
    }

    @Override
    public Endpoint addressOf(Endpoint primary) {
        return written.getOrDefault(primary, primary);
    }

    @Override
    public boolean pointAt(Endpoint primary) throws IOException {
        Endpoint address = addresses.apply(primary);
        if (file.pointAt(address)) {
            loaded = Optional.empty();
            failedReload = Optional.empty();
        }
        written = Map.of(primary, address);
        if (loaded.equals(Optional.of(primary))) {
            return false;
        }
        if (failedReload
                .filter(last -> System.nanoTime() - last.atNanos() < BETWEEN_FAILED_RELOADS.toNanos())
                .isEmpty()) {
            failedReload = reload();
        }
        List<Map<String, String>> databases;
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            databases = console.run("SHOW DATABASES");
        }
        if (failedReload.isPresent()) {
            String error = failedReload.get().message();
            if (databases.stream().noneMatch(database -> pointsTo(database, address))) {
                throw new IOException(
                        "PgBouncer could not reload its configuration, and no database points to the primary at "
                                + primary + " (" + error
                                + "). Correct the error shown in PgBouncer's log; the reload will be retried");
            }
            log.accept("PgBouncer points to the primary, but reported an error while reloading: " + error);
        }
        warnAboutOtherTargets(databases, address);
        failedReload = Optional.empty();
        loaded = Optional.of(primary);
        return true;
    }

    @Override
    public boolean reloadAgain() throws IOException {
        if (System.nanoTime() - nextReload < 0) {
            return false;
        }
        nextReload = System.nanoTime() + BETWEEN_FAILED_RELOADS.toNanos();
        failedReload = reload();
        if (failedReload.isPresent()) {
            // The next call of pointAt reports the error.
            loaded = Optional.empty();
        }
        return true;
    }

    @Override
    public boolean hasOldConnections(Endpoint primary) throws IOException {
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            for (Map<String, String> server : formerConnections(console, primary)) {
                if (!mayLeadTo(server, primary)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Compares the addresses, because the pool may have known the same server by another name, or as a local one. */
    private static boolean mayLeadTo(Map<String, String> server, Endpoint primary) throws IOException {
        String address = server.getOrDefault("addr", "");
        return String.valueOf(primary.port()).equals(server.get("port"))
                && (Set.of("unix", "127.0.0.1", "::1").contains(address)
                        || !Collections.disjoint(
                                List.of(InetAddress.getAllByName(primary.host())),
                                List.of(InetAddress.getAllByName(address))));
    }

    /**
     * Runs RELOAD and returns the error, if any. Since version 1.25, RELOAD reports an error even if it has loaded the
     * databases and only the TLS files are unusable.
     */
    private Optional<FailedReload> reload() throws IOException {
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            try {
                console.run("RELOAD");
                return Optional.empty();
            } catch (ConsoleRefusal e) {
                return Optional.of(new FailedReload(String.valueOf(e.getMessage()), System.nanoTime()));
            }
        }
    }

    /**
     * Warns once about each database that does not point to the primary. Before version 1.25, RELOAD does not report
     * whether it has loaded the file.
     */
    private void warnAboutOtherTargets(List<Map<String, String>> databases, Endpoint primary) {
        for (Map<String, String> database : databases) {
            String name = database.getOrDefault("name", "");
            if (pointsTo(database, primary)) {
                warnedDatabases.remove(name);
            } else if (!name.equals("pgbouncer") && warnedDatabases.add(name)) {
                log.accept("PgBouncer database " + name + " points to " + database.get("host") + ":"
                        + database.get("port") + " and does not follow the primary: define it only in " + file.path()
                        + ", and %include that file in pgbouncer.ini");
            }
        }
    }

    static boolean pointsTo(Map<String, String> database, Endpoint primary) {
        return primary.host().equals(database.get("host"))
                && String.valueOf(primary.port()).equals(database.get("port"));
    }

    /**
     * Kills the connections that still lead to the previous primary. A failed host closes no connections, so its
     * transactions would occupy the pool for many minutes.
     */
    @Override
    public void closeOldConnections(Endpoint primary) throws IOException, InterruptedException {
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            long end = System.nanoTime() + OLD_CONNECTION_WAIT.toNanos();
            while (!formerConnections(console, primary).isEmpty() && end - System.nanoTime() > 0) {
                Thread.sleep(POLL.multipliedBy(10).toMillis());
            }
            List<Map<String, String>> stuck = formerConnections(console, primary);
            if (stuck.stream().anyMatch(server -> server.containsKey("id"))) {
                killClients(console, values(stuck, "ptr"));
                expireStuckLogins(console, primary);
                return;
            }
            expireStuckLogins(console, primary);
            for (String database : values(formerConnections(console, primary), "database")) {
                kill(console, database);
            }
        }
    }

    private List<Map<String, String>> formerConnections(PgBouncerConsole console, Endpoint primary) throws IOException {
        Set<String> following = console.run("SHOW DATABASES").stream()
                .filter(database -> pointsTo(database, addressOf(primary)) && "0".equals(database.get("paused")))
                .map(database -> database.getOrDefault("name", ""))
                .collect(Collectors.toSet());
        return console.run(
                "SHOW SERVERS",
                server -> "1".equals(server.get("close_needed"))
                        && "active".equals(server.get("state"))
                        && following.contains(server.get("database")));
    }

    /**
     * Ends the logins that wait for auth_query on the previous primary, by lowering their timeout for a moment. They would
     * hang for a minute, and can occupy all the connections that other logins need. KILL_CLIENT does not find such
     * clients, and KILL can crash PgBouncer while clients log in.
     */
    private void expireStuckLogins(PgBouncerConsole console, Endpoint primary)
            throws IOException, InterruptedException {
        if (!hasStuckLogin(console, primary)) {
            return;
        }
        String set = "SET " + LOGIN_TIMEOUT + " = ";
        String restore = console.run("SHOW CONFIG").stream()
                .filter(row -> LOGIN_TIMEOUT.equals(row.get("key")))
                .map(row -> set + "'" + row.get("value") + "'")
                .findFirst()
                .orElseThrow(() -> new IOException("PgBouncer does not report " + LOGIN_TIMEOUT));
        ResumeGuard timeoutGuard = ResumeGuard.start(socket, restore, KILL_TIMEOUT);
        try {
            console.run(set + "'" + (LOGIN_WAIT.toMillis() / 1000.0) + "'");
            // PgBouncer checks its timeouts three times a second.
            long end = System.nanoTime() + LOGIN_WAIT.multipliedBy(3).toNanos();
            while (hasStuckLogin(console, primary) && end - System.nanoTime() > 0) {
                Thread.sleep(POLL.multipliedBy(10).toMillis());
            }
            console.run(restore);
        } catch (IOException | InterruptedException e) {
            timeoutGuard.trigger();
            throw e;
        }
        timeoutGuard.dismiss();
        log.accept("ended the logins that were stuck on the previous primary");
    }

    private boolean hasStuckLogin(PgBouncerConsole console, Endpoint primary) throws IOException {
        Set<String> servers = values(formerConnections(console, primary), "ptr");
        return !servers.isEmpty()
                && !console.run(
                                "SHOW SOCKETS",
                                row -> "cl_login".equals(row.get("state")) && servers.contains(row.get("link")))
                        .isEmpty();
    }

    private static Set<String> values(List<Map<String, String>> rows, String column) {
        return rows.stream().map(row -> row.getOrDefault(column, "")).collect(Collectors.toSet());
    }

    /** Closes only the clients of the given server connections. Version 1.24 has added this command and the column id. */
    private void killClients(PgBouncerConsole console, Set<String> servers) throws IOException {
        for (Map<String, String> client : console.run("SHOW CLIENTS", row -> servers.contains(row.get("link")))) {
            console.run("KILL_CLIENT " + client.get("id"));
        }
        log.accept("killed " + servers.size() + " connections that were stuck on the previous primary");
    }

    /**
     * Kills all connections of the database, because PgBouncer before 1.24 cannot kill a single connection. KILL leaves the
     * database paused, so it is resumed afterwards.
     */
    private void kill(PgBouncerConsole console, String database) throws IOException {
        String name = " \"" + database.replace("\"", "\"\"") + "\"";
        ResumeGuard killGuard = ResumeGuard.start(socket, RESUME + name, KILL_TIMEOUT);
        try {
            // PgBouncer can crash if KILL frees the pool of a client that is still authenticating.
            long end = System.nanoTime() + LOGIN_WAIT.toNanos();
            while (!console.run("SHOW LISTS").contains(Map.of("list", "login_clients", "items", "0"))
                    && end - System.nanoTime() > 0) {
                LockSupport.parkNanos(POLL.toNanos());
            }
            console.run("KILL" + name);
            console.run(RESUME + name);
        } catch (IOException e) {
            killGuard.trigger();
            throw e;
        }
        killGuard.dismiss();
        log.accept(
                "killed all connections of database " + database + " because some were stuck on the previous primary");
    }

    @Override
    public void pause(Duration limit) throws IOException, InterruptedException {
        PgBouncerConsole console = PgBouncerConsole.open(socket);
        pausing = Optional.of(console);
        guard = Optional.of(ResumeGuard.start(socket, RESUME, limit.plus(GUARD_DELAY)));
        // Wait for logins in progress, because PgBouncer treats a login that the pause interrupts as a failed one.
        long end = System.nanoTime() + LOGIN_WAIT.toNanos();
        while (isLoggingIn(console) && end - System.nanoTime() > 0) {
            Thread.sleep(POLL.toMillis());
        }
        console.send("PAUSE");
    }

    private static boolean isLoggingIn(PgBouncerConsole console) throws IOException {
        return !console.run("SHOW POOLS", pool -> !"0".equals(pool.get("sv_login")))
                .isEmpty();
    }

    @Override
    public boolean isDrained(Duration timeout) throws IOException {
        try {
            return pausing.orElseThrow().hasAnswered(timeout);
        } catch (ConsoleRefusal e) {
            // Another process has paused PgBouncer, and is responsible for resuming it.
            dismissGuard();
            throw new IOException("PgBouncer rejected PAUSE: " + e.getMessage(), e);
        }
    }

    @Override
    public void reconnect() throws IOException {
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            console.run("RECONNECT");
        }
    }

    @Override
    public void resume() throws IOException {
        Optional<PgBouncerConsole> open = pausing;
        pausing = Optional.empty();
        if (open.isPresent()) {
            open.get().close();
        }
        if (guard.isPresent()) {
            var _ = resume(socket, RESUME);
            dismissGuard();
        }
    }

    private void dismissGuard() {
        guard.ifPresent(ResumeGuard::dismiss);
        guard = Optional.empty();
    }

    /** Runs the given RESUME command. Returns false if PgBouncer was not paused. */
    static boolean resume(Path socket, String command) throws IOException {
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            console.run(command);
            return true;
        } catch (ConsoleRefusal e) {
            if (String.valueOf(e.getMessage()).contains("is not paused")) {
                return false;
            }
            throw e;
        }
    }
}
