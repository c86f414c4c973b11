package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The place where PgBouncer and its controller run: either the services of the packages, or a directory of the current
 * user, who then starts both programs.
 *
 * @param state the directory that the controller writes to
 */
record PoolHost(boolean usesServices, Path configuration, Path state, Path sockets, PoolFiles files) {
    private static final Path ENVIRONMENT = Path.of("/etc/default/quorate-pgbouncer");
    private static final String CONTROLLER = "quorate-pgbouncer";
    static final Path STATE = Path.of("/var/lib", CONTROLLER);
    private static final Duration PROGRAM_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration CONTROLLER_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);

    static PoolHost services() throws IOException, InterruptedException {
        if (!isRoot() || !Files.isDirectory(Path.of("/run/systemd/system"))) {
            throw new IOException(
                    "only root on a host with systemd can set up the services: use sudo, or choose a directory of your own with --directory");
        }
        requireServiceUser(run("systemctl", "show", "--property=User", "pgbouncer"));
        return new PoolHost(
                true,
                Path.of("/etc/pgbouncer"),
                STATE,
                Path.of("/run/postgresql"),
                new PoolFiles(Optional.of(
                        FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName("postgres"))));
    }

    /** Fails if PgBouncer's unit names a user who could neither read the files nor accept the controller's login. */
    static void requireServiceUser(String properties) throws IOException {
        Optional<String> other = properties
                .lines()
                .filter(line -> line.matches("User=(?!postgres$).+"))
                .findFirst();
        if (other.isPresent()) {
            throw new IOException(
                    "the service pgbouncer has " + other.get()
                            + ", but its files and its controller belong to postgres: set User=postgres and Group=postgres with 'systemctl edit pgbouncer', or run this command as PgBouncer's user with --directory");
        }
    }

    static PoolHost in(Path directory) throws IOException {
        if (isRoot()) {
            throw new IOException(
                    "PgBouncer does not run as root: with --directory, run this command as the user who will run PgBouncer");
        }
        return new PoolHost(false, directory, directory, directory, PoolFiles.OWN);
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    Path settings() {
        return configuration.resolve("pgbouncer.ini");
    }

    Path users() {
        return configuration.resolve("userlist.txt");
    }

    Path databases() {
        return state.resolve("databases.ini");
    }

    Path certificate() {
        return state.resolve("access.pem");
    }

    Path socket(int port) {
        return sockets.resolve(".s.PGSQL." + port);
    }

    /** Finds PgBouncer, also in /usr/sbin, which is not on the PATH of ordinary users. */
    static String findPgBouncer(String path) throws IOException {
        return Stream.of((path + ":/usr/sbin").split(":", -1))
                .map(directory -> Path.of(directory, "pgbouncer"))
                .filter(program -> program.isAbsolute() && Files.isRegularFile(program) && Files.isExecutable(program))
                .findFirst()
                .map(Path::toString)
                .orElseThrow(() -> new IOException("PgBouncer is not installed: run 'apt install pgbouncer'"));
    }

    /**
     * Enables and starts both services, and tests a login.
     *
     * @param needsRestart true if a reload would not apply the changes
     * @param agents the file in which the controller stores the agents of the cluster that it uses
     */
    void startServices(Map<String, String> variables, boolean needsRestart, Login login, Endpoint pool, Path agents)
            throws IOException, InterruptedException {
        String environment = PoolFiles.read(ENVIRONMENT);
        for (Map.Entry<String, String> variable : new TreeMap<>(variables).entrySet()) {
            environment = PgBouncerConfig.withVariable(environment, variable.getKey(), variable.getValue());
        }
        PoolFiles.OWN.write(ENVIRONMENT, environment);
        // Debian's unit does not restart a PgBouncer that has crashed.
        Files.writeString(
                Files.createDirectories(Path.of("/etc/systemd/system/pgbouncer.service.d"))
                        .resolve("quorate.conf"),
                "[Service]\nRestart=on-failure\n");
        run("systemctl", "enable", "pgbouncer", CONTROLLER);
        run("systemctl", needsRestart ? "restart" : "reload-or-restart", "pgbouncer");
        restartController(agents);
        login.test(pool, START_TIMEOUT);
    }

    /** Waits until the controller has stored the agents' addresses, which shows that it has reached the primary's agent. */
    private void restartController(Path agents) throws IOException, InterruptedException {
        run("systemctl", "stop", CONTROLLER);
        Files.deleteIfExists(agents);
        run("systemctl", "start", CONTROLLER);
        long end = System.nanoTime() + CONTROLLER_TIMEOUT.toNanos();
        while (Files.notExists(agents)) {
            if (System.nanoTime() - end > 0) {
                throw new IOException(
                        "the controller has not reached the cluster: see 'journalctl -u " + CONTROLLER + "'");
            }
            Thread.sleep(100);
        }
    }

    /** Fails if the user runs PgBouncer, because only a service can be restarted from here. */
    void requireRestartable(int port) throws IOException {
        if (!usesServices && runInConsole(socket(port), "SHOW VERSION")) {
            throw new IOException(
                    "a running PgBouncer cannot replace a stored password with auth_query: stop PgBouncer, and run this command again");
        }
    }

    /** Tests a login through the PgBouncer that runs in the directory, or else through one that runs only for this test. */
    void tryPgBouncer(String program, Login login, Endpoint pool) throws IOException, InterruptedException {
        if (runInConsole(socket(pool.port()), "RELOAD")) {
            login.test(pool, START_TIMEOUT);
            return;
        }
        Path log = state.resolve("setup.log");
        Process trial = new ProcessBuilder(program, settings().toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            login.test(pool, START_TIMEOUT);
            if (!runInConsole(socket(pool.port()), "RELOAD")) {
                throw new IOException("another program listens on port " + pool.port());
            }
        } catch (IOException e) {
            throw new IOException(FailureText.of(e) + " (see PgBouncer's messages in " + log + ")", e);
        } finally {
            trial.destroy();
            if (!trial.waitFor(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                trial.destroyForcibly();
            }
        }
    }

    /** Returns false if PgBouncer is not running. */
    private static boolean runInConsole(Path socket, String command) throws ConsoleRefusal {
        try (PgBouncerConsole console = PgBouncerConsole.open(socket)) {
            console.run(command);
            return true;
        } catch (ConsoleRefusal e) {
            throw e;
        } catch (IOException notRunning) {
            return false;
        }
    }

    /** Runs a program that prints little, and returns its output. */
    static String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String name = "'" + String.join(" ", command) + "'";
        try (InputStream input = process.getInputStream()) {
            if (!process.waitFor(PROGRAM_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IOException(name + " did not finish within " + PROGRAM_TIMEOUT.toSeconds() + " s");
            }
            String output = new String(input.readAllBytes(), StandardCharsets.UTF_8).strip();
            if (process.exitValue() != 0) {
                throw new IOException(name + " failed: " + output);
            }
            return output;
        } finally {
            process.destroy();
        }
    }
}
