package io.quorate.agent.feature.reconcile;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.archive.ArchiveReports;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.common.EventCode;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reconciles the WAL archive. Runs on its own thread, {@code archive}, because the user's archive command may be slow.
 */
public final class ArchiveReconciler implements AutoCloseable {

    /** For this long after a promotion, the server is checked at every interval if there is work. */
    private static final Duration TAKEOVER = Duration.ofSeconds(30);

    /** The time between two checks of the server afterwards: with work, after an event or a failure, and otherwise. */
    private static final Duration BUSY = Duration.ofSeconds(1);

    private static final Duration AFTER_CHANGE = Duration.ofSeconds(10);
    private static final Duration QUIET = Duration.ofMinutes(2);

    /**
     * How long to wait for the previous primary's archive position. It gives its archiver 5 s after the shutdown, and
     * then reports the position.
     */
    private static final Duration FORMER_PRIMARY_STOPS = Duration.ofSeconds(7);

    /**
     * How long to wait once the previous primary is a standby. Its archive position is then final, and arrives with one
     * of its next status reports.
     */
    private static final Duration FORMER_PRIMARY_REPORTS = Duration.ofSeconds(3);

    /** After the takeover, a check is followed by a pause of this many times its CPU time, which grows with the backlog. */
    private static final int PAUSE_FACTOR = 30;

    private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

    /** The time between two updates of the slot with which a standby retains unarchived WAL. */
    private static final Duration SLOT_INTERVAL = Duration.ofSeconds(10);

    private static final Duration EXIT_LIMIT = Duration.ofSeconds(1);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Journal journal;
    private final ServerArchive archive;
    private final ArchiveRecorder recorder;
    private final TaskRunner task = new TaskRunner(Task.ARCHIVE, this::reconcile);
    private Optional<Promotion> checkedPromotion = Optional.empty();
    private long promotedAtNanos;
    private long checkedAtNanos;
    private long slotCheckedAtNanos = System.nanoTime() - SLOT_INTERVAL.toNanos();
    private long checkedSettings;
    private long settingsChangedAtNanos = System.nanoTime() - TAKEOVER.toNanos();
    private Duration pause = Duration.ZERO;

