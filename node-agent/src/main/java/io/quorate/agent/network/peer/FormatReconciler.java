package io.quorate.agent.network.peer;

import io.quorate.agent.core.decision.FormatPlan;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.common.EventCode;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.LogStorage;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link FormatPlan} on the {@code format} thread. It raises the storage format of this node's Raft log
 * and, on the coordinator, the format version of the cluster.
 */
public record FormatReconciler(
        ClusterLog log, LogStorage storage, StatusBoard board, Journal journal, boolean isNewCluster) {
    private static final Logger LOG = LoggerFactory.getLogger(FormatReconciler.class);
    private static final Duration PROPOSAL_DEADLINE = Duration.ofSeconds(2);

    /** Returns true once this node and the cluster use the latest format. */
    public boolean reconcile() {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped()) {
            return false;
        }
        FormatPlan plan = FormatPlan.of(state, board.all());
        if (plan.storable() > storage.format()) {
            storage.storeInFormat(plan.storable());
        }
        if (plan.usable() > state.formatVersion() && log.leadership().isSelfReady() && !hasRemovedVoter(state)) {
            UseFormat next =
                    new UseFormat(plan.usable(), isNewCluster && plan.usable() >= ClusterCommand.DEGRADED_FORMAT);
            var _ = log.propose(next, PROPOSAL_DEADLINE).thenAccept(outcome -> report(state, next, outcome));
        }
        return Math.min(state.formatVersion(), storage.format()) >= ClusterState.FORMAT_VERSION;
    }

    /**
     * Returns true if a removed member is still a Raft voter. Such a node could become the leader, and the plan does
     * not check which formats its agent supports.
     */
    private boolean hasRemovedVoter(ClusterState state) {
        return state.departed().stream()
                .filter(removed -> state.members().values().stream()
                        .noneMatch(member -> member.id().equals(removed.id())
                                && member.raftIncarnation() == removed.raftIncarnation()))
                .anyMatch(log::isVoter);
    }

    /** Reports the outcome of the proposal. A proposal that was not applied is repeated by the next check. */
    private void report(ClusterState state, UseFormat next, ProposalOutcome outcome) {
        if (outcome instanceof ProposalOutcome.Applied) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.LOG_FORMAT_UPGRADED,
                    "the cluster switched to Raft log format " + next.version()
                            + ", which all members support; older agents can no longer participate"));
        } else {
            LOG.atInfo()
                    .addKeyValue("command", next)
                    .log("could not switch to the next Raft log format yet: {}", outcome);
        }
    }
}
