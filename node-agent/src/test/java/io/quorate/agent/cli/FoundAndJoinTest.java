package io.quorate.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.bootstrap.FoundingProcess;
import io.quorate.agent.bootstrap.FoundingResult;
import io.quorate.agent.bootstrap.FoundingTiming;
import io.quorate.agent.bootstrap.Rest;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.transport.OwnTransport;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.GetStatusRequest;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the creation of a cluster from scratch, and the use of valid and spent join tokens. Uses real sockets on
 * loopback addresses.
 */
class FoundAndJoinTest {
    private static final FoundingTiming TIMING =
            new FoundingTiming(Optional.empty(), Duration.ofMillis(50), Duration.ofSeconds(2), Duration.ofSeconds(30));
    private static final int PATIENCE_SECONDS = 30;

    @TempDir
    private Path root;

    private final ExecutorService agents = Executors.newCachedThreadPool();
    private final List<FoundingResult.Proceed> answering = new ArrayList<>();
    private final int api = FreePorts.next();
    private final int raft = FreePorts.next();

    private record Run(int exit, String out, String err) {
        String all() {
            return out + err;
        }
    }

    @AfterEach
    void end() throws InterruptedException {
        agents.shutdownNow();
        for (FoundingResult.Proceed proceed : answering) {
            proceed.stopAnswering();
        }
    }

