package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Guard;
import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.decision.NodeFacts.Receiver;
import io.quorate.agent.core.decision.NodeFacts.Renewal;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.decision.NodeFacts.Work;
import io.quorate.agent.core.observation.ServerRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Enumerates every combination of facts that can affect a decision together, about twelve million in total. Irrelevant
 * inputs are held constant: the renewal state when another node holds the lease, the WAL receiver of a server that is
 * not a standby, the lineage when no other primary is recorded, and each {@link Fact} outside its scope.
 */
final class FactSpace {
    private FactSpace() {}

    static void forEach(Consumer<NodeFacts> visitor) {
        for (Standing standing : Standing.values()) {
            for (Server server : Server.values()) {
                List<FactSet> others = others(standing, server);
                for (Guard guard : Guard.values()) {
                    for (Work work : Work.values()) {
                        for (Identity identity : Identity.values()) {
                            for (ServerRequest request : requests(server, work)) {
                                new BaseCase(standing, server, guard, work, identity, request).visit(others, visitor);
                            }
                        }
                    }
                }
            }
        }
        visitor.accept(deadLog());
    }

    /** Returns all sets of boolean facts that are possible for this lease state and server state. */
    private static List<FactSet> others(Standing standing, Server server) {
        List<Fact> open = Arrays.stream(Fact.values())
                .filter(fact -> fact.scope().covers(standing, server))
                .toList();
        FactSet given = FactSet.NONE.with(Fact.PAUSED, standing == Standing.MINE_PAUSED);
        return IntStream.range(0, 1 << open.size())
                .mapToObj(bits -> with(given, open, bits))
                .filter(FactSpace::isPossible)
                .toList();
    }

    private static FactSet with(FactSet given, List<Fact> open, int bits) {
        FactSet all = given;
        for (int i = 0; i < open.size(); i++) {
            all = (bits >> i & 1) == 1 ? all.with(open.get(i), true) : all;
        }
        return all;
    }

    private static boolean isPossible(FactSet facts) {
        return facts.has(Fact.PRIMARY_RECORDED)
                || Arrays.stream(Fact.values())
                        .noneMatch(fact -> fact.scope() == Fact.Scope.BESIDE_PRIMARY && facts.has(fact));
    }

    /**
     * Returns the operator requests to try. No request starts during an operation, and only a rebuild or a restore applies to a
     * server that is not running.
     */
    private static List<ServerRequest> requests(Server server, Work work) {
        if (work != Work.IDLE) {
            return List.of(ServerRequest.NONE);
        }
        boolean runs = server == Server.PRIMARY
                || server == Server.REFUSING_PRIMARY
                || server == Server.SLOW_PRIMARY
                || server == Server.STANDBY;
        return runs
                ? List.of(ServerRequest.values())
                : List.of(ServerRequest.NONE, ServerRequest.REINIT, ServerRequest.RESTORE);
    }

