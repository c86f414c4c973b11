package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Guard;
import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.decision.NodeFacts.Receiver;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.ServerRequest;
import java.util.List;

/**
 * The rules for a data node that does not hold the lease. Such a node starts fenced, reports its WAL position, and then
 * follows the primary, is rewound or is cloned.
 */
final class StandbyRules {
    static final List<NodeRule> RULES = List.of(
            new NodeRule(
                    "N40",
                    "the data directory does not belong to this cluster: do not touch it",
                    NodeFacts::isForeign,
                    NodeAction.WAIT),
            new NodeRule(
                    "N62",
                    "the cluster's data was replaced after this node's copy was made, and a primary is up: make a new clone",
                    facts -> facts.identity() == Identity.FORMER && mayReplaceData(facts),
                    NodeAction.CLONE),
            new NodeRule(
                    "N63",
                    "the cluster's data was replaced after this node's copy was made, and a clone cannot start yet: wait",
                    facts -> facts.identity() == Identity.FORMER,
                    NodeAction.WAIT),
            new NodeRule(
                    "N75",
                    "a rewind was interrupted and a primary is up: resume the rewind",
                    facts -> facts.is(Fact.REWIND_RESUMABLE)
                            && facts.identity() == Identity.SAME
                            && facts.request() != ServerRequest.REINIT
                            && mayReplaceData(facts),
                    NodeAction.REWIND),
            new NodeRule(
                    "N41",
                    "this node has no usable data and a primary is up: make a new clone",
                    facts -> facts.hasNoUsableData() && facts.identity() == Identity.SAME && mayReplaceData(facts),
                    NodeAction.CLONE),
            new NodeRule(
                    "N42",
                    "this node has no usable data, and a clone cannot start yet: wait",
                    NodeFacts::hasNoUsableData,
                    NodeAction.WAIT),
            new NodeRule(
                    "N43",
                    "the cluster has no first primary yet: leave the data directory unchanged",
                    facts -> facts.identity() == Identity.NONE_RECORDED,
                    NodeAction.WAIT),
            new NodeRule(
                    "N55",
                    "an operator requested a new clone, and no election needs this node: rebuild the standby",
                    facts -> facts.request() == ServerRequest.REINIT && mayReplaceData(facts),
                    NodeAction.CLONE),
            new NodeRule(
                    "N56",
                    "PostgreSQL repeatedly exited at startup because of its data, a primary is up, and no election needs this node: make a new clone",
                    facts -> facts.is(Fact.DATA_UNUSABLE)
                            && facts.lineage() != Lineage.LOST_BY_PRIMARY
                            && mayReplaceData(facts),
                    NodeAction.CLONE),
            new NodeRule(
                    "N77",
                    "this node has lost flushed WAL or the contents of a volume, so a rewind could not repair its data, and no election needs this node: make a new clone",
                    facts -> facts.lineage() == Lineage.DAMAGED && mayReplaceData(facts),
                    NodeAction.CLONE),
            new NodeRule(
                    "N76",
                    "this former primary is not needed to promote its successor: wait briefly until the successor accepts clients",
                    facts -> facts.is(Fact.START_CAN_WAIT),
                    NodeAction.WAIT),
            new NodeRule(
                    "N111",
                    "no node holds the lease, and this node was shut down cleanly as the last primary and has unlogged tables: read the WAL position for the election without starting PostgreSQL",
                    facts -> awaitsElection(facts) && facts.standing() == Standing.VACANT && !facts.is(Fact.CUT_KNOWN),
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N112",
                    "recovery would empty the unlogged tables of this node, which may be elected again: leave PostgreSQL down until it holds the lease or another node has been promoted",
                    StandbyRules::awaitsElection,
                    NodeAction.WAIT),
            new NodeRule(
                    "N44",
                    "PostgreSQL is down: start it fenced (read-only)",
                    facts -> facts.server() == Server.DOWN,
                    NodeAction.START_FENCED),
            new NodeRule(
                    "N53",
                    "the fence is missing from this standby's data directory: restore the fence",
                    facts -> isInRecovery(facts) && !facts.is(Fact.FENCE_STANDS),
                    NodeAction.RESTORE_FENCE),
            LoginRules.STANDBY,
            new NodeRule(
                    "N59",
                    "PostgreSQL rejects the agent's connections and is configured to stream from a node other than the primary: point it at the primary",
                    facts -> facts.server() == Server.REFUSING
                            && facts.is(Fact.PRIMARY_RECORDED)
                            && !facts.is(Fact.DOUBTED)
                            && facts.lineage() != Lineage.LOST_BY_PRIMARY
                            && facts.receiver() == Receiver.ELSEWHERE,
                    NodeAction.FOLLOW),
            new NodeRule(
                    "N45",
                    "PostgreSQL does not respond yet, or rejects the agent's connections: wait",
                    facts -> facts.server() != Server.STANDBY,
                    NodeAction.WAIT),
            new NodeRule(
                    "N46",
                    "no node holds the lease: stop the WAL receiver and read the WAL position for the election",
                    facts -> facts.standing() == Standing.VACANT && !facts.is(Fact.CUT_KNOWN),
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N66",
                    "the lease holder is suspected, and this node cannot reach it either: stop the WAL receiver and read the WAL position for the election",
                    facts -> facts.is(Fact.DOUBTED) && facts.is(Fact.MISSES_PRIMARY) && !facts.is(Fact.CUT_KNOWN),
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N67",
                    "the lease holder is suspected of having failed: wait for a new primary or a lease renewal",
                    facts -> facts.is(Fact.DOUBTED),
                    NodeAction.WAIT),
            new NodeRule(
                    "N47",
                    "the WAL receiver is connected to a node that is not the current primary: stop the WAL receiver",
                    facts -> facts.receiver() == Receiver.ELSEWHERE,
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N54",
                    "an operator requested a restart of this standby: stop PostgreSQL, which is then started again",
                    facts -> facts.is(Fact.PRIMARY_RECORDED) && facts.request() == ServerRequest.RESTART,
                    NodeAction.RESTART),
            new NodeRule(
                    "N78",
                    "this node has WAL that a primary flushed and then lost: keep the data directory until an operator rebuilds this node",
                    facts -> facts.lineage() == Lineage.LOST_BY_PRIMARY,
                    NodeAction.WAIT),
            // This rule must precede N48, N49 and N58, which do not check whether an election needs this node.
            new NodeRule(
                    "N52",
                    "this node needs a rewind or a new clone, but an election would still need its promise: wait until the cluster no longer relies on it",
                    NodeFacts::waitsToLeaveQuorum,
                    NodeAction.WAIT),
            new NodeRule(
                    "N48",
                    "this node's WAL has diverged from the primary's, and a rewind did not fix it: make a new clone",
                    facts -> facts.is(Fact.PRIMARY_UP)
                            && facts.lineage() == Lineage.DIVERGED
                            && facts.is(Fact.REWIND_TRIED),
                    NodeAction.CLONE),
            new NodeRule(
                    "N49",
                    "this node's WAL has diverged from the primary's: rewind",
                    facts -> facts.is(Fact.PRIMARY_UP) && facts.lineage() == Lineage.DIVERGED,
                    NodeAction.REWIND),
            new NodeRule(
                    "N58",
                    "the primary has removed WAL that this node still needs: make a new clone",
                    facts -> facts.is(Fact.PRIMARY_UP) && facts.lineage() == Lineage.WAL_GONE,
                    NodeAction.CLONE),
            new NodeRule(
                    "N50",
                    "a primary is recorded, and this node's WAL is part of its timeline history: follow the primary",
                    facts -> facts.lineage() == Lineage.IN_LINE && !isSetUpAsStandby(facts),
                    NodeAction.FOLLOW),
            new NodeRule(
                    "N84",
                    "the configured upstream of this standby has become usable or unusable: stream from it, or from the primary again",
                    facts -> facts.receiver() == Receiver.MUST_MOVE
                            && facts.lineage() == Lineage.IN_LINE
                            && facts.is(Fact.PRIMARY_UP),
                    NodeAction.FOLLOW),
            new NodeRule(
                    "N57",
                    "this standby is not streaming for an unknown reason: query the primary, and keep following it",
                    facts -> facts.is(Fact.QUESTION_DUE),
                    NodeAction.ASK_UPSTREAM),
            new NodeRule(
                    "N51",
                    "no guard has reported a recent heartbeat: start one for a future lease, unless a guard is only late",
                    facts -> facts.guard() == Guard.DEAD,
                    NodeAction.ENSURE_GUARD));

    private StandbyRules() {}

    /** Returns true if there is a primary to copy from, and no election would need the promise of the present data. */
    static boolean mayReplaceData(NodeFacts facts) {
        return facts.is(Fact.PRIMARY_UP) && !facts.is(Fact.COUNTED);
    }

    private static boolean awaitsElection(NodeFacts facts) {
        return facts.server() == Server.DOWN && facts.is(Fact.SKIPS_RECOVERY) && !facts.is(Fact.PRIMARY_RECORDED);
    }

    private static boolean isInRecovery(NodeFacts facts) {
        return facts.server() == Server.STANDBY || facts.server() == Server.REFUSING;
    }

    /** Returns true if the server has an upstream and accepts clients, which are the two effects of following a primary. */
    private static boolean isSetUpAsStandby(NodeFacts facts) {
        return facts.receiver() != Receiver.CUT && facts.is(Fact.ADMITS_CLIENTS);
    }
}
