package io.quorate.agent.reconcile;

import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.settings.NodeSettings;
import io.quorate.common.EventCode;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the permanent replication slots. Runs on its own thread, {@code slots}, because PostgreSQL can take a
 * minute to create or advance a slot.
 */
public final class SlotReconciler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SlotReconciler.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Journal journal;
    private final Optional<NodeSettings> settings;
    private final PeriodicTask task = PeriodicTask.conditional("slots", this::poll, this::logFailure);

    private SlotReconciler(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<NodeSettings> settings) {
        this.board = board;
        this.self = self;
        this.log = log;
        this.journal = journal;
        this.settings = settings;
    }

    /**
     * Starts the reconciler.
     *
     * @param settings the server's settings; empty on a witness
     */
    public static SlotReconciler start(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<NodeSettings> settings) {
        SlotReconciler reconciler = new SlotReconciler(self, log, board, journal, settings);
        if (settings.isPresent()) {
            reconciler.task.start(Duration.ZERO, INTERVAL);
        }
        return reconciler;
    }

    private boolean poll() throws IOException {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped() || state.isInMaintenance(self)) {
            return false;
        }
        reconcile(settings.orElseThrow(), state);
        return true;
    }

    private void reconcile(NodeSettings server, ClusterState state) throws IOException {
        Optional<Upstream> primary = state.primary()
                .filter(promotion ->
                        !promotion.holder().equals(self) && state.members().containsKey(promotion.holder()))
                .map(promotion -> Upstream.of(state, board.all()));
        for (String event : server.reconcileSlots(state.postgresSettings(), primary, LIMIT)) {
            journal.note(Note.of(state.lastEpoch(), EventCode.SLOT_DATA_LOST, event));
        }
    }

    private void logFailure(Exception failure) {
        LOG.atWarn().addKeyValue("node", self).setCause(failure).log("could not synchronize replication slots");
    }

    @Override
    public void close() {
        task.close();
    }
}
