package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.access.DataDirectoryLook;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.Divergence;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.StandbyName;
import io.quorate.agent.postgres.access.StandbyPosition;
import io.quorate.agent.postgres.access.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.access.UpstreamConfig;
import io.quorate.agent.postgres.access.UpstreamRefusal;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.process.ProgramRun;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes back what this node wrote after its line and the upstream's parted. */
public final class RewindRun {
    private static final Logger LOG = LoggerFactory.getLogger(RewindRun.class);
    private static final Duration END_LIMIT = Duration.ofSeconds(10);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    /** The node does nothing else meanwhile, and counts for nobody. One that lacks more than it gets in this time is better cloned. */
    private static final Duration JOIN = Duration.ofSeconds(30);

    private static final Duration POLL = Duration.ofMillis(100);
    /** The WAL that they need came with the rewind. */
    private static final Duration SLOTS = Duration.ofSeconds(10);

    /**
     * With {@code --progress} pg_rewind says this when it has read all that it has to know, just before "the point of no return"
     * ({@code pg_rewind.c}). Before that it may fail for what anybody has put into one of the two directories.
     */
    private static final String CHANGES_BEGIN = "need to copy";

    /** What it says each second from then on. */
    private static final Pattern PROGRESS = Pattern.compile("(?m)^ *[0-9]+/[0-9]+ kB \\([0-9]+%\\) copied\\R?");

    /** Up to this length, no part of what it said has been dropped. */
    private static final int WHOLE_OUTPUT = 8 * 1024;

    /** Fails for a role that lacks one of the functions that pg_rewind calls. */
    private static final String RIGHTS = "SELECT (SELECT count(*) FROM pg_ls_dir('.', true, false))::text,"
            + " (SELECT size FROM pg_stat_file('PG_VERSION', true))::text,"
            + " length(pg_read_binary_file('PG_VERSION'))::text,"
            + " length(pg_read_binary_file('PG_VERSION', 0, 1, true))::text";

    private final ServerContext on;

    public RewindRun(ServerContext on) {
        this.on = on;
    }

    public void run(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (on.rejoin().isUnderWay()) {
            throw new OperationFailed("the data directory is unfinished ("
                    + on.rejoin().operation().orElse("?") + ") and cannot be rewound: clone it");
        }
        requireOwnTablespaces();
        requireSource(upstream, deadline);
        try {
            runAgainst(upstream, deadline);
        } catch (IOException | SQLException | OperationFailed e) {
            if (!on.rejoin().isUnderWay()) {
                // What failed because the upstream has gone away says nothing of the data.
                requireSource(upstream, deadline);
            }
            throw e;
        }
    }

    /** pg_rewind removes whatever else it finds in their places. */
    private void requireOwnTablespaces() throws IOException, OperationFailed {
        int release = DataDirectoryLook.majorVersion(on.files().data()).orElse(0);
        List<Path> others = LinkedDirectories.ofOthers(on.files().data(), release);
        if (!others.isEmpty()) {
            throw new OperationFailed(
                    "pg_rewind would remove " + others.get(0) + ", which belongs to data that were kept: clone it");
        }
    }

    private void runAgainst(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ServerSnapshot before = stopCleanly(deadline);
        Optional<Divergence> divergence = keepAside(upstream, before, deadline);
        on.rejoin().reached(Boundary.BEFORE_MARKER);
        on.fence().restore();
        WalSegments wal = new WalSegments(on.files().data().resolve("pg_wal"));
        List<String> unarchived = wal.unarchived();
        if (rewind(upstream, deadline)) {
            wal.stillUnarchived(unarchived);
            complete(upstream, deadline);
        } else {
            requireSameLine(upstream, divergence);
            join(upstream, deadline);
        }
    }

    /**
     * pg_rewind goes by the timeline of the target's last checkpoint. A server that was promoted and lost before its first one has gone
     * over to a timeline that pg_rewind does not look at (up to version 15), and would never follow.
     */
    private static void requireSameLine(Upstream upstream, Optional<Divergence> divergence) throws OperationFailed {
        if (divergence.filter(Divergence::hasOwnTimeline).isPresent()) {
            throw new OperationFailed("pg_rewind finds nothing to take back, although this node's WAL ends at "
                    + divergence.get().end() + ", which node " + upstream.node() + " never had: clone it");
        }
    }

