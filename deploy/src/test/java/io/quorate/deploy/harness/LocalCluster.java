package io.quorate.deploy.harness;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A cluster of packaged agents and real PostgreSQL servers on this machine, in a temporary directory and on free ports.
 * It is controlled only by the scripts in {@code deploy/local} and observed with clusterctl. Closing it stops all its
 * processes and deletes its files.
 */
public final class LocalCluster implements ObservedCluster, AutoCloseable {
    public static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(3);

    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    public static final Path SCRIPTS = MODULE.resolve("local");

    private static final Duration SCRIPT_TIMEOUT = STARTUP_TIMEOUT.plusSeconds(60);
    private static final Duration REMOVAL_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final String SOCKET_TIMEOUT = "socketTimeout=" + PROBE_TIMEOUT.toSeconds();
    private static final String ADOPTER = "n1";
    /**
     * The environment variable that selects the PostgreSQL version for the scripts. See deploy/local/fetch-postgresql.
     */
    public static final String POSTGRESQL = "QUORATE_LOCAL_POSTGRESQL";

    /** The setting for a cluster that runs the installed PostgreSQL, whichever version the build has selected. */
    public static final Map<String, String> INSTALLED_VERSION = Map.of(POSTGRESQL, "");

    /** The PostgreSQL version requested for this run. An empty value selects the newest installed version. */
    private static final Map<String, String> REQUESTED_VERSION =
            Map.of(POSTGRESQL, System.getenv().getOrDefault(POSTGRESQL, ""));

    /**
     * The version for test classes that run against a newer PostgreSQL than Debian's. It falls back to
     * the run's own version if one was requested or if the newer version cannot be fetched.
     */
    public static final String LATER_VERSION = later("18");

    private static final String ARCHIVE = "QUORATE_LOCAL_ARCHIVE";
    private static final int LOG_LINES = 25;
    private static final int MAX_NODES = 9;

    private final Map<String, String> environment = new HashMap<>();
    private final Optional<Path> adopted;
    private final ClusterLocation location;
    private final String jdbcUrl;

    private final Runnable onExit = this::end;
    private final ReusedStatusClient client = new ReusedStatusClient();
    private boolean isClosed;

    public final ClusterShape shape;
    public final Path directory;

