package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Work;
import io.quorate.agent.core.observation.ServerRequest;
import java.util.List;
import java.util.stream.Stream;

/**
 * The rule table that every node applies to itself. The first matching rule wins, so the order defines the policy:
 * first the rules that prevent two nodes from writing, then those that keep the lease, and then the long operations,
 * one at a time.
 */
public final class NodeRules {
    private static final NodeRule BUSY = new NodeRule(
            "N20",
            "an operation is running, or the last one failed recently: wait",
            facts -> facts.work() != Work.IDLE,
            NodeAction.WAIT);
    /** Without this rule, clients would wait for commits that no standby confirms, and could read stale data. */
    private static final NodeRule ISOLATED = new NodeRule(
            "N64",
            "no other node responds to this primary, and the others may be electing a new one: reject client connections",
            facts -> facts.is(Fact.UNHEARD) && facts.server() == Server.PRIMARY && facts.is(Fact.ADMITS_CLIENTS),
            NodeAction.REFUSE_CLIENTS);

    /**
     * This rule also applies while the cluster is paused. A pause may start right after the suspicion, and the primary
     * would otherwise be left without its standbys.
     */
    private static final NodeRule SUSPICION_CLEARED = new NodeRule(
            "N65",
            "a lease renewal has cleared the suspicion during which this node made its promise: follow the lease holder again",
            facts -> facts.is(Fact.PROMISE_VOID)
                    && facts.server() == Server.STANDBY
                    && facts.identity() == Identity.SAME
                    && facts.lineage() == Lineage.IN_LINE
                    && facts.is(Fact.FENCE_STANDS)
                    && !facts.is(Fact.IN_MAINTENANCE),
            NodeAction.FOLLOW);

    private static final NodeRule DETACHED = new NodeRule(
            "N61",
            "the cluster is being detached or has been detached: start no other operation",
            facts -> facts.is(Fact.GIVEN_BACK) || facts.is(Fact.RELEASED),
            NodeAction.WAIT);

    /**
     * These rules also apply while the cluster is paused. Without them, a primary would wait for standbys that are
     * gone, or would keep rejecting clients.
     */
    private static final List<NodeRule> DURABILITY = List.of(
            new NodeRule(
                    "N22",
                    "the synchronous standbys, or their record in the Raft log, must change: take the next safe step",
                    facts -> facts.standing().mayWrite()
                            && facts.server() == Server.PRIMARY
                            && facts.is(Fact.PROMOTION_RECORDED)
                            && facts.is(Fact.SYNC_DUE)
                            && !facts.is(Fact.HANDOVER_ASKED),
                    NodeAction.KEEP_SYNC),
            new NodeRule(
                    "N24",
                    "the epoch is established, and enough standbys have confirmed the recovered WAL: accept client connections",
                    facts -> facts.standing().mayWrite()
                            && facts.server() == Server.PRIMARY
                            && !facts.is(Fact.ADMITS_CLIENTS)
                            && facts.is(Fact.PROMOTION_RECORDED)
                            && facts.is(Fact.MAY_ADMIT)
                            && !facts.is(Fact.UNHEARD)
                            && !facts.is(Fact.HANDOVER_ASKED),
                    NodeAction.ADMIT_CLIENTS));

    /** This rule also applies while the cluster is paused, because a reload does not start or stop the server. */
    private static final NodeRule RELOAD = new NodeRule(
            "N25",
            "an operator requested a configuration reload: reload PostgreSQL",
            facts -> facts.request() == ServerRequest.RELOAD && (facts.isPrimary() || facts.server() == Server.STANDBY),
            NodeAction.RELOAD);

    /**
     * The fence is maintained even in maintenance mode, so that an operator who starts the server cannot create a
     * second primary.
     */
    private static final List<NodeRule> MAINTENANCE = List.of(
            new NodeRule(
                    "N26",
                    "this node is in maintenance mode, and the fence is missing from its data directory: restore the fence",
                    facts -> facts.is(Fact.IN_MAINTENANCE)
                            && (facts.server() == Server.STANDBY || facts.server() == Server.DOWN)
                            && facts.identity() == Identity.SAME
                            && !facts.is(Fact.FENCE_STANDS),
                    NodeAction.RESTORE_FENCE),
            new NodeRule(
                    "N27",
                    "this node is in maintenance mode: leave PostgreSQL to the operator",
                    facts -> facts.is(Fact.IN_MAINTENANCE),
                    NodeAction.WAIT));

    /** These rules precede the rewind and the clone, whose repeated failures would otherwise delay them indefinitely. */
    private static final List<NodeRule> PORT = List.of(
            new NodeRule(
                    "N79",
                    "this node cannot follow a primary yet, and clients stop at its rejections: restart PostgreSQL without its TCP port, so that they try the next host",
                    facts -> facts.is(Fact.BLOCKS_CLIENTS)
                            && !facts.standing().mayWrite()
                            && facts.server() == Server.STANDBY
                            && facts.identity() == Identity.SAME,
                    NodeAction.CLOSE_PORT),
            new NodeRule(
                    "N80",
                    "this standby follows the primary, but has no TCP port: restart PostgreSQL",
                    facts -> facts.is(Fact.PORT_CLOSED)
                            && facts.is(Fact.ADMITS_CLIENTS)
                            && facts.is(Fact.PRIMARY_RECORDED)
                            && !facts.is(Fact.DOUBTED)
                            && facts.server() == Server.STANDBY
                            && facts.identity() == Identity.SAME,
                    NodeAction.REOPEN_PORT));

    /** This rule precedes all that write to the data directory. With a requested clone, the operator gives up the volume. */
    private static final NodeRule VOLUME = new NodeRule(
            "N91",
            "a volume that the data needs is not mounted: wait for it, unless an operator requested a new clone and no election needs this node",
            facts -> facts.server() == Server.NO_VOLUME
                    && !(facts.request() == ServerRequest.REINIT && StandbyRules.mayReplaceData(facts)),
            NodeAction.WAIT);

    /** This rule precedes those that start the server, which may fail forever, and those that leave foreign data alone. */
    private static final NodeRule RESTORE = new NodeRule(
            "N90",
            "an operator requested a restore while no node can become primary: kill PostgreSQL, and replace the data once the Raft log has accepted the new data",
            facts -> facts.request() == ServerRequest.RESTORE
                    && !facts.standing().isMine(),
            NodeAction.RESTORE);

    private static final NodeRule LAST = new NodeRule("N99", "no action is needed", facts -> true, NodeAction.WAIT);

    private static final List<NodeRule> RULES = Stream.of(
                    SafetyRules.RULES,
                    LeaseRules.RULES,
                    List.of(BUSY, ISOLATED),
                    PauseRules.STOPPED,
                    List.of(LoginRules.PRIMARY),
                    DURABILITY,
                    List.of(RELOAD, SUSPICION_CLEARED),
                    PauseRules.PAUSED,
                    List.of(DETACHED),
                    MAINTENANCE,
                    List.of(VOLUME, RESTORE),
                    PORT,
                    HolderRules.RULES,
                    StandbyRules.RULES,
                    List.of(LAST))
            .flatMap(List::stream)
            .toList();

    private NodeRules() {}

    /** Returns the rules in evaluation order. */
    public static List<NodeRule> rules() {
        return RULES;
    }

    /** Returns the decision of the first matching rule. The last rule always matches. */
    public static NodeDecision decide(NodeFacts facts) {
        for (NodeRule rule : RULES) {
            if (rule.condition().test(facts)) {
                return rule.decide();
            }
        }
        return LAST.decide();
    }
}
