package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import java.time.Duration;
import java.util.List;

/**
 * Decides whether this node keeps clients from reaching the primary. A server that has not followed a primary since its
 * start rejects clients in pg_hba.conf, because it may have rows that the cluster has discarded. So does one that would
 * give {@link WrongData}. libpq does not try the next host after that error, but it does after a refused connection. The agent needs only the Unix socket.
 */
public final class BlockedClients {
    /** A node normally follows or begins its rewind within this time, and then needs no additional restart. */
    public static final Duration LIMIT = Duration.ofSeconds(2);

    private BlockedClients() {}

    /** Returns true if the server is in recovery and rejects clients or must do so, while another node may be the primary. */
    public static boolean areRejected(NodeView view) {
        return view.server().process() == ServerProcess.IN_RECOVERY
                && (!view.server().admitsClients() || view.memory().exclusion().fromReads())
                && mayHaveOtherPrimary(view);
    }

    /** Returns false during an election, in which this node may be promoted, or asked for its WAL position over TCP. */
    private static boolean mayHaveOtherPrimary(NodeView view) {
        if (view.state().isFollowing()) {
            // Until the source has a primary, it may need this node for the last WAL of a demotion.
            return FactEvaluation.isPrimaryUp(view);
        }
        List<NodeRole> others = view.others().values().stream()
                .filter(SeenStatus::isFresh)
                .filter(seen ->
                        view.state().layout().placementOf(seen.status().node()).isVoter())
                .map(seen -> seen.status().role())
                .toList();
        boolean isKnown = FactEvaluation.isPrimaryRecorded(view) || others.contains(NodeRole.PRIMARY);
        return (isKnown && view.suspicionOfOtherHolder().isEmpty())
                || others.size() < view.state().layout().voters().size() / 2;
    }
}
