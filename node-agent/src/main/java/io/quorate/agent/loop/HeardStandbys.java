package io.quorate.agent.loop;

import io.quorate.agent.decision.Eligibility;
import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The standbys that a primary may have, and what each says of itself.
 *
 * @param self the primary
 * @param others what was heard of whoever spoke
 */
record HeardStandbys(NodeId self, ClusterState state, Map<NodeId, SeenStatus> others) {
    HeardStandbys {
        others = Map.copyOf(others);
    }

    /** Every other data node. */
    static Set<NodeId> of(ClusterState state, NodeId self) {
        Set<NodeId> standbys = new TreeSet<>();
        state.members().values().stream()
                .filter(Member::isData)
                .map(Member::id)
                .filter(node -> !node.equals(self))
                .forEach(standbys::add);
        return standbys;
    }

    Set<NodeId> all() {
        return of(state, self);
    }

    /** Standbys that could stream from this node in a moment. */
    Set<NodeId> expected() {
        Set<NodeId> expected = new TreeSet<>();
        for (NodeId node : all()) {
            fresh(node)
                    .filter(status -> isWaitedFor(node) && isAboutToStream(status))
                    .ifPresent(status -> expected.add(node));
        }
        return expected;
    }

    /** PostgreSQL asks for more WAL when it has replayed what is here. */
    private static boolean isAboutToStream(NodeStatus status) {
        if (status.replayDelay().isPresent() || status.bytesToReplay() > StandbySelection.CLOSE_BYTES) {
            return false;
        }
        return switch (status.state()) {
            case STREAMING, CATCHING_UP, FENCED -> status.notElectable().isEmpty() && !status.leavesSync();
            case RUNNING, CLONING, REWINDING, STARTING, STOPPED -> false;
        };
    }

    /** If the primary were lost now, an election could rest on that one. */
    boolean couldPromise(NodeId node) {
        Member member = state.members().get(node);
        return member != null
                && Eligibility.obstacles(new ClusterView(state, others, SeenStatus.FRESH), member)
                        .isEmpty();
    }

    /** Its agent is about to replace its data, or an operator wants no commit to wait for it. */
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
                .filter(Member::isWaitedFor)
                .isPresent();
    }

    /** Of its data directory, however long ago it was heard. */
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
