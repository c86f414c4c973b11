package io.quorate.agent.feature.reconcile;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskEvent;
import io.quorate.agent.os.TaskRunner;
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

/**
 * Repairs what the cluster relies on in this node's PostgreSQL, such as roles and privileges, regardless of who changed
 * it. Runs on its own thread, {@code upkeep}, periodically, and also shortly after this node is promoted, because the
 * standbys connect to it then.
 */
public final class ServerReconciler {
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
    private final ServerRepair server;
    private final TaskRunner task = new TaskRunner(Task.REPAIR, this::reconcile);
    private volatile Epoch primaryEpoch = Epoch.NONE;

    public ServerReconciler(NodeId self, ClusterLog log, StatusBoard board, Journal journal, ServerRepair server) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.journal = journal;
        this.server = server;
    }

    public void start(Scheduler scheduler) {
        log.subscribe(this::onApplied);
        scheduler.start(task);
        scheduler.start(TaskRunner.of(Task.SERVER_EDITS, () -> {
            ClusterState state = log.applied().state();
            if (state.isBootstrapped() && !state.isInMaintenance(self)) {
                scheduler.observe(TaskEvent.SERVER_EDIT, self, server.fingerprint(LIMIT));
            }
        }));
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
        server.limitSlotWal(view.dataMembersExcept(Optional.of(self)).stream()
                .map(member -> view.seen(member.id())
                        .flatMap(seen -> seen.status().remarks().slots())
                        .flatMap(SlotReport::walLimitGigabytes))
                .toList());
        for (String event : server.reconcile(promotion(state).isPresent(), LIMIT)) {
            journal.note(Note.of(state.lastEpoch(), EventCode.SERVER_REPAIRED, event));
        }
        return server.isIdle()
                && view.fresh(self)
                        .filter(own -> own.remarks().problems().isEmpty())
                        .isPresent();
    }
}
