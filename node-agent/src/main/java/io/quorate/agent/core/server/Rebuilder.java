package io.quorate.agent.core.server;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.CloneOptions;
import java.time.Duration;
import java.util.Optional;

/** Builds this node's data from a backup, a standby or the primary. The rules of {@link PostgresServer} apply. */
@FunctionalInterface
public interface Rebuilder {
    /**
     * Chooses a source and copies it, with the same result as {@link PostgresServer#cloneFrom}. Only a rebuild in place
     * does not retain the previous data.
     *
     * @param cluster a view with a recorded primary, in which no election needs this node
     * @param request the options of {@code clusterctl reinit}; empty for an automatic clone, which continues the last
     *     request if the node has not streamed since
     * @param onStart called at most once, when nothing prevents the copy any more and before the server is stopped
     */
    ActionResult<Void> rebuild(
            ClusterView cluster, Optional<CloneOptions> request, Duration stallLimit, Runnable onStart);
}
