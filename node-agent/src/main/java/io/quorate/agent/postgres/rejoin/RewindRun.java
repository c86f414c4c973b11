package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.access.ControlData;
import io.quorate.agent.postgres.access.DataDirectoryLook;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.Divergence;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.Problems.ProgressNote;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.TimelineHistory;
import io.quorate.agent.postgres.access.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.lifecycle.DataUnusable;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.CommonCheckpoint;
import io.quorate.agent.postgres.rewind.Fork;
import io.quorate.agent.postgres.rewind.RewindProgram;
import io.quorate.agent.postgres.rewind.RewindState;
import io.quorate.agent.postgres.rewind.RewindState.Stage;
import io.quorate.agent.postgres.rewind.SavedFiles;
import io.quorate.agent.postgres.rewind.SourceLost;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.rewind.TargetTimeline;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Rewinds this node to the point where its WAL and the upstream's diverge. Each step continues for as long as it makes progress. A rewind that is
 * interrupted leaves the data directory marked as unfinished, with the {@link RewindState} from which it can be resumed.
 */
public final class RewindRun {
    private static final Duration END_LIMIT = Duration.ofSeconds(10);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String START_TIME = "SELECT extract(epoch FROM pg_postmaster_start_time())::text";

    /** Fails for a role that lacks one of the functions that pg_rewind calls. */
    private static final String RIGHTS = "SELECT (SELECT count(*) FROM pg_ls_dir('.', true, false))::text,"
            + " (SELECT size FROM pg_stat_file('PG_VERSION', true))::text,"
            + " length(pg_read_binary_file('PG_VERSION'))::text,"
            + " length(pg_read_binary_file('PG_VERSION', 0, 1, true))::text";

    private static final String HAS_CHECKPOINT = "SELECT upper(lpad(to_hex(timeline_id), 8, '0'))"
            + " = left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) FROM pg_control_checkpoint()";

    private final ServerContext on;
    private final Upstream upstream;
    private final Duration stallLimit;
    private final SavedFiles saved;

    /** @param stallLimit how long any step may go without progress */
    public RewindRun(ServerContext on, Upstream upstream, Duration stallLimit) {
        this.on = on;
        this.upstream = upstream;
        this.stallLimit = stallLimit;
        this.saved = new SavedFiles(on);
    }

    /** Rewinds a complete data directory. */
    public void run() throws IOException, SQLException, OperationFailed, InterruptedException {
        if (on.rejoin().isUnderWay()) {
            throw new CloneRequired("the data directory is unfinished ("
                    + on.rejoin().operation().orElse("?") + ") and cannot be rewound. This node will be cloned");
        }
        requireCorrectProgram();
        attempt(this::begin);
    }

    /**
     * Refuses the versions whose pg_rewind reads the target's WAL only up to its last checkpoint. The target has usually been shut down in recovery,
     * so they would report success and leave its later changes in place.
     */
    private void requireCorrectProgram() throws OperationFailed, InterruptedException {
        String version = on.programs().version(step());
        if (version.equals("13.0") || version.equals("13.1")) {
            throw new CloneRequired("cannot rewind: pg_rewind of PostgreSQL " + version + " misses changes after the"
                    + " last checkpoint. This node will be cloned. Install PostgreSQL 13.2 or later");
        }
    }

    /** Continues from the state that an interrupted rewind has recorded. */
    void resume() throws IOException, SQLException, OperationFailed, InterruptedException {
        RewindState state = on.rejoin()
                .resumeState()
                .flatMap(RewindState::parse)
                .orElseThrow(
                        () -> new CloneRequired("there is no rewind that can be resumed. This node will be cloned"));
        if (!on.processes().endAll(END_LIMIT)) {
            throw new OperationFailed("could not kill the processes of the interrupted rewind: "
                    + on.processes().all());
        }
        keepUnarchivedWal(on);
        attempt(note -> resume(state, note));
    }

    /** Gives up an interrupted rewind for a clone, so that it is not resumed if the clone fails. */
    static void abandon(ServerContext on) throws IOException {
        if (on.rejoin().resumeState().isPresent()) {
            keepUnarchivedWal(on);
            on.rejoin().record(on.rejoin().operation().orElse("rewind"), Optional.empty());
        }
        new SavedFiles(on).discard();
    }

    /** Keeps the unarchived WAL that an interrupted pg_rewind has removed. In this stage no server has run that could have recycled it. */
    private static void keepUnarchivedWal(ServerContext on) {
        Optional<Stage> stage =
                on.rejoin().resumeState().flatMap(RewindState::parse).map(RewindState::stage);
        if (stage.equals(Optional.of(Stage.COPYING))) {
            new RescuedWal(on).keepRemoved();
        }
    }