    /** Starts the cluster at the given location, and creates it first if it does not exist. */
    private LocalCluster(
            Path programs,
            ClusterShape shape,
            Optional<Path> adopted,
            Map<String, String> settings,
            ClusterLocation location,
            Duration startup)
            throws IOException {
        this.shape = shape;
        this.adopted = adopted;
        this.location = location;
        this.directory = location.directory();
        if (!REQUESTED_VERSION.containsValue("")) {
            environment.putAll(REQUESTED_VERSION);
        }
        environment.putAll(settings);
        environment.put("PG_CLUSTER_CONF_ROOT", location.folder() + "/no-debian-clusters");
        environment.put("HOME", location.folder().toString());
        environment.put("JAVA_HOME", requireNonNull(System.getProperty("java.home")));
        environment.put(ARCHIVE, programs.toString());
        environment.put("QUORATE_LOCAL_DIR", directory.toString());
        Leftovers.add(onExit);
        try {
            List<String> options = new ArrayList<>(shape.options());
            options.addAll(List.of("--port-base=" + location.portBase(), "--timeout=" + startup.toSeconds()));
            adopted.ifPresent(data -> options.add("--adopt=" + data));
            run(SCRIPT_TIMEOUT.plus(startup), "up", options.toArray(String[]::new))
                    .checkedOutput();
            // Use short timeouts and do not cache which server was writable, like an application that is tuned for fast
            // failover.
            this.jdbcUrl = succeed("uri", "--jdbc").stdout().strip() + "&connectTimeout=1&" + SOCKET_TIMEOUT
                    + "&hostRecheckSeconds=0";
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /** Starts a copy of a cluster that was created earlier in this run. See {@link ClusterTemplate}. */
    public static LocalCluster up(ClusterShape shape) throws IOException {
        return ClusterTemplate.like(shape).copy();
    }

    /**
     * Creates a new cluster, for settings that no other test class uses.
     *
     * @param settings the agent settings, keyed by environment variable name
     */
    public static LocalCluster up(int nodes, Map<String, String> settings) throws IOException {
        return in(ClusterLocation.singleUse(nodes), ClusterShape.ofData(nodes), settings);
    }

    /** Starts a copy, and waits until it is healthy and uses the latest Raft log format. */
    public static LocalCluster upInLatestFormat(ClusterShape shape) throws IOException {
        LocalCluster cluster = up(shape);
        cluster.awaitThat(
                "the cluster uses the latest format",
                STARTUP_TIMEOUT,
                () -> cluster.run("clusterctl", "events")
                        .stdout()
                        .contains("Raft log format " + ClusterState.FORMAT_VERSION));
        cluster.awaitHealthy(STARTUP_TIMEOUT);
        return cluster;
    }

    public static LocalCluster in(ClusterLocation location, ClusterShape shape, Map<String, String> settings)
            throws IOException {
        return new LocalCluster(
                UnpackedPrograms.ofThisRun().programs(), shape, Optional.empty(), settings, location, STARTUP_TIMEOUT);
    }

    /** Creates a new cluster, for a topology that no other test class uses. */
    public static LocalCluster create(ClusterShape shape) throws IOException {
        return in(ClusterLocation.singleUse(shape.nodes()), shape, Map.of());
    }

    /** Creates a cluster whose first node adopts the given data directory. The directory outlives the cluster. */
    public static LocalCluster adopting(Path data, int nodes) throws IOException {
        return adopting(data, ClusterShape.ofData(nodes), Map.of());
    }

    public static LocalCluster adopting(Path data, ClusterShape shape, Map<String, String> settings)
            throws IOException {
        return new LocalCluster(
                UnpackedPrograms.ofThisRun().programs(),
                shape,
                Optional.of(data),
                settings,
                ClusterLocation.singleUse(shape.nodes()),
                STARTUP_TIMEOUT);
    }

    /** Creates a cluster with the agents of another version. */
    public static LocalCluster createWith(Path programs, int nodes) throws IOException {
        return createWith(programs, nodes, Map.of());
    }

    public static LocalCluster createWith(Path programs, int nodes, Map<String, String> settings) throws IOException {
        return createWith(programs, ClusterShape.ofData(nodes), settings, STARTUP_TIMEOUT);
    }

    public static LocalCluster createWith(
            Path programs, ClusterShape shape, Map<String, String> settings, Duration startup) throws IOException {
        return new LocalCluster(
                programs, shape, Optional.empty(), settings, ClusterLocation.singleUse(shape.nodes()), startup);
    }

    /**
     * Installs the given programs for processes that start from now on. Running processes keep their current programs.
     */
    public void install(Path programs) {
        environment.put(ARCHIVE, programs.toString());
        succeed("up");
    }

    /** Installs the programs of a version whose clusterctl the running agents no longer accept. */
    public void installWithoutClientAccess(Path programs) {
        environment.put(ARCHIVE, programs.toString());
        assertThat(run("up", "--timeout=1").output()).contains("accepts only TLS connections");
    }

    /** Returns true if the cluster was closed, either by its user or to free its location for another copy. */
    boolean isClosed() {
        return isClosed;
    }

    /** Returns the archive that {@code mvn package} built. */
    static Path archive() {
        return MODULE.resolve("target").resolve("quorate-" + System.getProperty("quorate.version") + ".tar.gz");
    }

    /** Returns the directory in which the scripts find the PostgreSQL binaries. */
    public static Path postgresPrograms() {
        return postgresPrograms(REQUESTED_VERSION);
    }

    public static Path postgresPrograms(Map<String, String> version) {
        ProgramRun run = ProgramRun.of(
                version,
                SCRIPT_TIMEOUT,
                List.of("bash", "-c", ". " + SCRIPTS.resolve("lib.sh") + " && choose_postgresql"));
        assertThat(run.exitCode()).as("choose_postgresql: " + run.output()).isZero();
        return Path.of(run.stdout().strip());
    }

    /** Returns whether {@code deploy/local} can create control groups here. */
    public static boolean hasControlGroups() {
        String script =
                ". " + SCRIPTS.resolve("control-group.sh") + " && ((EUID == 0)) && [[ -w $(control_group_parent) ]]";
        return ProgramRun.of(Map.of(), SCRIPT_TIMEOUT, List.of("bash", "-c", script))
                        .exitCode()
                == 0;
    }

    private static String later(String version) {
        String asked = REQUESTED_VERSION.getOrDefault(POSTGRESQL, "");
        String known = ". " + SCRIPTS.resolve("lib.sh") + " && { find_postgresql " + version + " || conda_program; }";
        return !asked.isEmpty()
                        || ProgramRun.of(Map.of(), SCRIPT_TIMEOUT, List.of("bash", "-c", known))
                                        .exitCode()
                                != 0
                ? asked
                : version;
    }

    /**
     * Sends SIGTERM to the node's agent. Its supervisor restarts it with the programs that are installed at that time.
     */
    public void restartAgent(String node) throws IOException {
        long agent =
                Long.parseLong(Files.readString(node(node).resolve("agent.pid")).strip());
        assertThat(NodeProcesses.signal("TERM", agent)).isTrue();
    }

    public List<String> names() {
        return shape.names();
    }

    /** Returns the names of all data nodes except the given one. */
    public List<String> dataNamesExcept(String name) {
        return shape.dataNames().stream().filter(each -> !each.equals(name)).toList();
    }

    public Path node(String name) {
        return directory.resolve(name);
    }

    public Path data(String name) {
        return adopted.filter(data -> name.equals(ADOPTER))
                .orElseGet(() -> node(name).resolve("data"));
    }

    public NodeProcesses processes(String name) {
        return new NodeProcesses(data(name));
    }

    public NodeFiles files(String name) {
        return new NodeFiles(node(name));
    }

    public GuardProcesses guards(String name) {
        return new GuardProcesses(node(name).resolve("lease"));
    }

    public int postgresPort(String name) {
        return location.portBase() + Integer.parseInt(name.substring(1));
    }

    /** Returns the port on which the node's agent serves clusterctl. */
    public int apiPort(String name) {
        return postgresPort(name) + 100;
    }

    /** Returns the Raft port of the node's agent. */
    public int raftPort(String name) {
        return postgresPort(name) + 200;
    }

    /** Returns the HTTP port of the node's agent. */
    public int httpPort(String name) {
        return postgresPort(name) + 300;
    }

    /** Returns the URL of the status page of the node. */
    public String page(String node) {
        return "http://127.0.0.1:" + httpPort(node) + "/ui";
    }

    /** Returns a JDBC URL that connects to the writable server. */
    public String jdbcUrl() {
        return jdbcUrl;
    }

    /** Returns a JDBC URL for the node's server, regardless of its role, with the given socket timeout. */
    public String jdbcUrlOf(String name, Duration timeout) {
        return jdbcUrlAt(postgresPort(name), timeout);
    }

    /** Returns a JDBC URL for the given local port, with the given socket timeout. */
    public String jdbcUrlAt(int port, Duration timeout) {
        return jdbcUrl.replaceFirst("//[^/]*/", "//127.0.0.1:" + port + "/")
                .replace("targetServerType=primary", "targetServerType=any")
                .replace(SOCKET_TIMEOUT, "socketTimeout=" + timeout.toSeconds());
    }

    /** Returns a probe for the node's server, regardless of its role. The caller must close it. */
    public ServerProbe probe(String name) {
        return new ServerProbe(jdbcUrlOf(name, PROBE_TIMEOUT));
    }

    /** Detaches the adopted data directory with the packaged agent, as its owner would after {@code down}. */
    public ProgramRun detachData() {
        return detachData(ADOPTER);
    }

    public ProgramRun detachData(String name) {
        return runAgent(ServerAccount.command(agentCommand(name, "detach-data")));
    }

    /** Stops the whole node with {@code quorate-agent stop}, as the user that runs the tests, even if that is root. */
    public ProgramRun stop(String name) {
        return runAgent(agentCommand(name, "stop"));
    }

    /** Runs {@code quorate-agent check} with the node's configuration file. */
    public ProgramRun check(String name) {
        return runAgent(agentCommand(name, "check"));
    }

    /** Runs {@code quorate-agent restore} with the configuration file of a stopped node. */
    public ProgramRun restoreData(String name, String... options) {
        return runAgent(Stream.concat(agentCommand(name, "restore").stream(), Stream.of(options))
                .toList());
    }

    /** Runs a command of {@code quorate-agent} with any configuration file, or with none and PostgreSQL in PATH. */
    public ProgramRun agent(Path config, String command, String... options) {
        String agent = directory.resolve("dist/bin/quorate-agent").toString();
        List<String> line = new ArrayList<>(List.of(agent, command, "--config", config.toString()));
        line.addAll(List.of(options));
        if (Files.notExists(config)) {
            line.addAll(0, List.of("env", "PATH=" + ProgramRun.DEFAULT_PATH + ":" + postgresPrograms()));
        }
        return runAgent(line);
    }

    /** Runs {@code quorate-agent access} on a node, and returns the new client certificate file. */
    public Path issueCertificate(String name, String user, String... options) {
        Path file = node(name).resolve(user + "-" + System.nanoTime() + ".pem");
        List<String> command = new ArrayList<>(agentCommand(name, "access"));
        command.addAll(List.of(user, "--file", file.toString()));
        command.addAll(List.of(options));
        ProgramRun run = runAgent(command);
        if (run.exitCode() != 0 || !run.stderr().isEmpty()) {
            throw new AssertionError(command + ": " + run.output());
        }
        return file;
    }

    /** Runs {@code quorate-agent hold-format} for the node. */
    public String holdFormat(String name, String... options) {
        return runAgent(Stream.concat(agentCommand(name, "hold-format").stream(), Stream.of(options))
                        .toList())
                .checkedOutput();
    }

    private List<String> agentCommand(String name, String command) {
        Path agent = directory.resolve("dist/bin/quorate-agent");
        Path config = node(name).resolve("quorate-agent.yaml");
        return List.of(agent.toString(), command, "--config", config.toString());
    }

    private ProgramRun runAgent(List<String> command) {
        return ProgramRun.of(
                Map.of("JAVA_HOME", requireNonNull(environment.get("JAVA_HOME"))), SCRIPT_TIMEOUT, command);
    }

    /** Runs a script from {@code deploy/local} without checking its exit code. */
    public ProgramRun run(String script, String... arguments) {
        return run(SCRIPT_TIMEOUT.plus(STARTUP_TIMEOUT), script, arguments);
    }

    public ProgramRun run(Duration limit, String script, String... arguments) {
        List<String> command = new ArrayList<>(List.of(SCRIPTS.resolve(script).toString()));
        command.addAll(List.of(arguments));
        return ProgramRun.of(environment, limit, command);
    }

    public ProgramRun succeed(String script, String... arguments) {
        ProgramRun run = run(script, arguments);
        if (run.exitCode() != 0) {
            throw new AssertionError(script + " " + List.of(arguments) + ": " + run.output());
        }
        return run;
    }

    /** Runs SQL as the superuser in the application's database on the primary, and returns the rows. */
    public String queryPrimary(String sql) {
        return run("psql", "PRIMARY", "-XAtc", sql).checkedOutput();
    }

    public void crash(String name, String part) {
        succeed("crash", name, part);
    }

    /** Crashes the primary's host while it has WAL that no standby has received, and waits for the failover. */
    public void crashWithUnsentWal(String primary) throws SQLException {
        try (ServerProbe probe = probe(primary)) {
            assertThat(probe.isWritable()).isTrue();
            // Otherwise a standby could reconnect after its timeout and receive the WAL.
            NodeProcesses.signal("STOP", processes(primary).postmaster());
            processes(primary).suspend("walsender");
            assertThat(probe.value("SELECT set_config('synchronous_commit', 'local', true)"
                            + " || pg_logical_emit_message(true, 'test', 'only here')"))
                    .startsWith("local");
        }
        crash(primary, "host");
        await(
                "another node is primary",
                STARTUP_TIMEOUT,
                status -> status.primary().filter(node -> !node.equals(primary)).isPresent());
    }

    /** Kills only the postmaster, as the OOM killer would. */
    public void killPostmaster(String name) {
        try {
            String pid =
                    Files.readAllLines(data(name).resolve("postmaster.pid")).get(0);
            assertThat(ProcessHandle.of(Long.parseLong(pid)).orElseThrow().destroyForcibly())
                    .isTrue();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot find the postmaster of " + name, e);
        }
    }

    /** Sends SIGKILL to all processes of the given nodes at about the same time. */
    public void crashHosts(List<String> names) {
        names.parallelStream().forEach(name -> crash(name, "host"));
    }

    /**
     * Removes a node and waits until it is no longer a Raft voter. Until then, the failure of one more node could cost
     * the majority.
     */
    public void leave(String node) {
        List<AgentLog> logs = present().map(name -> AgentLog.of(node(name))).toList();
        crash(node, "host");
        // Each run of clusterctl starts a JVM, which would take processor time from a Raft election.
        await("a Raft leader without " + node, REMOVAL_TIMEOUT, ClusterStatus::isQuorum);
        awaitThat(
                node + " leaves",
                REMOVAL_TIMEOUT,
                () -> run("clusterctl", "member", "remove", node).exitCode() == 0);
        awaitThat(
                node + " is no longer a voter",
                REMOVAL_TIMEOUT,
                () -> logs.stream()
                        .flatMap(log -> log.since().stream())
                        .filter(line -> line.contains("the voters of the Raft group have changed"))
                        .anyMatch(line -> !line.substring(line.indexOf(" now=")).contains(node + ".")));
    }

    public void start(String name) {
        succeed("start", name);
    }

    @Override
    public ClusterStatus status() {
        return new ClusterStatus(client.status(endpoints(), InProcessClusterctl.access(directory)));
    }

    /** Returns the status that the given node's agent reports, regardless of which node is the leader. */
    public ClusterStatus statusSeenFrom(String name) {
        return new ClusterStatus(
                InProcessClusterctl.run(directory, "127.0.0.1:" + apiPort(name), "-o", "json", "status")
                        .json());
    }

    /** Returns the history, which has one entry for each promotion. */
    public JsonNode history() {
        return json("history");
    }

    /** Returns the names of all nodes, including those that joined later. */
    private Stream<String> present() {
        return IntStream.rangeClosed(1, MAX_NODES)
                .mapToObj(number -> "n" + number)
                .filter(name -> Files.isDirectory(node(name)));
    }

    /**
     * Returns the JSON output of a clusterctl command, even if it reports a problem. The result is empty if there was
     * no response.
     */
    private JsonNode json(String command) {
        return InProcessClusterctl.run(directory, endpoints(), "-o", "json", command)
                .json();
    }

    private String endpoints() {
        return present().map(name -> "127.0.0.1:" + apiPort(name)).collect(Collectors.joining(","));
    }

    /** Returns true if the status satisfies the condition within the given time. A timeout is not a failure. */
    public boolean isWithin(Duration time, Predicate<ClusterStatus> condition) {
        try {
            Awaitility.await().atMost(time).pollInterval(Waiting.POLL).until(() -> condition.test(status()));
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }

    public ClusterStatus awaitHealthy(Duration deadline) {
        return awaitHealthy(shape.dataNames().size() - 1, deadline);
    }

    /** Repairs the faults that a test left behind by resuming frozen processes and starting stopped nodes. */
    public void repair() {
        for (String name : names()) {
            run("thaw", name);
            run("start", name);
        }
    }

    @Override
    public String describe() {
        StringBuilder text = new StringBuilder(run("clusterctl", "status").output());
        for (String name : names()) {
            text.append(end(node(name).resolve("log/agent.log")));
            text.append(end(node(name).resolve("state/postgres/log/postgresql.log")));
        }
        return text.toString();
    }

    /** Returns the last lines of a log file, preceded by a title. */
    public static String end(Path log) {
        String title = "== end of " + log + "\n";
        try {
            List<String> lines = Files.readAllLines(log);
            return title + String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size())) + "\n";
        } catch (IOException e) {
            return title + e + "\n";
        }
    }

    @Override
    public void close() throws IOException {
        if (isClosed) {
            return;
        }
        client.close();
        if (adopted.filter(data -> Files.exists(data.resolve("standby.signal"))).isPresent()) {
            // The test failed midway. --purge is refused while the adopted directory is still fenced.
            System.out.println(run("down").output() + detachData().output());
        }
        if (Files.exists(directory)) {
            ProgramRun run = run("down", "--purge");
            if (run.exitCode() != 0) {
                throw new AssertionError("down --purge: " + run.output());
            }
        }
        isClosed = true;
        Leftovers.unregister(onExit);
        location.cleanUp();
    }

    private void end() {
        try {
            close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove the cluster in " + directory, e);
        }
    }

    /** Deletes a path recursively. Does nothing if the path does not exist. */
    public static void remove(Path path) throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        SharedSegment.releaseBelow(path);
        try (var all = Files.walk(path)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }
}
