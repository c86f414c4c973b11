package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ReplacedAutoConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.lifecycle.DataUnusable;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.CommonCheckpoint;
import io.quorate.agent.postgres.rewind.Fork;
import io.quorate.agent.postgres.rewind.RewindProgram;
import io.quorate.agent.postgres.rewind.RewindState;
import io.quorate.agent.postgres.rewind.RewindState.Stage;
import io.quorate.agent.postgres.rewind.SavedFiles;
import io.quorate.agent.postgres.rewind.SourceLost;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.rewind.StepTimes;
import io.quorate.agent.postgres.rewind.TargetTimeline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamRefusal;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.agent.postgres.wal.LocalWal;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.common.LegacyText;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewinds this node to the point where its WAL and the upstream's diverge. Each step continues for as long as it makes progress. A rewind that is
 * interrupted leaves the data directory marked as unfinished, with the {@link RewindState} from which it can be resumed.
 */
public final class RewindRun {
    private static final Logger LOG = LoggerFactory.getLogger(RewindRun.class);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String START_TIME = "SELECT extract(epoch FROM pg_postmaster_start_time())::text";

    /** A query that fails if the role may not execute one of the functions that pg_rewind calls. */
    private static final String PRIVILEGE_CHECK = "SELECT (SELECT count(*) FROM pg_ls_dir('.', true, false))::text,"
            + " (SELECT size FROM pg_stat_file('PG_VERSION', true))::text,"
            + " length(pg_read_binary_file('PG_VERSION'))::text,"
            + " length(pg_read_binary_file('PG_VERSION', 0, 1, true))::text";

    private final ServerContext context;
    private final Upstream upstream;
    private final UndecidedRelations undecidedRelations;
    private final Duration stallLimit;
    private final SavedFiles saved;
    private final StepTimes times = new StepTimes(System::nanoTime, "checks");

    /**
     * Creates a rewind against the given upstream.
     *
     * @param stallLimit how long any step may go without progress
     */
    public RewindRun(
            ServerContext context, Upstream upstream, UndecidedRelations undecidedRelations, Duration stallLimit) {
        this.context = context;
        this.undecidedRelations = undecidedRelations;
        this.upstream = upstream;
        this.stallLimit = stallLimit;
        this.saved = new SavedFiles(context);
    }

    /** Rewinds a complete data directory. */
    public void run() throws IOException, SQLException, OperationFailed, InterruptedException {
        if (context.rejoin().isUnderWay()) {
            throw new CloneRequired("the data directory is unfinished ("
                    + context.rejoin().operation().orElse("?") + ") and cannot be rewound. This node will be cloned");
        }
        requireCorrectProgram();
        attempt(this::begin);
    }

    /**
     * Refuses the versions whose pg_rewind reads the target's WAL only up to its last checkpoint. The target has usually been shut down in recovery,
     * so they would report success and leave its later changes in place.
     */
    private void requireCorrectProgram() throws OperationFailed, InterruptedException {
        String version = context.programs().version(step());
        if (version.equals("13.0") || version.equals("13.1")) {
            throw new CloneRequired("cannot rewind: pg_rewind of PostgreSQL " + version + " misses changes after the"
                    + " last checkpoint. This node will be cloned. Install PostgreSQL 13.2 or later");
        }
    }

    /** Continues from the state that an interrupted rewind has recorded. */
    void resume() throws IOException, SQLException, OperationFailed, InterruptedException {
        RewindState state = context.rejoin()
                .resumeState()
                .flatMap(RewindState::parse)
                .orElseThrow(
                        () -> new CloneRequired("there is no rewind that can be resumed. This node will be cloned"));
        if (!context.processes().killAll(KILL_TIMEOUT)) {
            throw new OperationFailed("could not kill the processes of the interrupted rewind: "
                    + context.processes().all());
        }
        keepUnarchivedWal(context);
        attempt(note -> resume(state, note));
    }

    /** Abandons an interrupted rewind in favor of a clone, so that it is not resumed if the clone fails. */
    static void abandon(ServerContext context) throws IOException {
        if (context.rejoin().resumeState().isPresent()) {
            keepUnarchivedWal(context);
            context.rejoin().record(context.rejoin().operation().orElse("rewind"), Optional.empty());
        }
        new SavedFiles(context).discard();
    }

