package io.quorate.agent.core.observation;

import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One node's view of the cluster at one moment: the applied state, and the latest status of every node. Unknown values
 * are empty, never a default.
 *
 * @param statuses the status of every node that has ever reported one
 * @param reachableWithin a node whose last report is older than this counts as unreachable
 */
public record ClusterView(ClusterState state, Map<NodeId, SeenStatus> statuses, Duration reachableWithin) {
    public ClusterView {
        statuses = Map.copyOf(statuses);
    }

    /** Returns the status of the node if it is recent. */
    public Optional<NodeStatus> fresh(NodeId node) {
        return seen(node).filter(seen -> seen.isFresh(reachableWithin)).map(SeenStatus::status);
    }

    /** Returns whether the node's latest status reports damaged table or index files. */
    public boolean isDamaged(NodeId node) {
        return seen(node)
                .filter(seen -> seen.status().remarks().reportsDamage())
                .isPresent();
    }

    /** Returns a view in which a node behind a flapping link stays reachable. */
    public ClusterView toleratingGaps() {
        return new ClusterView(state, statuses, Collections.max(List.of(reachableWithin, SeenStatus.INTERMITTENT)));
    }

    /** Returns what the node has measured recently. */
    public Latencies latencies(NodeId node) {
        return seen(node)
                .filter(seen -> seen.isFresh(reachableWithin) || seen.isFresh(SeenStatus.INTERMITTENT))
                .flatMap(seen -> seen.status().remarks().health())
                .map(HealthReport::latencies)
                .orElse(Latencies.UNKNOWN);
    }

    public Optional<SeenStatus> seen(NodeId node) {
        return Optional.ofNullable(statuses.get(node));
    }

    public boolean isReachable(NodeId node) {
        return fresh(node).isPresent();
    }

    public Optional<NodeId> holder() {
        return state.lease().map(Lease::holder);
    }

    /**
     * Returns the lease holder if it has been promoted in its epoch and has recently reported that it is the primary.
     */
    public Optional<NodeId> primary() {
        return state.primary()
                .map(Promotion::holder)
                .filter(node -> fresh(node)
                        .filter(status -> status.role() == NodeRole.PRIMARY)
                        .isPresent());
    }

    /** Returns what the standbys are to stream from: the {@link #primary}, or the source of a standby cluster. */
    public Optional<NodeId> followed() {
        return primary().or(() -> state.sourceServer().map(server -> Source.NODE));
    }

    /** Returns true if the node is streaming from the current primary, directly or through its configured upstream. */
    public boolean streamsFromPrimary(NodeId node) {
        return followed().isPresent()
                && fresh(node)
                        .filter(status -> status.state() == NodeState.STREAMING)
                        .filter(status -> status.upstream().equals(followed())
                                || cascadesFrom(node)
                                        .filter(this::streamsFromPrimary)
                                        .isPresent())
                        .isPresent();
    }

    /** Returns the configured upstream of the node if its WAL receiver points there. */
    public Optional<NodeId> cascadesFrom(NodeId node) {
        return state.layout()
                .placementOf(node)
                .upstream()
                .filter(upstream -> fresh(node).flatMap(NodeStatus::upstream).equals(Optional.of(upstream)));
    }

    /** Returns the members that take part in elections of the primary, other than the given node, ordered by name. */
    public List<Member> promotableExcept(Optional<NodeId> node) {
        return dataMembersExcept(node).stream().filter(Member::isVoter).toList();
    }

    /** Returns the PostgreSQL system identifier of the cluster, or that of the primary until one is recorded. */
    public Optional<Long> systemIdentifier() {
        return state.systemIdentifier().or(() -> primary().flatMap(this::fresh).flatMap(NodeStatus::systemIdentifier));
    }

    /** Returns the members whose last status, however old, came from an agent without {@link NodeStatus#setsSenderTimeout}. */
    public List<Member> earlierAgents() {
        return state.members().values().stream()
                .filter(member -> seen(member.id())
                        .filter(seen -> !seen.status().setsSenderTimeout())
                        .isPresent())
                .toList();
    }

    /** Returns the data members other than the given node, ordered by name. */
    public List<Member> dataMembersExcept(Optional<NodeId> node) {
        return state.members().values().stream()
                .filter(Member::isData)
                .filter(member -> !node.equals(Optional.of(member.id())))
                .toList();
    }

    /**
     * Returns how many bytes the member's WAL is behind the primary's. Returns empty if either position is unknown, or
     * if the member is not on the primary's timeline history.
     */
    public Optional<Long> lagOf(NodeId node) {
        Optional<WalPosition> ahead = primary()
                .flatMap(this::positionOf)
                .or(() -> state.sourceServer().filter(server -> isSourceUp()).map(SourceServer::position));
        Optional<WalPosition> behind = positionOf(node);
        if (ahead.isEmpty()
                || behind.isEmpty()
                || primary().filter(node::equals).isPresent()) {
            return Optional.empty();
        }
        if (state.relationTo(ahead.get().timeline(), behind.get()) != WalHistory.Relation.IN_LINE) {
            return Optional.empty();
        }
        return Optional.of(ahead.get().lsn().bytesSince(behind.get().lsn()));
    }

    /**
     * Returns how much longer the lease holder may accept writes: the time that it reported, minus the age of the
     * report.
     */
    public Optional<Duration> leaseRemaining() {
        return holder().filter(this::isReachable)
                .flatMap(this::seen)
                .flatMap(seen -> seen.status()
                        .leaseRemaining()
                        .map(left -> left.minus(seen.age()))
                        .map(left -> left.isNegative() ? Duration.ZERO : left));
    }

    /** Returns the end of the node's WAL, if the node has reported it recently. */
    public Optional<WalPosition> positionOf(NodeId node) {
        Optional<NodeStatus> status = fresh(node);
        Optional<Timeline> timeline = status.flatMap(NodeStatus::timeline);
        Optional<Lsn> lsn = status.flatMap(NodeStatus::lsn);
        return timeline.isPresent() && lsn.isPresent()
                ? Optional.of(new WalPosition(timeline.get(), lsn.get()))
                : Optional.empty();
    }

    /** Returns true if this is a standby cluster whose source has a primary, or a streaming standby, that no node has failed to reach. */
    public boolean isSourceUp() {
        return state.sourceServer().filter(SourceServer::isLive).isPresent()
                && state.members().keySet().stream()
                        .flatMap(node -> fresh(node).stream())
                        .flatMap(status -> status.remarks().problems().stream())
                        .noneMatch(problem -> problem.code() == ProblemCode.SOURCE_UNAVAILABLE);
    }
}
