package io.quorate.deploy.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A cluster of packaged agents with real PostgreSQL on this machine, driven only by the scripts of {@code deploy/local} and looked at
 * by clusterctl, in a temporary directory and on free ports. Closing it ends every process of it and removes it.
 */
final class LocalCluster implements AutoCloseable {
    static final Duration STANDS = Duration.ofMinutes(3);

    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    static final Path SCRIPTS = MODULE.resolve("local");

    private static final Duration SCRIPT = STANDS.plusSeconds(60);
    private static final Duration PROBE = Duration.ofSeconds(3);
    private static final String SOCKET_TIMEOUT = "socketTimeout=" + PROBE.toSeconds();
    private static final String ADOPTER = "n1";
    /** Which version of PostgreSQL the scripts take: see deploy/local/fetch-postgresql. */
    static final String POSTGRESQL = "QUORATE_LOCAL_POSTGRESQL";

    /** Of the version that this run is to use; none where the newest that is installed will do. */
    private static final Map<String, String> ASKED_FOR =
            Map.of(POSTGRESQL, System.getenv().getOrDefault(POSTGRESQL, ""));

    /** For classes that try every change on a later version than Debian's, unless this run is about another one, or it cannot be fetched. */
    static final String LATER_VERSION = later("18");

    private static final String ARCHIVE = "QUORATE_LOCAL_ARCHIVE";
    private static final int LOG_LINES = 25;
    private static final int MOST_NODES = 9;

    private final Map<String, String> environment = new HashMap<>();
    private final Optional<Path> adopted;
    private final ClusterPlace place;
    private final String jdbcUrl;

    private final Runnable onExit = this::end;
    private final KeptClient client = new KeptClient();
    private boolean hasEnded;

    final ClusterShape shape;
    final Path directory;