    /** Keeps the unarchived WAL that an interrupted pg_rewind has removed. In this stage no server has run that could have recycled it. */
    private static void keepUnarchivedWal(ServerContext context) {
        Optional<Stage> stage =
                context.rejoin().resumeState().flatMap(RewindState::parse).map(RewindState::stage);
        if (stage.equals(Optional.of(Stage.COPYING))) {
            new RescuedWal(context).keepRemoved();
        }
    }

    @FunctionalInterface
    private interface Steps {
        void run(ProgressNote note) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /** Runs the steps, and classifies a failure: only one that is not the source's fault counts towards a clone. */
    private void attempt(Steps steps) throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<String> sourceStart = Optional.empty();
        String outcome = "failed";
        try (ProgressNote note = context.problems().progressOf("rewind")) {
            requireOwnTablespaces();
            sourceStart = Optional.of(requireSource());
            steps.run(note);
            outcome = "finished";
        } catch (CloneRequired | DataUnusable e) {
            if (context.rejoin().isUnderWay()) {
                context.rejoin().record(operation(), Optional.empty());
            }
            saved.discard();
            throw e;
        } catch (IOException | SQLException | OperationFailed e) {
            if (!context.rejoin().isUnderWay()) {
                saved.discard();
            }
            if (sourceStart.isEmpty() || isSourceUpSince(sourceStart.get())) {
                throw e;
            }
            String reason = "the primary " + upstream.node() + " restarted or became unreachable: " + FailureText.of(e);
            throw context.rejoin().isUnderWay() ? new SourceLost(reason) : new OperationNotStarted(reason);
        } finally {
            // An attempt that has not passed the checks is repeated often, and has no steps to report.
            if (sourceStart.isPresent()) {
                LOG.atInfo()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("operation", "rewind")
                        .log("{} {} after {}", operation(), outcome, times.describe());
            }
        }
    }

    private boolean isSourceUpSince(String startTime) {
        try {
            return source().run(session -> session.text(START_TIME)).equals(startTime);
        } catch (OperationFailed unreachable) {
            return false;
        }
    }

    /**
     * Fails if other data is stored in the tablespace locations or in a linked pg_wal, because pg_rewind removes
     * everything else that it finds there.
     */
    private void requireOwnTablespaces() throws IOException, OperationFailed {
        int majorVersion =
                DataDirectoryProbe.majorVersion(context.files().data()).orElse(0);
        List<Path> others =
                new ArrayList<>(LinkedDirectories.foreignEntries(context.files().data(), majorVersion));
        new RetainedDirectories(context.files()).belowLinksOfPresent().ifPresent(owned -> others.add(owned.path()));
        if (!others.isEmpty()) {
            throw new CloneRequired("pg_rewind would remove " + others.get(0)
                    + ", which belongs to retained data. This node will be cloned");
        }
    }

    /**
     * Checks the source before anything is stopped.
     *
     * @return the time at which the source was started
     * @throws OperationNotStarted if a requirement is not met
     */
    private String requireSource() throws IOException, OperationFailed {
        new ManagedFiles(context).writePassFile();
        String startTime = source().run(session -> session.text(START_TIME));
        // The rewound server streams the WAL that makes it consistent.
        source().requireReady(1);
        source().requireSameSystem();
        List<Optional<String>> _ = source().run(session -> session.row(PRIVILEGE_CHECK));
        new RewindAccessCheck(context, upstream, step()).run();
        return startTime;
    }

    /**
     * Waits for the source's first checkpoint after its promotion. Until then pg_rewind up to version 15 sees the
     * previous timeline. Later versions would make this node recover from the source's last restartpoint, which can be
     * long before the last common checkpoint, in WAL that {@link SavedFiles} does not save.
     *
     * @throws OperationNotStarted if the checkpoint does not finish in time
     */
    private void awaitSourceCheckpoint(ProgressNote note) throws OperationFailed, InterruptedException {
        times.begin("waiting for the primary's checkpoint");
        Deadline deadline = Deadline.in(stallLimit);
        String awaited = "the first checkpoint of " + upstream.node() + " after its promotion";
        // One session is used throughout, so that a restart of the source ends the wait.
        try (ServerSession session = openSource()) {
            while (!Checkpoints.existsOnCurrentTimeline(session)) {
                if (deadline.hasPassed()) {
                    throw new OperationNotStarted(awaited + " has not finished yet");
                }
                note.show("waiting for " + awaited);
                Thread.sleep(POLL.toMillis());
            }
        } catch (SQLException e) {
            throw new OperationNotStarted(UpstreamRefusal.describe(upstream, e));
        }
    }

