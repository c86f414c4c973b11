package io.quorate.agent.decision;

import io.quorate.agent.decision.NodeFacts.Identity;
import io.quorate.agent.decision.NodeFacts.Lineage;
import io.quorate.agent.decision.NodeFacts.Server;
import io.quorate.agent.decision.NodeFacts.Work;
import io.quorate.agent.observation.ServerRequest;
import java.util.List;
import java.util.stream.Stream;

/**
 * The book of every node about itself: the first rule that holds wins. The order is the policy: first what keeps two nodes from
 * writing, then what keeps the lease, then, one at a time, the long operations.
 */
public final class NodeRules {
    private static final NodeRule BUSY = new NodeRule(
            "N20",
            "an operation is under way, or the last one failed a moment ago: wait",
            facts -> facts.work() != Work.IDLE,
            NodeAction.WAIT);
    /** Clients would wait for commits that nobody confirms, and read what may be out of date. */
    private static final NodeRule UNHEARD = new NodeRule(
            "N64",
            "nobody answers this primary, and the others may be choosing the next: keep clients out",
            facts -> facts.is(Fact.UNHEARD) && facts.server() == Server.PRIMARY && facts.is(Fact.ADMITS_CLIENTS),
            NodeAction.REFUSE_CLIENTS);

    /** Also in a pause, which may begin right after the doubt: the primary would be without its standbys. */
    private static final NodeRule DOUBT_IS_OVER = new NodeRule(
            "N65",
            "a renewal has ended the doubt in which this node promised: follow the holder again",
            facts -> facts.is(Fact.PROMISE_VOID)
                    && facts.server() == Server.STANDBY
                    && facts.identity() == Identity.SAME
                    && facts.lineage() == Lineage.IN_LINE
                    && facts.is(Fact.FENCE_STANDS)
                    && !facts.is(Fact.IN_MAINTENANCE),
            NodeAction.FOLLOW);

    private static final NodeRule PAUSED = new NodeRule(
            "N21", "the cluster is paused: leave the server as it is", facts -> facts.is(Fact.PAUSED), NodeAction.WAIT);

    private static final NodeRule RELEASED = new NodeRule(
            "N61",
            "the cluster is being released, or was: begin nothing else",
            facts -> facts.is(Fact.GIVEN_BACK) || facts.is(Fact.RELEASED),
            NodeAction.WAIT);

    /** Also in a pause: without them a primary would wait for standbys that are gone, or keep its clients out. */
    private static final List<NodeRule> DURABILITY = List.of(
            new NodeRule(
                    "N22",
                    "whom the primary's commits wait for, or what is recorded of it, has to change: take the next safe step",
                    facts -> facts.standing().mayWrite()
                            && facts.server() == Server.PRIMARY
                            && facts.is(Fact.PROMOTION_RECORDED)
                            && facts.is(Fact.SYNC_DUE)
                            && !facts.is(Fact.HANDOVER_ASKED),
                    NodeAction.KEEP_SYNC),
            new NodeRule(
                    "N24",
                    "the epoch is established, and enough standbys hold what the server recovered: let clients in",
                    facts -> facts.standing().mayWrite()
                            && facts.server() == Server.PRIMARY
                            && !facts.is(Fact.ADMITS_CLIENTS)
                            && facts.is(Fact.PROMOTION_RECORDED)
                            && facts.is(Fact.MAY_ADMIT)
                            && !facts.is(Fact.UNHEARD)
                            && !facts.is(Fact.HANDOVER_ASKED),
                    NodeAction.ADMIT_CLIENTS));

    /** Also in a pause: it leaves the server as it is. */
    private static final NodeRule RELOAD = new NodeRule(
            "N25",
            "an operator asked the server to read its configuration again",
            facts -> facts.order() == ServerRequest.RELOAD && (facts.isPrimary() || facts.server() == Server.STANDBY),
            NodeAction.RELOAD);

    /** The fence stays whatever the operator does, so that no start of his opens a second primary. */
    private static final List<NodeRule> MAINTENANCE = List.of(
            new NodeRule(
                    "N26",
                    "this node is in maintenance and its standing fence does not stand: put it back",
                    facts -> facts.is(Fact.IN_MAINTENANCE)
                            && (facts.server() == Server.STANDBY || facts.server() == Server.DOWN)
                            && facts.identity() == Identity.SAME
                            && !facts.is(Fact.FENCE_STANDS),
                    NodeAction.RESTORE_FENCE),
            new NodeRule(
                    "N27",
                    "this node is in maintenance: leave the server to the operator",
                    facts -> facts.is(Fact.IN_MAINTENANCE),
                    NodeAction.WAIT));

    private static final NodeRule LAST =
            new NodeRule("N99", "nothing needs to be done", facts -> true, NodeAction.WAIT);

    private static final List<NodeRule> BOOK = Stream.of(
                    SafetyRules.RULES,
                    LeaseRules.RULES,
                    List.of(BUSY, UNHEARD),
                    DURABILITY,
                    List.of(RELOAD, DOUBT_IS_OVER, PAUSED, RELEASED),
                    MAINTENANCE,
                    HolderRules.RULES,
                    FollowerRules.RULES,
                    List.of(LAST))
            .flatMap(List::stream)
            .toList();

    private NodeRules() {}

    /** The rules in their order. */
    public static List<NodeRule> rules() {
        return BOOK;
    }

    /** What to do now. The last rule always holds. */
    public static NodeDecision decide(NodeFacts facts) {
        for (NodeRule rule : BOOK) {
            if (rule.holds().test(facts)) {
                return rule.decide();
            }
        }
        return LAST.decide();
    }
}
