package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a starting node to the point where its Raft server may start, or refuses the start.
 *
 * <p>The process can be aborted at any time, and the next run resumes it. The initial Raft directory is created before
 * the marker, so a node that has the marker but not the directory has lost its Raft log.
 */
public final class BootstrapProcess {
    private static final Logger LOG = LoggerFactory.getLogger(BootstrapProcess.class);

    private final AgentConfig config;
    private final BootstrapTiming timing;
    private final BootstrapSleeper sleeper;
    private final AgentTransport transport;
    private final BootstrapFiles files;
    private final Map<NodeId, Address> others = new TreeMap<>();
    private Optional<RecoveryStart> recovery = Optional.empty();

    public BootstrapProcess(
            AgentConfig config, BootstrapTiming timing, BootstrapSleeper sleeper, AgentTransport transport) {
        this.sleeper = sleeper;
        this.transport = transport;
        this.config = config;
        this.timing = timing;
        this.files = new BootstrapFiles(config.directories().state());
        config.members().forEach(member -> others.put(member.id(), Address.parse(member.apiAddress())));
        others.remove(config.node());
    }

    /**
     * Returns true if, according to the local state, this start should bootstrap the cluster. Does not change anything.
     */
    public static boolean mayBootstrap(AgentConfig config, boolean isBootstrap) throws IOException {
        BootstrapFiles files = new BootstrapFiles(config.directories().state());
        Optional<BootstrapRecord> tokenRecord = files.readToken();
        return new BootstrapFacts(
                        config.cluster(),
                        config.node(),
                        Set.of(),
                        isBootstrap || isBootstrapRequested(tokenRecord),
                        files.readMarker(),
                        new RaftDirectory(config.directories().raft(), config.cluster(), "").isUnused(),
                        tokenRecord)
                .mayBootstrap();
    }

    /**
     * Returns true if the node has no Raft log. With a marker, at least the initial Raft directory must exist. Without
     * a marker, that initial directory does not count as a log.
     */
    private boolean isLogMissing(boolean hasMarker) throws IOException, LogStartException {
        if (hasMarker) {
            return raftDirectory().isLost();
        }
        return recovery.isPresent()
                ? raftDirectory().isUnusedAfterRecovery()
                : raftDirectory().isUnused();
    }

    /** Returns the directory of the Raft group to which this node belongs. */
    private RaftDirectory raftDirectory() {
        return new RaftDirectory(
                config.directories().raft(),
                config.cluster(),
                recovery.map(start -> start.order().name()).orElse(""));
    }

    private static boolean isBootstrapRequested(Optional<BootstrapRecord> tokenRecord) {
        return tokenRecord.filter(BootstrapRecord::isBootstrapRequested).isPresent();
    }

    /**
     * Blocks until all initial members are present, until the deadline if there is one, or until the join tokens
     * expire. Meanwhile it responds to probes on the API address, and continues to do so after a bootstrap; see
     * {@link BootstrapResult.Proceed#stopBootstrapServer}.
     *
     * @param isBootstrap whether the agent was started with {@code --bootstrap}
     */
    public BootstrapResult run(boolean isBootstrap) throws InterruptedException {
        try {
            RecoveryStart.Lookup recovered = RecoveryStart.find(config, files);
            if (recovered.refusal().isPresent()) {
                return new BootstrapResult.Refused(
                        recovered.refusal().get(), AgentExit.NOT_FOUNDED, recovered.isLeftBehind());
            }
            recovery = recovered.start();
            BootstrapFacts facts = facts(isBootstrap);
            Optional<BootstrapClaims> claims =
                    facts.mayBootstrap() || hasJustBootstrapped(facts) ? Optional.of(claims()) : Optional.empty();
            ProbeResponder responder = ProbeResponder.of(facts, claims);
            if (recovery.filter(RecoveryStart::isDue).isPresent()) {
                raftDirectory().initialize();
                return new BootstrapResult.Proceed(
                        responder, Member.FIRST_INCARNATION, false, Optional.empty(), recovery);
            }
            return claims.isPresent()
                    ? bootstrap(facts, responder, claims.get(), isBootstrap)
                    : start(facts, responder);
        } catch (LogStartException e) {
            return new BootstrapResult.Refused(
                    String.valueOf(e.getMessage()), AgentExit.PRECONDITION, mayBeLeftBehind(config));
        } catch (IOException | UncheckedIOException e) {
            return unreadable(config, e);
        }
    }

