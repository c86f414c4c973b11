package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Guard;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.decision.NodeFacts.Work;
import java.util.List;

/**
 * The rules that prevent two nodes from writing, and that prevent a stopping node from starting new work. They come
 * first in the rule table and take precedence over everything else.
 *
 * <p>While the cluster is paused, a server that is merely unhealthy is not killed (N03, N05, N07), and neither is a
 * hung server in maintenance mode (N03). A server that must not write, or that writes to another cluster's data, is
 * killed even during a pause (N02, N04). These rules apply only to servers that an agent of this node has started or
 * whose data belonged to the cluster; any other server is {@link Server#FOREIGN}.
 */
final class SafetyRules {
    static final List<NodeRule> RULES = List.of(
            new NodeRule(
                    "N01",
                    "the Raft server in this process has failed, so the agent must be restarted: fence PostgreSQL and exit",
                    facts -> facts.is(Fact.LOG_DEAD),
                    NodeAction.FENCE_AND_EXIT),
            new NodeRule(
                    "N18",
                    "the data directory was renamed, removed or hidden by a mount: kill PostgreSQL, unless the cluster is paused",
                    facts -> facts.server() == Server.DISPLACED && facts.work() != Work.BUSY && !facts.isKnownPaused(),
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N02",
                    "PostgreSQL accepts writes without a valid lease: kill it immediately",
                    facts -> facts.isWritable() && !facts.standing().mayWrite(),
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N03",
                    "PostgreSQL has exceeded the timeout for responding, starting up or writing to disk: kill it, unless the cluster is paused or the node is in maintenance mode",
                    facts -> facts.server() == Server.HUNG
                            && facts.work() != Work.BUSY
                            && !facts.isKnownPaused()
                            && !facts.is(Fact.IN_MAINTENANCE),
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N04",
                    "PostgreSQL accepts writes, but its data does not belong to this cluster: kill it immediately",
                    facts -> facts.isWritable() && facts.hasOtherSystemIdentifier(),
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N05",
                    "PostgreSQL accepts writes, but its promotion is not recorded in the Raft log: kill it and promote it again, unless the cluster is paused",
                    facts -> facts.isPrimary()
                            && !facts.is(Fact.PROMOTION_RECORDED)
                            && facts.standing().isKnown()
                            && !facts.isOperating()
                            && !facts.is(Fact.PAUSED),
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N06",
                    "PostgreSQL accepts writes, but the fence is missing from its data directory: kill it, because a restart must not make it writable",
                    facts -> facts.isPrimary()
                            && !facts.is(Fact.FENCE_STANDS)
                            && !facts.isOperating()
                            && !facts.isKnownPaused(),
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N07",
                    "the cluster is paused, and the fence is missing from the primary's data directory: restore the fence while the server keeps running",
                    facts -> facts.isPrimary()
                            && !facts.is(Fact.FENCE_STANDS)
                            && facts.work() == Work.IDLE
                            && facts.isKnownPaused(),
                    NodeAction.RESTORE_FENCE),
            new NodeRule(
                    "N19",
                    "an operator is stopping this node: switch over if another node can take over, and shut down PostgreSQL cleanly",
                    facts -> facts.is(Fact.STOPPING) && facts.work() == Work.IDLE,
                    NodeAction.STOP),
            new NodeRule(
                    "N28",
                    "the data directory does not belong to this cluster, and a guard would kill any server in it: stop the guard",
                    facts -> facts.server() == Server.FOREIGN
                            && facts.guard() != Guard.DEAD
                            && facts.standing().isKnown()
                            && !facts.isOperating(),
                    NodeAction.DISMISS_GUARD),
            new NodeRule(
                    "N08",
                    "this node was removed from the cluster: kill PostgreSQL",
                    facts -> facts.standing() == Standing.NO_MEMBER
                            && !facts.hasNoUsableData()
                            && facts.server() != Server.DOWN
                            && facts.server() != Server.FOREIGN,
                    NodeAction.KILL_SERVER),
            new NodeRule(
                    "N17",
                    "this node was removed from the cluster: keep voting until it has been removed from the Raft group",
                    facts -> facts.standing() == Standing.NO_MEMBER,
                    NodeAction.WAIT));

    private SafetyRules() {}
}
