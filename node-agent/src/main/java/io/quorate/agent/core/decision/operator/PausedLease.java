package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Hint;
import io.quorate.common.PauseHints;
import io.quorate.consensus.model.PauseState;
import java.util.Optional;

/** Chooses the hints for a lease that does not expire because the cluster is paused or resuming. */
final class PausedLease {
    private PausedLease() {}

    /** Returns the way out if the holder of such a lease is unreachable. */
    static Optional<Hint> ofUnreachableHolder(ClusterView view) {
        return view.state()
                .lease()
                .filter(lease -> view.state().isLeasePaused() && !view.isReachable(lease.holder()))
                .map(lease -> PauseHints.holderUnreachable(
                        lease.holder().name(), lease.epoch().number()));
    }

    /** Returns the way out if the holder's agent is reachable, but leaves a server that is not primary as it is. */
    static Optional<Hint> ofIdleHolder(ClusterView view) {
        boolean isOperating = view.holder()
                .flatMap(view::fresh)
                .flatMap(NodeStatus::operation)
                .isPresent();
        return view.state().leasePause() == PauseState.Kind.PAUSED && !isOperating
                ? view.holder().map(holder -> PauseHints.serverDown(holder.name()))
                : Optional.empty();
    }

    /** Returns the way out for a standby whose server is down. An interrupted rebuild leaves no data to start. */
    static Hint ofStoppedStandby(ClusterView view, NodeStatus status) {
        boolean hasData = status.dataDirectory() == DataDirectory.PRESENT;
        String fact = "the agent does not " + (hasData ? "start PostgreSQL" : "clone a standby") + " in a pause: run ";
        if (!hasData && !ReinitPreflight.check(view, status.node(), false).isEmpty()) {
            return Hint.forPause(fact + "'clusterctl resume'", "clusterctl resume");
        }
        String command = (hasData ? "clusterctl restart " : "clusterctl reinit ") + status.node();
        return Hint.forPause(fact + "'" + command + "' or 'clusterctl resume'", command);
    }

    /** Returns the hint for a cluster that is resuming. */
    static Optional<Hint> ofResume(ClusterView view) {
        return ofUnreachableHolder(view)
                .or(() -> view.state()
                        .lease()
                        .map(lease -> PauseHints.resumeIncomplete(
                                lease.holder().name(), lease.epoch().number())));
    }
}
