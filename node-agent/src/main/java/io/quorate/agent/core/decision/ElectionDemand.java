package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.Switchover;

/** Describes what an election requires of a node's running operation, for which rule N20 would otherwise wait. */
public enum ElectionDemand {
    NONE,
    /** The node should promise (rules N46 and N66), so an operation that loses little by an interrupt must end. */
    PROMISE,
    /** The election depends on the data that a clone is about to replace, so even the copy must end. */
    OLD_DATA;

    public static ElectionDemand of(NodeView view) {
        if (view.state().lease().isPresent() || view.state().isFollowing()) {
            boolean isSuspected = view.suspicionOfOtherHolder().isPresent()
                    && view.memory().detectorResult().unreachableEpoch().isPresent();
            return isSuspected ? PROMISE : NONE;
        }
        boolean replacesData = view.server().dataDirectory() == DataDirectory.PRESENT
                && view.memory()
                        .operation()
                        .filter(operation -> operation.code() == OperationCode.CLONE)
                        .isPresent();
        boolean isChosen = view.state()
                .switchover()
                .filter(pending -> pending.kind() == Switchover.Kind.FAILOVER
                        && pending.to().equals(view.self()))
                .isPresent();
        return replacesData && (isChosen || view.state().isReliedOn(view.self())) ? OLD_DATA : PROMISE;
    }
}
