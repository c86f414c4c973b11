package io.quorate.agent.postgres.local;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.ReceiverState;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.postgres.access.DataDirectoryLook;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.StandbyPosition;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.entry.RefusedByServer;
import io.quorate.agent.postgres.lifecycle.ControlFileWatch;
import io.quorate.agent.postgres.lifecycle.StartPhase;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Takes one observation. Used by one thread; {@link #close} by any. */
final class ServerLook {
    /** Not known: nothing may be concluded from the receiver's absence. */
    private static final ReceiverState UNKNOWN_RECEIVER = new ReceiverState(Optional.empty(), true, false);

    private static final String TOPIC = "look";
    private static final String OWNER = "owner";
    private static final Duration ANSWER_LIMIT = Duration.ofMillis(900);

    private final ServerContext on;
    private final OwnData own;
    private final ObservationSessions sessions;
    private final StartPhase startPhase;
    private final WriteWatch writes;
    private final ControlFileWatch control;
    private final OutsideLook outside;
    private final ServerPlace place;
    private final EntryLines lines;
    private String version = "";

    /** The postmaster one of whose sessions has not answered in time, if none has since. */
    private Optional<Long> silent = Optional.empty();

    ServerLook(ServerContext on, OwnData own) {
        this.on = on;
        this.own = own;
        this.sessions = new ObservationSessions(on.sessions());
        this.startPhase = new StartPhase(on.files());
        this.writes = new WriteWatch(on);
        this.control = new ControlFileWatch(on);
        this.outside = new OutsideLook(on, control, writes);
        this.place = new ServerPlace(on);
        this.lines = new EntryLines(on);
    }

    ServerObservation take() throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(ANSWER_LIMIT);
        DirectoryFacts facts = facts(deadline);
        // Right before the look at the processes: somebody may put other data there, and start them.
        Optional<String> others = own.look();
        Optional<Long> postmaster = on.processes().postmaster();
        on.problems().report(OWNER, others.stream().toList());
        if (place.isLost(facts.dataDirectory())) {
            sessions.close();
            writes.forget();
            return facts.with(ServerProcess.DISPLACED, postmaster, Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (postmaster.isEmpty() && on.processes().all().isEmpty()) {
            sessions.close();
            writes.forget();
            if (others.isPresent()) {
                return facts.with(ServerProcess.FOREIGN, Optional.empty(), Optional.empty(), ReceiverState.CUT);
            }
            Optional<WalPosition> position =
                    facts.dataDirectory() == DataDirectory.PRESENT ? control.endOfWal(deadline) : Optional.empty();
            return facts.with(ServerProcess.DOWN, Optional.empty(), position, ReceiverState.CUT);
        }
        if (postmaster.isEmpty()) {
            return facts.with(ServerProcess.UNRESPONSIVE, postmaster, Optional.empty(), UNKNOWN_RECEIVER);
        }
        lines.bringUpToDate(deadline);
        try {
            ServerObservation seen = askAgainIfGone(facts, postmaster.get(), deadline);
            silent = Optional.empty();
            on.problems().report(TOPIC, List.of());
            return seen;
        } catch (SQLException e) {
            sessions.closeOrdinary();
            return withoutSession(facts, postmaster.get(), e, deadline);
        }
    }

    private ServerObservation withoutSession(
            DirectoryFacts facts, long postmaster, SQLException answer, Deadline deadline)
            throws IOException, InterruptedException {
        if (startPhase.isGoingOn(postmaster, answer)) {
            return facts.with(ServerProcess.STARTING, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
        }
        if (doesRefuse(answer, postmaster)) {
            return outside.take(facts, postmaster, deadline);
        }
        return facts.with(ServerProcess.UNRESPONSIVE, Optional.of(postmaster), Optional.empty(), UNKNOWN_RECEIVER);
    }

    /**
     * Whether it lives, for all that it says. That there is no room shows a postmaster: where a session has hung a moment ago it may be full of
     * others that hang.
     */
    private boolean doesRefuse(SQLException answer, long postmaster) {
        Optional<RefusedByServer> refusal = RefusedByServer.in(answer);
        if (refusal.isEmpty()) {
            silent = ServerSession.isTimeout(answer) ? Optional.of(postmaster) : silent;
            return false;
        }
        silent = refusal.get().isForRoom() ? silent : Optional.empty();
        boolean isToldElsewhere = answer instanceof RefusedByServer;
        on.problems()
                .report(
                        TOPIC,
                        isToldElsewhere
                                ? List.of()
                                : List.of("PostgreSQL runs, and does not say how it is: "
                                        + refusal.get().getMessage() + "; the server's log says more"));
        return !silent.equals(Optional.of(postmaster));
    }

    /**
     * When no look has ended in time: the last facts, and nothing that a decision could take for safe. A directory that has never
     * been seen counts as one that holds data: so nobody overwrites it.
     */
    ServerObservation silent(Optional<ServerObservation> last) {
        DirectoryFacts facts = last.map(DirectoryFacts::of)
                .orElseGet(
                        () -> new DirectoryFacts(DataDirectory.PRESENT, Optional.empty(), Optional.empty(), false, ""));
        // Whose the data are is known before the first look, which may take long on a disk that is busy or broken.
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

    /** The kept sessions may be those of a server that has been restarted since. */
    private ServerObservation askAgainIfGone(DirectoryFacts facts, long postmaster, Deadline deadline)
            throws SQLException {
        try {
            return ask(facts, postmaster, deadline);
        } catch (SQLException e) {
            sessions.closeOrdinary();
            if (deadline.hasPassed() || StartPhase.isRefusalOfStart(e) || e instanceof RefusedByServer) {
                throw e;
            }
            return ask(facts, postmaster, deadline);
        }
    }

    private ServerObservation ask(DirectoryFacts facts, long postmaster, Deadline deadline) throws SQLException {
        SessionLook look = look(postmaster, deadline);
        Optional<WalPosition> position;
        boolean writesHang = false;
        if (look.isInRecovery()) {
            writes.forget();
            position = Optional.of(endOfStandby(deadline));
        } else {
            sessions.closeReplication();
            position = look.primaryPosition();
            writesHang = doWritesHang(look, postmaster);
        }
        return new ServerObservation(
                facts.dataDirectory(),
                look.isInRecovery() ? ServerProcess.IN_RECOVERY : ServerProcess.PRIMARY,
                Optional.of(postmaster),
                facts.systemIdentifier(),
                facts.incarnation(),
                position,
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

    private SessionLook look(long postmaster, Deadline deadline) throws SQLException {
        try {
            return SessionLook.of(sessions.ordinary(postmaster, deadline));
        } finally {
            sessions.looked();
        }
    }

    private WalPosition endOfStandby(Deadline deadline) throws SQLException {
        try (ServerSession session = sessions.replication(deadline)) {
            return StandbyPosition.of(session);
        }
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
                // Asked again at the next look; empty means "not known" to whoever reads it.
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

    /** Nothing counts for a directory without one. */
    private Optional<Incarnation> incarnation() {
        return on.incarnation().read().map(Incarnation::new);
    }
}
