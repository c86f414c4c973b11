package io.quorate.agent.reconcile;

import io.quorate.agent.decision.operator.SlotProtection;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.SlotReport;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.service.SlotWait;
import io.quorate.agent.settings.NodeSettings;
import io.quorate.common.EventCode;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the replication slots of consumers. Runs on its own thread, {@code slots}, because PostgreSQL can take a
 * minute to create or advance a slot.
 */
public final class SlotReconciler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SlotReconciler.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration TICK = Duration.ofSeconds(1);

    /** The time after a change in which every tick checks the slots, because a switchover may be waiting for a copy. */
    private static final Duration SETTLING = Duration.ofSeconds(20);

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Journal journal;
    private final Optional<NodeSettings> settings;
    private final PeriodicTask task = PeriodicTask.conditional("slots", this::poll, this::logFailure);
    private volatile List<?> lastApplied = List.of();
    private List<?> lastSituation = List.of();
    private Deadline settled = Deadline.in(Duration.ZERO);
    private Deadline nextCheck = Deadline.in(Duration.ZERO);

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
            log.subscribe(reconciler::onApplied);
            reconciler.task.start(Duration.ZERO, TICK);
        }
        return reconciler;
    }

    private void onApplied(AppliedState applied) {
        List<?> now = relevantParts(applied.state());
        if (!now.equals(lastApplied)) {
            lastApplied = now;
            task.runSoon();
        }
    }

    private static List<?> relevantParts(ClusterState state) {
        return List.of(state.postgresSettings().number(), state.primary(), state.lastSwitchoverId());
    }

    private boolean poll() throws IOException {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped() || state.isInMaintenance(self)) {
            return false;
        }
        ClusterView view = new ClusterView(state, board.all(), SeenStatus.FRESH);
        List<Optional<SlotReport>> others = view.dataMembersExcept(Optional.of(self)).stream()
                .map(member -> view.seen(member.id())
                        .flatMap(seen -> seen.status().remarks().slots()))
                .toList();
        List<?> situation = List.of(relevantParts(state), others, view.streamsFromPrimary(self));
        if (!situation.equals(lastSituation)) {
            lastSituation = situation;
            settled = Deadline.in(SETTLING);
        }
        if (settled.hasPassed() && !nextCheck.hasPassed()) {
            return false;
        }
        nextCheck = Deadline.in(INTERVAL.minus(TICK.dividedBy(2)));
        reconcile(settings.orElseThrow(), state, others);
        return true;
    }

    /** Returns what a stop of this node would now do to the slots. May be called from any thread. */
    public SlotWait.Risk riskOfStop() throws IOException {
        ClusterView view = new ClusterView(log.applied().state(), board.all(), SeenStatus.FRESH);
        Optional<NodeId> successor =
                view.primary().filter(self::equals).flatMap(primary -> SlotProtection.successorOnStop(view));
        if (successor.isEmpty()) {
            return SlotWait.Risk.NONE;
        }
        List<String> slots = SlotProtection.isUrgent(view)
                ? List.of()
                : settings.orElseThrow().protectedSlots(LIMIT);
        return new SlotWait.Risk(SlotProtection.obstacle(view, successor.get(), slots), SlotProtection.warnings(view));
    }

    private void reconcile(NodeSettings server, ClusterState state, List<Optional<SlotReport>> others)
            throws IOException {
        Optional<Upstream> primary = state.primary()
                .filter(promotion ->
                        !promotion.holder().equals(self) && state.members().containsKey(promotion.holder()))
                .map(promotion -> Upstream.of(state, board.all()));
        for (String event : server.reconcileSlots(state.postgresSettings(), primary, others, LIMIT)) {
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
