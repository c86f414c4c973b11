package io.quorate.agent.decision;

import io.quorate.agent.decision.NodeFacts.Server;
import io.quorate.agent.decision.NodeFacts.Standing;
import io.quorate.agent.decision.sync.SyncWork;
import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.ServerProcess;
import java.util.function.BiPredicate;

/**
 * A yes or no that a node's rules may depend on: where it can decide anything, how it is read, and what people are told when it is so. A new
 * one needs no other place but its rule: {@code NodeRulesExhaustiveTest} tries it with all others wherever its scope says.
 */
public enum Fact {
    LOG_DEAD(Scope.ALONE, "the Raft server of this agent is dead", (view, sync) -> view.isLogDead()),
    /** A holder's {@link Standing} says it, too. */
    PAUSED(Scope.OTHER_NODES, "the cluster is paused", (view, sync) -> FactReadings.isPaused(view)),
    IN_MAINTENANCE(
            Scope.OPERATORS_SERVER,
            "this node is in maintenance",
            (view, sync) -> view.state().isInMaintenance(view.self())),
    /** PostgreSQL, guards and agent, until somebody starts the agent again. */
    STOPPING(
            Scope.WHOLE_NODE,
            "this node is being stopped",
            (view, sync) -> view.memory().isStopping()),
    /** Before its server is known to be down for good. */
    GIVEN_BACK(
            Scope.ENDING_HOLDER,
            "somebody releases the cluster, with the data of this node",
            (view, sync) -> FactReadings.isGivenBack(view)),
    RELEASED(
            Scope.ENDED_CLUSTER,
            "the cluster was released",
            (view, sync) -> view.state().isReleased()),
    /** The server is down, and has ended at each of its last starts because of its data. */
    DATA_UNUSABLE(
            Scope.OTHER_NODES_DOWN,
            "it ended at each of its last starts because of its data",
            (view, sync) -> view.memory().isDataUnusable() && view.server().process() == ServerProcess.DOWN),
    /** The server is down, and if the lease ended now, it would go to a standby that streamed from here. */
    CAN_HAND_OVER(Scope.HOLDER, "a standby could take over", (view, sync) -> FactReadings.canHandOver(view)),
    /** This and the next two facts are the reasons to restart a crashed primary in place. The sentence of the rule states the reason. */
    RESTART_PREFERRED(Scope.CRASHED_PRIMARY, "", (view, sync) -> CrashRules.isRestartPreferred(view)),
    LAST_STANDBY(Scope.CRASHED_PRIMARY, "", (view, sync) -> CrashRules.wouldLeaveNoStandby(view)),
    RECENT_FAILOVER(Scope.CRASHED_PRIMARY, "", (view, sync) -> CrashRules.followsFailover(view)),
    /** Holds only while a standby could take over. */
    RESTART_OVERDUE(
            Scope.CRASHED_PRIMARY,
            "restarting in place did not succeed within primary_crash.restart_timeout",
            (view, sync) -> CrashRules.isRestartOverdue(view)),
    /**
     * As holder of the live epoch this node failed to become, or to stay, primary, or its data directory is not the one that it was chosen
     * for.
     */
    FAILED(
            Scope.EVERYBODY,
            "as holder of this epoch it has failed, or its data is not what it was chosen for",
            (view, sync) -> FactReadings.hasFailed(view)),
    HANDOVER_ASKED(
            Scope.HOLDER, "an operator asked for a switchover", (view, sync) -> FactReadings.isHandoverAsked(view)),
    /** A switchover was called off after the server had been stopped, or an operator has it restarted. */
    RETURNING(
            Scope.HOLDER,
            "the server was stopped to come back here: a restart, or a switchover called off",
            (view, sync) -> view.memory().restartInPlace()),
    /** Another node holds the lease, and the log holds its promotion in the live epoch. */
    PRIMARY_RECORDED(Scope.BESIDE_HOLDER, "", (view, sync) -> FactReadings.isPrimaryRecorded(view)),
    /** That node says itself that it is primary. */
    PRIMARY_UP(Scope.BESIDE_PRIMARY, "", (view, sync) -> FactReadings.isPrimaryUp(view)),
    /** This node's data is relied on: its promise counts in an election until the record changes. */
    COUNTED(
            Scope.BESIDE_PRIMARY,
            "",
            (view, sync) -> FactReadings.isPrimaryRecorded(view) && FactReadings.isCounted(view)),
    /** The log holds a promotion of this node in the live epoch. */
    PROMOTION_RECORDED(Scope.MAY_WRITE, "", (view, sync) -> FactReadings.isPromotionRecorded(view)),
    /** The position for a choice has been read in this vacancy or doubt. */
    CUT_KNOWN(Scope.OTHER_NODES, "", (view, sync) -> FactReadings.isCutKnown(view)),
    /** A standby that does not stream, of which it is not known that its data must be replaced. */
    QUESTION_DUE(
            Scope.STANDBY_BESIDE_PRIMARY,
            "it does not stream, and the primary has not said why lately",
            (view, sync) -> LineageReading.isQuestionDue(view)),
    /** Another node's. */
    DOUBTED(
            Scope.EAGER_FAILOVER,
            "the lease is doubted",
            (view, sync) -> view.othersDoubt().isPresent()),
    MISSES_PRIMARY(
            Scope.EAGER_FAILOVER,
            "the primary's agent is silent, its postmaster does not answer, and no WAL comes",
            (view, sync) -> view.memory().hearing().missed().isPresent()),
    PROMISE_VOID(
            Scope.EAGER_FAILOVER,
            "the lease has been renewed since this node promised",
            (view, sync) -> FactReadings.isPromiseVoid(view)),
    UNHEARD(
            Scope.EAGER_FAILOVER,
            "no other node answers",
            (view, sync) -> view.memory().hearing().isUnheard()),
    REWIND_TRIED(Scope.OTHER_NODES, "", (view, sync) -> view.memory().rewindTried()),
    REWIND_RESUMABLE(
            Scope.OTHER_NODES_UNFINISHED,
            "its interrupted rewind can be resumed",
            (view, sync) -> view.memory().canResumeRewind()
                    && view.server().dataDirectory() == DataDirectory.UNFINISHED
                    && (view.server().process() == ServerProcess.DOWN || NodeFactsReader.isRecoveringFromRewind(view))),
    FENCE_STANDS(Scope.EVERYBODY, "", (view, sync) -> view.server().fenceStands()),
    ADMITS_CLIENTS(Scope.HOLDER, "", (view, sync) -> view.server().admitsClients()),
    SLOTS_DUE(Scope.HOLDER, "", (view, sync) -> view.memory().slotsAreDue()),
    /** What commits wait for, or what is recorded of it, has to change. */
    SYNC_DUE(Scope.PRIMARY, "", (view, sync) -> sync.isDue()),
    /** The epoch is established, and enough standbys hold what the server recovered. */
    MAY_ADMIT(Scope.PRIMARY, "", (view, sync) -> sync.mayAdmitClients());

