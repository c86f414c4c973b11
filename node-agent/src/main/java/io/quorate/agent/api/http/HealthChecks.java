package io.quorate.agent.api.http;

import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Defines all health checks. Their paths and meanings follow Patroni (see "Patroni REST API" in its manual), so that
 * existing configurations keep working.
 */
final class HealthChecks {
    static final List<HealthCheck> ALL = List.of(
            HealthCheck.of(
                            "This node accepts writes: it holds the lease, and its server is the primary and accepts connections.",
                            (snapshot, query) -> snapshot.isPrimary(),
                            "/",
                            "/primary",
                            "/read-write",
                            "/master",
                            "/leader")
                    .ignoringTags(),
            HealthCheck.of(
                    "This is a standby cluster, and this node is the first voter by name that accepts read-only connections.",
                    (snapshot, query) -> snapshot.isStandbyLeader(snapshot.node()),
                    "/standby-leader",
                    "/standby_leader"),
            HealthCheck.of(
                    "This node is a standby that accepts read-only connections, has all its volumes and gives no wrong data, and load_balance is not false.",
                    HealthChecks::isReplica,
                    "/replica"),
            HealthCheck.of(
                    "Either /replica or /primary passes.",
                    HealthCheck.orPrimary(HealthChecks::isReplica),
                    "/read-only"),
            HealthCheck.of(
                    "/replica passes, and every acknowledged write has reached this standby.",
                    HealthChecks::isSynchronous,
                    "/synchronous",
                    "/sync"),
            HealthCheck.of(
                    "Either /synchronous or /primary passes.",
                    HealthCheck.orPrimary(HealthChecks::isSynchronous),
                    "/read-only-sync",
                    "/read-only-synchronous"),
            HealthCheck.of(
                    "/replica passes, and this standby is one of the synchronous standbys that commits wait for.",
                    HealthChecks::isInQuorum,
                    "/quorum"),
            HealthCheck.of(
                    "Either /quorum or /primary passes.",
                    HealthCheck.orPrimary(HealthChecks::isInQuorum),
                    "/read-only-quorum"),
            HealthCheck.of(
                    "/replica passes, and commits do not wait for this standby.",
                    HealthChecks::isAsynchronous,
                    "/asynchronous",
                    "/async"),
            HealthCheck.of(
                    "PostgreSQL responds on this node, in any role.", HealthChecks::isServerResponding, "/health"),
            HealthCheck.of(
                            "The agent's control loop has run recently, or the cluster is paused.",
                            HealthChecks::isAlive,
                            "/liveness")
                    .ignoringTags(),
            HealthCheck.of(
                            "/primary passes; or this node is a streaming standby whose lag is at most the lag parameter (default: max_lag_on_failover); or it is a witness that knows the Raft leader.",
                            HealthChecks::isReady,
                            "/readiness")
                    .ignoringTags());

    private HealthChecks() {}

    /** Returns true for a standby whose lag is unknown or above the query's limit for new connections. */
    static boolean isDrained(NodeSnapshot snapshot, Query query) {
        return snapshot.isStandby()
                && query.drainLag()
                        .filter(limit -> !isWithin(limit, lag(snapshot, false)))
                        .isPresent();
    }

    private static boolean isReplica(NodeSnapshot snapshot, Query query) {
        return snapshot.isLoadBalancedStandby()
                && (!query.excludesDelayed()
                        || snapshot.status().flatMap(NodeStatus::replayDelay).isEmpty())
                && (!query.wantsStreaming() || snapshot.isStreaming())
                && query.maxLag()
                        .map(maxLag -> isWithin(maxLag, lag(snapshot, false)))
                        .orElse(true);
    }

    /**
     * Returns true if the node is one of the synchronous standbys. This requires a known Raft leader, because a
     * partitioned node may have been removed from the set without knowing it.
     */
    private static boolean isInQuorum(NodeSnapshot snapshot, Query query) {
        return isReplica(snapshot, query) && snapshot.knowsLeader() && snapshot.isInSyncSet(snapshot.node());
    }

    private static boolean isSynchronous(NodeSnapshot snapshot, Query query) {
        return isInQuorum(snapshot, query) && snapshot.isSynchronous(snapshot.node());
    }

    private static boolean isAsynchronous(NodeSnapshot snapshot, Query query) {
        return isReplica(snapshot, query) && snapshot.knowsLeader() && !snapshot.isInSyncSet(snapshot.node());
    }

    private static boolean isServerResponding(NodeSnapshot snapshot, Query query) {
        return snapshot.status()
                .map(NodeStatus::role)
                .filter(role -> role == NodeRole.PRIMARY || role == NodeRole.STANDBY)
                .isPresent();
    }

    /**
     * Returns true if the control loop has run recently. The limit is at least the lease duration, so that a supervisor
     * does not kill a silent agent before its lease has expired.
     */
    private static boolean isAlive(NodeSnapshot snapshot, Query query) {
        Duration lease = snapshot.state().settings().leaseDuration();
        return snapshot.own()
                .filter(reported -> snapshot.isPaused()
                        || reported.isFresh(
                                reported.status().role() == NodeRole.PRIMARY ? lease : lease.multipliedBy(2)))
                .isPresent();
    }

    private static boolean isReady(NodeSnapshot snapshot, Query query) {
        boolean isWitness = snapshot.status()
                .filter(reported -> reported.role() == NodeRole.WITNESS)
                .isPresent();
        if (isWitness || snapshot.isPrimary()) {
            return snapshot.isPrimary() || snapshot.knowsLeader();
        }
        long maxLag = query.maxLag().orElse(snapshot.state().settings().maxLagOnFailoverBytes());
        return snapshot.isStandby()
                && !snapshot.cannotServeReads()
                && snapshot.isStreaming()
                && isWithin(maxLag, lag(snapshot, query.countsReceived()));
    }

    private static boolean isWithin(long maxLag, Optional<Long> lag) {
        return lag.filter(bytes -> bytes <= maxLag).isPresent();
    }

    private static Optional<Long> lag(NodeSnapshot snapshot, boolean countsReceived) {
        PrimaryWal primary = PrimaryWal.of(snapshot);
        return snapshot.status().flatMap(countsReceived ? primary::notReceived : primary::notReplayed);
    }
}
