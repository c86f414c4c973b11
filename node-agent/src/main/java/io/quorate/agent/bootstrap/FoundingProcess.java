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
 * Takes a starting node to the point where its Raft server may start, or refuses.
 *
 * <p>It can be broken off at every moment, and the next run goes on from there. The directory with which Raft's server begins is made before the
 * marker: whoever has the marker and no such directory has lost it.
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

    /** Whether this start is to found the cluster, as far as this node alone knows. Changes nothing. */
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

    /** With a marker the log has to be there, if only as a first start makes it; without one there may be such a beginning. */
    private boolean isLogMissing(boolean hasMarker) throws IOException, LogStartException {
        if (hasMarker) {
            return log().isLost();
        }
        return recovery.isPresent() ? log().isUnusedAfterRecovery() : log().isUnused();
    }

    /** Of the group in which this node takes part. */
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
     * Blocks until all nodes of the founding are there, or up to a deadline if there is one, or as long as the invitations are good, and
     * answers probes on the api address meanwhile, after a founding also beyond; see {@link FoundingResult.Proceed#stopAnswering}.
     *
     * @param isBootstrap was the agent started with {@code --bootstrap}?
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
                    "whether this node has been initialised could not be read or written down: " + e.getMessage(),
                    AgentExit.PRECONDITION,
                    mayBeLeftBehind());
        }
    }

    /** Its agent was ended before Raft's server could run: others of the same founding may be late. */
    private boolean hasJustFounded(FoundingFacts facts) throws IOException {
        return recovery.isEmpty()
                && facts.marker().filter(marker -> !marker.hasJoined()).isPresent()
                && log().hasNeverRun();
    }

    /** Without founding anything. */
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

    /** Before the marker: from then on Raft's server may run, and what it has voted for must not be missing. */
    private void begin(FoundingDecision decision) throws LogStartException {
        if (decision instanceof FoundingDecision.Found || decision instanceof FoundingDecision.Join) {
            log().begin();
        }
    }

    private Claims claims() {
        Set<NodeId> nodes = new HashSet<>(others.keySet());
        nodes.add(config.node());
        // Whoever waits asks everybody at least once in this time.
        Duration round = timing.probeTimeout().plus(timing.pause());
        return new Claims(nodes, round.multipliedBy(2), System::nanoTime);
    }

    /** What cannot be read may say that the cluster goes on without this node, or in another group. */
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
        // Before anybody hears of it: a word that was told and forgotten would make this node a stranger to its own
        // founding.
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
                    "listen.api: cannot listen on " + config.listen().api() + ": "
                            + deepest(e).getMessage(),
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

    /** gRPC says where it failed, its cause says why. */
    private static Throwable deepest(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause == null ? failure : deepest(cause);
    }

    /** Puts a decision into force. */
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
                    .log("founded cluster " + config.cluster() + " with "
                            + decision.words().size() + " voters");
            return new FoundingResult.Proceed(responder, Member.FIRST_INCARNATION, true, server, Optional.empty());
        }

        @Override
        public FoundingResult join(FoundingDecision.Join decision) {
            FoundingRecord word = facts.word().orElseThrow();
            FoundingRecord joined = word.withAll(new TreeSet<>(Set.of(word.word())));
            initialise(joined);
            LOG.atInfo().addKeyValue("node", config.node()).log("joins cluster " + config.cluster());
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
            throw new IllegalStateException("waiting ends in a decision: " + decision);
        }

        @Override
        public FoundingResult refuse(FoundingDecision.Refuse decision) {
            return new FoundingResult.Refused(decision.message(), AgentExit.NOT_FOUNDED);
        }
    }
}