    private Run run(String machine, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        List<String> whole = new ArrayList<>(Arrays.asList(arguments));
        whole.addAll(List.of(
                "--config",
                file(machine).toString(),
                "--directory",
                root.resolve(machine).toString()));
        int exit = new AgentCli(
                        (config, isBootstrap, patience) -> 42,
                        new LocalNothing(),
                        Map.of(),
                        config -> List.of(),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true))
                .run(whole.toArray(String[]::new));
        return new Run(exit, out.toString(), err.toString());
    }

    private Path file(String machine) {
        return root.resolve(machine).resolve("etc/quorate-agent.yaml");
    }

    private Run found() {
        return run(
                "db1",
                "init",
                "demo",
                "n1=127.0.0.1",
                "n2=127.0.0.2",
                "--api-port=" + api,
                "--raft-port=" + raft,
                "--witness=n2");
    }

    /** Returns the join command that must be run on the second machine. */
    private static String[] line(Run founded) {
        return founded.out()
                .lines()
                .filter(line -> line.startsWith("quorate-agent join "))
                .map(line -> line.split(" "))
                .map(words -> Arrays.copyOfRange(words, 1, words.length))
                .findFirst()
                .orElseThrow(() -> new AssertionError(founded.all()));
    }

    /** Starts the agent as the service does, without options. */
    private Future<FoundingResult> start(String machine) throws Exception {
        AgentConfig config = ConfigFile.read(file(machine), Map.of()).config();
        OwnTransport transport = OwnTransport.of(config, FoundingProcess.mayFound(config, false));
        return agents.submit(() -> new FoundingProcess(config, TIMING, Rest.SLEEP, transport.connections()).run(false));
    }

    private static FoundingResult result(Future<FoundingResult> start) throws Exception {
        return start.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    private void proceeds(Future<FoundingResult> start) throws Exception {
        FoundingResult result = result(start);
        assertThat(result).isInstanceOf(FoundingResult.Proceed.class);
        answering.add((FoundingResult.Proceed) result);
    }

    @Test
    void two_machines_found_a_cluster_with_one_line_on_each_and_neither_founds_again() throws Exception {
        Run founded = found();
        assertThat(founded.exit()).as(founded.all()).isZero();
        String[] line = line(founded);
        assertThat(run("db2", line).all()).contains("127.0.0.1:" + api + ": does not listen: start its agent first");
        Future<FoundingResult> first = start("db1");
        awaitListening();

        Run joined = run("db2", line);

        assertThat(joined.exit()).as(joined.all()).isZero();
        assertThat(joined.out()).endsWith("n2 may join cluster demo: start its agent\n");
        for (String secret :
                List.of("authority.pem", "authority.key", "replication.password", "application.password")) {
            Path copy = file("db2").resolveSibling("secrets").resolve(secret);
            assertThat(copy)
                    .hasSameBinaryContentAs(
                            file("db1").resolveSibling("secrets").resolve(secret));
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)))
                    .isEqualTo("rw-------");
        }
        assertThat(run("db2", line).exit()).as("repeating the join command").isZero();
        assertThat(line(found())).as("repeating init while the first node waits").isEqualTo(line);

        Future<FoundingResult> second = start("db2");
        proceeds(first);
        proceeds(second);

        assertThat(run("db3", line).all()).contains("the invitation is spent").doesNotContain(line[2].substring(10));
        assertThat(root.resolve("db3")).doesNotExist();
        Run again = found();
        assertThat(again.exit()).isEqualTo(AgentExit.NOT_FOUNDED.code());
        assertThat(again.err()).contains("n1 has been initialised already, and founds no cluster again");
    }

    @Test
    void a_cluster_is_founded_on_data_that_are_there_by_one_option() throws Exception {
        assertThat(run("db1", "init", "demo", "n1=127.0.0.1", "--data=/srv/main", "--adopt")
                        .exit())
                .isZero();

        assertThat(ConfigFile.read(file("db1"), Map.of()).config().postgres().orElseThrow())
                .matches(AgentConfig.PostgresConfig::adopt)
                .extracting(AgentConfig.PostgresConfig::data)
                .isEqualTo(Path.of("/srv/main"));
    }

    @Test
    void a_node_listens_everywhere_that_knows_its_own_name_as_a_loopback_address() throws IOException {
        // 127.1 is a loopback address that does not look like one, like a Debian host's own name in /etc/hosts.
        Run founded = run("db1", "init", "demo", "n1=127.1", "n2=127.0.0.2", "--api-port=7401");

        assertThat(founded.exit()).as(founded.all()).isZero();
        assertThat(founded.err()).contains("warning: peers: 2 voters");
        assertThat(file("db1")).content().contains("  api: \"0.0.0.0:7401\"", "api: \"127.1:7401\"");
    }

    @Test
    void a_wiped_node_founds_nothing_when_its_service_starts() throws Exception {
        found();
        Path state = root.resolve("db1/state");
        Files.delete(state.resolve("founding"));

        FoundingResult result = result(start("db1"));

        assertThat(result)
                .isInstanceOfSatisfying(
                        FoundingResult.Refused.class,
                        refused -> assertThat(refused.message()).contains("this node has never been initialised"));
    }

    @Test
    void a_file_of_another_node_is_named_and_nothing_is_changed() throws Exception {
        found();
        byte[] before = Files.readAllBytes(file("db1"));

        Run other = run("db1", "init", "test", "n1=127.0.0.1");
        Run more = run("db1", "init", "demo", "n1=127.0.0.1", "--api-port=" + api, "--raft-port=" + raft);

        assertThat(other.exit()).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(other.err()).contains(file("db1") + " is there already, for node n1 of cluster demo");
        assertThat(more.err()).contains(file("db1") + " is there already, and its peers are others");
        assertThat(Files.readAllBytes(file("db1"))).isEqualTo(before);
    }

    @Test
    void secrets_of_another_cluster_are_not_replaced() throws Exception {
        String[] line = line(found());
        Future<FoundingResult> first = start("db1");
        awaitListening();
        Path other = file("db2").resolveSibling("secrets");
        assertThat(run("db2", "secrets", "--directory", other.toString()).exit())
                .isNotZero();
        Files.createDirectories(other);
        Files.writeString(other.resolve("application.password"), "mine");

        Run joined = run("db2", line);

        assertThat(joined.exit()).isEqualTo(AgentExit.PRECONDITION.code());
        assertThat(joined.err()).contains(other.resolve("application.password") + " is there already");
        assertThat(other).isDirectoryNotContaining("glob:**authority*");
        assertThat(file("db2")).doesNotExist();
        assertThat(first.isDone()).isFalse();
    }

    @Test
    void an_invitation_comes_by_standard_input_too_and_its_parts_stand_in_no_message() throws Exception {
        String[] line = line(found());
        String code = line[2];
        Future<FoundingResult> first = start("db1");
        awaitListening();

        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream((code + "\n").getBytes(StandardCharsets.US_ASCII)));
        try {
            Run joined = run("db2", "join", line[1], "-");
            assertThat(joined.exit()).as(joined.all()).isZero();
            assertThat(joined.all()).doesNotContain(code.substring(10));
        } finally {
            System.setIn(before);
        }
        for (int cut : new int[] {9, 15, 32}) {
            Run broken = run("db3", "join", line[1], code.substring(0, cut), code.substring(cut));
            assertThat(broken.exit()).isEqualTo(AgentExit.USAGE.code());
            assertThat(broken.err())
                    .contains("a blank or a line break after " + cut)
                    .doesNotContain(code.substring(cut));
        }
        assertThat(run("db3", "join", line[1], code, "--nodes", "3").err()).contains("after the invitation: '--nodes'");
        assertThat(run("db3", "join", "--endpoint", line[1]).err()).contains("Unknown option: '--endpoint'");
        assertThat(run("db3", "join").exit()).isEqualTo(AgentExit.USAGE.code());
        assertThat(first.isDone()).isFalse();
    }

    @Test
    void who_looks_before_the_cluster_stands_is_told_so_without_an_option() throws Exception {
        found();
        Future<FoundingResult> first = start("db1");
        awaitListening();
        File access = root.resolve("db1/state/tls/operator.pem").toFile();
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        InetAddress.getLoopbackAddress().getHostAddress(), api)
                .overrideAuthority("node.demo.quorate")
                .sslContext(GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                        .trustManager(access)
                        .keyManager(access, access)
                        .build())
                .build();
        try {
            ClusterServiceGrpc.ClusterServiceBlockingStub cluster =
                    ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS);

            assertThatThrownBy(() -> cluster.getStatus(GetStatusRequest.getDefaultInstance()))
                    .hasMessage("UNAVAILABLE: cluster demo is being founded, which takes the agents of n1, n2:"
                            + " the log of each says whom it waits for");
        } finally {
            channel.shutdownNow();
        }
        assertThat(first.isDone()).isFalse();
    }

    private void awaitListening() {
        await().atMost(Duration.ofSeconds(PATIENCE_SECONDS)).until(() -> {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), api)) {
                return socket.isConnected();
            } catch (IOException notYet) {
                return false;
            }
        });
    }
}
