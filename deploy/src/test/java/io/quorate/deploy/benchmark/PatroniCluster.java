package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.Leftovers;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeDisks;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;

/** Three nodes with Patroni and etcd from Debian 13, each in its own network namespace. Closing the cluster kills them and deletes their files. */
public final class PatroniCluster implements ComparedCluster, AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int HTTP_TIMEOUT_MILLIS = 3000;

    /**
     * Follows the example in Patroni's documentation, but checks as often as Quorate's configuration does. It does not retry
     * a connection, because that would keep the client waiting for a stopped server.
     */
    private static final String HAPROXY_CONFIGURATION = """
    global
        maxconn 100
    defaults
        mode tcp
        retries 0
        timeout client 30m
        timeout connect 4s
        timeout server 30m
        timeout check 5s
    listen primary
        bind %s
        option httpchk HEAD /primary
        http-check expect status 200
        default-server inter 100ms fall 3 rise 1 on-marked-down shutdown-sessions
    %s""";

    private final ClusterLocation location = ClusterLocation.singleUse(NODES.size());
    private final List<PatroniHost> hosts = new ArrayList<>();
    private final Runnable onExit = this::close;
    private final NodeNetwork network;

    /** Creates a cluster with the PostgreSQL parameters and the server certificate of the given one. */
    PatroniCluster(ComparedCluster model) throws IOException {
        this(ComparedParameters.configured(model), NodeNetwork.of(NODES));
    }

    /** Creates a cluster in a network that may have further hosts. Closing the cluster also closes the network. */
    public PatroniCluster(Map<String, String> parameters, NodeNetwork network) throws IOException {
        this(parameters, network, Optional.empty());
    }

    /** Creates a cluster whose data directories are on the given devices. */
    PatroniCluster(Map<String, String> parameters, NodeNetwork network, Optional<NodeDisks> disks) throws IOException {
        this.network = network;
        Leftovers.add(onExit);
        try {

            for (String node : NODES) {
                hosts.add(new PatroniHost(
                        node, network, location.folder(), disks.map(own -> own.volume(node)), parameters));
                host(node).startEtcd();
            }
            for (PatroniHost host : hosts) {
                host.startPatroni();
            }
            String primary = awaitHealthy();
            sql(primary, "CREATE ROLE app LOGIN PASSWORD '" + PatroniHost.PASSWORD + "'");
            sql(primary, "CREATE DATABASE app OWNER app");

        } catch (IOException | RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /** Returns the version number of {@code patroni} or {@code etcd}. */
    static String version(String program) {
        return succeed(PatroniHost.command(program, "--version"))
                .lines()
                .findFirst()
                .orElseThrow()
                .replaceFirst(".* ", "");
    }

    @Override
    public Map<String, String> startRoutes(Routes routes) throws IOException {
        String servers = NODES.stream()
                .map(node ->
                        "    server " + node + " " + host(node).postgresAddress() + " maxconn 100 check port 8008\n")
                .collect(Collectors.joining());
        return Map.of(HAPROXY, routes.haproxy(address -> HAPROXY_CONFIGURATION.formatted(address, servers)));
    }

    @Override
    public NodeNetwork network() {
        return network;
    }

    @Override
    public String password() {
        return PatroniHost.PASSWORD;
    }

    @Override
    public String sql(String node, String statement) {
        return succeed(host(node).psqlCommand(statement));
    }

    @Override
    public String awaitHealthy() {
        AtomicReference<String> primary = new AtomicReference<>("");
        Waiting.until(
                "Patroni has a primary and two streaming standbys",
                LocalCluster.STARTUP_TIMEOUT,
                () -> {
                    Optional<String> found =
                            NODES.stream().filter(this::isHealthyPrimary).findFirst();
                    found.ifPresent(primary::set);
                    return found.isPresent();
                },
                this::describe);
        return String.valueOf(primary.get());
    }

    /** Checks both PostgreSQL and etcd, because Patroni promotes only a standby that etcd records as synchronous. */
    private boolean isHealthyPrimary(String node) {
        JsonNode replication = get(node, "/primary").path("replication");
        if (Collections.frequency(replication.findValuesAsText("usename"), "replicator") != 2
                || !replication.findValuesAsText("state").stream().allMatch("streaming"::equals)
                || !replication.findValuesAsText("sync_state").contains("sync")) {
            return false;
        }
        JsonNode members = get(node, "/cluster").path("members");
        return members.findValuesAsText("role").containsAll(List.of("leader", "sync_standby", "replica"))
                && members.findValuesAsText("state").stream().allMatch(List.of("running", "streaming")::contains);
    }

    @Override
    public void runStatusCommand() {
        assertThat(patronictl("list")).contains("Leader");
    }

    @Override
    public void switchover() {
        // patronictl exits with 0 even if the switchover fails.
        assertThat(patronictl("switchover", "--force")).contains("Successfully switched over");
    }

    @Override
    public void killPostmaster(String node) {
        assertThat(ProcessHandle.of(host(node).server().postmaster())
                        .orElseThrow()
                        .destroyForcibly())
                .isTrue();
    }

    @Override
    public void crashHost(String node) {
        host(node).kill();
    }

    @Override
    public void startHost(String node) throws IOException {
        host(node).startEtcd();
        host(node).startPatroni();
    }

    @Override
    public IdleCost idleCost(String node) {
        return host(node).idleCost();
    }

    @Override
    public double whileSuspended(DoubleSupplier measurement) {
        assertThat(patronictl("pause", "--wait")).contains("Success");
        signalAll("STOP");
        try {
            return measurement.getAsDouble();
        } finally {
            signalAll("CONT");
            awaitHealthy();
            assertThat(patronictl("resume", "--wait")).contains("Success");
        }
    }

    @Override
    public String describe() {
        return NODES.stream()
                .limit(hosts.size())
                .map(node ->
                        node + ": " + get(node, "/patroni") + "\n" + host(node).describe())
                .collect(Collectors.joining());
    }

    @Override
    public void close() {
        hosts.forEach(PatroniHost::kill);
        network.close();
        Leftovers.unregister(onExit);
        try {
            location.cleanUp();
        } catch (IOException e) {
            throw new UncheckedIOException("could not remove " + location.folder(), e);
        }
    }

    private void signalAll(String signal) {
        hosts.stream()
                .flatMap(host -> host.idleCost().pids().stream())
                .forEach(pid -> assertThat(NodeProcesses.signal(signal, pid)).isTrue());
    }

    /** Returns a document of the REST API, or the error as a text node if the request did not succeed. */
    private JsonNode get(String node, String path) {
        try {
            URLConnection connection = URI.create("http://" + host(node).restAddress() + path)
                    .toURL()
                    .openConnection(Proxy.NO_PROXY);
            connection.setConnectTimeout(HTTP_TIMEOUT_MILLIS);
            connection.setReadTimeout(HTTP_TIMEOUT_MILLIS);
            try (InputStream body = connection.getInputStream()) {
                return JSON.readTree(body);
            }
        } catch (IOException e) {
            return TextNode.valueOf(e.toString());
        }
    }

    public String patronictl(String... arguments) {
        List<String> command = new ArrayList<>(PatroniHost.command(
                "patronictl", "-c", hosts.get(0).configuration().toString()));
        command.addAll(List.of(arguments));
        return succeed(network.on("n1", ServerAccount.command(command)));
    }

    public PatroniHost host(String node) {
        return hosts.get(NODES.indexOf(node));
    }

    private static String succeed(List<String> command) {
        ProgramRun run = ProgramRun.of(Map.of(), Incident.STREAMS, command);
        assertThat(run.exitCode()).as(command.get(0) + ": " + run.output()).isZero();
        return run.stdout().strip();
    }
}