    /** Returns the refusal for an I/O error in the state directory. */
    public static BootstrapResult.Refused unreadable(AgentConfig config, Exception cause) {
        return new BootstrapResult.Refused(
                "could not read or write the initialisation state of this node: " + cause.getMessage(),
                AgentExit.PRECONDITION,
                mayBeLeftBehind(config));
    }

    /**
     * Returns true if this node bootstrapped the cluster but its agent stopped before the Raft server ever ran. Other
     * nodes may still be completing the same bootstrap.
     */
    private boolean hasJustBootstrapped(BootstrapFacts facts) throws IOException {
        return recovery.isEmpty()
                && facts.marker().filter(marker -> !marker.hasJoined()).isPresent()
                && raftDirectory().hasNeverRun();
    }

    /** Starts or joins, without bootstrapping a cluster. */
    private BootstrapResult start(BootstrapFacts facts, ProbeResponder responder)
            throws IOException, LogStartException, InterruptedException {
        BootstrapDecision decision = BootstrapRules.decide(facts);
        if (decision instanceof BootstrapDecision.Join) {
            Set<Address> members = new LinkedHashSet<>(files.readMembers());
            members.addAll(others.values());
            Optional<BootstrapResult> obstacle = new FirstJoinCheck(config, members, timing, sleeper, transport)
                    .obstacle(facts.tokenRecord().orElseThrow());
            if (obstacle.isPresent()) {
                return obstacle.get();
            }
        }
        createRaftDirectory(decision);
        return decision.accept(new DecisionExecutor(facts, responder, Optional.empty()));
    }

    /**
     * Creates the initial Raft directory. This must precede the marker, because the Raft server may run once the marker
     * exists, and its votes must not go missing.
     */
    private void createRaftDirectory(BootstrapDecision decision) throws LogStartException {
        if (decision instanceof BootstrapDecision.Bootstrap || decision instanceof BootstrapDecision.Join) {
            raftDirectory().initialize();
        }
    }

    private BootstrapClaims claims() {
        Set<NodeId> nodes = new HashSet<>(others.keySet());
        nodes.add(config.node());
        // Every waiting agent probes all other nodes at least once in this period.
        Duration round = timing.probeTimeout().plus(timing.pause());
        return new BootstrapClaims(nodes, round.multipliedBy(2), System::nanoTime);
    }

    /**
     * Returns true if the unreadable state may record that the cluster continues without this node, or in another Raft
     * group.
     */
    private static boolean mayBeLeftBehind(AgentConfig config) {
        return new RecoveryFiles(config.directories().state()).isAffected();
    }

    private BootstrapFacts facts(boolean isBootstrap) throws IOException, LogStartException {
        Optional<BootstrapRecord> marker = files.readMarker();
        boolean isRaftDirectoryEmpty = isLogMissing(marker.isPresent());
        BootstrapFacts facts = facts(isBootstrap, marker, isRaftDirectoryEmpty, files.readToken());
        if (marker.isPresent()) {
            files.addChecksum(marker.get());
            files.removeToken();
        }
        if (!facts.mayBootstrap() || facts.tokenRecord().isPresent()) {
            return facts;
        }
        BootstrapRecord tokenRecord =
                new BootstrapRecord(config.cluster(), config.node(), BootstrapRecord.newToken(), new TreeSet<>());
        // Store the token before any other node sees it. A node that sent a token and then lost it would be excluded
        // from its own bootstrap.
        files.writeToken(tokenRecord);
        return facts(isBootstrap, marker, isRaftDirectoryEmpty, Optional.of(tokenRecord));
    }

    private BootstrapFacts facts(
            boolean isBootstrap,
            Optional<BootstrapRecord> marker,
            boolean isRaftDirectoryEmpty,
            Optional<BootstrapRecord> tokenRecord) {
        return new BootstrapFacts(
                config.cluster(),
                config.node(),
                others.keySet(),
                isBootstrap || isBootstrapRequested(tokenRecord),
                marker,
                isRaftDirectoryEmpty,
                tokenRecord);
    }

