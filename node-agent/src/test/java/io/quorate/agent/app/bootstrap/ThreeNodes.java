package io.quorate.agent.app.bootstrap;

import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.ListenAddresses;
import io.quorate.agent.config.AgentConfig.RaftSettings;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.proto.v1.Participation;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Three nodes on the loopback interface that can be started, wiped and restarted. A node that has bootstrapped keeps
 * responding to probes, as an agent would.
 */
final class ThreeNodes {
    private static final String CLUSTER = "demo";
    private static final List<String> NAMES = List.of("node-a", "node-b", "node-c");
    private static final long RESULT_TIMEOUT_SECONDS = 60;

    private final Path root;
    private Duration laggards = Duration.ofSeconds(RESULT_TIMEOUT_SECONDS);
    private final Map<String, Integer> apiPorts = new TreeMap<>();
    private final Set<BootstrapResult.Proceed> answering = ConcurrentHashMap.newKeySet();
    private final List<BootstrapServer> servers = new ArrayList<>();
    private final List<ApiServer> agents = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    ThreeNodes(Path root) {
        this.root = root;
        NAMES.forEach(name -> apiPorts.put(name, FreePorts.next()));
    }

    int apiPort(String name) {
        return apiPorts.getOrDefault(name, 0);
    }

    Future<BootstrapResult> start(String name, boolean bootstrap, Duration deadline) {
        return start(config(name), bootstrap, deadline);
    }

    /** Starts a second machine that claims the same node name, but at an address that the other nodes do not know. */
    Future<BootstrapResult> startTwin(String name, Duration deadline) {
        return start(config(name, twin(name), FreePorts.next()), true, deadline);
    }

    void waitForLaggards(Duration time) {
        laggards = time;
    }

    /**
     * Simulates an agent that takes part until all other nodes have bootstrapped, and is killed before it writes its
     * own marker.
     */
    void crashDuringBootstrap(String name) throws IOException, InterruptedException {
        NodeId node = new NodeId(name);
        BootstrapRecord tokenRecord = new BootstrapRecord(CLUSTER, node, BootstrapRecord.newToken(), new TreeSet<>());
        files(name).writeToken(tokenRecord);
        Map<NodeId, Address> others = new TreeMap<>();
        NAMES.stream()
                .filter(other -> !other.equals(name))
                .forEach(other -> others.put(new NodeId(other), new Address("127.0.0.1", apiPort(other))));
        BootstrapClaims claims = new BootstrapClaims(others.keySet(), Duration.ofMinutes(1), System::nanoTime);
        ProbeResponder responder = ProbeResponder.of(
                new BootstrapFacts(
                        CLUSTER, node, others.keySet(), true, Optional.empty(), true, Optional.of(tokenRecord)),
                Optional.of(claims));
        BootstrapServer server =
                BootstrapServer.start(config(name).listen().api(), responder, 0, AgentTransport.plaintext());
        try (VoterProbes probes = new VoterProbes(
                CLUSTER, node, claims.ownId(), others, Duration.ofSeconds(2), AgentTransport.plaintext(), 0)) {
            Awaitility.await().atMost(RESULT_TIMEOUT_SECONDS, TimeUnit.SECONDS).until(() -> {
                Map<NodeId, ProbeAnswer> answers = probes.probeAll();
                answers.forEach((other, answer) -> claims.recordResponse(other, answer, "127.0.0.1"));
                return answers.values().stream().allMatch(ProbeAnswer.Initialised.class::isInstance);
            });
        } finally {
            server.stop();
        }
    }

