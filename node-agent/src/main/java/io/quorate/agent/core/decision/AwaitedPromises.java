package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines the nodes whose promises the coordinator still waits for in an election, before it chooses among the
 * promises that it has.
 */
final class AwaitedPromises {
    /**
     * How long an election waits for a node that is sending status reports but has not yet reported its WAL position.
     */
    static final Duration MAX_WAIT = Duration.ofSeconds(5);

    /** How long a new coordinator waits for nodes from which it has never received a status. */
    private static final Duration FIRST_STATUS_WAIT = Duration.ofSeconds(3);

    private AwaitedPromises() {}

    static List<NodeId> of(CoordinatorView view) {
        Candidacy candidacy = Candidacy.of(view.cluster());
        return view.cluster().promotableExcept(Optional.empty()).stream()
                .map(Member::id)
                .filter(node -> !view.state().isInMaintenance(node))
                .filter(node -> candidacy.promise(node).isEmpty())
                .filter(node -> isAwaited(view, view.statuses().get(node)))
                .toList();
    }

    private static boolean isAwaited(CoordinatorView view, @Nullable SeenStatus seen) {
        if (seen == null) {
            return view.leadingFor().compareTo(FIRST_STATUS_WAIT) < 0;
        }
        boolean isReporting = seen.isFresh() && couldReport(view, seen.status());
        return isReporting
                && view.withoutHolderFor().compareTo(MAX_WAIT) < 0
                && !isFailedLastHolder(view, seen.status());
    }

    /**
     * Returns true if the node can be expected to make a promise. A standby with delayed replay is not awaited, because
     * it cannot be elected and may not know its WAL position for a long time. The last lease holder is awaited even
     * then, because it can be elected and may have WAL that no other node has. A clone or a rewind may take hours, and
     * begins only when no election needs the node.
     */
    private static boolean couldReport(CoordinatorView view, NodeStatus status) {
        boolean isLate = status.replayDelay().isPresent() && !Eligibility.wasLastHolder(view.cluster(), status.node());
        boolean isRejoining = status.state() == NodeState.CLONING || status.state() == NodeState.REWINDING;
        return status.dataDirectory() == DataDirectory.PRESENT
                && !isRejoining
                && !isLate
                && status.notElectable().isEmpty();
    }

    /**
     * Returns true if the node is the failed lease holder and the election should not wait for it. A holder whose
     * server crashed released the lease immediately so that a standby can take over, and waiting for its crash recovery
     * would defeat that. A holder that let its lease expire but still reports (because its disk hangs or it receives no
     * messages) cannot promise until its server is in recovery. With async durability that holder is still awaited,
     * because it may have WAL that no other node has.
     */
    private static boolean isFailedLastHolder(CoordinatorView view, NodeStatus status) {
        return view.state()
                .vacancy()
                .filter(vacancy -> vacancy.lastHolder().equals(status.node()))
                .filter(vacancy -> !vacancy.positionIsFinal())
                .filter(vacancy -> vacancy.wasReleasedByHolder() || isNotNeeded(view, status))
                .isPresent();
    }

    private static boolean isNotNeeded(CoordinatorView view, NodeStatus status) {
        return status.role() != NodeRole.STANDBY
                && !view.state().activeSettings().isAsync();
    }
}