    private BootstrapResult bootstrap(
            BootstrapFacts facts, ProbeResponder responder, BootstrapClaims claims, boolean isBootstrap)
            throws LogStartException, InterruptedException {
        int minFormat = config.source().isPresent() && facts.mayBootstrap() ? SourceLogin.FORMAT : 0;
        BootstrapServer server;
        try {
            server = BootstrapServer.start(
                    config.listen().api(),
                    responder,
                    minFormat,
                    transport,
                    new BootstrapJoinService(config, responder));
        } catch (IOException e) {
            return new BootstrapResult.Refused(
                    "listen.api: could not listen on " + config.listen().api() + ": "
                            + rootCause(e).getMessage(),
                    AgentExit.PRECONDITION);
        }
        boolean isBootstrapped = false;
        try (VoterProbes probes = new VoterProbes(
                config.cluster(), config.node(), claims.ownId(), others, timing.probeTimeout(), transport, minFormat)) {
            boolean isByJoinToken = !isBootstrap && isBootstrapRequested(facts.tokenRecord());
            BootstrapRounds rounds = new BootstrapRounds(facts, timing, sleeper, isByJoinToken, others, probes, claims);
            BootstrapDecision decision = rounds.decide();
            createRaftDirectory(decision);
            BootstrapResult result = decision.accept(new DecisionExecutor(facts, responder, Optional.of(server)));
            if (result instanceof BootstrapResult.Proceed) {
                rounds.awaitLaggards(responder);
                isBootstrapped = true;
            }
            return result;
        } finally {
            if (!isBootstrapped) {
                server.stop();
            }
        }
    }

    /** Returns the root cause. The gRPC exception says only what failed, and its cause says why. */
    private static Throwable rootCause(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause == null ? failure : rootCause(cause);
    }

    /** Carries out a bootstrap decision. */
    private final class DecisionExecutor implements BootstrapDecision.Handler<BootstrapResult> {
        private final BootstrapFacts facts;
        private final ProbeResponder responder;
        private final Optional<BootstrapServer> server;

        private DecisionExecutor(BootstrapFacts facts, ProbeResponder responder, Optional<BootstrapServer> server) {
            this.facts = facts;
            this.responder = responder;
            this.server = server;
        }

        @Override
        public BootstrapResult start(BootstrapDecision.Start decision) {
            int incarnation = facts.marker().orElseThrow().raftIncarnation();
            return new BootstrapResult.Proceed(responder, incarnation, false, server, recovery);
        }

        @Override
        public BootstrapResult bootstrap(BootstrapDecision.Bootstrap decision) {
            BootstrapRecord bootstrapped = facts.tokenRecord().orElseThrow().withVoterTokens(decision.tokens());
            initialise(bootstrapped);
            LOG.atInfo()
                    .addKeyValue("node", config.node())
                    .log("created cluster " + config.cluster() + " with "
                            + decision.tokens().size() + " voters");
            return new BootstrapResult.Proceed(responder, Member.FIRST_INCARNATION, true, server, Optional.empty());
        }

        @Override
        public BootstrapResult join(BootstrapDecision.Join decision) {
            BootstrapRecord tokenRecord = facts.tokenRecord().orElseThrow();
            BootstrapRecord joined = tokenRecord.withVoterTokens(new TreeSet<>(Set.of(tokenRecord.token())));
            initialise(joined);
            LOG.atInfo().addKeyValue("node", config.node()).log("joining cluster " + config.cluster());
            return new BootstrapResult.Proceed(responder, joined.raftIncarnation(), false, server, recovery);
        }

        private void initialise(BootstrapRecord record) {
            try {
                // An earlier cluster of the same name may have left it.
                Files.deleteIfExists(config.directories().raftMarker());
                new NewClusterFile(config.directories().state()).set(!record.hasJoined());
                files.writeMarker(record);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            responder.setRecord(record);
        }

        @Override
        public BootstrapResult await(BootstrapDecision.Await decision) {
            throw new IllegalStateException("expected a final bootstrap decision, but got " + decision);
        }

        @Override
        public BootstrapResult refuse(BootstrapDecision.Refuse decision) {
            return new BootstrapResult.Refused(decision.message(), AgentExit.NOT_FOUNDED);
        }
    }
}
