package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.CrashHistory;
import io.quorate.agent.core.observation.CrashPolicy.Action;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerProcess;
import java.util.Optional;

/**
 * Decides when a crashed primary is restarted in place although a standby could take over, and when that attempt is
 * abandoned.
 *
 * <p>After a failover, the old primary usually needs a rewind and is not a usable copy of the data until the rewind has
 * finished. A crash that a query causes also recurs on the next primary, so a failover for each crash would take one
 * standby after another out of service.
 */
public final class CrashRules {
    static final NodeRule RESTART_BY_PREFERENCE = restart(
            "N70",
            "primary_crash.action is restart, or a failover could lose commits with durability async",
            Fact.RESTART_PREFERRED);
    static final NodeRule RESTART_TO_KEEP_STANDBY =
            restart("N71", "a failover would leave no healthy standby", Fact.LAST_STANDBY);
    static final NodeRule RESTART_AFTER_FAILOVER = restart(
            "N72", "the last failover was less than primary_crash.min_failover_interval ago", Fact.RECENT_FAILOVER);

    /**
     * This rule comes before the renewal rule, so that the lease expires if the start cannot be interrupted, for
     * example on a hanging disk.
     */
    static final NodeRule RESTART_TIMED_OUT = new NodeRule(
            "N73",
            "the restart in place has exceeded primary_crash.restart_timeout and a standby can take over: kill PostgreSQL and fail over",
            facts -> facts.hasLeaseWithDeadline()
                    && facts.is(Fact.RESTART_OVERDUE)
                    && isRestartUnfinished(facts)
                    && !facts.is(Fact.RETURNING)
                    && !facts.is(Fact.GIVEN_BACK),
            NodeAction.KILL_SERVER);

    private CrashRules() {}

    private static NodeRule restart(String id, String reason, Fact fact) {
        return new NodeRule(
                id,
                "PostgreSQL crashed on the primary: restart it in place, because " + reason,
                facts -> restartsInPlace(facts) && facts.is(fact),
                NodeAction.START_FENCED);
    }

    /** Returns true if a restart in place takes precedence over the failover of rule N15. */
    static boolean restartsInPlace(NodeFacts facts) {
        return facts.standing() == Standing.MINE_SAFE
                && facts.server() == Server.DOWN
                && !facts.is(Fact.RETURNING)
                && (facts.is(Fact.RESTART_PREFERRED) || facts.is(Fact.LAST_STANDBY) || facts.is(Fact.RECENT_FAILOVER));
    }

    private static boolean isRestartUnfinished(NodeFacts facts) {
        return switch (facts.server()) {
            // While an operation is running, the agent still reports the server state from before that operation.
            case DOWN -> facts.isOperating();
            case STARTING, SILENT, HUNG, DISPLACED, STANDBY, SLOW_STANDBY -> true;
            // An operation on a server that refuses connections fails within seconds, and the lease is not renewed
            // afterwards.
            case REFUSING -> false;
            case NO_DATA, NO_VOLUME, UNFINISHED, FOREIGN, REFUSING_PRIMARY, STALLED, PRIMARY, SLOW_PRIMARY -> false;
        };
    }

    /** Returns the view's crash history, updated with the action that was decided for that view. */
    public static CrashHistory record(NodeView view, NodeFacts facts, NodeAction action) {
        CrashHistory before = view.memory().crashes().in(view.state().lastEpoch());
        CrashHistory history =
                facts.isPrimary() ? before.runningAsPrimary(view.server().admitsClients()) : before;
        // Killing orphaned backends does not count as a kill, because their postmaster had already crashed.
        boolean isKill =
                action == NodeAction.KILL_SERVER && view.memory().orphaned().isEmpty();
        if (isKill || facts.standing() == Standing.MINE_PASSED) {
            return history.killed();
        }
        if (action == NodeAction.PROMOTE) {
            return history.promoting(
                    view.state().lease().orElseThrow(), view.state().primary().isEmpty());
        }
        boolean isStart = action == NodeAction.START_FENCED || action == NodeAction.START_AS_PRIMARY;
        return isStart && restartsInPlace(facts) ? history.restarting() : history;
    }

    static boolean isRestartPreferred(NodeView view) {
        boolean isAsync = view.state().activeSettings().isAsync();
        return actionAfterCrash(view)
                        .filter(action -> action == Action.RESTART || (action == Action.AUTO && isAsync))
                        .isPresent()
                && FactEvaluation.canHandOver(view);
    }

    static boolean wouldLeaveNoStandby(NodeView view) {
        return actionAfterCrash(view)
                .filter(Action.AUTO::equals)
                .flatMap(action -> FactEvaluation.successor(view))
                .filter(successor -> !FactEvaluation.hasStandbyBesides(view, successor))
                .isPresent();
    }

    static boolean followsFailover(NodeView view) {
        return actionAfterCrash(view).filter(Action.AUTO::equals).isPresent()
                && view.memory().crashes().isFailoverRecent()
                && FactEvaluation.canHandOver(view);
    }

    /**
     * Returns the configured crash action if the server has crashed, there is time left to restart it, and no operator
     * has requested another primary.
     */
    private static Optional<Action> actionAfterCrash(NodeView view) {
        CrashHistory history = view.memory().crashes();
        boolean mayRestart = view.server().process() == ServerProcess.DOWN
                && !history.wasKilled()
                && !history.isRestartOverdue()
                && view.state().switchover().isEmpty();
        return mayRestart ? Optional.of(history.policy().action()) : Optional.empty();
    }

    /**
     * Returns true if the restart in place has timed out. Returns false while crash recovery is making progress, and
     * while no standby can take over.
     */
    static boolean isRestartOverdue(NodeView view) {
        CrashHistory history = view.memory().crashes();
        boolean hasCrashedAgain = view.server().process() == ServerProcess.DOWN
                && view.memory().operation().isEmpty();
        return history.isRestartOverdue()
                && ((history.isRestarting() && !history.isRecoveryAdvancing()) || hasCrashedAgain)
                && FactEvaluation.successor(view).isPresent();
    }
}