    @FunctionalInterface
    private interface Steps {
        void run(ProgressNote note) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /** Runs the steps, and classifies a failure: only one that is not the source's fault counts towards a clone. */
    private void attempt(Steps steps) throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<String> sourceStart = Optional.empty();
        try (ProgressNote note = on.problems().progressOf("rewind")) {
            requireOwnTablespaces();
            sourceStart = Optional.of(requireSource(note));
            steps.run(note);
        } catch (CloneRequired | DataUnusable e) {
            if (on.rejoin().isUnderWay()) {
                on.rejoin().record(operation(), Optional.empty());
            }
            saved.discard();
            throw e;
        } catch (IOException | SQLException | OperationFailed e) {
            if (!on.rejoin().isUnderWay()) {
                saved.discard();
            }
            if (sourceStart.isEmpty() || isSourceUpSince(sourceStart.get())) {
                throw e;
            }
            String reason = "the primary " + upstream.node() + " restarted or became unreachable: " + e.getMessage();
            throw on.rejoin().isUnderWay() ? new SourceLost(reason) : new NotBegun(reason);
        }
    }

    private boolean isSourceUpSince(String startTime) {
        try {
            return source().ask(session -> session.text(START_TIME)).equals(startTime);
        } catch (OperationFailed unreachable) {
            return false;
        }
    }

    /** pg_rewind removes whatever else it finds in their locations, and in that of a linked pg_wal. */
    private void requireOwnTablespaces() throws IOException, OperationFailed {
        int release = DataDirectoryLook.majorVersion(on.files().data()).orElse(0);
        List<Path> others =
                new ArrayList<>(LinkedDirectories.ofOthers(on.files().data(), release));
        new RetainedDirectories(on.files()).belowLinksOfPresent().ifPresent(owned -> others.add(owned.path()));
        if (!others.isEmpty()) {
            throw new CloneRequired("pg_rewind would remove " + others.get(0)
                    + ", which belongs to data that were kept. This node will be cloned");
        }
    }

    /**
     * Checks the source, and waits for its first checkpoint after a promotion. Until then its control file names the previous timeline.
     *
     * @return the time at which the source was started
     * @throws NotBegun saying what is missing
     */
    private String requireSource(ProgressNote note) throws IOException, OperationFailed, InterruptedException {
        new ManagedFiles(on).writePassFile();
        String startTime = source().ask(session -> session.text(START_TIME));
        // The rewound server streams the WAL that makes it consistent.
        source().requireReady(1);
        source().requireSameSystem();
        List<Optional<String>> unused = source().ask(session -> session.row(RIGHTS));
        Deadline deadline = Deadline.in(stallLimit);
        String awaited = "the first checkpoint of " + upstream.node() + " after its promotion";
        while (!source().ask(session -> session.isTrue(HAS_CHECKPOINT))) {
            if (deadline.hasPassed()) {
                throw new NotBegun(awaited + " has not finished yet");
            }
            note.show("waiting for " + awaited);
            Thread.sleep(POLL.toMillis());
        }
        return startTime;
    }

    private void begin(ProgressNote note) throws IOException, SQLException, OperationFailed, InterruptedException {
        // Records the identity of the data directory if that has not happened yet. A resumed rewind checks it.
        Optional<String> unused = on.incarnation().read();
        ServerSnapshot before = stopCleanly();
        WalPosition end = before.endOr(new ServerStop(on).endOfWal(step()));
        Optional<Divergence> divergence;
        Optional<RewindState> state;
        TimelineHistory theirs;
        try (ServerSession session = openSource()) {
            SourceWal source = new SourceWal(on, session);
            theirs = source.history();
            state = fork(end, source).map(fork -> new RewindState(Stage.COPYING, fork, end));
            if (state.isPresent()) {
                source.requireFrom(state.get().fork().lsn());
            }
            note.show("saving the WAL that only this node has");
            divergence = new DivergentWal(on).keepAside(upstream, session, before, step());
        }
        prepare(state, note);
        on.rejoin().reached(Boundary.BEFORE_MARKER);
        on.rejoin().begin(operation(), state.map(RewindState::text));
        RewindProgram.Outcome outcome = runProgram(state, note);
        if (!outcome.mayHaveChanged()) {
            on.rejoin().end();
            saved.discard();
        }
        outcome.requireSuccess();
        if (outcome.mayHaveChanged()) {
            recover(state, note);
        } else {
            recovery(note).join(divergence, theirs.timeline());
        }
    }