    private record BaseCase(
            Standing standing, Server server, Guard guard, Work work, Identity identity, ServerRequest request) {

        void visit(List<FactSet> others, Consumer<NodeFacts> visitor) {
            List<Renewal> renewals = standing.isMine() ? List.of(Renewal.values()) : List.of(Renewal.NOT_DUE);
            boolean hasReceiver = server == Server.STANDBY || server == Server.REFUSING;
            List<Receiver> receivers = hasReceiver
                    ? List.of(Receiver.CUT, Receiver.AT_PRIMARY, Receiver.ELSEWHERE)
                    : List.of(Receiver.CUT);
            for (FactSet facts : others) {
                for (Renewal renewal : renewals) {
                    for (Receiver receiver : receivers) {
                        for (Lineage lineage : lineages(facts)) {
                            visitor.accept(with(renewal, receiver, lineage, facts));
                        }
                    }
                }
            }
            if (!standing.isMine()) {
                visitMaintenance(visitor);
            }
            visitStopping(renewals, visitor);
            visitDetaching(renewals, visitor);
            visitShutdown(Fact.DEMOTING, renewals, visitor);
            visitShutdown(Fact.HISTORY_REJECTED, renewals, visitor);
            if (standing.isMine()) {
                visitShutdown(server == Server.PRIMARY ? Fact.UNREACHABLE : Fact.GIVING_WAY, renewals, visitor);
                FactSet defective = FactSet.of(Fact.DISK_DEFECTIVE).with(Fact.GIVING_WAY, server != Server.PRIMARY);
                if (server != Server.SLOW_PRIMARY) {
                    visitShutdown(defective, renewals, visitor);
                }
            }
            visitEager(visitor);
            visitCrashed(renewals, visitor);
            visitPort(visitor);
            visitFailingLogins(visitor);
            visitCascading(others, visitor);
            visitPaused(others, visitor);
        }

        /** Visits a standby that serves clients and must move between the primary and its upstream. */
        private void visitCascading(List<FactSet> others, Consumer<NodeFacts> visitor) {
            if (server == Server.STANDBY) {
                others.stream()
                        .filter(facts -> facts.has(Fact.PRIMARY_RECORDED))
                        .forEach(facts -> visitor.accept(with(
                                Renewal.NOT_DUE,
                                Receiver.MUST_MOVE,
                                Lineage.IN_LINE,
                                facts.with(Fact.ADMITS_CLIENTS, true))));
            }
        }

        /** Visits a stopped cluster, and a node that is finishing a request in a pause. */
        private void visitPaused(List<FactSet> others, Consumer<NodeFacts> visitor) {
            boolean isRestartWhileDown = server == Server.DOWN && request == ServerRequest.REINIT;
            for (FactSet facts : others) {
                if (!facts.has(Fact.PAUSED) || facts.has(Fact.REWIND_TRIED) || facts.has(Fact.SLOTS_DUE)) {
                    continue;
                }
                FactSet unfinished = facts.with(Fact.REQUEST_UNFINISHED, true);
                visitor.accept(with(Renewal.NOT_DUE, Receiver.CUT, Lineage.NOT_TOLD, unfinished));
                visitor.accept(with(
                        Renewal.NOT_DUE, Receiver.CUT, Lineage.NOT_TOLD, unfinished.with(Fact.CLUSTER_STOPPED, true)));
                if (isRestartWhileDown) {
                    visitor.accept(new BaseCase(standing, server, guard, work, identity, ServerRequest.RESTART)
                            .with(Renewal.NOT_DUE, Receiver.CUT, Lineage.NOT_TOLD, unfinished));
                }
            }
        }

        private void visitFailingLogins(Consumer<NodeFacts> visitor) {
            FactSet failing = FactSet.of(Fact.LOGINS_FAIL, Fact.FENCE_STANDS)
                    .with(Fact.PAUSED, standing == Standing.MINE_PAUSED)
                    .with(Fact.PROMOTION_RECORDED, standing.isMine())
                    .with(Fact.PRIMARY_RECORDED, standing == Standing.OTHERS);
            List<Fact> besides = standing.isMine()
                    ? List.of(Fact.LOGINS_FAIL, Fact.HANDOVER_ASKED)
                    : List.of(Fact.LOGINS_FAIL, Fact.PAUSED, Fact.IN_MAINTENANCE);
            besides.forEach(fact ->
                    visitor.accept(with(Renewal.NOT_DUE, Receiver.CUT, Lineage.NOT_TOLD, failing.with(fact, true))));
        }

        private void visitPort(Consumer<NodeFacts> visitor) {
            if (server != Server.STANDBY) {
                return;
            }
            FactSet fenced = FactSet.of(Fact.FENCE_STANDS)
                    .with(Fact.PAUSED, standing == Standing.MINE_PAUSED)
                    .with(Fact.PRIMARY_RECORDED, standing == Standing.OTHERS)
                    .with(Fact.PRIMARY_UP, standing == Standing.OTHERS);
            List<Fact> besides = standing.isMine()
                    ? List.of(Fact.ADMITS_CLIENTS)
                    : List.of(Fact.ADMITS_CLIENTS, Fact.PAUSED, Fact.IN_MAINTENANCE);
            for (Fact port : List.of(Fact.BLOCKS_CLIENTS, Fact.PORT_CLOSED)) {
                for (int bits = 0; bits < 1 << besides.size(); bits++) {
                    visitor.accept(with(
                            Renewal.NOT_DUE,
                            Receiver.CUT,
                            Lineage.NOT_TOLD,
                            FactSpace.with(fenced.with(port, true), besides, bits)));
                }
            }
        }

        /** Visits a lease holder that has a reason to restart its server in place, or has run out of time for that. */
        private void visitCrashed(List<Renewal> renewals, Consumer<NodeFacts> visitor) {
            if (!standing.isMine()) {
                return;
            }
            FactSet crashed = FactSet.of(Fact.PROMOTION_RECORDED, Fact.CAN_HAND_OVER, Fact.FENCE_STANDS)
                    .with(Fact.PAUSED, standing == Standing.MINE_PAUSED);
            for (Fact fact :
                    List.of(Fact.RESTART_PREFERRED, Fact.LAST_STANDBY, Fact.RECENT_FAILOVER, Fact.RESTART_OVERDUE)) {
                for (Fact besides : List.of(fact, Fact.FAILED, Fact.RETURNING)) {
                    FactSet facts = crashed.with(fact, true).with(besides, true);
                    renewals.forEach(renewal -> visitor.accept(with(renewal, Receiver.CUT, Lineage.NOT_TOLD, facts)));
                }
            }
        }

        /** Visits a standby during or after a suspicion, and a lease holder to which no other node responds. */
        private void visitEager(Consumer<NodeFacts> visitor) {
            if (standing.renews() || standing == Standing.NOT_TOLD_SAFE) {
                FactSet unheard = FactSet.of(Fact.UNHEARD, Fact.PROMOTION_RECORDED, Fact.FENCE_STANDS, Fact.MAY_ADMIT);
                for (FactSet facts : List.of(unheard, unheard.with(Fact.ADMITS_CLIENTS, true))) {
                    visitor.accept(with(Renewal.NOT_DUE, Receiver.CUT, Lineage.NOT_TOLD, facts));
                }
            }
            if (standing != Standing.OTHERS || (server != Server.STANDBY && server != Server.REFUSING)) {
                return;
            }
            FactSet beside = FactSet.of(Fact.PRIMARY_RECORDED, Fact.FENCE_STANDS);
            List<FactSet> all = new ArrayList<>();
            for (int bits = 0; bits < 8; bits++) {
                all.add(FactSpace.with(
                        beside.with(Fact.DOUBTED, true),
                        List.of(Fact.MISSES_PRIMARY, Fact.CUT_KNOWN, Fact.PRIMARY_UP),
                        bits));
                all.add(FactSpace.with(
                        beside.with(Fact.PROMISE_VOID, true),
                        List.of(Fact.PAUSED, Fact.IN_MAINTENANCE, Fact.PRIMARY_UP),
                        bits));
            }
            for (FactSet facts : all) {
                for (Receiver receiver : Receiver.values()) {
                    lineages(facts).forEach(lineage -> visitor.accept(with(Renewal.NOT_DUE, receiver, lineage, facts)));
                }
            }
        }

        private List<Lineage> lineages(FactSet facts) {
            return server == Server.STANDBY && facts.has(Fact.PRIMARY_RECORDED)
                    ? List.of(Lineage.values())
                    : List.of(Lineage.NOT_TOLD);
        }

        /** Visits a node that an operator is stopping. */
        private void visitStopping(List<Renewal> renewals, Consumer<NodeFacts> visitor) {
            for (boolean fenceStands : new boolean[] {false, true}) {
                FactSet facts = FactSet.of(Fact.STOPPING, Fact.PROMOTION_RECORDED)
                        .with(Fact.PAUSED, standing == Standing.MINE_PAUSED)
                        .with(Fact.FENCE_STANDS, fenceStands);
                renewals.forEach(renewal -> visitor.accept(with(renewal, Receiver.CUT, Lineage.NOT_TOLD, facts)));
            }
        }

        /** Visits a cluster that is being detached, or has been detached and therefore has no lease holder. */
        private void visitDetaching(List<Renewal> renewals, Consumer<NodeFacts> visitor) {
            if (standing.isMine() && !standing.renews()) {
                return;
            }
            Fact end = standing.isMine() ? Fact.GIVEN_BACK : Fact.RELEASED;
            for (Fact besides : List.of(end, Fact.FENCE_STANDS, Fact.FAILED, Fact.CAN_HAND_OVER)) {
                FactSet facts = FactSet.of(end, Fact.PROMOTION_RECORDED).with(besides, true);
                renewals.forEach(renewal -> visitor.accept(with(renewal, Receiver.CUT, Lineage.NOT_TOLD, facts)));
            }
        }

        /** Visits a cluster whose primary has a reason to stop. */
        private void visitShutdown(Fact cause, List<Renewal> renewals, Consumer<NodeFacts> visitor) {
            visitShutdown(FactSet.of(cause), renewals, visitor);
        }

        private void visitShutdown(FactSet cause, List<Renewal> renewals, Consumer<NodeFacts> visitor) {
            FactSet asked = cause.with(Fact.FENCE_STANDS, true).with(Fact.PAUSED, standing == Standing.MINE_PAUSED);
            for (FactSet facts : List.of(asked, asked.with(Fact.PROMOTION_RECORDED, standing.isMine()))) {
                renewals.forEach(renewal -> visitor.accept(with(renewal, Receiver.CUT, Lineage.NOT_TOLD, facts)));
            }
        }

        /** Visits a node in maintenance mode. */
        private void visitMaintenance(Consumer<NodeFacts> visitor) {
            FactSet operators = FactSet.of(Fact.IN_MAINTENANCE);
            for (boolean isPaused : new boolean[] {false, true}) {
                for (boolean fenceStands : new boolean[] {false, true}) {
                    FactSet facts = operators.with(Fact.PAUSED, isPaused).with(Fact.FENCE_STANDS, fenceStands);
                    visitor.accept(with(Renewal.NOT_DUE, Receiver.CUT, Lineage.NOT_TOLD, facts));
                }
            }
        }

        private NodeFacts with(Renewal renewal, Receiver receiver, Lineage lineage, FactSet facts) {
            return new NodeFacts(standing, server, guard, renewal, work, identity, receiver, lineage, request, facts);
        }
    }

    private static NodeFacts deadLog() {
        return new BaseCase(
                        Standing.MINE_SAFE, Server.PRIMARY, Guard.ARMED, Work.IDLE, Identity.SAME, ServerRequest.NONE)
                .with(
                        Renewal.NOT_DUE,
                        Receiver.CUT,
                        Lineage.NOT_TOLD,
                        FactSet.of(Fact.LOG_DEAD, Fact.PROMOTION_RECORDED, Fact.FENCE_STANDS, Fact.ADMITS_CLIENTS));
    }
}