    public ArchiveReconciler(
            NodeId self,
            ClusterLog log,
            StatusBoard board,
            Journal journal,
            ServerArchive archive,
            ArchiveRecorder recorder) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.journal = journal;
        this.archive = archive;
        this.recorder = recorder;
    }

    public void start(Scheduler scheduler) {
        scheduler.start(task);
    }

    @Override
    public void close() throws IOException {
        task.close();
        archive.prepareAgentExit(EXIT_LIMIT);
    }

    private boolean reconcile() throws IOException {
        ClusterState state = log.applied().state();
        try {
            return reconcile(state);
        } finally {
            recorder.poll(state, () -> new ClusterView(state, board.all(), SeenStatus.FRESH));
        }
    }

    private boolean reconcile(ClusterState state) throws IOException {
        Optional<NodeId> primary = state.primary().map(Promotion::holder);
        archive.refreshMark();
        reconcileSlot(state, primary);
        if (primary.isEmpty() || state.isInMaintenance(self)) {
            return false;
        }
        if (!primary.get().equals(self)) {
            follow(state.primary().orElseThrow());
            return true;
        }
        if (isDue(state)) {
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            long before = threads.getCurrentThreadCpuTime();
            for (String event : archive.poll(state.history(), reports(state), LIMIT)) {
                journal.note(Note.of(state.lastEpoch(), EventCode.WAL_ARCHIVE_CHECKED, event));
            }
            long used = threads.getCurrentThreadCpuTime() - before;
            pause = Duration.ofNanos(Math.min(PAUSE_FACTOR * used, MAX_PAUSE.toNanos()));
        }
        return !isWithin(TAKEOVER, promotedAtNanos) && !mayStartArchiving();
    }

    /**
     * Retains the unarchived WAL on a standby. The slot is dropped where nothing would advance it, and left alone during a
     * change of the primary, in which no WAL arrives.
     */
    private void reconcileSlot(ClusterState state, Optional<NodeId> primary) throws IOException {
        if (isWithin(SLOT_INTERVAL, slotCheckedAtNanos)) {
            return;
        }
        long previous = slotCheckedAtNanos;
        // After a failure, the next attempt waits for the interval too, so the failure does not block the other work.
        slotCheckedAtNanos = System.nanoTime();
        boolean hasQueried = (state.isInMaintenance(self) || state.isFollowing())
                ? archive.releaseUnarchivedWal(LIMIT)
                : state.established().isPresent()
                        && primary.isPresent()
                        && archive.retainUnarchivedWal(!primary.get().equals(self), LIMIT);
        if (!hasQueried) {
            slotCheckedAtNanos = previous;
        }
    }

    /**
     * Adopts the archive position that the primary reports. A new primary reports an old position until it has archived
     * the WAL that it inherited, and that must not replace the later position of the previous primary.
     */
    private void follow(Promotion primary) throws IOException {
        archive.standBy();
        Optional<WalPosition> archivedUpTo = board.last(primary.holder())
                .flatMap(seen -> seen.status().archived())
                .filter(mark -> mark.timeline().equals(primary.timeline())
                        || archive.mark().isEmpty());
        if (archivedUpTo.isPresent()) {
            archive.recordPrimaryMark(archivedUpTo.get());
        }
    }

    /**
     * Returns true if the server should be checked now. A new primary is checked immediately, because until it has
     * archived its inherited WAL, a restore to the latest state would silently lack rows.
     */
    private boolean isDue(ClusterState state) throws IOException {
        if (checkedSettings != state.postgresSettings().number()) {
            checkedSettings = state.postgresSettings().number();
            settingsChangedAtNanos = System.nanoTime();
        }
        if (!checkedPromotion.equals(state.primary())) {
            checkedPromotion = state.primary();
            promotedAtNanos = System.nanoTime();
        } else if (mayStartArchiving()) {
            if (isWithin(BUSY, checkedAtNanos)) {
                return false;
            }
        } else if (!isWithin(TAKEOVER, promotedAtNanos) && isWithin(pause, checkedAtNanos)) {
            return false;
        } else if (isWithin(task.isSettling() || !archive.isPolled() ? AFTER_CHANGE : QUIET, checkedAtNanos)) {
            boolean mayCheck = isWithin(TAKEOVER, promotedAtNanos) || !isWithin(BUSY, checkedAtNanos);
            if (!mayCheck || !archive.isPollDue()) {
                return false;
            }
        }
        checkedAtNanos = System.nanoTime();
        return true;
    }

    /**
     * Returns true shortly after a change of the parameters, which can start archiving without a promotion. Until there
     * is an archive mark, the next primary would not know which WAL it must archive.
     */
    private boolean mayStartArchiving() {
        return !archive.isArchiving() && isWithin(TAKEOVER, settingsChangedAtNanos);
    }

    private ArchiveReports reports(ClusterState state) {
        List<WalPosition> marks = board.all().values().stream()
                .map(SeenStatus::status)
                .filter(status -> status.systemIdentifier().equals(state.systemIdentifier()))
                .flatMap(status -> status.archived().stream())
                .toList();
        Optional<Timeline> parent = state.primary().map(Promotion::parentTimeline);
        boolean isFinishing = state.history().stream()
                .filter(former -> parent.equals(Optional.of(former.timeline()))
                        && !former.holder().equals(self))
                .flatMap(former -> board.last(former.holder()).stream())
                .filter(SeenStatus::isFresh)
                .anyMatch(seen -> isWithin(
                        seen.status().role() == NodeRole.STANDBY ? FORMER_PRIMARY_REPORTS : FORMER_PRIMARY_STOPS,
                        promotedAtNanos));
        return new ArchiveReports(marks, isFinishing);
    }

    private static boolean isWithin(Duration span, long startNanos) {
        return System.nanoTime() - startNanos < span.toNanos();
    }
}