    /**
     * The program has seen that there is nothing to take back: the records of promotions did not tell. What the directory lacks of the
     * upstream's line comes from there alone.
     */
    private void join(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Timeline theirs;
        try (ServerSession session =
                on.sessions().openUpstream(upstream, on.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            theirs = new Timeline(Long.parseLong(session.text("SELECT timeline_id FROM pg_control_checkpoint()")));
        }
        Deadline soon = deadline.atMost(JOIN);
        startTowards(upstream, soon);
        soon.await("for WAL of timeline " + theirs, POLL, () -> isOn(theirs, soon));
    }

    /** A server that has not become consistent is not left running: it would be waited for, and have the wrong upstream one day. */
    private void startTowards(Upstream upstream, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        boolean isConsistent = false;
        try {
            new ServerStart(on).runTowards(upstream, deadline);
            isConsistent = true;
        } finally {
            if (!isConsistent && !on.processes().endAll(END_LIMIT)) {
                LOG.atError()
                        .addKeyValue("node", on.settings().node())
                        .log("a server that did not come up does not end");
            }
        }
    }

    /** Or on a later one, if the upstream was promoted once more. */
    private boolean isOn(Timeline timeline, Deadline deadline) {
        try (ServerSession session = on.sessions().openReplication(deadline.atMost(CONNECT))) {
            return !timeline.isAfter(StandbyPosition.of(session).timeline());
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("the server does not say where it is");
            return false;
        }
    }

    /**
     * What was copied is of one piece only once the WAL up to the end of the copying has been replayed, and the last of it is with the
     * upstream alone. Until then the marker stands: the directory is not to be trusted, and no server is left running in it.
     */
    private void complete(Upstream upstream, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        boolean isComplete = false;
        try {
            new SlotCopies(on).stage(upstream, deadline.atMost(SLOTS));
            new ServerStart(on).runTowards(upstream, deadline);
            on.rejoin().reached(Boundary.CONSISTENT);
            on.incarnation().renew();
            on.rejoin().reached(Boundary.INCARNATION_WRITTEN);
            on.rejoin().end();
            isComplete = true;
        } finally {
            if (!isComplete && !on.processes().endAll(END_LIMIT)) {
                LOG.atError()
                        .addKeyValue("node", on.settings().node())
                        .log("a server whose rewind was not completed does not end");
            }
        }
    }

    /** pg_rewind needs a target that was shut down cleanly; its own crash recovery would be ended by the fence. */
    private ServerSnapshot stopCleanly(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        ServerStop stop = new ServerStop(on);
        ServerSnapshot before = ServerSnapshot.of(on, deadline);
        stop.run(deadline);
        if (!on.programs().controlData(on.files().data(), deadline).isCleanlyShutDown()) {
            new ServerStart(on).run(deadline);
            before = ServerSnapshot.of(on, deadline);
            stop.run(deadline);
        }
        return before;
    }

    /**
     * Until its first checkpoint after a promotion has ended, the source's pg_control names the timeline before.
     *
     * @throws NotBegun saying what is missing
     */
    private void requireSource(Upstream upstream, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        new ManagedFiles(on).writePassFile();
        RejoinSource source = new RejoinSource(on, upstream, deadline);
        // The rewound server gets from there the WAL that makes it consistent.
        source.requireReady(1);
        source.requireSameSystem();
        List<Optional<String>> unused = source.ask(session -> session.row(RIGHTS));
        String password = on.secrets().replicationPassword();
        deadline.await(
                "for the first checkpoint of " + upstream.node() + " after its promotion",
                POLL,
                () -> hasCheckpointOfItsTimeline(upstream, password, deadline));
    }

    private Optional<Divergence> keepAside(Upstream upstream, ServerSnapshot before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        String password = on.secrets().replicationPassword();
        try (ServerSession session = on.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            Optional<Divergence> kept = new DivergentWal(on).keepAside(upstream, session, before, deadline);
            RewindRoom.require(on, session);
            new RescuedWal(on).hold(DivergentWal.historyOfUpstream(session), WalSegments.bytes(session), deadline);
            return kept;
        }
    }

    private boolean hasCheckpointOfItsTimeline(Upstream upstream, String password, Deadline deadline)
            throws OperationFailed {
        try (ServerSession session = on.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            return session.isTrue("SELECT upper(lpad(to_hex(timeline_id), 8, '0'))"
                    + " = left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) FROM pg_control_checkpoint()");
        } catch (SQLException e) {
            throw new NotBegun(UpstreamRefusal.words(upstream, e));
        }
    }

    /**
     * The marker stands from before the first change; a run that changed nothing takes it away.
     *
     * @return whether the directory was changed
     */
    private boolean rewind(Upstream upstream, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String conninfo =
                UpstreamConfig.conninfo(
                                StandbyName.ofCopy(on.settings().node()),
                                upstream,
                                on.files().passwords()) + " dbname="
                        + UpstreamConfig.DATABASE;
        on.rejoin().begin("rewind to " + upstream.node());
        ProgramRun run = on.programs()
                .run(
                        "pg_rewind",
                        List.of(
                                "-D",
                                on.files().data().toString(),
                                "--source-server=" + conninfo,
                                "--progress",
                                "--no-ensure-shutdown"),
                        deadline);
        on.rejoin().reached(Boundary.PROGRAM_ENDED);
        on.fence().restore();
        new RescuedWal(on).keepRemoved();
        on.rejoin().reached(Boundary.FENCE_RESTORED);
        new ManagedFiles(on).cleanAutoConfig(on.files().data());
        boolean isWholeOutput =
                !run.isTimedOut() && run.isReadToEnd() && run.output().length() < WHOLE_OUTPUT;
        boolean hasChangedNothing = isWholeOutput && !run.output().contains(CHANGES_BEGIN);
        if (hasChangedNothing) {
            on.rejoin().end();
        }
        if (!run.isSuccess()) {
            throw new OperationFailed(
                    "pg_rewind " + PROGRESS.matcher(run.summary()).replaceAll("")
                            + (hasChangedNothing ? "" : " (the data directory is unfinished now: clone it)"));
        }
        return !hasChangedNothing;
    }
}
