package io.quorate.agent.feature.reconcile;

import io.quorate.agent.core.decision.operator.SlotProtection;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.service.SlotWait;
import io.quorate.common.EventCode;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reconciles the replication slots of consumers. Runs on its own thread, {@code slots}, because PostgreSQL can take a
 * minute to create or advance a slot.
 */
public record SlotReconciler(NodeId self, ClusterLog log, StatusBoard board, Journal journal, NodeSettings settings)
        implements SlotWait.Check {

    private static final Duration LIMIT = Duration.ofSeconds(5);

    public void poll() throws IOException {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped() || state.isInMaintenance(self)) {
            return;
        }
        ClusterView view = new ClusterView(state, board.all(), SeenStatus.FRESH);
        List<Optional<SlotReport>> others = view.dataMembersExcept(Optional.of(self)).stream()
                .map(member -> view.seen(member.id())
                        .flatMap(seen -> seen.status().remarks().slots()))
                .toList();
        reconcile(state, others);
    }

    /** Returns what a stop of this node would now do to the slots. May be called from any thread. */
    @Override
    public SlotWait.Risk run() throws IOException {
        ClusterView view = view();
        Optional<NodeId> successor = successor(view);
        if (successor.isEmpty()) {
            return SlotWait.Risk.NONE;
        }
        List<String> slots = SlotProtection.isUrgent(view) ? List.of() : settings.protectedSlots(LIMIT);
        return new SlotWait.Risk(SlotProtection.obstacle(view, successor.get(), slots), SlotProtection.warnings(view));
    }

    @Override
    public List<String> refusals(boolean acceptsUnloggedLoss) {
        ClusterView view = view();
        return successor(view).isEmpty()
                ? List.of()
                : settings.switchoverLosses(view).refusals(acceptsUnloggedLoss, false);
    }

    private ClusterView view() {
        return new ClusterView(log.applied().state(), board.all(), SeenStatus.FRESH);
    }

    private Optional<NodeId> successor(ClusterView view) {
        return view.primary().filter(self::equals).flatMap(primary -> SlotProtection.successorOnStop(view));
    }

    private void reconcile(ClusterState state, List<Optional<SlotReport>> others) throws IOException {
        Optional<Upstream> primary = state.primary()
                .filter(promotion ->
                        !promotion.holder().equals(self) && state.members().containsKey(promotion.holder()))
                .map(promotion -> Upstream.of(state, board.all()));
        for (String event : settings.reconcileSlots(state.postgresSettings(), primary, others, LIMIT)) {
            journal.note(Note.of(state.lastEpoch(), EventCode.SLOT_DATA_LOST, event));
        }
    }
}
