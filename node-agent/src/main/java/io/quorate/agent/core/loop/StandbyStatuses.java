package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Cascade;
import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.PortEvidence;
import io.quorate.agent.core.decision.sync.ObservedStandby;
import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The potential standbys of a primary, with the status that each has reported.
 *
 * @param self the primary
 * @param others the latest status of every node that has reported one
 */
record StandbyStatuses(NodeId self, ClusterState state, Map<NodeId, SeenStatus> others) {
    StandbyStatuses {
        others = Map.copyOf(others);
    }

    /** Returns all voting data nodes except {@code self}. */
    static Set<NodeId> of(ClusterState state, NodeId self) {
        Set<NodeId> standbys = new TreeSet<>();
        state.members().values().stream()
                .filter(Member::isPromotable)
                .map(Member::id)
                .filter(node -> !node.equals(self))
                .forEach(standbys::add);
        return standbys;
    }

    Set<NodeId> all() {
        return of(state, self);
    }

    /** Returns the standbys that are expected to stream from this node shortly. */
    Set<NodeId> expected() {
        Set<NodeId> expected = new TreeSet<>();
        for (NodeId node : all()) {
            fresh(node)
                    .filter(status -> isWaitedFor(node) && !isToCascade(node) && isAboutToStream(status))
                    .ifPresent(status -> expected.add(node));
        }
        return sites().select(expected);
    }

    boolean isToCascade(NodeId node) {
        return new Cascade(new ClusterView(state, others, SeenStatus.FRESH), node)
                .upstream()
                .isPresent();
    }

    SiteSelection sites() {
        return new SiteSelection(state, self);
    }

    ObservedStandby.Distance distance(NodeId node) {
        if (!sites().isRemote(node)) {
            return ObservedStandby.Distance.LOCAL;
        }
        return follows(node) ? ObservedStandby.Distance.REMOTE_FOLLOWING : ObservedStandby.Distance.REMOTE;
    }

    private static boolean isAboutToStream(NodeStatus status) {
        return switch (status.state()) {
            case STREAMING, CATCHING_UP, FENCED -> StandbySelection.canConfirmSoon(status);
            case RUNNING, CLONING, REWINDING, STARTING, STOPPED -> false;
        };
    }

    /** Returns true if an election could rely on the node's promise, should the primary fail now. */
    boolean couldPromise(NodeId node, Set<NodeId> unreachable) {
        Member member = state.members().get(node);
        ClusterView view = new ClusterView(state, others, SeenStatus.FRESH);
        // A synchronous standby with the most WAL must be elected, even if no client can reach it.
        return member != null
                && Eligibility.obstacles(view, member).isEmpty()
                && !(unreachable.contains(node) && PortEvidence.seemsBlocked(view, node));
    }

    /**
     * Returns true if the node's agent is about to replace its data, or an operator has excluded the node from
     * synchronous replication.
     */
    boolean isLeaving(NodeId node) {
        return !isWaitedFor(node)
                || Optional.ofNullable(others.get(node))
                        .filter(seen -> seen.status().leavesSync())
                        .isPresent();
    }

    /** Returns whether the node's agent reports a running standby that streams from this node or is trying to. */
    boolean follows(NodeId node) {
        return fresh(node)
                .filter(status -> status.state() == NodeState.STREAMING || status.state() == NodeState.CATCHING_UP)
                .filter(status -> status.upstream().equals(Optional.of(self)))
                .isPresent();
    }

    private boolean isWaitedFor(NodeId node) {
        return Optional.ofNullable(state.members().get(node))
                .filter(Member::canBeSynchronous)
                .isPresent();
    }

    /** Returns the last reported incarnation of the node's data directory, regardless of the age of the report. */
    Optional<Incarnation> incarnation(NodeId node) {
        return incarnation(node, others);
    }

    static Optional<Incarnation> incarnation(NodeId node, Map<NodeId, SeenStatus> others) {
        return Optional.ofNullable(others.get(node)).map(SeenStatus::status).flatMap(NodeStatus::incarnation);
    }

    private Optional<NodeStatus> fresh(NodeId node) {
        return Optional.ofNullable(others.get(node)).filter(SeenStatus::isFresh).map(SeenStatus::status);
    }
}
