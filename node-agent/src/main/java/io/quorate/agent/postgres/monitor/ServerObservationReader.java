package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.VolumeState;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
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
final class ServerObservationReader {
    /**
     * The WAL receiver state when it is unknown. It shows a connected receiver, so that nothing is concluded from its
     * absence.
     */
    private static final ReceiverState UNKNOWN_RECEIVER = new ReceiverState(Optional.empty(), true, false);

    private static final String TOPIC = "look";
    private static final String OWNER = "owner";
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(800);

    private final ServerContext context;
    private final DataDirectoryOwnership own;
    private final ObservationSessions sessions;
    private final SlowServer slow;
    private final StartPhase startPhase;
    private final WriteWatch writes;
    private final ControlFileWatch control;
    private final FileBasedObserver fileObserver;
    private final DisplacedDataCheck displacement;
    private final AgentRoleMigration roleMigration;
    private String version = "";

    /** The generation in which the role that {@link #slow} remembers was determined. */
    private long generationOfRole;

    private volatile Optional<DatedFacts> latestFacts = Optional.empty();

    private record DatedFacts(DirectoryFacts facts, long generation) {}

    ServerObservationReader(ServerContext context, DataDirectoryOwnership own) {
        this.context = context;
        this.own = own;
        this.sessions =
                new ObservationSessions(context.sessions(), context.settings().timeouts());
        this.slow = new SlowServer(context);
        this.startPhase = new StartPhase(context.files());
        this.writes = new WriteWatch(context, slow);
        this.control = new ControlFileWatch(context);
        this.fileObserver = new FileBasedObserver(context, control, writes);
        this.displacement = new DisplacedDataCheck(context);
        this.roleMigration = new AgentRoleMigration(context);
    }