    private final Scope scope;
    private final String words;

    @SuppressWarnings("ImmutableEnumChecker") // without state
    private final BiPredicate<NodeView, SyncWork> reading;

    /** @param words empty where it goes without saying */
    Fact(Scope scope, String words, BiPredicate<NodeView, SyncWork> reading) {
        this.scope = scope;
        this.words = words;
        this.reading = reading;
    }

    Scope scope() {
        return scope;
    }

    String words() {
        return words;
    }

    static FactSet read(NodeView view, SyncWork sync) {
        FactSet all = FactSet.NONE;
        for (Fact fact : values()) {
            all = all.with(fact, fact.reading.test(view, sync));
        }
        return all;
    }

    /** Where a fact can decide anything. */
    enum Scope {
        /** It decides whatever else is so. */
        ALONE((standing, server) -> false),
        /** What else there is to know of a server that is the operator's decides nothing. */
        OPERATORS_SERVER((standing, server) -> false),
        /** Nothing but the right to write, and what can write, decides beside it. */
        WHOLE_NODE((standing, server) -> false),
        /** Beside it count what else a holder would give the lease back for. */
        ENDING_HOLDER((standing, server) -> false),
        /** Nobody holds the lease, and nobody ever will: nothing but what can write decides beside it. */
        ENDED_CLUSTER((standing, server) -> false),
        /** It decides for a standby beside a primary, or for that primary, and few other facts count beside it. */
        EAGER_FAILOVER((standing, server) -> false),
        /** Decides for the lease holder after its server has crashed, together with few other facts. */
        CRASHED_PRIMARY((standing, server) -> false),
        EVERYBODY((standing, server) -> true),
        HOLDER((standing, server) -> standing.isMine()),
        PRIMARY((standing, server) -> standing.isMine() && server == Server.PRIMARY),
        MAY_WRITE((standing, server) -> standing.isMine() || standing == Standing.NOT_TOLD_SAFE),
        OTHER_NODES((standing, server) -> !standing.isMine()),
        OTHER_NODES_DOWN((standing, server) -> !standing.isMine() && server == Server.DOWN),
        OTHER_NODES_UNFINISHED((standing, server) -> !standing.isMine() && server == Server.UNFINISHED),
        BESIDE_HOLDER((standing, server) -> standing == Standing.OTHERS),
        /** Only together with {@link #PRIMARY_RECORDED}. */
        BESIDE_PRIMARY((standing, server) -> standing == Standing.OTHERS),
        STANDBY_BESIDE_PRIMARY((standing, server) -> standing == Standing.OTHERS && server == Server.STANDBY);

        @SuppressWarnings("ImmutableEnumChecker") // without state
        private final BiPredicate<Standing, Server> covers;

        Scope(BiPredicate<Standing, Server> covers) {
            this.covers = covers;
        }

        boolean covers(Standing standing, Server server) {
            return covers.test(standing, server);
        }
    }
}
