package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Fact;
import io.quorate.agent.core.decision.NodeFacts;
import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Receiver;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Tracks whether this node has finished its part of a restart, a rebuild, a switchover or a data replacement, which it
 * has when its server serves clients again. A pause does not hold such a node back. Confined to the loop thread.
 */
final class UnfinishedRequest {
    /**
     * How long a node may spend between operations without finishing. After that the request has failed, and a pause
     * must protect the server from further attempts.
     */
    static final Duration LIMIT = Duration.ofMinutes(5);

    private final Stopwatch sinceUpdate;
    private Duration left = Duration.ZERO;
    private Epoch seenEpoch = Epoch.NONE;

    UnfinishedRequest(LongSupplier nanoTime) {
        sinceUpdate = new Stopwatch(nanoTime);
    }

    boolean isPresent() {
        return left.compareTo(Duration.ZERO) > 0;
    }

    void update(NodeView view, NodeFacts facts) {
        if (facts.is(Fact.CLUSTER_STOPPED) || facts.is(Fact.IN_MAINTENANCE)) {
            left = Duration.ZERO;
        } else if (isRequested(view, facts) || hasMissedSwitchover(view, facts)) {
            left = LIMIT;
        } else if (isPresent() && view.memory().operation().isEmpty()) {
            left = isServing(view, facts) ? Duration.ZERO : left.minus(sinceUpdate.elapsed());
        }
        sinceUpdate.restart();
    }

    /** A standby that is down takes no part in a request for another node, because an operator may have stopped it. */
    private static boolean isRequested(NodeView view, NodeFacts facts) {
        boolean isUp = facts.server() != Server.DOWN;
        return facts.request() == ServerRequest.RESTART
                || facts.request() == ServerRequest.REINIT
                || (isUp && facts.identity() == Identity.FORMER)
                || view.state()
                        .switchover()
                        .filter(pending -> pending.kind() == Switchover.Kind.SWITCHOVER)
                        .filter(pending -> isUp || pending.from().equals(Optional.of(view.self())))
                        .isPresent();
    }

    /** Returns true, once per epoch, if this standby's agent was away during the switchover that began the epoch. */
    private boolean hasMissedSwitchover(NodeView view, NodeFacts facts) {
        ClusterState state = view.state();
        if (facts.server() != Server.STANDBY
                || !facts.is(Fact.PRIMARY_RECORDED)
                || state.lastEpoch().equals(seenEpoch)) {
            return false;
        }
        seenEpoch = state.lastEpoch();
        return !view.server().epoch().equals(seenEpoch)
                && state.lease()
                        .flatMap(Lease::predecessor)
                        .filter(before -> before.successor().isPresent() && !before.expectsLastHolder())
                        .isPresent();
    }

    private static boolean isServing(NodeView view, NodeFacts facts) {
        boolean isFollowing = (facts.receiver() == Receiver.AT_PRIMARY || facts.receiver() == Receiver.MUST_MOVE)
                && view.server().receiver().isStreaming()
                && !facts.is(Fact.PORT_CLOSED);
        return facts.is(Fact.ADMITS_CLIENTS) && (view.server().process().isPrimary() || isFollowing);
    }
}
