package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.TransferProgress;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Copies the upstream's data directory into a fresh one, which takes the old one's place when it is whole. */
public final class CloneRun {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration STOP = Duration.ofMinutes(1);
    private static final Duration SLOT_RELEASE = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(50);
    /** For the primary's logical slots, and the WAL that their consumers have still to read. What does not come with the clone comes late. */
    private static final Duration SLOTS = Duration.ofMinutes(5);

    private final ServerContext on;
    private final Claim claim;

    /** Whether what stands in the data directory's place is this node's to replace. */
    @FunctionalInterface
    public interface Claim {
        /** @throws OperationFailed when it has to be left alone */
        void check() throws IOException, OperationFailed;

        /** The database system that the copy has to be of, by its identifier; empty: that of the data which it replaces, if there are any. */
        default Optional<Long> system() {
            return Optional.empty();
        }
    }

    public CloneRun(ServerContext on, Claim claim) {
        this.on = on;
        this.claim = claim;
    }

    /**
     * What stands in the data directory is in nobody's way until the copy is whole: whatever fails before that, it is started again.
     *
     * @param begins is called when nothing speaks against it any more, before the server is stopped
     * @param stallLimit how long pg_basebackup may copy nothing, which includes the wait for the checkpoint of the upstream
     */
    public void run(Upstream upstream, Runnable begins, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Deadline deadline = Deadline.in(stallLimit);
        CloneLayout layout = new ClonePreflight(on, upstream, claim.system(), deadline).run();
        int release = new RejoinSource(on, upstream, deadline).release();
        PostgresPrograms programs = on.programs().ofRelease(release, deadline);
        RewindRun.abandon(on);
        begins.run();
        ServerSnapshot before = stopStandby(deadline);
        ReplacedDirectory replaced = new ReplacedDirectory(on);
        if (isOfOneSystem()) {
            replaced.describe(upstream, before, Deadline.in(stallLimit));
        } else {
            replaced.forget();
        }
        IncompleteClone incomplete = new IncompleteClone(on);
        copy(programs, upstream, layout, incomplete, stallLimit);
        on.rejoin().reached(Boundary.BEFORE_MARKER);
        on.rejoin().begin("clone from " + upstream.node());
        DirectoryPlaces places = new DirectoryPlaces(on);
        Optional<Path> aside = places.moveAside();
        replaced.settle(aside);
        on.rejoin().reached(Boundary.MOVED_ASIDE);
        places.moveIntoPlace(on.files().cloning());
        on.rejoin().reached(Boundary.MOVED_INTO_PLACE);
        on.incarnation().renew();
        on.rejoin().reached(Boundary.INCARNATION_WRITTEN);
        on.rejoin().end();
        incomplete.end();
        new SlotCopies(on).stage(upstream, Deadline.in(SLOTS));
        replaced.tell(upstream, aside);
    }

    /** After an upgrade of PostgreSQL the WAL of the old data says nothing about the new ones. */
    private boolean isOfOneSystem() {
        Optional<Long> present = DataDirectoryLook.systemIdentifier(on.files());
        return claim.system().isEmpty() || present.isEmpty() || present.equals(claim.system());
    }

    private void copy(
            PostgresPrograms programs,
            Upstream upstream,
            CloneLayout layout,
            IncompleteClone incomplete,
            Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Path fresh = on.files().cloning();
        incomplete.begin(layout);
        try (ProgressNote note = on.problems().progressOf("clone")) {
            List<String> arguments = arguments(upstream, fresh, layout, Deadline.in(stallLimit));
            // Not the work of its processes: the one that streams WAL keeps writing when the copy hangs.
            TransferProgress progress = new TransferProgress(note);
            Deadline deadline = Deadline.afterStall(stallLimit, () -> {
                if (progress.measure().isEmpty()) {
                    note.show("waiting for the checkpoint of " + upstream.node());
                }
                return progress.measure();
            });
            ProgramRun run = programs.run("pg_basebackup", arguments, deadline, progress::read);
            if (!run.isSuccess()) {
                throw new OperationFailed("pg_basebackup " + TransferProgress.summary(run));
            }
            new StandingFence(fresh).restore();
            new WalSegments(fresh.resolve(ServerFiles.WAL)).markArchived(on.writer());
            new ManagedFiles(on).cleanAutoConfig(fresh);
            // The copy may have taken hours, and somebody may have given the node up meanwhile.
            claim.check();
        } catch (IOException | SQLException | OperationFailed e) {
            incomplete.removeAbandoned();
            throw e;
        }
    }

    /**
     * A standby whose rewind did not help runs again by now. In an unfinished directory nobody is asked: a server that an agent was
     * just starting when it was lost may never come as far as to answer, and has nothing to lose.
     */
    private ServerSnapshot stopStandby(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (on.processes().all().isEmpty()) {
            return ServerSnapshot.NOTHING;
        }
        boolean isUnfinished = on.rejoin().isUnderWay();
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            if (!SessionLook.of(session).isInRecovery()) {
                throw new OperationFailed(
                        "a server that accepts writes runs in the data directory: it is left as it is");
            }
        } catch (SQLException e) {
            if (!isUnfinished) {
                throw e;
            }
        }
        if (isUnfinished) {
            endUnfinished(deadline);
            return ServerSnapshot.NOTHING;
        }
        ServerSnapshot before = ServerSnapshot.of(on, deadline);
        new ServerStop(on).run(deadline.atMost(STOP));
        return before;
    }

    private void endUnfinished(Deadline deadline) throws OperationFailed {
        if (!on.processes().endAll(deadline.atMost(STOP).remaining())) {
            throw new OperationFailed("the server of an unfinished data directory does not end: processes "
                    + on.processes().all());
        }
    }

    private List<String> arguments(Upstream upstream, Path fresh, CloneLayout layout, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        String name = StandbyName.ofCopy(on.settings().node());
        List<String> arguments = new ArrayList<>(List.of(
                "-D",
                fresh.toString(),
                "-d",
                UpstreamConfig.conninfoOfProgram(name, upstream, on.files().passwords()),
                "--wal-method=stream",
                "--checkpoint=fast",
                "--progress",
                // An overloaded primary may be too slow to ask for a reply within wal_sender_timeout.
                "--status-interval=1",
                "--no-password"));
        arguments.addAll(layout.arguments());
        if (hasFreeSlot(upstream, deadline)) {
            arguments.add("--slot=" + UpstreamConfig.slotOf(on.settings().node()));
        }
        return arguments;
    }

    /**
     * With this node's slot, the upstream keeps the WAL that follows the clone until the node streams. One that PostgreSQL has given up is of
     * no use, and ends a copy from version 18 on; the upstream's agent makes it anew.
     */
    private boolean hasFreeSlot(Upstream upstream, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        String password = on.secrets().replicationPassword();
        Deadline release = deadline.atMost(SLOT_RELEASE);
        try (ServerSession session = on.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            while (true) {
                List<List<Optional<String>>> slot = session.rows(
                        "SELECT active, wal_status FROM pg_replication_slots WHERE slot_name = ?",
                        UpstreamConfig.slotOf(on.settings().node()));
                boolean isTaken = !slot.isEmpty() && slot.get(0).get(0).equals(Optional.of("t"));
                if (!isTaken || release.hasPassed()) {
                    return !isTaken && !slot.isEmpty() && !slot.get(0).get(1).equals(Optional.of("lost"));
                }
                // The sender of the server that was just stopped.
                Thread.sleep(POLL.toMillis());
            }
        }
    }
}