    private void begin(ProgressNote note) throws IOException, SQLException, OperationFailed, InterruptedException {
        // Records the identity of the data directory if that has not happened yet. A resumed rewind checks it.
        var _ = context.incarnation().read();
        times.begin("shutdown");
        ServerSnapshot before = stopCleanly();
        if (context.incarnation().damagedId().isPresent()) {
            throw new CloneRequired("cannot rewind: the data directory is damaged. This node will be cloned");
        }
        times.begin("saving divergent WAL");
        WalPosition end = before.endOr(new ServerStop(context).endOfWal(step()));
        Optional<Divergence> divergence;
        Optional<RewindState> state;
        TimelineHistory sourceHistory;
        try (ServerSession session = openSource()) {
            SourceWal source = new SourceWal(context, session);
            sourceHistory = source.history();
            Optional<String> conflict = context.historyConflict(sourceHistory);
            if (conflict.isPresent()) {
                throw new CloneRequired(conflict.get());
            }
            state = fork(end, source).map(fork -> new RewindState(Stage.COPYING, fork, end));
            if (state.isPresent()) {
                source.requireFrom(state.get().fork().lsn());
            }
            note.show("saving the WAL that only this node has");
            divergence = new DivergentWal(context).retain(upstream, session, before, step());
        }
        new CollectorLog(context).saveBeforeRewind(step());
        // The steps above read no data files of the source, so they run while it writes its checkpoint.
        awaitSourceCheckpoint(note);
        prepare(state, before.names(), note);
        context.rejoin().reached(Boundary.BEFORE_MARKER);
        context.rejoin().begin(operation(), state.map(RewindState::text));
        RewindProgram.Outcome outcome = runProgram(state, note);
        if (!outcome.mayHaveChanged()) {
            context.rejoin().end();
            saved.discard();
        }
        outcome.requireSuccess();
        if (outcome.mayHaveChanged()) {
            recover(state, note);
        } else {
            beginRecovery(note).join(divergence, sourceHistory.timeline());
        }
    }

