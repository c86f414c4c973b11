package io.quorate.agent.postgres.local;

import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ServerEnd;
import io.quorate.agent.pki.ServerCertificate;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.agent.postgres.Promoted;
import io.quorate.agent.postgres.ReservedSpace;
import io.quorate.agent.postgres.ResponseTimeouts;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.postgres.ServerConfig;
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
 * Real PostgreSQL servers for tests: nodes {@code node-a}, {@code node-b}, ... with free ports, directories of their own below a
 * short temporary path, and one set of passwords. Nothing is initialised or started until a test does so. Closing ends every
 * process of these data directories and removes them, with their shared memory.
 */
public final class TestServers implements AutoCloseable {
    /** Generous, because the machine may be busy with other tests. */
    public static final Duration OPERATION_LIMIT = Duration.ofSeconds(60);

    /** With characters that have a meaning in URIs and files, and one that is no ASCII. */
    public static final String REPLICATION_PASSWORD = "r3plication:s3cret\\w\u00f6rd";

    /** Each takes about a second when there is no answer. */
    private static final int MOST_LOOKS = 20;

    private static final Path MEMORY = Path.of("/dev/shm");

    /** For several tests side by side, with three servers each. */
    private static final long ROOM = 4L << 30;

    /** Many a look makes a session, and one after the other they would keep a processor from what is waited for. */
    private static final PollInterval EVER_MORE_RARELY = IterativePollInterval.iterative(
            last -> Duration.ofMillis(Math.min(200, last.toMillis() * 3 / 2)), Duration.ofMillis(20));

    private static final String SERVER_USER = "postgres";

    private final Path root;
    private final List<TestServer> servers;
    private boolean hasInitialData;

    private TestServers(Path root, List<TestServer> servers) {
        this.root = root;
        this.servers = List.copyOf(servers);
    }

    /** @throws IllegalStateException saying what to install, if PostgreSQL (or setpriv, for tests run by root) is missing */
    public static TestServers create(int count) throws IOException {
        return create(count, false);
    }

    /** The same with a certificate for each. */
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
                    settings(root, binaries, secrets, "node-" + (char) ('a' + i), isEncrypted), account));
        }
        return new TestServers(root, servers);
    }

    /** In memory, if there is room: else most of the time goes into waiting for a disk, and no test here takes one's power away. */
    static Path newRoot() throws IOException {
        boolean hasRoom = Files.isWritable(MEMORY) && Files.getFileStore(MEMORY).getUsableSpace() > ROOM;
        return hasRoom ? Files.createTempDirectory(MEMORY, "q") : Files.createTempDirectory("q");
    }

    /** node-a is a primary that serves clients, and the others stream from it. */
    static TestServers replicating(int count) throws IOException {
        TestServers made = create(count);
        made.makePrimary(made.node(0));
        made.servers.stream().skip(1).forEach(standby -> made.makeStandby(standby, made.node(0)));
        return made;
    }

    /** 0 is node-a. */
    public TestServer node(int index) {
        return servers.get(index);
    }

    /** Holds the directories of all nodes. */
    public Path root() {
        return root;
    }

    /** An empty node gets data; that of each further one is another database system's. */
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

    /** An empty node becomes a primary that serves clients, on timeline 2, with a slot for every other node. */
    public void makePrimary(TestServer node) {
        initialise(node);
        node.done(node.server().startFenced(OPERATION_LIMIT));
        promote(node, 2);
    }

    /**
     * The server runs fenced; it becomes a primary that serves clients, with a slot for every other node and waiting for none of them.
     * Its epoch has the timeline's number.
     */
    public Promoted promote(TestServer node, long timeline) {
        Promoted promoted = node.done(node.server()
                .promote(new Timeline(timeline), new Epoch(timeline), SyncSet.NOBODY, () -> true, OPERATION_LIMIT));
        node.done(node.server().prepareForClients(OPERATION_LIMIT));
        Set<NodeId> others = servers.stream()
                .map(server -> server.settings().node())
                .filter(name -> !name.equals(node.settings().node()))
                .collect(Collectors.toSet());
        node.done(node.server().keepSlots(others, OPERATION_LIMIT));
        node.done(node.server().admitClients(OPERATION_LIMIT));
        return promoted;
    }

    /** Clones the primary into the node, and returns when it streams. */
    public void makeStandby(TestServer node, TestServer primary) {
        node.done(node.server().cloneFrom(primary.asUpstream(), OPERATION_LIMIT));
        startStandby(node, primary);
    }

    /** Starts the node's server behind the fence and returns when it streams from the primary. */
    public void startStandby(TestServer node, TestServer primary) {
        node.done(node.server().startFenced(OPERATION_LIMIT));
        node.done(node.server().follow(primary.asUpstream(), OPERATION_LIMIT));
        await(
                () -> node.server().observe().receiver().isStreaming(),
                () -> node.settings().node() + " streams: " + node.server().observe());
    }

    /** What the server shows when it answers: on a busy machine not every look ends in time. */
    public static ServerObservation look(PostgresServer server) {
        ServerObservation seen = server.observe();
        for (int i = 0; isLate(seen) && i < MOST_LOOKS; i++) {
            seen = server.observe();
        }
        return seen;
    }

    private static boolean isLate(ServerObservation seen) {
        return seen.process() == ServerProcess.UNRESPONSIVE
                || seen.process() == ServerProcess.SLOW_PRIMARY
                || seen.process() == ServerProcess.SLOW_STANDBY;
    }

    /** Waits until it holds, up to a minute; then fails with the description and the servers' logs. */
    public void await(BooleanSupplier condition, Supplier<String> description) {
        try {
            Awaitility.await()
                    .atMost(OPERATION_LIMIT)
                    .pollInterval(EVER_MORE_RARELY)
                    .until(condition::getAsBoolean);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("not within " + OPERATION_LIMIT + ": " + description.get() + logs(), e);
        }
    }

    /** For messages of tests that fail: the end of every server's log. */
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
            ServerEnd.end(server.processes());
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
                1L << 30,
                new ReservedSpace(home, 1L << 20),
                isEncrypted ? Optional.of(makeCertificate(home, node)) : Optional.empty(),
                ResponseTimeouts.DEFAULT,
                Optional.of(home.resolve("hook.sh")));
    }

    private static Path makeCertificate(Path home, String node) throws IOException {
        Path file = home.resolve("node.pem");
        DurableFiles.ownedBy(FileOwner.of(home)).write(file, ServerCertificate.spare("test", node));
        return file;
    }

    /** PostgreSQL refuses to run as root; tests that do so start it as another user. */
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

    /** One that the server may write to. */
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
