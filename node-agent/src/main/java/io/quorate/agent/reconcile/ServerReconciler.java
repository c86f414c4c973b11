package io.quorate.agent.reconcile;

import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.common.EventCode;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs what the cluster relies on in this node's PostgreSQL, such as roles and privileges, regardless of who changed
 * it. Runs on its own thread, {@code upkeep}, every 5 s, and also shortly after this node is promoted, because the
 * standbys connect to it then.
 */
public final class ServerReconciler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerReconciler.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    /**
     * The delay of the check after a promotion. Clients are normally connected by then. If the standbys cannot connect
     * without a repair, the primary waits for them much longer than this.
     */
    private static final Duration AFTER_PROMOTION = Duration.ofMillis(300);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Journal journal;
    private final Optional<ServerRepair> upkeep;
    private final PeriodicTask task = PeriodicTask.conditional("upkeep", this::reconcile, this::logFailure);
    private volatile Epoch primaryEpoch = Epoch.NONE;

    private ServerReconciler(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<ServerRepair> upkeep) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.journal = journal;
        this.upkeep = upkeep;
    }

    /**
     * Starts the reconciler.
     *
     * @param upkeep performs the repairs; empty on a witness
     */
    public static ServerReconciler start(
            NodeId self, ClusterLog log, StatusBoard board, Journal journal, Optional<ServerRepair> upkeep) {
        ServerReconciler reconciler = new ServerReconciler(self, log, board, journal, upkeep);
        if (upkeep.isPresent()) {
            log.subscribe(reconciler::onApplied);
            reconciler.task.start(Duration.ZERO, INTERVAL);
        }
        return reconciler;
    }

    private void onApplied(AppliedState applied) {
        Epoch epoch = promotion(applied.state()).map(Promotion::epoch).orElse(Epoch.NONE);
        boolean isNew = !epoch.equals(primaryEpoch);
        primaryEpoch = epoch;
        if (isNew && !epoch.equals(Epoch.NONE)) {
            task.runAfter(AFTER_PROMOTION);
        }
    }

    /** Returns the current promotion if this node is the primary. */
    private Optional<Promotion> promotion(ClusterState state) {
        return state.primary().filter(promotion -> promotion.holder().equals(self));
    }

    private boolean reconcile() throws IOException, InterruptedException {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped() || state.isInMaintenance(self)) {
            return false;
        }
        ServerRepair server = upkeep.orElseThrow();
        // An adoption reads Debian's configuration until the cluster has its data.
        if (state.systemIdentifier().isPresent()) {
            server.unregisterFromDebian()
                    .forEach(event -> journal.note(Note.of(state.lastEpoch(), EventCode.SERVER_REPAIRED, event)));
        }
        ClusterView view = new ClusterView(state, board.all(), SeenStatus.FRESH);
        boolean hasEarlierStandby = view.earlierAgents().stream().anyMatch(Member::isData);
        // The limit is left as it is while the version of another node is unknown.
        if (hasEarlierStandby
                || view.promotableExcept(Optional.of(self)).stream()
                        .allMatch(member -> view.seen(member.id()).isPresent())) {
            server.limitAllWalSenders(hasEarlierStandby);
        }
        for (String event : server.reconcile(promotion(state).isPresent(), LIMIT)) {
            journal.note(Note.of(state.lastEpoch(), EventCode.SERVER_REPAIRED, event));
        }
        return true;
    }

    private void logFailure(Exception failure) {
        LOG.atWarn()
                .addKeyValue("node", self)
                .setCause(failure)
                .log("could not check and repair the PostgreSQL server");
    }

    @Override
    public void close() {
        task.close();
    }
}
