package io.quorate.agent.decision;

import io.quorate.agent.decision.NodeFacts.Guard;
import io.quorate.agent.decision.NodeFacts.Identity;
import io.quorate.agent.decision.NodeFacts.Lineage;
import io.quorate.agent.decision.NodeFacts.Receiver;
import io.quorate.agent.decision.NodeFacts.Server;
import io.quorate.agent.decision.NodeFacts.Standing;
import io.quorate.agent.observation.ServerRequest;
import java.util.List;

/** What every other data node does: come up fenced, report, follow, rewind or clone. */
final class FollowerRules {
    static final List<NodeRule> RULES = List.of(
            new NodeRule(
                    "N40",
                    "the local data is not this cluster's: leave it alone",
                    NodeFacts::isForeign,
                    NodeAction.WAIT),
            new NodeRule(
                    "N62",
                    "this node has data that the cluster has replaced, and a primary is up: clone it",
                    facts ->
                            facts.identity() == Identity.FORMER && facts.is(Fact.PRIMARY_UP) && !facts.is(Fact.COUNTED),
                    NodeAction.CLONE),
            new NodeRule(
                    "N63",
                    "this node has data that the cluster has replaced, and no primary to clone yet: wait",
                    facts -> facts.identity() == Identity.FORMER,
                    NodeAction.WAIT),
            new NodeRule(
                    "N75",
                    "a rewind was interrupted and a primary is up: resume the rewind",
                    facts -> facts.is(Fact.REWIND_RESUMABLE)
                            && facts.identity() == Identity.SAME
                            && facts.order() != ServerRequest.REINIT
                            && facts.is(Fact.PRIMARY_UP)
                            && !facts.is(Fact.COUNTED),
                    NodeAction.REWIND),
            new NodeRule(
                    "N41",
                    "there is no usable data and a primary is up: clone it",
                    facts -> facts.isBare()
                            && facts.identity() == Identity.SAME
                            && facts.is(Fact.PRIMARY_UP)
                            && !facts.is(Fact.COUNTED),
                    NodeAction.CLONE),
            new NodeRule(
                    "N42",
                    "there is no usable data, and no primary to clone, or not yet: wait",
                    NodeFacts::isBare,
                    NodeAction.WAIT),
            new NodeRule(
                    "N43",
                    "the cluster has no first primary yet: leave the data as it is",
                    facts -> facts.identity() == Identity.NONE_RECORDED,
                    NodeAction.WAIT),
            new NodeRule(
                    "N55",
                    "an operator asked for a new clone, and this node's promise counts no more: put the data aside, and clone",
                    facts -> facts.order() == ServerRequest.REINIT
                            && facts.is(Fact.PRIMARY_UP)
                            && !facts.is(Fact.COUNTED),
                    NodeAction.CLONE),
            new NodeRule(
                    "N56",
                    "the server ended at each of its last starts for its data, a primary is up and no election counts on it: clone",
                    facts -> facts.is(Fact.DATA_UNUSABLE) && facts.is(Fact.PRIMARY_UP) && !facts.is(Fact.COUNTED),
                    NodeAction.CLONE),
            new NodeRule(
                    "N44",
                    "the server is down: start it behind the fence",
                    facts -> facts.server() == Server.DOWN,
                    NodeAction.START_FENCED),
            new NodeRule(
                    "N53",
                    "the standing fence of this standby does not stand: put it back",
                    facts -> (facts.server() == Server.STANDBY || facts.server() == Server.REFUSING)
                            && !facts.is(Fact.FENCE_STANDS),
                    NodeAction.RESTORE_FENCE),
            new NodeRule(
                    "N59",
                    "the server refuses the agent, and was last told to stream from another node than the primary: point it there",
                    facts -> facts.server() == Server.REFUSING
                            && facts.is(Fact.PRIMARY_RECORDED)
                            && !facts.is(Fact.DOUBTED)
                            && facts.receiver() == Receiver.ELSEWHERE,
                    NodeAction.FOLLOW),
            new NodeRule(
                    "N45",
                    "the server does not answer yet, or refuses the agent: wait",
                    facts -> facts.server() != Server.STANDBY,
                    NodeAction.WAIT),
            new NodeRule(
                    "N46",
                    "nobody holds the lease: stop receiving, and read the position for the choice",
                    facts -> facts.standing() == Standing.VACANT && !facts.is(Fact.CUT_KNOWN),
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N66",
                    "the lease is doubted, and this node misses its holder too: stop receiving, and read the position for the choice",
                    facts -> facts.is(Fact.DOUBTED) && facts.is(Fact.MISSES_PRIMARY) && !facts.is(Fact.CUT_KNOWN),
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N67",
                    "the lease is doubted: wait for what comes of it",
                    facts -> facts.is(Fact.DOUBTED),
                    NodeAction.WAIT),
            new NodeRule(
                    "N47",
                    "the receiver is pointed at a node that is not the promoted holder: cut it",
                    facts -> facts.receiver() == Receiver.ELSEWHERE,
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N54",
                    "an operator asked for a restart of this standby: stop it, it is started again",
                    facts -> facts.is(Fact.PRIMARY_RECORDED) && facts.order() == ServerRequest.RESTART,
                    NodeAction.RESTART),
            new NodeRule(
                    "N52",
                    "this node's WAL does not fit the primary's, or is to be replaced, and its promise still counts: wait until it does not",
                    NodeFacts::waitsToLeave,
                    NodeAction.WAIT),
            new NodeRule(
                    "N48",
                    "this node's WAL does not fit the primary's, and a rewind did not help: clone",
                    facts -> facts.is(Fact.PRIMARY_UP)
                            && facts.lineage() == Lineage.DIVERGED
                            && facts.is(Fact.REWIND_TRIED),
                    NodeAction.CLONE),
            new NodeRule(
                    "N49",
                    "this node's WAL does not fit the primary's: rewind",
                    facts -> facts.is(Fact.PRIMARY_UP) && facts.lineage() == Lineage.DIVERGED,
                    NodeAction.REWIND),
            new NodeRule(
                    "N58",
                    "the primary has removed WAL that this node lacks: clone",
                    facts -> facts.is(Fact.PRIMARY_UP) && facts.lineage() == Lineage.WAL_GONE,
                    NodeAction.CLONE),
            new NodeRule(
                    "N50",
                    "a primary is recorded and this node is in its line: follow it",
                    facts -> facts.lineage() == Lineage.IN_LINE
                            && (facts.receiver() == Receiver.CUT || !facts.is(Fact.ADMITS_CLIENTS)),
                    NodeAction.FOLLOW),
            new NodeRule(
                    "N57",
                    "this standby does not stream, and why is not known: ask the primary, and go on following",
                    facts -> facts.is(Fact.QUESTION_DUE),
                    NodeAction.ASK_UPSTREAM),
            new NodeRule(
                    "N51",
                    "no guard is alive: start one, so that it is there when a lease is",
                    facts -> facts.guard() == Guard.DEAD,
                    NodeAction.ENSURE_GUARD));

    private FollowerRules() {}
}