    /** Starts what is in this place, or founds a cluster there. */
    private LocalCluster(
            Path programs, ClusterShape shape, Optional<Path> adopted, Map<String, String> settings, ClusterPlace place)
            throws IOException {
        this.shape = shape;
        this.adopted = adopted;
        this.place = place;
        this.directory = place.directory();
        environment.putAll(settings);
        if (!ASKED_FOR.containsValue("")) {
            environment.putAll(ASKED_FOR);
        }
        environment.put("HOME", place.folder().toString());
        environment.put("JAVA_HOME", requireNonNull(System.getProperty("java.home")));
        environment.put(ARCHIVE, programs.toString());
        environment.put("QUORATE_LOCAL_DIR", directory.toString());
        Leftovers.add(onExit);
        try {
            List<String> options = new ArrayList<>(shape.options());
            options.addAll(List.of("--port-base=" + place.portBase(), "--timeout=" + STANDS.toSeconds()));
            adopted.ifPresent(data -> options.add("--adopt=" + data));
            succeed("up", options.toArray(String[]::new));
            // Short time-outs, and no memory of which server was writable: an application that wants to be quick.
            this.jdbcUrl = succeed("uri", "--jdbc").stdout().strip() + "&connectTimeout=1&" + SOCKET_TIMEOUT
                    + "&hostRecheckSeconds=0";
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /** A copy of one that was founded before, in this run: see {@link FoundedCluster}. */
    static LocalCluster up(ClusterShape shape) throws IOException {
        return FoundedCluster.like(shape).copy();
    }

    /**
     * A new one, with settings that no other class asks for.
     *
     * @param settings of the agents, by the names of their variables
     */
    static LocalCluster up(int nodes, Map<String, String> settings) throws IOException {
        return in(ClusterPlace.ofOne(nodes), ClusterShape.ofData(nodes), settings);
    }

    static LocalCluster in(ClusterPlace place, ClusterShape shape, Map<String, String> settings) throws IOException {
        return new LocalCluster(UnpackedPrograms.ofThisRun().programs(), shape, Optional.empty(), settings, place);
    }

    /** A new one, for a shape that no other class asks for. */
    static LocalCluster found(ClusterShape shape) throws IOException {
        return in(ClusterPlace.ofOne(shape.nodes()), shape, Map.of());
    }

    /** The first node takes this data directory over; it outlives the cluster. */
    static LocalCluster adopting(Path data, int nodes) throws IOException {
        return new LocalCluster(
                UnpackedPrograms.ofThisRun().programs(),
                ClusterShape.ofData(nodes),
                Optional.of(data),
                Map.of(),
                ClusterPlace.ofOne(nodes));
    }

    /** Founded by agents of another release. */
    static LocalCluster foundWith(Path programs, int nodes) throws IOException {
        return new LocalCluster(
                programs, ClusterShape.ofData(nodes), Optional.empty(), Map.of(), ClusterPlace.ofOne(nodes));
    }

    /** What starts from now on starts with these programs; what runs goes on with its own. */
    void install(Path programs) {
        environment.put(ARCHIVE, programs.toString());
        succeed("up");
    }

    /** The same with programs of a release whose clusterctl is not let in any more. */
    void installUnasked(Path programs) {
        environment.put(ARCHIVE, programs.toString());
        assertThat(run("up", "--timeout=1").output()).contains("takes calls by TLS only");
    }

    /** Closed by whoever used it, or because another copy was to start in its place. */
    boolean hasEnded() {
        return hasEnded;
    }

    /** The archive that {@code mvn package} has left. */
    static Path archive() {
        return MODULE.resolve("target").resolve("quorate-" + System.getProperty("quorate.version") + ".tar.gz");
    }

    /** Where the scripts find PostgreSQL's programs. */
    static Path postgresPrograms() {
        ProgramRun run = ProgramRun.of(
                ASKED_FOR, SCRIPT, List.of("bash", "-c", ". " + SCRIPTS.resolve("lib.sh") + " && choose_postgresql"));
        assertThat(run.exitCode()).as("choose_postgresql: " + run.output()).isZero();
        return Path.of(run.stdout().strip());
    }

    private static String later(String version) {
        String asked = ASKED_FOR.getOrDefault(POSTGRESQL, "");
        String known = ". " + SCRIPTS.resolve("lib.sh") + " && { find_postgresql " + version + " || conda_program; }";
        return !asked.isEmpty()
                        || ProgramRun.of(Map.of(), SCRIPT, List.of("bash", "-c", known))
                                        .exitCode()
                                != 0
                ? asked
                : version;
    }

    /** Asks the agent of this node to end; its supervisor starts it again, with the programs that are installed by then. */
    void restartAgent(String node) throws IOException {
        long agent =
                Long.parseLong(Files.readString(node(node).resolve("agent.pid")).strip());
        assertThat(NodeProcesses.signal("TERM", agent)).isTrue();
    }

    List<String> names() {
        return shape.names();
    }

    /** The other ones that have a PostgreSQL. */
    List<String> dataNamesBut(String name) {
        return shape.dataNames().stream().filter(each -> !each.equals(name)).toList();
    }

    Path node(String name) {
        return directory.resolve(name);
    }

    /** The data directory of this node. */
    Path data(String name) {
        return adopted.filter(data -> name.equals(ADOPTER))
                .orElseGet(() -> node(name).resolve("data"));
    }

    NodeProcesses processes(String name) {
        return new NodeProcesses(data(name));
    }

    GuardProcesses guards(String name) {
        return new GuardProcesses(node(name).resolve("lease"));
    }

    int postgresPort(String name) {
        return place.portBase() + Integer.parseInt(name.substring(1));
    }

    /** Where clusterctl asks the node's agent. */
    int apiPort(String name) {
        return postgresPort(name) + 100;
    }

    /** Where the agents keep their log together. */
    int raftPort(String name) {
        return postgresPort(name) + 200;
    }

    /** Where the node's agent answers HTTP. */
    int httpPort(String name) {
        return postgresPort(name) + 300;
    }

    /** To whichever server is writable. */
    String jdbcUrl() {
        return jdbcUrl;
    }

    /** To the server of this node, whatever its role, for a client that waits so long for an answer. */
    String jdbcUrlOf(String name, Duration patience) {
        return jdbcUrlAt(postgresPort(name), patience);
    }

    /** To whatever is behind this port. */
    String jdbcUrlAt(int port, Duration patience) {
        return jdbcUrl.replaceFirst("//[^/]*/", "//127.0.0.1:" + port + "/")
                .replace("targetServerType=primary", "targetServerType=any")
                .replace(SOCKET_TIMEOUT, "socketTimeout=" + patience.toSeconds());
    }

    /** The server of this node, whatever its role; the caller closes it. */
    ServerProbe probe(String name) {
        return new ServerProbe(jdbcUrlOf(name, PROBE));
    }

    /** With the programs of the distribution, as whoever owns the adopted directory would do it after {@code down}. */
    ProgramRun releaseData() {
        return runAgent(ServerAccount.command(agentCommand(ADOPTER, "detach-data")));
    }

    /** Stops the whole node by the command of its agent, as the user that runs the tests: root, where that is root. */
    ProgramRun stop(String name) {
        return runAgent(agentCommand(name, "stop"));
    }

    /** {@code quorate-agent restore} with the file of a node that is down. */
    ProgramRun restoreData(String name, String... options) {
        return runAgent(Stream.concat(agentCommand(name, "restore").stream(), Stream.of(options))
                .toList());
    }

    private List<String> agentCommand(String name, String command) {
        Path agent = directory.resolve("dist/bin/quorate-agent");
        Path config = node(name).resolve("quorate-agent.yaml");
        return List.of(agent.toString(), command, "--config", config.toString());
    }

    private ProgramRun runAgent(List<String> command) {
        return ProgramRun.of(Map.of("JAVA_HOME", requireNonNull(environment.get("JAVA_HOME"))), SCRIPT, command);
    }

    /** Runs a script of the folder as it is. */
    ProgramRun run(String script, String... arguments) {
        List<String> command = new ArrayList<>(List.of(SCRIPTS.resolve(script).toString()));
        command.addAll(List.of(arguments));
        return ProgramRun.of(environment, SCRIPT.plus(STANDS), command);
    }

    ProgramRun succeed(String script, String... arguments) {
        ProgramRun run = run(script, arguments);
        if (run.exitCode() != 0) {
            throw new AssertionError(script + " " + List.of(arguments) + ": " + run.output());
        }
        return run;
    }

    void crash(String name, String part) {
        succeed("crash", name, part);
    }

    /** That process alone, as the kernel does it when memory runs out. */
    void killPostmaster(String name) {
        try {
            String pid =
                    Files.readAllLines(data(name).resolve("postmaster.pid")).get(0);
            assertThat(ProcessHandle.of(Long.parseLong(pid)).orElseThrow().destroyForcibly())
                    .isTrue();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot find the postmaster of " + name, e);
        }
    }

    /** SIGKILL to everything of these nodes, at about the same time. */
    void crashHosts(List<String> names) {
        names.parallelStream().forEach(name -> crash(name, "host"));
    }

    void start(String name) {
        succeed("start", name);
    }

    ClusterStatus status() {
        return new ClusterStatus(client.status(endpoints(), Question.access(directory)));
    }

    /** What the agent of this node says, whoever leads the others. */
    ClusterStatus statusSeenFrom(String name) {
        return new ClusterStatus(Question.ask(directory, "127.0.0.1:" + apiPort(name), "-o", "json", "status")
                .json());
    }

    /** One entry for each promotion. */
    JsonNode history() {
        return json("history");
    }

    /** Also those that have joined. */
    private Stream<String> present() {
        return IntStream.rangeClosed(1, MOST_NODES)
                .mapToObj(number -> "n" + number)
                .filter(name -> Files.isDirectory(node(name)));
    }

    /** What clusterctl answered, also when it has to say that something is wrong; nothing without an answer. */
    private JsonNode json(String command) {
        return Question.ask(directory, endpoints(), "-o", "json", command).json();
    }

    private String endpoints() {
        return present().map(name -> "127.0.0.1:" + apiPort(name)).collect(Collectors.joining(","));
    }

    /** Waits until the status is as described, and returns it. */
    ClusterStatus await(String what, Duration deadline, Predicate<ClusterStatus> condition) {
        List<ClusterStatus> last = new ArrayList<>(List.of(ClusterStatus.NONE));
        awaitThat(what, deadline, () -> {
            last.set(0, status());
            return condition.test(last.get(0));
        });
        return last.get(0);
    }

    /** Does the status become as described in this time? Both answers are good ones. */
    boolean isWithin(Duration time, Predicate<ClusterStatus> condition) {
        try {
            Awaitility.await().atMost(time).pollInterval(Waiting.POLL).until(() -> condition.test(status()));
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }

    /** Waits until this holds, and shows the cluster if it does not. */
    void awaitThat(String what, Duration deadline, Callable<Boolean> condition) {
        Waiting.until(what, deadline, condition, this::describe);
    }

    ClusterStatus awaitWhole(Duration deadline) {
        int standbys = shape.dataNames().size() - 1;
        return await("one primary and " + standbys + " streaming standbys", deadline, now -> now.isWhole(standbys));
    }

    /** Ends what a test has left behind of its disorder: what is frozen goes on, what is down is started. */
    void mend() {
        for (String name : names()) {
            run("thaw", name);
            run("start", name);
        }
    }

    /** The status and the end of every log, for the message of a failure. */
    String describe() {
        StringBuilder text = new StringBuilder(run("clusterctl", "status").output());
        for (String name : names()) {
            text.append(end(node(name).resolve("log/agent.log")));
            text.append(end(node(name).resolve("state/postgres/log/postgresql.log")));
        }
        return text.toString();
    }

    /** The last lines of this log, under a title. */
    static String end(Path log) {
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
        if (hasEnded) {
            return;
        }
        client.close();
        if (adopted.filter(data -> Files.exists(data.resolve("standby.signal"))).isPresent()) {
            // A test that failed half-way: --purge refuses as long as the fence stands.
            System.out.println(run("down").output() + releaseData().output());
        }
        if (Files.exists(directory)) {
            ProgramRun run = run("down", "--purge");
            if (run.exitCode() != 0) {
                throw new AssertionError("down --purge: " + run.output());
            }
        }
        hasEnded = true;
        Leftovers.forget(onExit);
        place.leave();
    }

    private void end() {
        try {
            close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove the cluster in " + directory, e);
        }
    }

    /** With everything in it; what is not there is removed. */
    static void remove(Path path) throws IOException {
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
