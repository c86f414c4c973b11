package io.quorate.deploy.benchmark;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One node of a {@link PatroniCluster}: Patroni, its PostgreSQL server and a member of etcd. */
public final class PatroniHost {
    public static final String PASSWORD = UUID.randomUUID().toString();

    private static final Path DEBIAN = ExternalProgram.fromDebian13("patroni");
    private static final int POSTGRES = 5432;
    private static final int ETCD_CLIENT = 2379;
    private static final int ETCD_PEER = 2380;
    private static final int REST = 8008;

    /** Patroni requires {@code loop_wait + 2 * retry_timeout <= ttl}. */
    private static final String CONFIGURATION = """
            scope: benchmark
            name: %1$s
            restapi: {listen: "%2$s", connect_address: "%2$s"}
            etcd3: {hosts: "%3$s"}
            bootstrap:
              dcs:
                ttl: 20
                loop_wait: 1
                retry_timeout: 9
                synchronous_mode: true
                postgresql: {use_pg_rewind: true, parameters: %4$s}
              initdb: [data-checksums, encoding: UTF8, locale: C.UTF-8]
            postgresql:
              listen: "0.0.0.0:5432"
              connect_address: "%5$s"
              data_dir: "%9$s"
              pgpass: "%6$s/pgpass"
              bin_dir: "%7$s"
              use_unix_socket: true
              parameters: {unix_socket_directories: "%6$s"}
              basebackup: {checkpoint: fast}
              authentication:
                superuser: {username: postgres, password: "%8$s"}
                replication: {username: replicator, password: "%8$s", sslmode: require, channel_binding: require}
              pg_hba:
                - local all all trust
                - host all all all scram-sha-256
                - hostssl replication replicator all scram-sha-256
            watchdog: {mode: "off"}
            """;

    private final String name;
    private final NodeNetwork network;
    private final Path home;
    private final Path data;
    private final Path binaries = LocalCluster.postgresPrograms();
    private final Map<String, Process> programs = new HashMap<>();

    PatroniHost(String name, NodeNetwork network, Path folder, Optional<Path> volume, Map<String, String> parameters)
            throws IOException {
        this.name = name;
        this.network = network;
        this.home = ServerAccount.newDirectory(folder);
        this.data = volume.orElse(home).resolve("data");
        Files.writeString(
                configuration(),
                CONFIGURATION.formatted(
                        name,
                        address(name, REST),
                        ComparedCluster.NODES.stream()
                                .map(node -> address(node, ETCD_CLIENT))
                                .collect(Collectors.joining(",")),
                        new ObjectMapper().writeValueAsString(parameters),
                        postgresAddress(),
                        home,
                        binaries,
                        PASSWORD,
                        data));
        Files.setOwner(configuration(), Files.getOwner(home));
    }

    public Path configuration() {
        return home.resolve("patroni.yml");
    }

    String postgresAddress() {
        return address(name, POSTGRES);
    }

    String restAddress() {
        return address(name, REST);
    }

    public Path data() {
        return data;
    }

    NodeProcesses server() {
        return new NodeProcesses(data());
    }

    /** Stops Patroni as its service does, which shuts PostgreSQL down cleanly. */
    public void stopPatroni() {
        process("patroni").destroy();
        Waiting.until(
                "Patroni exits on " + name,
                Incident.STREAMS,
                () -> !process("patroni").isAlive(),
                this::describe);
    }

    List<String> psqlCommand(String statement) {
        String connection = "host=" + home + " user=postgres";
        return List.of(binaries.resolve("psql").toString(), "-XAtc", statement, connection);
    }

    void startEtcd() throws IOException {
        start(
                "etcd",
                "--name=" + name,
                "--data-dir=" + home.resolve("etcd"),
                "--listen-client-urls=http://" + address(name, ETCD_CLIENT),
                "--advertise-client-urls=http://" + address(name, ETCD_CLIENT),
                "--listen-peer-urls=http://" + address(name, ETCD_PEER),
                "--initial-advertise-peer-urls=http://" + address(name, ETCD_PEER),
                ComparedCluster.NODES.stream()
                        .map(node -> node + "=http://" + address(node, ETCD_PEER))
                        .collect(Collectors.joining(",", "--initial-cluster=", "")));
    }

    public void startPatroni() throws IOException {
        start("patroni", configuration().toString());
    }

    IdleCost idleCost() {
        return new IdleCost(process("patroni").pid(), List.of(process("etcd").pid()), server());
    }

    /** Kills all processes of the node, beginning with Patroni so that it cannot react. */
    void kill() {
        List<ProcessHandle> children =
                programs.values().stream().flatMap(Process::descendants).toList();
        Stream.of("patroni", "etcd").map(programs::get).filter(Objects::nonNull).forEach(Process::destroyForcibly);
        children.forEach(ProcessHandle::destroyForcibly);
        Waiting.until(
                "the processes of " + name + " exit",
                Incident.WRITABLE,
                () -> {
                    List<Long> remaining = server().postgres();
                    remaining.forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
                    return remaining.isEmpty() && programs.values().stream().noneMatch(Process::isAlive);
                },
                this::describe);
        programs.clear();
    }

    String describe() {
        return LocalCluster.end(home.resolve("etcd.log")) + LocalCluster.end(home.resolve("patroni.log"));
    }

    /** Starts a program without the caller's environment, whose variables could point it to another cluster. */
    private void start(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("setsid"));
        command.addAll(command(program, arguments));
        ProcessBuilder builder = new ProcessBuilder(network.on(name, ServerAccount.command(command)))
                .directory(home.toFile())
                // After the postmaster is killed, a backend can read its standard input and would block on a pipe.
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        home.resolve(program + ".log").toFile()));
        builder.environment().clear();
        builder.environment().putAll(Map.of("PATH", "/usr/bin:/bin", "LANG", "C.UTF-8", "HOME", home.toString()));
        programs.put(program, builder.start());
    }

    /** Returns the command that runs etcd or one of Patroni's programs. */
    static List<String> command(String program, String... arguments) {
        Stream<String> start = program.equals("etcd")
                ? Stream.of(DEBIAN + "/bin/etcd")
                : Stream.of(DEBIAN + "/bin/python3", DEBIAN + "/root/usr/bin/" + program);
        return Stream.concat(start, Stream.of(arguments)).toList();
    }

    private Process process(String program) {
        return Objects.requireNonNull(programs.get(program), program + " is not running on " + name);
    }

    private String address(String node, int port) {
        return network.address(node) + ":" + port;
    }
}
