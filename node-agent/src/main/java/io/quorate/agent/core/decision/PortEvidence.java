package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.consensus.model.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Concludes from the voters' probes whether a PostgreSQL port is blocked. This class has no side effects. */
public final class PortEvidence {
    /** A single node that cannot connect may itself be at fault. */
    static final int MIN_OBSERVERS = 2;

    private PortEvidence() {}

    /**
     * Returns true if a switchover should move the primary: its port is blocked for new connections, while a standby's
     * port is open and replication still works. If replication is blocked too, rule N87 applies instead.
     */
    public static boolean isPrimaryUnreachable(ClusterView view) {
        return view.primary()
                .filter(primary -> report(view, primary)
                                .filter(PortReport::streamsWhileBlocked)
                                .isPresent()
                        && isUnreachable(view, primary)
                        && view.promotableExcept(Optional.of(primary)).stream()
                                .anyMatch(standby -> isAlternative(view, standby.id(), primary)))
                .isPresent();
    }

    /** Returns true if the node's server answers locally, but the other nodes cannot reach its port. */
    public static boolean isUnreachable(ClusterView view, NodeId node) {
        return answersLocally(view, node) && isBlocked(view, node);
    }

    public static boolean answersLocally(ClusterView view, NodeId node) {
        return report(view, node).filter(PortReport::answersLocally).isPresent();
    }

    /**
     * Returns true if at least two nodes cannot reach the port, and fewer can. A witness that reaches no server does not
     * count, because a firewall may never have allowed it to.
     */
    public static boolean isBlocked(ClusterView view, NodeId node) {
        long failing = credibleFailures(view, node);
        return failing >= MIN_OBSERVERS && failing > reachingNodes(view, node).size();
    }

    /**
     * Returns true if some node cannot reach the port, and none can. That is enough to prefer another standby, because
     * only one other node may be left in an election.
     */
    public static boolean seemsBlocked(ClusterView view, NodeId node) {
        return credibleFailures(view, node) > 0 && reachingNodes(view, node).isEmpty();
    }

    /** Returns the nodes that cannot reach the port of the given node. */
    public static List<NodeId> failingNodes(ClusterView view, NodeId node) {
        return reporting(view, report -> report.unreachable().contains(node));
    }

    /** Returns the nodes that can reach the port of the given node. */
    public static List<NodeId> reachingNodes(ClusterView view, NodeId node) {
        return reporting(view, report -> report.reachable().contains(node));
    }

    /** Returns true if a node that cannot reach the primary can reach the standby. */
    public static boolean isAlternative(ClusterView view, NodeId standby, NodeId primary) {
        return !Collections.disjoint(failingNodes(view, primary), reachingNodes(view, standby))
                && !isBlocked(view, standby);
    }

    static List<NodeId> reporting(ClusterView view, Predicate<PortReport> condition) {
        return view.state().members().keySet().stream()
                .filter(node -> report(view, node).filter(condition).isPresent())
                .toList();
    }

    private static Optional<PortReport> report(ClusterView view, NodeId node) {
        return view.fresh(node).flatMap(NodeStatus::ports);
    }

    private static long credibleFailures(ClusterView view, NodeId node) {
        return failingNodes(view, node).stream()
                .filter(other -> view.fresh(other).orElseThrow().role() != NodeRole.WITNESS
                        || !report(view, other).orElseThrow().reachable().isEmpty())
                .count();
    }

    /** Returns true if the last lease ended because the port of this node was blocked. */
    static boolean hasJustGivenWay(ClusterView view, NodeId node) {
        return view.state()
                .vacancy()
                .filter(last -> last.lastHolder().equals(node)
                        && report(view, node)
                                .flatMap(PortReport::gaveWay)
                                .map(PortReport.GaveWay::epoch)
                                .equals(Optional.of(last.epoch())))
                .isPresent();
    }
}
