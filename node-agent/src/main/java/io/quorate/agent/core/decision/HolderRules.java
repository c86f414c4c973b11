package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Receiver;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.ServerRequest;
import java.util.List;

/** The rules by which the holder of a valid lease becomes primary, remains primary and hands over. */
final class HolderRules {
    static final List<NodeRule> RULES = List.of(
            new NodeRule(
                    "N30",
                    "the first primary has no data yet: run initdb",
                    facts -> facts.standing() == Standing.MINE_SAFE
                            && facts.hasNoUsableData()
                            && facts.identity() == Identity.NONE_RECORDED,
                    NodeAction.INITIALISE),
            new NodeRule(
                    "N38",
                    "this agent has stopped the primary for a restart in place: start it on the same timeline, which keeps its unlogged tables",
                    facts -> facts.mayBecomeWritable()
                            && facts.server() == Server.DOWN
                            && facts.is(Fact.MAY_KEEP_TIMELINE),
                    NodeAction.START_AS_PRIMARY),
            new NodeRule(
                    "N110",
                    "the lease holder was shut down cleanly as the last primary and has unlogged tables: promote it without recovery, which would empty them",
                    facts ->
                            facts.mayBecomeWritable() && facts.server() == Server.DOWN && facts.is(Fact.SKIPS_RECOVERY),
                    NodeAction.PROMOTE),
            CrashRules.RESTART_BY_PREFERENCE,
            CrashRules.RESTART_TO_KEEP_STANDBY,
            CrashRules.RESTART_AFTER_FAILOVER,
            GivingWay.STOP_FOR_PORT,
            GivingWay.STOP_FOR_DISK,
            new NodeRule(
                    "N32",
                    "PostgreSQL is down on the lease holder: start it fenced (read-only)",
                    facts -> facts.hasUsableLease() && facts.server() == Server.DOWN,
                    NodeAction.START_FENCED),
            new NodeRule(
                    "N33",
                    "the lease holder is still configured to stream from another node: stop the WAL receiver before the promotion",
                    facts -> facts.standing().mayWrite()
                            && facts.server() == Server.STANDBY
                            && facts.receiver() != Receiver.CUT,
                    NodeAction.CUT_RECEIVER),
            new NodeRule(
                    "N34",
                    "PostgreSQL on the lease holder is in recovery and the guard is armed: promote",
                    facts -> facts.mayBecomeWritable() && facts.server() == Server.STANDBY,
                    NodeAction.PROMOTE),
            new NodeRule(
                    "N85",
                    "an operator is demoting the cluster: shut down PostgreSQL cleanly, and release the lease with the shutdown checkpoint",
                    facts -> facts.standing() == Standing.MINE_SAFE && facts.isPrimary() && facts.is(Fact.DEMOTING),
                    NodeAction.SHUT_DOWN),
            new NodeRule(
                    "N86",
                    "an operator has chosen the history of a node that keeps lost commits: shut down PostgreSQL cleanly, and release the lease",
                    facts -> facts.standing() == Standing.MINE_SAFE
                            && facts.isPrimary()
                            && facts.is(Fact.HISTORY_REJECTED),
                    NodeAction.SHUT_DOWN),
            new NodeRule(
                    "N35",
                    "an operator requested a switchover: run a checkpoint, stop PostgreSQL, and release the lease to the target standby",
                    facts -> facts.hasUsableLease() && facts.isPrimary() && facts.is(Fact.HANDOVER_ASKED),
                    NodeAction.HAND_OVER),
            new NodeRule(
                    "N36",
                    "an operator requested a restart of the primary: stop PostgreSQL, which then restarts on this node",
                    facts -> facts.hasUsableLease() && facts.isPrimary() && facts.request() == ServerRequest.RESTART,
                    NodeAction.RESTART),
            new NodeRule(
                    "N37",
                    "the primary's replication slots are due to be checked: synchronize them",
                    facts ->
                            facts.standing().mayWrite() && facts.server() == Server.PRIMARY && facts.is(Fact.SLOTS_DUE),
                    NodeAction.KEEP_SLOTS),
            new NodeRule(
                    "N39",
                    "this node holds the lease: no further action is needed",
                    facts -> facts.standing().isMine(),
                    NodeAction.WAIT));

    private HolderRules() {}
}