    private void resume(RewindState state, ProgressNote note)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (!on.incarnation().isOfThisDirectory()) {
            throw new CloneRequired(
                    "cannot resume the rewind: the data directory has been replaced. This node will be cloned");
        }
        if (state.stage() == Stage.RECOVERING) {
            recovery(note).complete();
            return;
        }
        if (state.stage() == Stage.COPYING) {
            note.show("undoing the interrupted run of pg_rewind");
            saved.undo();
            record(state.at(Stage.UNDONE));
        }
        try (ServerSession session = openSource()) {
            SourceWal source = new SourceWal(on, session);
            // Only with the same fork does pg_rewind copy all the blocks again that the interrupted run has
            // overwritten.
            if (!fork(state.end(), source).equals(Optional.of(state.fork()))) {
                throw new CloneRequired("cannot resume the rewind: the history of " + upstream.node()
                        + " does not fork at " + state.fork() + ". This node will be cloned");
            }
            source.requireFrom(state.fork().lsn());
        }
        prepare(Optional.of(state), note);
        record(state.at(Stage.COPYING));
        RewindProgram.Outcome outcome = runProgram(Optional.of(state), note);
        outcome.requireSuccess();
        if (!outcome.mayHaveChanged()) {
            throw new CloneRequired(
                    "cannot resume the rewind: pg_rewind finds nothing to do. This node will be cloned");
        }
        recover(Optional.of(state), note);
    }

    /** Without a state, the control file has not been saved and must not be changed. */
    private RewindProgram.Outcome runProgram(Optional<RewindState> state, ProgressNote note)
            throws IOException, OperationFailed, InterruptedException {
        RewindProgram program = new RewindProgram(on, note);
        if (state.isEmpty()) {
            return program.run(upstream, stallLimit);
        }
        TargetTimeline timeline = TargetTimeline.expose(on.files(), control());
        try {
            return program.run(upstream, stallLimit);
        } finally {
            timeline.restore();
        }
    }

    /** pg_rewind needs a target that was shut down cleanly; its own crash recovery would be stopped by the fence. */
    private ServerSnapshot stopCleanly() throws IOException, OperationFailed, InterruptedException {
        return new TargetShutdown(on, stallLimit).run();
    }

    /**
     * Completes the WAL that pg_rewind reads, and saves it. A checkpoint after the fork has recycled the last common checkpoint on this node, and
     * an interrupted run may have truncated segments; the source's replication slot holds both.
     *
     * @param state empty if no fork is known, in which case pg_rewind is expected to find nothing to do
     */
    private void prepare(Optional<RewindState> state, ProgressNote note)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        note.show("saving the WAL since the last common checkpoint");
        try (ServerSession session = openSource()) {
            SourceWal source = new SourceWal(on, session);
            source.reportFetches(name -> note.show("fetching WAL segment " + name + " from " + upstream.node()));
            RewindRoom.require(on, session);
            if (state.isPresent()) {
                WalPosition end = state.get().end();
                Lsn fork = state.get().fork().lsn();
                TimelineHistory ours = new DivergentWal(on).historyOf(end.timeline());
                Lsn from = new CommonCheckpoint(on.files().wal(), source, ours, fork).earliestRedo(control());
                source.fetchMissing(from, fork);
                saved.save(source, ours, from, end.lsn());
            }
            new RescuedWal(on).hold(source.history(), source.segmentBytes(), step());
        }
    }

    private void recover(Optional<RewindState> state, ProgressNote note)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (state.isPresent()) {
            ControlData control = control();
            try (ServerSession session = openSource()) {
                SourceWal source = new SourceWal(on, session);
                source.awaitFlushed(control.recoveryEnd().orElse(control.checkpoint()), step());
                saved.supplyRecovery(source, state.get().fork().lsn());
            }
            record(state.get().at(Stage.RECOVERING));
        }
        recovery(note).complete();
    }

    private Optional<WalPosition> fork(WalPosition end, SourceWal source) throws IOException {
        return Fork.between(new DivergentWal(on).historyOf(end.timeline()), end, source.history());
    }

    private void record(RewindState state) throws IOException {
        on.rejoin().record(operation(), Optional.of(state.text()));
    }

    private String operation() {
        return "rewind to " + upstream.node();
    }

    private RewindRecovery recovery(ProgressNote note) {
        return new RewindRecovery(on, upstream, stallLimit, note);
    }

    private ControlData control() throws OperationFailed, InterruptedException {
        return on.programs().controlData(on.files().data(), step());
    }

    private RejoinSource source() {
        return new RejoinSource(on, upstream, step());
    }

    private ServerSession openSource() throws SQLException, OperationFailed {
        return on.sessions().openUpstream(upstream, on.secrets().replicationPassword(), step().atMost(CONNECT));
    }

    /** Returns the deadline for one step. Starting and stopping PostgreSQL extend it while they make progress. */
    private Deadline step() {
        return Deadline.in(stallLimit);
    }
}