    /** Waits until each of the other nodes has seen a process that claims this node name. */
    void awaitClaimSeen(String name, List<String> others) {
        Map<NodeId, Address> addresses = new TreeMap<>();
        others.forEach(other -> addresses.put(new NodeId(other), new Address("127.0.0.1", apiPort(other))));
        try (VoterProbes probes = new VoterProbes(
                CLUSTER, new NodeId(name), "", addresses, Duration.ofSeconds(2), AgentTransport.plaintext(), 0)) {
            Awaitility.await()
                    .atMost(RESULT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .until(() -> probes.probeAll().values().stream()
                            .allMatch(answer -> answer instanceof ProbeAnswer.NeverInitialised waiting
                                    && waiting.claims().stream()
                                            .anyMatch(
                                                    claim -> claim.node().name().equals(name))));
        }
    }

    private Path twin(String name) {
        return root.resolve(name + "-twin");
    }

    boolean hasTwinsMarker(String name) throws IOException {
        return new BootstrapFiles(twin(name)).readMarker().isPresent();
    }

    /** Makes the twin's disk a copy of the node's from before the bootstrap. */
    void copyTokenToTwin(String name) throws IOException {
        new BootstrapFiles(twin(name)).writeToken(files(name).readToken().orElseThrow());
    }

    private Future<BootstrapResult> start(AgentConfig config, boolean bootstrap, Duration deadline) {
        BootstrapTiming timing =
                new BootstrapTiming(Optional.of(deadline), Duration.ofMillis(50), Duration.ofSeconds(2), laggards);
        return threads.submit(() -> {
            BootstrapResult result = new BootstrapProcess(
                            config, timing, BootstrapSleeper.SLEEP, AgentTransport.plaintext())
                    .run(bootstrap);
            if (result instanceof BootstrapResult.Proceed proceed) {
                answering.add(proceed);
            }
            return result;
        });
    }

    void bootstrapAll() throws Exception {
        List<Future<BootstrapResult>> results = new ArrayList<>();
        NAMES.forEach(name -> results.add(start(name, true, Duration.ofSeconds(40))));
        for (Future<BootstrapResult> result : results) {
            isNewlyBootstrapped(result);
        }
    }

    BootstrapResult result(Future<BootstrapResult> future) throws Exception {
        return future.get(RESULT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    boolean isNewlyBootstrapped(Future<BootstrapResult> future) throws Exception {
        BootstrapResult result = result(future);
        if (result instanceof BootstrapResult.Proceed proceed) {
            return proceed.isNewlyBootstrapped();
        }
        throw new AssertionError("expected to proceed, found " + result);
    }

    BootstrapResult.Refused refused(Future<BootstrapResult> future) throws Exception {
        BootstrapResult result = result(future);
        if (result instanceof BootstrapResult.Refused refused) {
            return refused;
        }
        throw new AssertionError("expected a refusal, found " + result);
    }

    /** Stops every node that has bootstrapped. */
    void stopAnswering() throws InterruptedException {
        for (BootstrapResult.Proceed proceed : answering) {
            proceed.stopBootstrapServer();
        }
        for (BootstrapServer server : servers) {
            server.stop();
        }
        agents.forEach(ApiServer::close);
    }

    /** Simulates an agent that has completed the bootstrap and offers the given service. */
    void run(String name, BindableService service) throws Exception {
        stop(name);
        agents.add(ApiServer.start(
                config(name).listen().api().toSocketAddress(),
                "listen.api",
                List.of(service),
                AgentTransport.plaintext()));
    }

    /** Offers the service at an address that is in no node's configuration. */
    Address runElsewhere(BindableService service) throws Exception {
        Address address = new Address("127.0.0.1", FreePorts.next());
        agents.add(
                ApiServer.start(address.toSocketAddress(), "listen.api", List.of(service), AgentTransport.plaintext()));
        return address;
    }

    /** Simulates a restarted agent that reports the given participation to every caller. */
    void runReporting(String name, Participation participation) throws Exception {
        ProbeReply marker = ProbeResponder.of(running(name)).answer(ProbeRequest.getDefaultInstance());
        ProbeReply answer = marker.toBuilder().setParticipation(participation).build();
        run(name, new PeerServiceGrpc.PeerServiceImplBase() {
            @Override
            public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
                reply.onNext(answer);
                reply.onCompleted();
            }
        });
    }

    /** Simulates a restarted agent that responds to probes from its marker. */
    void answerAsRunning(String name) throws IOException {
        servers.add(BootstrapServer.start(
                config(name).listen().api(), ProbeResponder.of(running(name)), 0, AgentTransport.plaintext()));
    }

    private BootstrapFacts running(String name) throws IOException {
        return new BootstrapFacts(
                CLUSTER, new NodeId(name), Set.of(), false, files(name).readMarker(), false, Optional.empty());
    }

    /** Stops the node and deletes its disks. */
    void wipe(String name) throws IOException, InterruptedException {
        stop(name);
        delete(root.resolve(name));
    }

    void removeMarker(String name) throws IOException, InterruptedException {
        stop(name);
        Files.delete(files(name).marker());
    }

    void removeMarkerButKeepToken(String name) throws IOException, InterruptedException {
        BootstrapRecord marker = marker(name);
        removeMarker(name);
        files(name).writeToken(marker.withVoterTokens(new TreeSet<>()));
    }

    private void stop(String name) throws InterruptedException {
        for (BootstrapResult.Proceed proceed : answering) {
            if (proceed.responder()
                    .answer(ProbeRequest.getDefaultInstance())
                    .getNode()
                    .equals(name)) {
                proceed.stopBootstrapServer();
            }
        }
    }

    /** Marks the Raft directory as if the Raft server had been started. */
    void runLog(String name) throws IOException {
        try (Stream<Path> groups = Files.list(config(name).directories().raft())) {
            for (Path group : groups.toList()) {
                Files.writeString(group.resolve("last-run"), "a boot");
            }
        }
    }

    void loseLog(String name) throws IOException {
        delete(config(name).directories().raft());
    }

    void writeLog(String name) throws IOException {
        Path current = Files.createDirectories(config(name).directories().raft().resolve("group/current"));
        Files.writeString(current.resolve("raft-meta"), "term");
    }

    BootstrapFiles files(String name) {
        return new BootstrapFiles(config(name).directories().state());
    }

    BootstrapRecord marker(String name) throws IOException {
        return files(name).readMarker().orElseThrow(() -> new AssertionError(name + " has no marker"));
    }

    boolean hasMarker(String name) throws IOException {
        return files(name).readMarker().isPresent();
    }

    void close() throws InterruptedException {
        threads.shutdownNow();
        stopAnswering();
        if (!threads.awaitTermination(RESULT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("a bootstrap did not finish");
        }
    }

    AgentConfig config(String name) {
        return config(name, root.resolve(name), apiPort(name));
    }

    private AgentConfig config(String name, Path own, int apiPort) {
        Address api = new Address("127.0.0.1", apiPort);
        return new AgentConfig(
                CLUSTER,
                new NodeId(name),
                new Directories(own, own.resolve("raft"), own.resolve("secrets"), own.resolve("lease")),
                NAMES.stream().map(this::member).toList(),
                new ListenAddresses(
                        new Address("127.0.0.1", 1), api, Optional.empty(), Optional.empty(), Optional.empty()),
                Optional.empty(),
                new AgentConfig.Hooks(Optional.empty(), Duration.ofSeconds(10)),
                CrashPolicy.DEFAULT,
                ClusterSettings.DEFAULT,
                LeaseArithmetic.GUARD_STOP_TIME,
                new RaftSettings(Duration.ofMillis(500), Duration.ofMillis(900), 0),
                Duration.ofMillis(500),
                Set.of(),
                Map.of(),
                true);
    }

    private Member member(String name) {
        String api = "127.0.0.1:" + apiPort(name);
        return new Member(new NodeId(name), MemberKind.WITNESS, "127.0.0.1:1", api, "", 50, Member.FIRST_INCARNATION);
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> entries = Files.walk(directory)) {
            entries.sorted(Comparator.reverseOrder()).forEach(entry -> {
                try {
                    Files.delete(entry);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }
}
