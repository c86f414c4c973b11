package io.quorate.deploy.harness;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Simulates hosts on which PostgreSQL and Quorate are installed but not configured. Each host has
 * {@link NodeNetwork its own network}, and environment variables give it its own paths instead of {@code /etc/quorate}
 * and {@code /var/lib/quorate}. Closing kills all their processes and removes the hosts.
 */
public final class FreshHosts implements ObservedCluster, AutoCloseable {
    private static final int API = 7401;
    private static final Duration COMMAND = Duration.ofSeconds(60);
    private static final Duration STOP = Duration.ofSeconds(10);

    private final UnpackedPrograms programs;
    private final Path binaries = LocalCluster.postgresPrograms();
    private final Path directory;
    private final NodeNetwork network;
    private final List<String> names;
    private final ReusedStatusClient client = new ReusedStatusClient();
    private final Runnable onExit = this::removeOnExit;
    private final List<String> typed = new ArrayList<>();
    private final Set<String> witnesses = new HashSet<>();

    public FreshHosts(List<String> names) throws IOException {
        this(names, false);
    }

    public FreshHosts(List<String> names, boolean isIpv6) throws IOException {
        this.names = List.copyOf(names);
        this.programs = UnpackedPrograms.ofThisRun();
        this.directory =
                ServerAccount.newDirectory(requireNonNull(programs.programs().getParent()));
        this.network = NodeNetwork.of(names, isIpv6);
        Leftovers.add(onExit);
    }

    public NodeNetwork network() {
        return network;
    }

    public String address(String host) {
        return network.address(host);
    }

    public String address(String host, int port) {
        return new Endpoint(address(host), port).toString();
    }

    public void partition(String host) {
        network.partition(host);
    }

    public void heal() {
        network.heal();
    }

    /** Leaves the data directory out of the host's environment, because a witness rejects that setting. */
    public void useAsWitness(String host) {
        witnesses.add(host);
    }

    public void renumber(String host) {
        network.renumber(host);
    }

    /** Runs a command line on the host as the server user, and records it as typed by the operator. */
    public ProgramRun type(String host, String line) {
        typed.add(line);
        return shell(host, line);
    }

    /** Runs a command line without recording it, for commands that the setup does not need. */
    public ProgramRun runUnrecorded(String host, String line) {
        return shell(host, line);
    }

    /** Runs a join command on the host, and starts its agent. */
    public void join(String host, String line) {
        ProgramRun joined = type(host, line);
        assertThat(joined.exitCode()).as(joined.output()).isZero();
        startService(host);
    }

    /** Returns the join commands that a program has printed. */
    public static List<String> joinCommands(ProgramRun run) {
        return run.stdout()
                .lines()
                .filter(line -> line.startsWith("quorate-agent join "))
                .toList();
    }

    /** Returns true if nothing has been written on the host. */
    public boolean isFresh(String host) {
        return Files.notExists(directory.resolve(host));
    }

    public void awaitAgentExit(String host) {
        awaitThat(
                "the agent of " + host + " exits",
                COMMAND,
                () -> network.pids(host).stream()
                        .noneMatch(pid -> NodeProcesses.commandLine(pid).contains("bin/java")));
    }

    public boolean isStopped(String host) {
        return network.pids(host).isEmpty();
    }

    /** Returns all command lines recorded so far. */
    public List<String> typed() {
        return List.copyOf(typed);
    }

    /**
     * Starts the agent as the service manager would, with the same command on every host, and waits until it listens.
     */
    public void startService(String host) {
        startService(host, "");
    }

    /** Starts the agent after the given shell commands, which can change its environment. */
    public void startService(String host, String prefix) {
        ProgramRun run = shell(host, prefix + "setsid --fork quorate-agent run </dev/null >>" + log(host) + " 2>&1");
        if (run.exitCode() != 0) {
            throw new AssertionError(run.output());
        }
        awaitThat(
                "the agent of " + host + " listens",
                COMMAND,
                () -> shell(host, "exec 3<>/dev/tcp/" + address(host) + "/" + API)
                                .exitCode()
                        == 0);
    }

    private ProgramRun shell(String host, String line) {
        Path home = directory.resolve(host);
        String prefix = witnesses.contains(host) ? "unset QUORATE_POSTGRES_DATA\n" : "";
        Map<String, String> environment = Map.of(
                "PG_CLUSTER_CONF_ROOT", "/nonexistent",
                "PATH", programs.programs().resolve("bin") + ":/usr/local/bin:/usr/bin:/bin:" + binaries,
                "HOME", directory.toString(),
                "XDG_CACHE_HOME", "/dev/null",
                "JAVA_HOME", requireNonNull(System.getProperty("java.home")),
                "QUORATE_CONFIG", home.resolve("etc/quorate-agent.yaml").toString(),
                "QUORATE_STATE_DIRECTORY", home.resolve("state").toString(),
                "QUORATE_RAFT_DIRECTORY", home.resolve("raft").toString(),
                "QUORATE_POSTGRES_DATA", data(host).toString(),
                "CLUSTERCTL_ACCESS", home.resolve("state/tls/operator.pem").toString());
        return ProgramRun.of(
                environment, COMMAND, network.on(host, ServerAccount.command(List.of("bash", "-c", prefix + line))));
    }

    public Path data(String host) {
        return directory.resolve(host).resolve("data");
    }

    public Path log(String host) {
        return directory.resolve(host + ".log");
    }

    @Override
    public ClusterStatus status() {
        return new ClusterStatus(client.status(endpoint(), InProcessClusterctl.access(directory)));
    }

    private ProgramRun ask(String... arguments) {
        return InProcessClusterctl.run(directory, endpoint(), arguments);
    }

    private String endpoint() {
        return names.stream().map(host -> address(host, API)).collect(Collectors.joining(","));
    }

    @Override
    public String describe() {
        StringBuilder text = new StringBuilder(ask("status").output());
        names.forEach(host -> text.append(LocalCluster.end(log(host))));
        return text.toString();
    }

    /** Returns everything that can be read afterwards: the event log and all agent logs. */
    public String records() {
        StringBuilder text = new StringBuilder(ask("--timeout", "20s", "events").output());
        for (String host : names) {
            try {
                text.append(Files.exists(log(host)) ? Files.readString(log(host)) : "");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        Leftovers.unregister(onExit);
        client.close();
        remove();
    }

    private void removeOnExit() {
        try {
            remove();
        } catch (IOException e) {
            throw new AssertionError("cannot remove the hosts in " + directory, e);
        }
    }

    private void remove() throws IOException {
        names.forEach(this::stop);
        network.close();
        LocalCluster.remove(directory);
    }

    /**
     * Stops all processes of the host. PostgreSQL is given time to exit, because a killed server leaks shared memory.
     */
    public void stop(String host) {
        NodeProcesses processes = new NodeProcesses(data(host));
        List<Long> servers = processes.postgres();
        network.pids(host).stream()
                .filter(pid -> !servers.contains(pid))
                .forEach(pid -> NodeProcesses.signal("KILL", pid));
        servers.forEach(pid -> NodeProcesses.signal("QUIT", pid));
        try {
            Awaitility.await().atMost(STOP).until(() -> processes.postgres().isEmpty());
        } catch (ConditionTimeoutException e) {
            System.out.println("PostgreSQL on " + host + " did not exit and will be killed");
        }
    }
}
