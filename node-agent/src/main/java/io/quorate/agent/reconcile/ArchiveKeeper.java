package io.quorate.agent.reconcile;

import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.StatusBoard;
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
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks after the WAL archive on a thread of its own, {@code archive}: the user's command may take its time. */
public final class ArchiveKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveKeeper.class);
    /** Files are checked this often, and so is the server while a new primary has inherited files pending. */
    private static final Duration INTERVAL = Duration.ofMillis(250);

    /** For this long after a promotion, the server is checked at every interval if there is work. */
    private static final Duration TAKEOVER = Duration.ofSeconds(30);

    /** The time between two checks of the server afterwards, with and without work. */
    private static final Duration BUSY = Duration.ofSeconds(1);

    private static final Duration QUIET = Duration.ofSeconds(10);

    /** The previous primary gives its archiver 5 s after the shutdown, and then reports its mark. */
    private static final Duration FORMER_PRIMARY_STOPS = Duration.ofSeconds(7);

    /** Once the previous primary is a standby, its mark is final and arrives with one of its next reports. */
    private static final Duration FORMER_PRIMARY_REPORTS = Duration.ofSeconds(3);

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Journal journal;
    private final Optional<ServerArchive> serverArchive;
    private final PeriodicTask task = PeriodicTask.conditional("archive", this::look, this::logFailure);
    private Optional<Promotion> lookedAt = Optional.empty();
    private long promotedAtNanos;
    private long lookedAtNanos;

    private ArchiveKeeper(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<ServerArchive> archive) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.journal = journal;
        this.serverArchive = archive;
    }

    /** @param archive empty on a witness */
    public static ArchiveKeeper start(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<ServerArchive> archive) {
        ArchiveKeeper keeper = new ArchiveKeeper(self, log, board, journal, archive);
        if (archive.isPresent()) {
            keeper.task.start(INTERVAL, INTERVAL);
        }
        return keeper;
    }

    private boolean look() throws IOException {
        ServerArchive archive = serverArchive.orElseThrow();
        ClusterState state = log.applied().state();
        Optional<NodeId> primary = state.primary().map(Promotion::holder);
        archive.refreshMark();
        if (primary.isEmpty() || state.isInMaintenance(self)) {
            return false;
        }
        if (primary.get().equals(self)) {
            if (!isDue(state, archive)) {
                return false;
            }
            for (String event : archive.look(state.history(), reports(state), LIMIT)) {
                journal.note(Note.of(state.lastEpoch(), EventCode.WAL_ARCHIVE_CHECKED, event));
            }
        } else {
            follow(state.primary().orElseThrow(), archive);
        }
        return true;
    }

    /** Until a new primary has archived what it inherited, it reports an old mark. That must not replace the later one of the previous primary. */
    private void follow(Promotion primary, ServerArchive archive) throws IOException {
        archive.standBy();
        Optional<WalPosition> whole = board.last(primary.holder())
                .flatMap(seen -> seen.status().archived())
                .filter(mark -> mark.timeline().equals(primary.timeline())
                        || archive.mark().isEmpty());
        if (whole.isPresent()) {
            archive.heard(whole.get());
        }
    }

    /** A new primary does not wait: until it has handed over, a restore to the latest state lacks rows, and nothing tells. */
    private boolean isDue(ClusterState state, ServerArchive archive) throws IOException {
        if (!lookedAt.equals(state.primary())) {
            lookedAt = state.primary();
            promotedAtNanos = System.nanoTime();
        } else if (isWithin(QUIET, lookedAtNanos)) {
            boolean mayLook = isWithin(TAKEOVER, promotedAtNanos) || !isWithin(BUSY, lookedAtNanos);
            if (!mayLook || !archive.isLookDue()) {
                return false;
            }
        }
        lookedAtNanos = System.nanoTime();
        return true;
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

    private void logFailure(Exception failure) {
        LOG.atWarn().addKeyValue("node", self).setCause(failure).log("the WAL archive cannot be looked after");
    }

    @Override
    public void close() {
        task.close();
    }
}
