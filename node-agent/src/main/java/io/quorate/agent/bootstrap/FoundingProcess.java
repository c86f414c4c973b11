package io.quorate.agent.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.recovery.RecoveryFiles;
import io.quorate.agent.transport.AgentTransport;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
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
public final class FoundingProcess {
    private static final Logger LOG = LoggerFactory.getLogger(FoundingProcess.class);

    private final AgentConfig config;
    private final FoundingTiming timing;
    private final Rest rest;
    private final AgentTransport transport;
    private final FoundingFiles files;
    private final Map<NodeId, Address> others = new TreeMap<>();
    private Optional<RecoveryStart> recovery = Optional.empty();

    public FoundingProcess(AgentConfig config, FoundingTiming timing, Rest rest, AgentTransport transport) {
        this.rest = rest;
        this.transport = transport;
        this.config = config;
        this.timing = timing;
        this.files = new FoundingFiles(config.directories().state());
        config.members().forEach(member -> others.put(member.id(), Address.parse(member.apiAddress())));
        others.remove(config.node());
    }

    /**
     * Returns true if, according to the local state, this start should bootstrap the cluster. Does not change anything.
     */
    public static boolean mayFound(AgentConfig config, boolean isBootstrap) throws IOException {
        FoundingFiles files = new FoundingFiles(config.directories().state());
        Optional<FoundingRecord> word = files.readWord();
        return new FoundingFacts(
                        config.cluster(),
                        config.node(),
                        Set.of(),
                        isBootstrap || foundsNow(word),
                        files.readMarker(),
                        new RaftDirectory(config.directories().raft(), config.cluster(), "").isUnused(),
                        word)
                .mayFound();
    }

    /**
     * Returns true if the node has no Raft log. With a marker, at least the initial Raft directory must exist. Without
     * a marker, that initial directory does not count as a log.
     */
    private boolean isLogMissing(boolean hasMarker) throws IOException, LogStartException {
        if (hasMarker) {
            return log().isLost();
        }
        return recovery.isPresent() ? log().isUnusedAfterRecovery() : log().isUnused();
    }

    /** Returns the directory of the Raft group to which this node belongs. */
    private RaftDirectory log() {
        return new RaftDirectory(
                config.directories().raft(),
                config.cluster(),
                recovery.map(start -> start.order().name()).orElse(""));
    }

    private static boolean foundsNow(Optional<FoundingRecord> word) {
        return word.filter(FoundingRecord::foundsNow).isPresent();
    }

    /**
     * Blocks until all initial members are present, until the deadline if there is one, or until the join tokens
     * expire. Meanwhile it responds to probes on the API address, and continues to do so after a bootstrap; see
     * {@link FoundingResult.Proceed#stopAnswering}.
     *
     * @param isBootstrap whether the agent was started with {@code --bootstrap}
     */
    public FoundingResult run(boolean isBootstrap) throws InterruptedException {
        try {
            RecoveryStart.Found recovered = RecoveryStart.find(config, files);
            if (recovered.refusal().isPresent()) {
                return new FoundingResult.Refused(
                        recovered.refusal().get(), AgentExit.NOT_FOUNDED, recovered.isLeftBehind());
            }
            recovery = recovered.start();
            FoundingFacts facts = facts(isBootstrap);
            Optional<Claims> claims =
                    facts.mayFound() || hasJustFounded(facts) ? Optional.of(claims()) : Optional.empty();
            ProbeResponder responder = ProbeResponder.of(facts, claims);
            if (recovery.filter(RecoveryStart::isDue).isPresent()) {
                log().begin();
                return new FoundingResult.Proceed(
                        responder, Member.FIRST_INCARNATION, false, Optional.empty(), recovery);
            }
            return claims.isPresent() ? found(facts, responder, claims.get(), isBootstrap) : start(facts, responder);
        } catch (LogStartException e) {
            return new FoundingResult.Refused(
                    String.valueOf(e.getMessage()), AgentExit.PRECONDITION, mayBeLeftBehind());
        } catch (IOException | UncheckedIOException e) {
            return new FoundingResult.Refused(
                    "could not read or write the initialisation state of this node: " + e.getMessage(),
                    AgentExit.PRECONDITION,
                    mayBeLeftBehind());
        }
    }

    /**
     * Returns true if this node bootstrapped the cluster but its agent stopped before the Raft server ever ran. Other
     * nodes may still be completing the same bootstrap.
     */
    private boolean hasJustFounded(FoundingFacts facts) throws IOException {
        return recovery.isEmpty()
                && facts.marker().filter(marker -> !marker.hasJoined()).isPresent()
                && log().hasNeverRun();
    }

    /** Starts or joins, without bootstrapping a cluster. */
    private FoundingResult start(FoundingFacts facts, ProbeResponder responder)
            throws IOException, LogStartException, InterruptedException {
        FoundingDecision decision = Founding.decide(facts);
        if (decision instanceof FoundingDecision.Join) {
            Set<Address> members = new LinkedHashSet<>(files.readMembers());
            members.addAll(others.values());
            Optional<FoundingResult> obstacle = new FirstJoin(config, members, timing, rest, transport)
                    .obstacle(facts.word().orElseThrow());
            if (obstacle.isPresent()) {
                return obstacle.get();
            }
        }
        begin(decision);
        return decision.accept(new Conclusion(facts, responder, Optional.empty()));
    }

