package io.quorate.agent.postgres.monitor;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.ReceiverState;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.health.ObservationSessions;
import io.quorate.agent.postgres.health.ObservationSessions.Answer;
import io.quorate.agent.postgres.lifecycle.ControlFileWatch;
import io.quorate.agent.postgres.lifecycle.StartPhase;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Takes observations of the server. Only one thread may use an instance, but any thread may call {@link #close}. */
final class ServerLook {
    /**
     * The WAL receiver state when it is unknown. It shows a connected receiver, so that nothing is concluded from its
     * absence.
     */
    private static final ReceiverState UNKNOWN_RECEIVER = new ReceiverState(Optional.empty(), true, false);

    private static final String TOPIC = "look";
    private static final String OWNER = "owner";
    private static final Duration ANSWER_LIMIT = Duration.ofMillis(800);

    private final ServerContext on;
    private final OwnData own;
    private final ObservationSessions sessions;
    private final SlowServer slow;
    private final StartPhase startPhase;
    private final WriteWatch writes;
    private final ControlFileWatch control;
    private final OutsideLook outside;
    private final ServerPlace place;
    private final EntryLines lines;
    private String version = "";

    /** The generation in which the role that {@link #slow} remembers was determined. */
    private long generationOfRole;

    private volatile Optional<DatedFacts> latestFacts = Optional.empty();

    private record DatedFacts(DirectoryFacts facts, long generation) {}

    ServerLook(ServerContext on, OwnData own) {
        this.on = on;
        this.own = own;
        this.sessions = new ObservationSessions(on.sessions(), on.settings().timeouts());
        this.slow = new SlowServer(on);
        this.startPhase = new StartPhase(on.files());
        this.writes = new WriteWatch(on, slow);
        this.control = new ControlFileWatch(on);
        this.outside = new OutsideLook(on, control, writes);
        this.place = new ServerPlace(on);
        this.lines = new EntryLines(on);
    }

    /**
     * Takes one observation.
     *
     * @param generation the current generation; only the response to a query that was sent in the same generation
     *     describes the current state
     */
    ServerObservation take(long generation) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(ANSWER_LIMIT);
        DirectoryFacts facts = facts(deadline);
        latestFacts = Optional.of(new DatedFacts(facts, generation));
        // Check ownership immediately before the processes, because other data may be placed there and started at any
        // time.
        Optional<String> others = own.look();
        Optional<Long> postmaster = on.processes().postmaster();
        on.problems().report(OWNER, ProblemCode.DATA_UNMANAGED, others.stream().toList());
        if (place.isLost(facts.dataDirectory())) {
            forgetServer();
            return facts.with(ServerProcess.DISPLACED, postmaster, Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (postmaster.isEmpty() && on.processes().all().isEmpty()) {
            forgetServer();
            if (others.isPresent()) {
                return facts.with(ServerProcess.FOREIGN, Optional.empty(), Optional.empty(), ReceiverState.CUT);
            }
            Optional<WalPosition> position =
                    facts.dataDirectory() == DataDirectory.PRESENT ? control.endOfWal(deadline) : Optional.empty();
            return facts.with(ServerProcess.DOWN, Optional.empty(), position, ReceiverState.CUT);
        }
        if (postmaster.isEmpty()) {
            slow.forget();
            return facts.with(ServerProcess.UNRESPONSIVE, postmaster, Optional.empty(), UNKNOWN_RECEIVER);
        }
        lines.bringUpToDate(deadline);
        return ofRunningServer(facts, postmaster.get(), generation, deadline);
    }

    private void forgetServer() {
        sessions.close();
        writes.forget();
        slow.forget();
    }

    private ServerObservation ofRunningServer(DirectoryFacts facts, long postmaster, long generation, Deadline deadline)
            throws IOException, InterruptedException {
        slow.watch(postmaster);
        try {
            Optional<Answer> answer = askAgainIfGone(postmaster, generation, deadline);
            if (answer.isPresent() && answer.get().generation() != generation) {
                // An operation may have changed the server since this query was sent.
                record(facts, postmaster, answer.get());
                answer = askAgainIfGone(postmaster, generation, deadline);
            }
            if (answer.isEmpty()) {
                return withoutAnswer(facts, postmaster, generation);
            }
            ServerObservation seen = record(facts, postmaster, answer.get());
            boolean acceptsConnections = sessions.connectionDelay()
                    .map(delay -> slow.excusesConnection(delay, writes.isWalWaiting()))
                    .orElse(true);
            return acceptsConnections ? seen : unresponsive(facts, postmaster);
        } catch (SQLException e) {
            slow.failed();
            return withoutSession(facts, postmaster, e, deadline);
        }
    }

    private ServerObservation withoutAnswer(DirectoryFacts facts, long postmaster, long generation)
            throws IOException, InterruptedException {
        if (startPhase.isGoingOn(postmaster, new SQLException("the server has not responded yet"))) {
            return facts.with(ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (!acceptsQueries() || !slow.excusesQuery(ANSWER_LIMIT, writes.isWalWaiting())) {
            return unresponsive(facts, postmaster);
        }
        boolean isRoleKnown = slow.known()
                .filter(known -> known.process().isPrimary() || generationOfRole == generation)
                .isPresent();
        // The agent has just started, or an operation may have promoted the standby.
        if (!isRoleKnown && control.read(Deadline.in(ANSWER_LIMIT)).isPresent()) {
            ServerObservation recorded = outside.take(facts, postmaster, Deadline.in(ANSWER_LIMIT));
            if (recorded.process().isPrimary() || slow.known().isEmpty()) {
                slow.remember(recorded);
            }
            generationOfRole = generation;
        }
        boolean admitsClients = on.live().isAdmissionOpen();
        return slow.known()
                .map(known -> facts.stale(known, admitsClients))
                .orElseGet(() -> facts.with(
                        ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER));
    }

    /** Returns false while the server is starting or shutting down, because it then has no role to keep. */
    private boolean acceptsQueries() throws IOException {
        return LockFile.read(on.files().data())
                .flatMap(LockFile::status)
                .filter(status -> status.equals("starting") || status.equals("stopping"))
                .isEmpty();
    }

    private ServerObservation unresponsive(DirectoryFacts facts, long postmaster) {
        sessions.abandonLateRequests();
        return facts.with(ServerProcess.UNRESPONSIVE, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
    }

    private ServerObservation withoutSession(
            DirectoryFacts facts, long postmaster, SQLException answer, Deadline deadline)
            throws IOException, InterruptedException {
        if (startPhase.isGoingOn(postmaster, answer)) {
            return facts.with(ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (doesRefuse(answer)) {
            return outside.take(facts, postmaster, deadline);
        }
        return facts.with(ServerProcess.UNRESPONSIVE, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
    }

    /**
     * Returns true if the error is a rejection by a server that is alive. A lack of free connections shows only a live
     * postmaster: if a session has just hung, the server may be full of other hung sessions.
     */
    private boolean doesRefuse(SQLException answer) {
        Optional<RefusedByServer> refusal = RefusedByServer.in(answer);
        if (refusal.isEmpty()) {
            return false;
        }
        if (!refusal.get().isForRoom()) {
            sessions.backendAnswered();
        }
        boolean isToldElsewhere = answer instanceof RefusedByServer;
        on.problems()
                .report(
                        TOPIC,
                        ProblemCode.POSTGRES_QUERY_FAILED,
                        isToldElsewhere
                                ? List.of()
                                : List.of("PostgreSQL is running, but rejects the health query: " + refusal.get().getMessage() + "; see the server log for details"));
        return !sessions.hasSessionHung();
    }

    /**
     * Returns what is known when the observation itself has not finished in time, for example because it waits for a saturated disk. Files that
     * were read before the latest operation do not count: a promotion lowers the fence for a moment.
     */
    ServerObservation late(Optional<ServerObservation> last, long generation) {
        return latestFacts
                .filter(read -> read.generation() == generation && !own.areLeftAlone())
                .flatMap(read -> slow.known().map(known -> read.facts().stale(known, known.admitsClients())))
                .filter(stale -> slow.excusesQuery(ANSWER_LIMIT, writes.isWalWaiting()))
                .orElseGet(() -> silent(last));
    }

    /**
     * Returns the observation to use when none has finished in time: the last facts, and nothing that a decision could
     * treat as safe. A directory that has never been observed counts as holding data, so that it is not overwritten.
     */
    ServerObservation silent(Optional<ServerObservation> last) {
        DirectoryFacts facts = last.map(DirectoryFacts::of)
                .orElseGet(
                        () -> new DirectoryFacts(DataDirectory.PRESENT, Optional.empty(), Optional.empty(), false, ""));
        // Ownership is known before the first observation, which may take a long time on a busy or broken disk.
        return own.areLeftAlone()
                ? facts.with(ServerProcess.FOREIGN, Optional.empty(), Optional.empty(), ReceiverState.CUT)
                : facts.with(
                        ServerProcess.UNRESPONSIVE,
                        last.flatMap(ServerObservation::postmaster),
                        Optional.empty(),
                        UNKNOWN_RECEIVER);
    }

    void close() {
        sessions.close();
    }

    /**
     * Sends the health query, and retries once on failure, because the open sessions may belong to a server that has
     * been restarted since.
     */
    private Optional<Answer> askAgainIfGone(long postmaster, long generation, Deadline deadline)
            throws SQLException, InterruptedException {
        try {
            return sessions.ask(postmaster, generation, deadline);
        } catch (SQLException e) {
            if (deadline.hasPassed() || StartPhase.isRefusalOfStart(e) || e instanceof RefusedByServer) {
                throw e;
            }
            return sessions.ask(postmaster, generation, deadline);
        }
    }

    private ServerObservation record(DirectoryFacts facts, long postmaster, Answer answer) {
        ServerObservation seen = observation(facts, postmaster, answer);
        slow.answered(seen);
        generationOfRole = answer.generation();
        on.problems().report(TOPIC, List.of());
        return seen;
    }

    private ServerObservation observation(DirectoryFacts facts, long postmaster, Answer answer) {
        SessionLook look = answer.look();
        if (look.isInRecovery()) {
            writes.forget();
        }
        boolean writesHang = doWritesHang(look, postmaster);
        return new ServerObservation(
                facts.dataDirectory(),
                look.isInRecovery() ? ServerProcess.IN_RECOVERY : ServerProcess.PRIMARY,
                Optional.of(postmaster),
                facts.systemIdentifier(),
                facts.incarnation(),
                answer.position(),
                look.replayLsn(),
                look.receiver(),
                look.isLocalReplayFinished(),
                look.epoch(),
                look.replication(),
                facts.fenceStands(),
                look.isReplayPaused(),
                look.replayDelay(),
                look.admitsClients(),
                writesHang,
                facts.version());
    }

    private boolean doWritesHang(SessionLook look, long postmaster) {
        if (look.insertedLsn().isEmpty() || look.primaryPosition().isEmpty()) {
            return false;
        }
        return writes.saw(
                postmaster,
                look.insertedLsn().get(),
                look.primaryPosition().get().lsn());
    }

    private DirectoryFacts facts(Deadline deadline) throws IOException, InterruptedException {
        if (version.isEmpty()) {
            try {
                version = on.programs().version(deadline);
            } catch (OperationFailed e) {
                // Retried at the next observation. An empty version means "unknown".
                version = "";
            }
        }
        return new DirectoryFacts(
                DataDirectoryLook.state(on.files(), on.rejoin()),
                DataDirectoryLook.systemIdentifier(on.files()),
                incarnation(),
                on.fence().stands(),
                version);
    }

    /** Returns the incarnation of the data directory. A directory without one counts for nothing. */
    private Optional<Incarnation> incarnation() {
        return on.incarnation().read().map(Incarnation::new);
    }
}
