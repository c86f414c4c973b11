package io.quorate.agent.settings;

import io.quorate.agent.journal.Journal;
import io.quorate.agent.journal.Note;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.postgres.local.ServerArchive;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks after the WAL archive on a thread of its own, {@code archive}: the user's command may take its time. */
public final class ArchiveKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveKeeper.class);
    /** For what costs no session. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** So many intervals lie between two looks at a primary that has nothing new. */
    private static final int QUIET_INTERVALS = 10;

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Journal journal;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread keeper = new Thread(task, "archive");
        keeper.setDaemon(true);
        return keeper;
    });
    private String lastFailure = "";
    private Optional<Promotion> lookedAt = Optional.empty();
    private int intervalsSince;

    private ArchiveKeeper(NodeId self, ClusterLog log, StatusBoard board, Journal journal) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.journal = journal;
    }

    /** @param archive empty on a witness */
    public static ArchiveKeeper start(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<ServerArchive> archive) {
        ArchiveKeeper keeper = new ArchiveKeeper(self, log, board, journal);
        archive.ifPresent(fed -> {
            ScheduledFuture<?> unused = keeper.thread.scheduleWithFixedDelay(
                    () -> keeper.look(fed), INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        });
        return keeper;
    }

    private void look(ServerArchive archive) {
        ClusterState state = log.applied().state();
        Optional<NodeId> primary = state.primary().map(Promotion::holder);
        if (primary.isEmpty() || state.isInMaintenance(self)) {
            return;
        }
        try {
            if (primary.get().equals(self)) {
                if (!isDue(state, archive)) {
                    return;
                }
                for (String event : archive.look(state.history(), LIMIT)) {
                    journal.note(Note.of(state.lastEpoch(), event));
                }
            } else {
                Optional<WalPosition> whole =
                        board.last(primary.get()).map(SeenStatus::status).flatMap(status -> status.archived());
                if (whole.isPresent()) {
                    archive.heard(whole.get());
                }
            }
            lastFailure = "";
        } catch (IOException | RuntimeException e) {
            tell(e);
        }
    }

    /** A new primary does not wait: until it has handed over, a restore to the latest state lacks rows, and nothing tells. */
    private boolean isDue(ClusterState state, ServerArchive archive) {
        if (++intervalsSince < QUIET_INTERVALS && lookedAt.equals(state.primary()) && !archive.isLookDue()) {
            return false;
        }
        lookedAt = state.primary();
        intervalsSince = 0;
        return true;
    }

    /** What fails again and again is told once. */
    private void tell(Exception failure) {
        String words = String.valueOf(failure.getMessage());
        if (!words.equals(lastFailure)) {
            lastFailure = words;
            LOG.atWarn().addKeyValue("node", self).setCause(failure).log("the WAL archive cannot be looked after");
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