    private void resume(RewindState state, ProgressNote note)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        requireCorrectProgram();
        if (!context.incarnation().isOfThisDirectory()) {
            throw new CloneRequired(
                    "cannot resume the rewind: the data directory has been replaced. This node will be cloned");
        }
        if (state.stage() == Stage.RECOVERING) {
            beginRecovery(note).complete(times);
            return;
        }
        if (state.stage() == Stage.COPYING) {
            times.begin("undo");
            note.show("undoing the interrupted run of pg_rewind");
            saved.undo();
            record(state.at(Stage.UNDONE));
        }
        awaitSourceCheckpoint(note);
        try (ServerSession session = openSource()) {
            SourceWal source = new SourceWal(context, session);
            // Only with the same fork does pg_rewind copy all the blocks again that the interrupted run has
            // overwritten.
            if (!fork(state.end(), source).equals(Optional.of(state.fork()))) {
                throw new CloneRequired("cannot resume the rewind: the history of " + upstream.node()
                        + " does not fork at " + state.fork() + ". This node will be cloned");
            }
        }
        prepare(Optional.of(state), RelationNames.NONE, note);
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
        times.begin("pg_rewind");
        ReplacedAutoConfig settings =
                ReplacedAutoConfig.of(context, context.files().data());
        RewindProgram.Outcome outcome = runProgram(state, new RewindProgram(context, note));
        settings.report(context.files().data(), "rewind");
        return outcome;
    }

    private RewindProgram.Outcome runProgram(Optional<RewindState> state, RewindProgram program)
            throws IOException, OperationFailed, InterruptedException {
        ControlData control = control();
        if (state.isEmpty()) {
            return program.run(upstream, control.walSegmentBytes(), stallLimit);
        }
        TargetTimeline timeline = TargetTimeline.expose(context.files(), control);
        try {
            return program.run(upstream, control.walSegmentBytes(), stallLimit);
        } finally {
            timeline.restore();
        }
    }

    /**
     * Stops the server cleanly, running crash recovery first if necessary. pg_rewind needs a target that was shut down
     * cleanly, and its own crash recovery would be blocked by the fence.
     */
    private ServerSnapshot stopCleanly() throws IOException, OperationFailed, InterruptedException {
        return new TargetShutdown(context, stallLimit).run();
    }

    /**
     * Fetches missing WAL segments from the source, and then saves the WAL that pg_rewind reads. A checkpoint after the
     * fork may have recycled the local segment with the last common checkpoint, and an interrupted run may have
     * truncated segments. The source's replication slot retains all of them.
     *
     * @param state empty if no fork is known, in which case pg_rewind is expected to find nothing to do
     */
    private void prepare(Optional<RewindState> state, RelationNames names, ProgressNote note)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        times.begin("saving common WAL");
        note.show("saving the WAL since the last common checkpoint");
        try (ServerSession session = openSource()) {
            SourceWal source = new SourceWal(context, session);
            source.reportFetches(note::show);
            if (state.isPresent()) {
                // The checkpoint of the source may have removed WAL.
                source.requireFrom(state.get().fork().lsn());
            }
            RewindSpaceCheck.require(context, session);
            if (state.isPresent()) {
                WalPosition end = state.get().end();
                Lsn fork = state.get().fork().lsn();
                TimelineHistory localHistory = new DivergentWal(context).historyOf(end.timeline());
                ControlData control = control();
                if (!context.rejoin().isUnderWay()) {
                    LocalWal own = new LocalWal(context.files().data(), localHistory, control.walSegmentBytes());
                    FileCopyCheck.beforeRewind(own, fork, control);
                }
                Lsn from =
                        new CommonCheckpoint(context.files().wal(), source, localHistory, fork).earliestRedo(control);
                source.fetchMissing(from, fork);
                saved.save(source, localHistory, from, end.lsn());
                times.begin("saving relation data");
                note.show("saving the relation data that " + upstream.node() + " does not have");
                new RewindComparison(context, upstream.node(), session, undecidedRelations, state.get(), stallLimit)
                        .run(saved, control, names);
                // The copies may have used the space.
                RewindSpaceCheck.require(context, session);
            }
            new RescuedWal(context).hold(source.history(), source.segmentBytes(), step());
        }
    }

    private void recover(Optional<RewindState> state, ProgressNote note)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (state.isPresent()) {
            times.begin("restoring common WAL");
            ControlData control = control();
            try (ServerSession session = openSource()) {
                SourceWal source = new SourceWal(context, session);
                WalPosition end = control.recoveryEnd().orElse(control.checkpoint());
                Lsn fork = state.get().fork().lsn();
                source.awaitFlushed(end, step());
                saved.supplyRecovery(source, fork);
                times.begin("checking for copied databases");
                note.show("checking the WAL of " + upstream.node() + " for copied databases");
                FileCopyCheck.afterRewind(context.files().data(), session, source, fork, end.lsn());
            }
            record(state.get().at(Stage.RECOVERING));
        }
        beginRecovery(note).complete(times);
    }

    private Optional<WalPosition> fork(WalPosition end, SourceWal source) throws IOException {
        return Fork.between(new DivergentWal(context).historyOf(end.timeline()), end, source.history());
    }

    private void record(RewindState state) throws IOException {
        context.rejoin().record(operation(), Optional.of(state.text()));
    }

    private String operation() {
        return LegacyText.rewindOperation(upstream.node().name());
    }

    private RewindRecovery beginRecovery(ProgressNote note) {
        times.begin("recovery");
        return new RewindRecovery(context, upstream, stallLimit, note);
    }

    private ControlData control() throws OperationFailed, InterruptedException {
        return context.programs().controlData(context.files().data(), step());
    }

    private RejoinSource source() {
        return new RejoinSource(context, upstream, step());
    }

    private ServerSession openSource() throws SQLException, OperationFailed {
        return context.sessions()
                .openUpstream(upstream, context.secrets().replicationPassword(), step().atMost(CONNECT));
    }

    /** Returns the deadline for one step. Starting and stopping PostgreSQL extend it while they make progress. */
    private Deadline step() {
        return Deadline.in(stallLimit);
    }
}
