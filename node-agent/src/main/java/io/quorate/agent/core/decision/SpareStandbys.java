package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import java.util.List;
import java.util.Optional;

/**
 * Lets a synchronous standby be restarted without blocking commits. With sites, cascading or unfit standbys, it can be the only
 * one although other standbys are streaming, so it leaves the synchronous standbys before its server stops.
 */
public final class SpareStandbys {
    private SpareStandbys() {}

    /** Returns true if enough other streaming standbys could be synchronous instead of this one. */
    public static boolean canReplace(ClusterView view, NodeId node) {
        ClusterState state = view.state();
        Unfitness unfitness = Unfitness.in(view);
        List<NodeId> others = view.promotableExcept(Optional.of(node)).stream()
                .filter(Member::canBeSynchronous)
                .filter(member -> !member.placement().equals(Placement.DEFAULT) || unfitness.isLessFit(member.id()))
                .map(Member::id)
                // A standby has no status of itself, and in a pause its cascaded standbys would not return to the
                // primary.
                .filter(other -> view.cascadesFrom(other).equals(Optional.of(node))
                        ? !state.isLeasePaused()
                        : view.streamsFromPrimary(other))
                .toList();
        return state.established()
                .filter(record -> !record.isAlone() && !record.holder().equals(node))
                .filter(record -> new SiteSelection(state, record.holder()).usable(others) >= record.copies())
                .isPresent();
    }

    /** Returns true if a requested restart of this node waits until another standby has taken its place. */
    public static boolean holdBackRestart(NodeView own) {
        return own.memory().request() == ServerRequest.RESTART
                && own.state().isReliedOn(own.self())
                && leavesForRestart(own);
    }

    /** Returns true from the request until the server has stopped, so that the primary does not add the standby again. */
    public static boolean leavesForRestart(NodeView own) {
        boolean isRestarting = own.memory().request() == ServerRequest.RESTART
                || own.memory().operation().map(Operation::code).equals(Optional.of(OperationCode.RESTART));
        return isRestarting && canReplace(new ClusterView(own.state(), own.others(), SeenStatus.FRESH), own.self());
    }
}
