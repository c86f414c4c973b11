package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.ServerRequest;
import java.util.List;

/** The rules for a paused cluster, and for a stopped one, which is a paused cluster without running servers. */
final class PauseRules {
    /**
     * The released lease is the signal for the standbys to shut down, so they keep receiving WAL until the primary has
     * sent its shutdown checkpoint.
     */
    static final List<NodeRule> STOPPED = List.of(
            new NodeRule(
                    "N81",
                    "an operator has stopped the cluster: shut down PostgreSQL cleanly, on a standby only after the primary has released its lease",
                    facts -> facts.is(Fact.CLUSTER_STOPPED)
                            && (facts.standing() == Standing.MINE_PAUSED || facts.standing() == Standing.VACANT)
                            && hasProcesses(facts)
                            && !facts.is(Fact.IN_MAINTENANCE),
                    NodeAction.SHUT_DOWN),
            new NodeRule(
                    "N82",
                    "an operator has stopped the cluster, and PostgreSQL is down on the lease holder: release the lease",
                    facts -> facts.is(Fact.CLUSTER_STOPPED)
                            && facts.standing() == Standing.MINE_PAUSED
                            && facts.isReadOnly(),
                    NodeAction.RELEASE));

    static final List<NodeRule> PAUSED = List.of(
            new NodeRule(
                    "N83",
                    "an operator requested a restart in a pause, and PostgreSQL is already down: continue with the start",
                    facts -> facts.is(Fact.PAUSED)
                            && !facts.is(Fact.CLUSTER_STOPPED)
                            && facts.request() == ServerRequest.RESTART
                            && facts.server() == Server.DOWN
                            && (facts.standing() == Standing.MINE_PAUSED || facts.is(Fact.PRIMARY_RECORDED))
                            && !facts.is(Fact.IN_MAINTENANCE),
                    NodeAction.RESTART),
            new NodeRule(
                    "N21",
                    "the cluster is paused: leave PostgreSQL unchanged, except to finish a request of an operator",
                    facts -> facts.is(Fact.PAUSED) && !finishesRequest(facts),
                    NodeAction.WAIT));

    private PauseRules() {}

    /**
     * Returns true if the usual rules apply despite the pause. A holder that cannot be primary would release its lease
     * outside a pause; in a pause it keeps the lease, and acts only on a new restart request.
     */
    private static boolean finishesRequest(NodeFacts facts) {
        boolean isRestartedAgain = facts.isPrimary() && facts.request() == ServerRequest.RESTART;
        return facts.is(Fact.REQUEST_UNFINISHED)
                && !facts.is(Fact.CLUSTER_STOPPED)
                && !(facts.standing().isMine() && facts.cannotBePrimary() && !isRestartedAgain);
    }

    private static boolean hasProcesses(NodeFacts facts) {
        return facts.server() != Server.DOWN && facts.server() != Server.FOREIGN && !facts.hasNoUsableData();
    }
}