    /**
     * Takes one observation.
     *
     * @param generation the current generation; only the response to a query that was sent in the same generation
     *     describes the current state
     */
    ServerObservation observe(long generation) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(RESPONSE_TIMEOUT);
        DirectoryFacts facts = facts(deadline);
        latestFacts = Optional.of(new DatedFacts(facts, generation));
        // Check ownership immediately before the processes, because other data may be placed there and started at any
        // time.
        Optional<String> foreignReason = own.check();
        Optional<Long> postmaster = context.processes().postmaster();
        context.problems()
                .report(
                        OWNER,
                        ProblemCode.DATA_UNMANAGED,
                        foreignReason.stream().toList());
        if (displacement.isLost(facts.dataDirectory())) {
            forgetServer();
            return facts.with(ServerProcess.DISPLACED, postmaster, Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (postmaster.isEmpty() && context.processes().all().isEmpty()) {
            forgetServer();
            if (foreignReason.isPresent()) {
                return facts.with(ServerProcess.FOREIGN, Optional.empty(), Optional.empty(), ReceiverState.STOPPED);
            }
            return observeStoppedServer(deadline);
        }
        context.volumes().noteRunning();
        if (postmaster.isEmpty()) {
            slow.forget();
            return facts.with(ServerProcess.UNRESPONSIVE, postmaster, Optional.empty(), UNKNOWN_RECEIVER);
        }
        roleMigration.bringUpToDate(deadline);
        return observeRunningServer(facts, postmaster.get(), generation, deadline)
                .withVolumes(context.volumes().state());
    }

    /** Reads the files after the volumes, so that a volume that is mounted in between is not mistaken for an empty one. */
    private ServerObservation observeStoppedServer(Deadline deadline) throws IOException, InterruptedException {
        context.volumes().check();
        VolumeState volumes = context.volumes().state();
        DirectoryFacts facts = facts(deadline);
        Optional<WalPosition> position =
                facts.dataDirectory() == DataDirectory.PRESENT ? control.endOfWal(deadline) : Optional.empty();
        return facts.with(ServerProcess.DOWN, Optional.empty(), position, ReceiverState.STOPPED)
                .withVolumes(volumes);
    }

    private void forgetServer() {
        sessions.close();
        writes.forget();
        slow.forget();
    }

    private ServerObservation observeRunningServer(
            DirectoryFacts facts, long postmaster, long generation, Deadline deadline)
            throws IOException, InterruptedException {
        slow.watch(postmaster);
        try {
            Optional<Answer> answer = queryWithRetry(postmaster, generation, deadline);
            if (answer.isPresent() && answer.get().generation() != generation) {
                // An operation may have changed the server since this query was sent.
                record(facts, postmaster, answer.get());
                answer = queryWithRetry(postmaster, generation, deadline);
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
        if (startPhase.isInProgress(postmaster, new SQLException("the server has not responded yet"))) {
            return facts.with(ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (!acceptsQueries() || !slow.excusesQuery(RESPONSE_TIMEOUT, writes.isWalWaiting())) {
            return unresponsive(facts, postmaster);
        }
        boolean isRoleKnown = slow.known()
                .filter(known -> known.process().isPrimary() || generationOfRole == generation)
                .isPresent();
        // The agent has just started, or an operation may have promoted the standby.
        if (!isRoleKnown && control.read(Deadline.in(RESPONSE_TIMEOUT)).isPresent()) {
            ServerObservation recorded = fileObserver.observe(facts, postmaster, Deadline.in(RESPONSE_TIMEOUT));
            if (recorded.process().isPrimary() || slow.known().isEmpty()) {
                slow.remember(recorded);
            }
            generationOfRole = generation;
        }
        boolean admitsClients = context.live().isAdmissionOpen();
        return slow.known()
                .map(known -> facts.stale(known, admitsClients))
                .orElseGet(() -> facts.with(
                        ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER));
    }

    /** Returns false while the server is starting or shutting down, because it then has no role to keep. */
    private boolean acceptsQueries() throws IOException {
        return LockFile.read(context.files().data())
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
        if (startPhase.isInProgress(postmaster, answer)) {
            return facts.with(ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (isAliveButRejecting(answer)) {
            return fileObserver.observe(facts, postmaster, deadline);
        }
        return facts.with(ServerProcess.UNRESPONSIVE, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
    }

    /**
     * Returns true if the error is a rejection by a server that is alive. A lack of free connections shows only a live
     * postmaster: if a session has just hung, the server may be full of other hung sessions.
     */
    private boolean isAliveButRejecting(SQLException answer) {
        Optional<RefusedByServer> refusal = RefusedByServer.in(answer);
        if (refusal.isEmpty()) {
            return false;
        }
        if (!refusal.get().isOutOfConnections()) {
            sessions.backendAnswered();
        }
        boolean isReportedElsewhere = answer instanceof RefusedByServer;
        context.problems()
                .report(
                        TOPIC,
                        ProblemCode.POSTGRES_QUERY_FAILED,
                        isReportedElsewhere
                                ? List.of()
                                : List.of("PostgreSQL is running, but rejects the health query: "
                                        + refusal.get().getMessage() + "; see the server log for details"));
        return !sessions.hasSessionHung();
    }

    /**
     * Returns what is known when the observation itself has not finished in time, for example because it waits for a saturated disk. Files that
     * were read before the latest operation do not count: a promotion lowers the fence for a moment.
     */
    ServerObservation late(Optional<ServerObservation> last, long generation) {
        return latestFacts
                .filter(read -> read.generation() == generation && !own.isUnadoptable())
                .flatMap(read -> slow.known().map(known -> read.facts().stale(known, known.admitsClients())))
                .filter(stale -> slow.excusesQuery(RESPONSE_TIMEOUT, writes.isWalWaiting()))
                .orElseGet(() -> unresponsiveFallback(last));
    }

    /**
     * Returns the observation to use when none has finished in time: the last facts, and nothing that a decision could
     * treat as safe. A directory that has never been observed counts as holding data, so that it is not overwritten.
     */
    ServerObservation unresponsiveFallback(Optional<ServerObservation> last) {
        DirectoryFacts facts = last.map(DirectoryFacts::of)
                .orElseGet(
                        () -> new DirectoryFacts(DataDirectory.PRESENT, Optional.empty(), Optional.empty(), false, ""));
        // Ownership is known before the first observation, which may take a long time on a busy or broken disk.
        return own.isUnadoptable()
                ? facts.with(ServerProcess.FOREIGN, Optional.empty(), Optional.empty(), ReceiverState.STOPPED)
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
    private Optional<Answer> queryWithRetry(long postmaster, long generation, Deadline deadline)
            throws SQLException, InterruptedException {
        try {
            return sessions.poll(postmaster, generation, deadline);
        } catch (SQLException e) {
            if (deadline.hasPassed() || StartPhase.isNotReadyError(e) || e instanceof RefusedByServer) {
                throw e;
            }
            return sessions.poll(postmaster, generation, deadline);
        }
    }

    private ServerObservation record(DirectoryFacts facts, long postmaster, Answer answer) {
        ServerObservation seen = observation(facts, postmaster, answer);
        slow.answered(seen);
        generationOfRole = answer.generation();
        context.problems().report(TOPIC, List.of());
        return seen;
    }

    private ServerObservation observation(DirectoryFacts facts, long postmaster, Answer answer) {
        SessionObservation state = answer.observation();
        if (state.isInRecovery()) {
            writes.forget();
        }
        boolean writesHang = doWritesHang(state, postmaster);
        return new ServerObservation(
                facts.dataDirectory(),
                state.isInRecovery() ? ServerProcess.IN_RECOVERY : ServerProcess.PRIMARY,
                Optional.of(postmaster),
                facts.systemIdentifier(),
                facts.incarnation(),
                answer.position(),
                state.replayLsn(),
                state.receiver(),
                state.isLocalReplayFinished(),
                state.epoch(),
                state.replication(context.cluster().moves()),
                facts.fenceStands(),
                state.isReplayPaused(),
                state.replayDelay(),
                state.admitsClients(),
                writesHang,
                state.version());
    }

    private boolean doWritesHang(SessionObservation state, long postmaster) {
        if (state.insertedLsn().isEmpty() || state.primaryPosition().isEmpty()) {
            return false;
        }
        return writes.observe(
                postmaster,
                state.insertedLsn().get(),
                state.primaryPosition().get().lsn());
    }

    private DirectoryFacts facts(Deadline deadline) throws IOException, InterruptedException {
        if (version.isEmpty()) {
            try {
                version = context.programs().version(deadline);
            } catch (OperationFailed e) {
                // Retried at the next observation. An empty version means "unknown".
                version = "";
            }
        }
        return new DirectoryFacts(
                DataDirectoryProbe.state(context.files(), context.rejoin()),
                DataDirectoryProbe.systemIdentifier(context.files()),
                incarnation(),
                context.fence().isRaised(),
                version);
    }

    /** Returns the incarnation of the data directory. A directory without one counts for nothing. */
    private Optional<Incarnation> incarnation() {
        return context.incarnation().read().map(Incarnation::new);
    }
}
