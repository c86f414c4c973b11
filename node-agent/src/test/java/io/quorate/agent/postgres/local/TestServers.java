package io.quorate.agent.postgres.local;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.core.server.LocalClients;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ServerTeardown;
import io.quorate.agent.pki.ServerCertificate;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.RemovalEvidence;
import io.quorate.agent.postgres.rejoin.SourceAgent;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.pollinterval.IterativePollInterval;
import org.awaitility.pollinterval.PollInterval;

/**
 * Provides real PostgreSQL servers for tests. The nodes {@code node-a}, {@code node-b} and so on have free ports, their
 * own directories below a short temporary path, and shared passwords. Nothing is initialized or started until a test
 * does so. Closing kills all processes of these data directories and removes the directories and their shared memory.
 */
public final class TestServers implements AutoCloseable {
    /** The timeout is generous because the machine may be busy with other tests. */
    public static final Duration OPERATION_LIMIT = Duration.ofSeconds(60);

    /** The password contains characters that are special in URIs and files, and one non-ASCII character. */
    public static final String REPLICATION_PASSWORD = "r3plication:s3cret\\w\u00f6rd";

    /** Each attempt takes about a second if the server does not answer. */
    private static final int MAX_OBSERVE_ATTEMPTS = 20;

    private static final Path MEMORY = Path.of("/dev/shm");

    /** The free space needed for several parallel tests with three servers each. */
    private static final long REQUIRED_FREE_BYTES = 4L << 30;

    /**
     * The interval grows because many polls open a session, and constant polling would take CPU time from the awaited
     * work.
     */
    private static final PollInterval BACKOFF = IterativePollInterval.iterative(
            last -> Duration.ofMillis(Math.min(200, last.toMillis() * 3 / 2)), Duration.ofMillis(20));

    private static final String SERVER_USER = "postgres";

    private final Path root;
    private final List<TestServer> servers;
    private boolean hasInitialData;

    private TestServers(Path root, List<TestServer> servers) {
        this.root = root;
        this.servers = List.copyOf(servers);
    }

    /**
     * Creates the given number of nodes.
     *
     * @throws IllegalStateException if PostgreSQL (or setpriv, for tests run by root) is missing. The message says what
     *     to install.
     */
    public static TestServers create(int count) throws IOException {
        return create(count, false);
    }

    /** Creates the given number of nodes, each with a TLS certificate. */
    public static TestServers encrypted(int count) throws IOException {
        return create(count, true);
    }

