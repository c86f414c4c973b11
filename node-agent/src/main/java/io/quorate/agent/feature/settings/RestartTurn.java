package io.quorate.agent.feature.settings;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides when a standby that needs a restart may restart. Standbys restart one after another, so that commits on the
 * primary always have a synchronous standby. Each standby measures its own wait and does not coordinate with the
 * others. Not thread-safe.
 */
final class RestartTurn {
    /** The time allowed for each standby. It exceeds a restart plus the offset between the standbys' checks. */
    private static final Duration PER_STANDBY = Duration.ofSeconds(10);

    private final NodeId self;
    private OptionalLong neededSince = OptionalLong.empty();

    RestartTurn(NodeId self) {
        this.self = self;
    }

    /**
     * Returns true if this standby may restart now. Returns false while the cluster is paused or
     * this node is in maintenance, because the server would not be started again.
     */
    boolean isDue(ClusterState state, boolean isNeeded, long nanos) {
        if (!isNeeded || state.pause().kind() != PauseState.Kind.RUNNING || state.isInMaintenance(self)) {
            neededSince = OptionalLong.empty();
            return false;
        }
        neededSince = OptionalLong.of(neededSince.orElse(nanos));
        return nanos - neededSince.getAsLong() >= PER_STANDBY.toNanos() * standbysBefore(state);
    }

    /**
     * Returns the number of standbys that restart before this one. During a failover the result is 0, because no commit
     * waits for a standby then, and one standby must take over.
     */
    private long standbysBefore(ClusterState state) {
        Optional<NodeId> holder = state.lease().map(Lease::holder);
        return state.members().values().stream()
                .filter(member -> member.isData() && (holder.isPresent() || state.isFollowing()))
                .map(Member::id)
                .filter(node -> !holder.equals(Optional.of(node)) && node.compareTo(self) < 0)
                .count();
    }
}