    /**
     * Creates the initial Raft directory. This must precede the marker, because the Raft server may run once the marker
     * exists, and its votes must not go missing.
     */
    private void begin(FoundingDecision decision) throws LogStartException {
        if (decision instanceof FoundingDecision.Found || decision instanceof FoundingDecision.Join) {
            log().begin();
        }
    }

    private Claims claims() {
        Set<NodeId> nodes = new HashSet<>(others.keySet());
        nodes.add(config.node());
        // Every waiting agent probes all other nodes at least once in this period.
        Duration round = timing.probeTimeout().plus(timing.pause());
        return new Claims(nodes, round.multipliedBy(2), System::nanoTime);
    }

    /**
     * Returns true if the unreadable state may record that the cluster continues without this node, or in another Raft
     * group.
     */
    private boolean mayBeLeftBehind() {
        return new RecoveryFiles(config.directories().state()).isConcerned();
    }

    private FoundingFacts facts(boolean isBootstrap) throws IOException, LogStartException {
        Optional<FoundingRecord> marker = files.readMarker();
        boolean isRaftDirectoryEmpty = isLogMissing(marker.isPresent());
        FoundingFacts facts = facts(isBootstrap, marker, isRaftDirectoryEmpty, files.readWord());
        if (marker.isPresent()) {
            files.removeWord();
        }
        if (!facts.mayFound() || facts.word().isPresent()) {
            return facts;
        }
        FoundingRecord word =
                new FoundingRecord(config.cluster(), config.node(), FoundingRecord.newWord(), new TreeSet<>());
        // Store the token before any other node sees it. A node that sent a token and then lost it would be excluded
        // from its own bootstrap.
        files.writeWord(word);
        return facts(isBootstrap, marker, isRaftDirectoryEmpty, Optional.of(word));
    }

    private FoundingFacts facts(
            boolean isBootstrap,
            Optional<FoundingRecord> marker,
            boolean isRaftDirectoryEmpty,
            Optional<FoundingRecord> word) {
        return new FoundingFacts(
                config.cluster(),
                config.node(),
                others.keySet(),
                isBootstrap || foundsNow(word),
                marker,
                isRaftDirectoryEmpty,
                word);
    }

    private FoundingResult found(FoundingFacts facts, ProbeResponder responder, Claims claims, boolean isBootstrap)
            throws LogStartException, InterruptedException {
        FoundingServer server;
        try {
            server = FoundingServer.start(
                    config.listen().api(), responder, transport, new FoundingJoins(config, responder));
        } catch (IOException e) {
            return new FoundingResult.Refused(
                    "listen.api: could not listen on " + config.listen().api() + ": " + deepest(e).getMessage(),
                    AgentExit.PRECONDITION);
        }
        boolean isFounded = false;
        try (VoterProbes probes = new VoterProbes(
                config.cluster(), config.node(), claims.own(), others, timing.probeTimeout(), transport)) {
            boolean isByInvitation = !isBootstrap && foundsNow(facts.word());
            FoundingRounds rounds = new FoundingRounds(facts, timing, rest, isByInvitation, others, probes, claims);
            FoundingDecision decision = rounds.decide();
            begin(decision);
            FoundingResult result = decision.accept(new Conclusion(facts, responder, Optional.of(server)));
            if (result instanceof FoundingResult.Proceed) {
                rounds.awaitLaggards(responder);
                isFounded = true;
            }
            return result;
        } finally {
            if (!isFounded) {
                server.stop();
            }
        }
    }

    /** Returns the root cause. The gRPC exception says only what failed, and its cause says why. */
    private static Throwable deepest(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause == null ? failure : deepest(cause);
    }

    /** Carries out a bootstrap decision. */
    private final class Conclusion implements FoundingDecision.Handler<FoundingResult> {
        private final FoundingFacts facts;
        private final ProbeResponder responder;
        private final Optional<FoundingServer> server;

        private Conclusion(FoundingFacts facts, ProbeResponder responder, Optional<FoundingServer> server) {
            this.facts = facts;
            this.responder = responder;
            this.server = server;
        }

        @Override
        public FoundingResult start(FoundingDecision.Start decision) {
            int incarnation = facts.marker().orElseThrow().raftIncarnation();
            return new FoundingResult.Proceed(responder, incarnation, false, server, recovery);
        }

        @Override
        public FoundingResult found(FoundingDecision.Found decision) {
            FoundingRecord founded = facts.word().orElseThrow().withAll(decision.words());
            initialise(founded);
            LOG.atInfo()
                    .addKeyValue("node", config.node())
                    .log("created cluster " + config.cluster() + " with " + decision.words().size() + " voters");
            return new FoundingResult.Proceed(responder, Member.FIRST_INCARNATION, true, server, Optional.empty());
        }

        @Override
        public FoundingResult join(FoundingDecision.Join decision) {
            FoundingRecord word = facts.word().orElseThrow();
            FoundingRecord joined = word.withAll(new TreeSet<>(Set.of(word.word())));
            initialise(joined);
            LOG.atInfo().addKeyValue("node", config.node()).log("joining cluster " + config.cluster());
            return new FoundingResult.Proceed(responder, joined.raftIncarnation(), false, server, recovery);
        }

        private void initialise(FoundingRecord record) {
            try {
                files.writeMarker(record);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            responder.tell(record);
        }

        @Override
        public FoundingResult await(FoundingDecision.Await decision) {
            throw new IllegalStateException("expected a final bootstrap decision, but got " + decision);
        }

        @Override
        public FoundingResult refuse(FoundingDecision.Refuse decision) {
            return new FoundingResult.Refused(decision.message(), AgentExit.NOT_FOUNDED);
        }
    }
}