    private static TestServers create(int count, boolean isEncrypted) throws IOException {
        Path binaries = PostgresBinaries.find();
        Path root = newRoot();
        ServerAccount account = account();
        giveToServerUser(root);
        Path secrets = Files.createDirectory(root.resolve("secrets"));
        writeSecret(secrets, "replication.password", REPLICATION_PASSWORD);
        writeSecret(secrets, "application.password", "appl1cation-s3cret");
        List<TestServer> servers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            servers.add(new TestServer(
                    settings(root, binaries, secrets, "node-" + (char) ('a' + i), isEncrypted),
                    account,
                    agentsOf(servers)));
        }
        return new TestServers(root, servers);
    }

    /** Replaces the gRPC calls between the agents with direct calls. */
    private static SourceAgent agentsOf(List<TestServer> servers) {
        return (source, question) -> {
            for (TestServer server : servers) {
                if (server.settings().node().equals(source)) {
                    try {
                        return Optional.of(new RemovalEvidence(server.server().context()).answer(question));
                    } catch (IOException | OperationFailed e) {
                        throw new AssertionError("the agent of " + source + " could not answer", e);
                    }
                }
            }
            return Optional.empty();
        };
    }

    /**
     * Creates the root directory, in memory if there is enough space. On a disk, most of the time is spent on I/O, and
     * none of these tests simulates a power loss.
     */
    static Path newRoot() throws IOException {
        boolean hasSpace =
                Files.isWritable(MEMORY) && Files.getFileStore(MEMORY).getUsableSpace() > REQUIRED_FREE_BYTES;
        return hasSpace ? Files.createTempDirectory(MEMORY, "q") : Files.createTempDirectory("q");
    }

    /** Creates nodes of which node-a is a primary that serves clients and the others stream from it. */
    static TestServers replicating(int count) throws IOException {
        TestServers made = create(count);
        made.makePrimary(made.node(0));
        made.servers.stream().skip(1).forEach(standby -> made.makeStandby(standby, made.node(0)));
        return made;
    }

    /** Returns the node with the given index, where 0 is node-a. */
    public TestServer node(int index) {
        return servers.get(index);
    }

    /** Returns the directory that contains the directories of all nodes. */
    public Path root() {
        return root;
    }

    /**
     * Initializes the data directory of an empty node. Each node initialized this way gets a different system
     * identifier.
     */
    public void initialise(TestServer node) {
        try {
            if (hasInitialData) {
                node.done(node.server().initialise(OPERATION_LIMIT));
            } else {
                InitialData.makeFor(node);
                hasInitialData = true;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes an empty node a primary on timeline 2 that serves clients and has a slot for every other node. */
    public void makePrimary(TestServer node) {
        initialise(node);
        node.done(node.server().startFenced(OPERATION_LIMIT));
        promote(node, 2);
    }

    /**
     * Promotes a running, fenced server to a primary that serves clients. The primary has a slot for every other node
     * and no synchronous standby. Its epoch equals the timeline number.
     */
    public Promoted promote(TestServer node, long timeline) {
        Promoted promoted = node.done(node.server()
                .promote(
                        new Timeline(timeline),
                        new Epoch(timeline),
                        SyncSet.ASYNCHRONOUS,
                        () -> true,
                        OPERATION_LIMIT));
        node.done(node.server().prepareForClients(OPERATION_LIMIT));
        Set<NodeId> others = servers.stream()
                .map(server -> server.settings().node())
                .filter(name -> !name.equals(node.settings().node()))
                .collect(Collectors.toSet());
        node.done(node.server().reconcileSlots(others, OPERATION_LIMIT));
        node.done(node.server().admitClients(OPERATION_LIMIT));
        return promoted;
    }

    /**
     * Waits for the checkpoint that the agent starts with a delay after each promotion. A test needs this if it depends
     * on the position of the last checkpoint.
     */
    public void awaitCheckpointsAfterPromotions() {
        await(
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("checkpoint-after-promotion")),
                () -> "the checkpoints after the promotions have ended");
    }

    /** Clones the primary to the node and waits until the node streams. */
    public void makeStandby(TestServer node, TestServer primary) {
        node.done(node.server().cloneFrom(primary.asUpstream(), OPERATION_LIMIT));
        startStandby(node, primary);
    }

    /** Starts the node's server fenced and waits until it streams from the primary. */
    public void startStandby(TestServer node, TestServer primary) {
        node.done(node.server().startFenced(OPERATION_LIMIT));
        node.done(node.server().follow(primary.asUpstream(), OPERATION_LIMIT));
        await(
                () -> node.server().observe().receiver().isStreaming(),
                () -> node.settings().node() + " streams: " + node.server().observe());
    }

    /** Observes the server, and retries if it answers late, which can happen on a busy machine. */
    public static ServerObservation observe(PostgresServer server) {
        ServerObservation seen = server.observe();
        for (int i = 0; isLate(seen) && i < MAX_OBSERVE_ATTEMPTS; i++) {
            seen = server.observe();
        }
        return seen;
    }

    private static boolean isLate(ServerObservation seen) {
        return seen.process() == ServerProcess.UNRESPONSIVE
                || seen.process() == ServerProcess.SLOW_PRIMARY
                || seen.process() == ServerProcess.SLOW_STANDBY;
    }

    /** Waits up to a minute for the condition, and otherwise fails with the description and the server logs. */
    public void await(BooleanSupplier condition, Supplier<String> description) {
        try {
            Awaitility.await().atMost(OPERATION_LIMIT).pollInterval(BACKOFF).until(condition::getAsBoolean);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("not within " + OPERATION_LIMIT + ": " + description.get() + logs(), e);
        }
    }

    /** Returns the logs of all servers for a failure message. */
    public String logs() {
        StringBuilder text = new StringBuilder();
        servers.forEach(server -> text.append("\n== ")
                .append(server.settings().node())
                .append('\n')
                .append(server.log()));
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        for (TestServer server : servers) {
            server.close();
            ServerTeardown.end(server.processes());
        }
        SharedSegment.releaseBelow(root);
        delete(root);
    }

    static void delete(Path root) {
        try (Stream<Path> tree = Files.walk(root)) {
            List<Path> deepestFirst = tree.sorted(Comparator.reverseOrder()).toList();
            for (Path path : deepestFirst) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ServerConfig settings(Path root, Path binaries, Path secrets, String node, boolean isEncrypted)
            throws IOException {
        Path home = Files.createDirectory(root.resolve(node));
        giveToServerUser(home);
        return new ServerConfig(
                "test",
                new NodeId(node),
                binaries,
                home.resolve("data"),
                home.resolve("state"),
                "127.0.0.1",
                FreePorts.next(),
                home.resolve("user.conf"),
                home.resolve("user_hba.conf"),
                "postgres",
                secrets,
                "app",
                "appdb",
                true,
                1L << 30,
                new ReservedSpace(home, 1L << 20),
                isEncrypted ? Optional.of(makeCertificate(home, node)) : Optional.empty(),
                ResponseTimeouts.DEFAULT,
                Optional.of(home.resolve("hook.sh")),
                ServerLogConfig.DEFAULT,
                LocalClients.DISABLED,
                InitdbConfig.DEFAULT);
    }

    private static Path makeCertificate(Path home, String node) throws IOException {
        Path file = home.resolve("node.pem");
        DurableFiles.ownedBy(FileOwner.of(home)).write(file, ServerCertificate.createFallback("test", node));
        return file;
    }

    /**
     * Returns the account that runs the servers. PostgreSQL refuses to run as root, so tests that run as root start it
     * as another user.
     */
    private static ServerAccount account() {
        if (!isRoot()) {
            return ServerAccount.ofAgent();
        }
        Path setpriv = Path.of("/usr/bin/setpriv");
        if (!Files.isExecutable(setpriv)) {
            throw new IllegalStateException("tests that run as root need " + setpriv + " (package util-linux)");
        }
        return new ServerAccount(
                List.of(setpriv.toString(), "--reuid=" + SERVER_USER, "--regid=" + SERVER_USER, "--init-groups", "--"),
                List.of("root", SERVER_USER));
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    /** Creates a directory that the server can write to. */
    public static void makeDirectory(Path directory) throws IOException {
        giveToServerUser(Files.createDirectory(directory));
    }

    private static void giveToServerUser(Path directory) throws IOException {
        if (isRoot()) {
            Object user =
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(SERVER_USER);
            Files.setAttribute(directory, "posix:owner", user);
        }
    }

    private static void writeSecret(Path directory, String name, String password) throws IOException {
        Path file = Files.writeString(directory.resolve(name), password + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }
}
