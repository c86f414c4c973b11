package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerRequest;

/**
 * Decides when a server that accepts no new session is stopped. The other rules then treat it like a crashed server: they start a standby
 * again, and apply {@code primary_crash} to a primary. Wrong evidence can therefore cost a failover, but never an acknowledged write.
 */
public final class LoginRules {
    /** This rule precedes the operations on a running primary, which may need a new session and would then fail forever. */
    static final NodeRule PRIMARY = new NodeRule(
            "N95",
            "every login to the primary fails, and load cannot be the cause: stop PostgreSQL, and continue as after a crash",
            facts -> facts.is(Fact.LOGINS_FAIL)
                    && facts.standing() == Standing.MINE_SAFE
                    && facts.isPrimary()
                    && !facts.is(Fact.PAUSED)
                    && !isOperatorStoppingIt(facts),
            NodeAction.STOP_FOR_REPAIR);

    /** A standby that still has a session makes its election promise first. One without a session can do so only after the restart. */
    static final NodeRule STANDBY = new NodeRule(
            "N96",
            "every login to this standby fails, and load cannot be the cause: stop PostgreSQL, which is then started again",
            facts -> facts.is(Fact.LOGINS_FAIL) && (facts.server() == Server.REFUSING || isFollowing(facts)),
            NodeAction.STOP_FOR_REPAIR);

    private LoginRules() {}

    private static boolean isOperatorStoppingIt(NodeFacts facts) {
        return facts.is(Fact.HANDOVER_ASKED) || facts.is(Fact.GIVEN_BACK) || facts.request() == ServerRequest.RESTART;
    }

    private static boolean isFollowing(NodeFacts facts) {
        return (facts.server() == Server.STANDBY || facts.server() == Server.SLOW_STANDBY)
                && facts.is(Fact.PRIMARY_RECORDED)
                && !facts.is(Fact.DOUBTED)
                && !isOperatorStoppingIt(facts);
    }

    /**
     * Returns true if the server should be stopped. With an unreadable catalog, the open sessions may be the last ones that it ever has, so
     * it is stopped only if the cluster can do without it.
     */
    static boolean isRepairDue(NodeView view) {
        return switch (view.memory().loginRepair()) {
            case NONE, STOPPED -> false;
            case DUE_FOR_SHARED_MEMORY -> true;
            case DUE_FOR_CATALOG ->
                hasSuccessorWithSessions(view) || (FactEvaluation.isPrimaryUp(view) && !FactEvaluation.isCounted(view));
        };
    }

    private static boolean hasSuccessorWithSessions(NodeView view) {
        Unfitness unfitness = Unfitness.in(view.state(), view.others());
        return FactEvaluation.successor(view)
                .filter(next -> !unfitness.of(next).has(Defect.Kind.SESSIONS))
                .isPresent();
    }

    /** Returns true if this node is the primary, and a standby could take over. */
    public static boolean hasSuccessor(NodeView view) {
        return FactEvaluation.successor(view).isPresent();
    }
}
