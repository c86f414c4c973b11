package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.TcpPort;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * A boolean input to the node rules. Each fact defines the scope in which it can affect a decision, how it is
 * evaluated, and the text that is reported when it is true. A new fact only needs a rule that uses it:
 * {@code NodeRulesExhaustiveTest} combines it with all other facts within its scope.
 */
public enum Fact {
    LOG_DEAD(Scope.ALONE, "the Raft server of this agent has failed", (view, sync) -> view.isLogDead()),
    /** The cluster is paused. For the lease holder, {@link Standing} also shows this. */
    PAUSED(Scope.OTHER_NODES, "the cluster is paused", (view, sync) -> FactEvaluation.isPaused(view)),
    /** This node has not finished its part of a restart, rebuild, switchover or data replacement. */
    REQUEST_UNFINISHED(Scope.IN_PAUSE, "", (view, sync) -> view.memory().isRequestUnfinished()),
    CLUSTER_STOPPED(
            Scope.IN_PAUSE,
            "an operator has stopped the cluster",
            (view, sync) -> view.state().pause().isStopped()),
    IN_MAINTENANCE(
            Scope.OPERATORS_SERVER,
            "this node is in maintenance mode",
            (view, sync) -> view.state().isInMaintenance(view.self())),
    /**
     * The whole node (PostgreSQL, guards and agent) is being stopped, and stays down until the agent is started again.
     */
    STOPPING(
            Scope.WHOLE_NODE,
            "this node is being stopped",
            (view, sync) -> view.memory().isStopping()),
    /**
     * The cluster is being detached with this node's data, and the server has not yet been recorded as permanently
     * stopped.
     */
    GIVEN_BACK(
            Scope.ENDING_HOLDER,
            "the cluster is being detached with this node's data",
            (view, sync) -> FactEvaluation.isBeingDetached(view)),
    DEMOTING(
            Scope.ENDING_HOLDER,
            "the cluster is being demoted to a standby cluster, and a source host can take over",
            (view, sync) -> view.state().isDemotionReady()),
    HISTORY_REJECTED(
            Scope.ENDING_HOLDER,
            "a failover is pending to a node that keeps commits which this primary lacks",
            (view, sync) -> LastCopy.isChosenElsewhere(view)),
    /** This primary is losing its synchronous standbys, and must give way; see {@link UnreachablePrimary}. */
    UNREACHABLE(
            Scope.ENDING_HOLDER,
            "no synchronous standby receives WAL",
            (view, sync) -> sync.giveWay().equals(Optional.of(GiveWayCause.BLOCKED_PORT))),
    /** This primary must give way because of its disk, or is doing so. */
    DISK_DEFECTIVE(
            Scope.ENDING_HOLDER,
            "for 20 s, each flush took at least 500 ms although the disks were almost idle",
            (view, sync) -> sync.giveWay().equals(Optional.of(GiveWayCause.DEFECTIVE_DISK))
                    || GivingWay.isFor(view, GiveWayCause.DEFECTIVE_DISK)),
    GIVING_WAY(Scope.ENDING_HOLDER, "", (view, sync) -> GivingWay.cause(view).isPresent()),
    RELEASED(
            Scope.ENDED_CLUSTER,
            "the cluster has been detached",
            (view, sync) -> view.state().isDetached()),
    /** The server is down, and each of its recent starts failed because of a problem with its data. */
    DATA_UNUSABLE(
            Scope.OTHER_NODES_DOWN,
            "PostgreSQL exited at each of its recent starts because of a problem with its data",
            (view, sync) -> view.memory().isDataUnusable()
                    && view.server().process() == ServerProcess.DOWN
                    && !view.server().awaitsVolume()),
    /** This node was the primary a moment ago, and the other nodes do not need it to complete the change of primary. */
    START_CAN_WAIT(Scope.OTHER_NODES_DOWN, "", (view, sync) -> DeferredStart.applies(view)),
    /**
     * The server is down, and if the lease ended now, it would be granted to a standby that was streaming from this
     * node.
     */
    CAN_HAND_OVER(Scope.HOLDER, "a standby could take over", (view, sync) -> FactEvaluation.canHandOver(view)),
    /**
     * This fact and the next two are the reasons to restart a crashed primary in place. They have no text, because the
     * rule's description states the reason.
     */
    RESTART_PREFERRED(Scope.CRASHED_PRIMARY, "", (view, sync) -> CrashRules.isRestartPreferred(view)),
    LAST_STANDBY(Scope.CRASHED_PRIMARY, "", (view, sync) -> CrashRules.wouldLeaveNoStandby(view)),
    RECENT_FAILOVER(Scope.CRASHED_PRIMARY, "", (view, sync) -> CrashRules.followsFailover(view)),
    /** The restart in place has timed out. This fact is true only while a standby could take over. */
    RESTART_OVERDUE(
            Scope.CRASHED_PRIMARY,
            "restarting in place did not succeed within primary_crash.restart_timeout",
            (view, sync) -> CrashRules.isRestartOverdue(view)),
    LOGINS_FAIL(Scope.BROKEN_SERVER, "every login has failed for 10 s", (view, sync) -> LoginRules.isRepairDue(view)),
    /**
     * This node holds the current lease but failed to become or remain primary, or its data directory is not the one
     * that it was elected with, which includes the {@linkplain MissingVolumes#loss loss of a volume's contents}, or it
     * would give {@link WrongData}.
     */
    FAILED(
            Scope.EVERYBODY,
            "this node failed as the primary of this epoch, would give wrong data, or its data directory is not the one that it was elected with",
            (view, sync) -> FactEvaluation.hasFailed(view)),
    HANDOVER_ASKED(
            Scope.HOLDER,
            "an operator requested a switchover",
            (view, sync) -> FactEvaluation.isHandoverRequested(view)),
    /**
     * The server was stopped and will restart on this node, because a switchover was cancelled or an operator requested
     * a restart.
     */
    RETURNING(
            Scope.HOLDER,
            "PostgreSQL was stopped and will restart on this node, because of a requested restart or a cancelled switchover",
            (view, sync) -> view.memory().restartInPlace()),
    /**
     * This agent has stopped the primary of the current, established epoch for a restart in place, and nothing else has
     * happened to the server since. Whether the shutdown was clean is checked immediately before the start.
     */
    MAY_KEEP_TIMELINE(Scope.HOLDER_DOWN, "", (view, sync) -> FactEvaluation.mayKeepTimeline(view)),
    /** The server stays down after a clean shutdown, because recovery would empty its unlogged tables; see {@link RecoverySkip}. */
    SKIPS_RECOVERY(Scope.MEMBER_DOWN, "", (view, sync) -> RecoverySkip.applies(view)),
    /** Another node holds the lease, and the Raft log records its promotion in the current epoch. */
    PRIMARY_RECORDED(Scope.BESIDE_HOLDER, "", (view, sync) -> FactEvaluation.isPrimaryRecorded(view)),
    /** The recorded primary also reports in its own status that it is primary. */
    PRIMARY_UP(Scope.BESIDE_PRIMARY, "", (view, sync) -> FactEvaluation.isPrimaryUp(view)),
    /**
     * The cluster relies on this node's data: its promise counts in an election until the synchronous replication
     * record changes.
     */
    COUNTED(
            Scope.BESIDE_PRIMARY,
            "",
            (view, sync) -> FactEvaluation.isPrimaryRecorded(view) && FactEvaluation.isCounted(view)),
    /** The Raft log records a promotion of this node in the current epoch. */
    PROMOTION_RECORDED(Scope.MAY_WRITE, "", (view, sync) -> FactEvaluation.isPromotionRecorded(view)),
    /** This node has stopped its WAL receiver and read its WAL position for the current election. */
    CUT_KNOWN(Scope.OTHER_NODES, "", (view, sync) -> FactEvaluation.hasElectionPosition(view)),
    /**
     * The standby is not streaming, and it is not yet known whether its data must be replaced, so the primary has to be
     * queried.
     */
    QUESTION_DUE(
            Scope.STANDBY_BESIDE_PRIMARY,
            "the standby is not streaming, and the primary has not recently been queried for the reason",
            (view, sync) -> LineageEvaluation.isUpstreamQueryDue(view)),
    /** Another node holds the lease and is suspected of having failed. */
    DOUBTED(
            Scope.EAGER_FAILOVER,
            "the lease holder is suspected of having failed",
            (view, sync) -> view.suspicionOfOtherHolder().isPresent()),
    MISSES_PRIMARY(
            Scope.EAGER_FAILOVER,
            "the primary's agent is silent, its postmaster does not respond, and no WAL is arriving",
            (view, sync) -> view.memory().detectorResult().unreachableEpoch().isPresent()),
    PROMISE_VOID(
            Scope.EAGER_FAILOVER,
            "the lease has been renewed since this node made its promise",
            (view, sync) -> FactEvaluation.isPromiseVoid(view)),
    UNHEARD(
            Scope.EAGER_FAILOVER,
            "no other node responds",
            (view, sync) -> view.memory().detectorResult().isIsolated()),
    /** The server has been rejecting clients that could otherwise go on to the primary; see {@link BlockedClients}. */
    BLOCKS_CLIENTS(
            Scope.STANDBY_PORT,
            "",
            (view, sync) -> view.memory().port() == TcpPort.BLOCKING && BlockedClients.areRejected(view)),
    /** The server has no TCP port, although it may serve reads. */
    PORT_CLOSED(
            Scope.STANDBY_PORT,
            "",
            (view, sync) -> view.memory().port() == TcpPort.CLOSED
                    && !view.memory().exclusion().fromReads()),
    REWIND_TRIED(Scope.OTHER_NODES, "", (view, sync) -> view.memory().rewindTried()),
    REWIND_RESUMABLE(
            Scope.OTHER_NODES_UNFINISHED,
            "the interrupted rewind can be resumed",
            (view, sync) -> view.memory().canResumeRewind()
                    && view.server().dataDirectory() == DataDirectory.UNFINISHED
                    && !view.server().awaitsVolume()
                    && (view.server().process() == ServerProcess.DOWN || NodeFactsReader.isRecoveringFromRewind(view))),
    FENCE_STANDS(Scope.EVERYBODY, "", (view, sync) -> view.server().isFenceRaised()),
    /** The server accepts clients. A standby that would give wrong data must reject them instead; see {@link WrongData}. */
    ADMITS_CLIENTS(Scope.HOLDER, "", (view, sync) -> view.memory().exclusion().isAdmissionDone(view.server())),
    SLOTS_DUE(Scope.HOLDER, "", (view, sync) -> view.memory().slotsAreDue()),
    /** The synchronous standbys in PostgreSQL, or their record in the Raft log, must be updated. */
    SYNC_DUE(Scope.PRIMARY, "", (view, sync) -> sync.isDue()),
    /** The epoch is established, and enough standbys have confirmed the WAL that the server recovered. */
    MAY_ADMIT(Scope.PRIMARY, "", (view, sync) -> sync.mayAdmitClients());

    private final Scope scope;
    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // The predicate is stateless.
    private final BiPredicate<NodeView, SyncWork> reading;

    /**
     * Defines a fact.
     *
     * @param description the text to report when the fact is true; empty if the fact is not worth reporting
     */
    Fact(Scope scope, String description, BiPredicate<NodeView, SyncWork> reading) {
        this.scope = scope;
        this.description = description;
        this.reading = reading;
    }

    Scope scope() {
        return scope;
    }

    String description() {
        return description;
    }

    static FactSet read(NodeView view, SyncWork sync) {
        FactSet all = FactSet.NONE;
        for (Fact fact : values()) {
            all = all.with(fact, fact.reading.test(view, sync));
        }
        return all;
    }

    /** Defines the situations in which a fact can affect a decision. */
    enum Scope {
        /** The fact determines the decision regardless of all other facts. */
        ALONE((standing, server) -> false),
        /** An operator manages the server, so other facts about the server do not affect the decision. */
        OPERATORS_SERVER((standing, server) -> false),
        /** Besides this fact, only the right to write and whether the server can write affect the decision. */
        WHOLE_NODE((standing, server) -> false),
        /** Besides this fact, only the other reasons for releasing the lease affect the decision. */
        ENDING_HOLDER((standing, server) -> false),
        /**
         * No node holds the lease or ever will again. Besides this fact, only whether the server can write affects the
         * decision.
         */
        ENDED_CLUSTER((standing, server) -> false),
        /** The fact applies to a primary or to one of its standbys, and few other facts matter at the same time. */
        EAGER_FAILOVER((standing, server) -> false),
        /** The fact applies to the lease holder after its server has crashed, together with few other facts. */
        CRASHED_PRIMARY((standing, server) -> false),
        /** The fact applies to a running server, together with few other facts. */
        BROKEN_SERVER((standing, server) -> false),
        /** The fact applies to a server in recovery, together with few other facts. */
        STANDBY_PORT((standing, server) -> false),
        /** The fact applies only together with {@link #PAUSED}. */
        IN_PAUSE((standing, server) -> false),
        EVERYBODY((standing, server) -> true),
        HOLDER((standing, server) -> standing.isMine()),
        HOLDER_DOWN((standing, server) -> standing.isMine() && server == Server.DOWN),
        MEMBER_DOWN((standing, server) -> server == Server.DOWN
                && (standing.isMine() || standing == Standing.VACANT || standing == Standing.OTHERS)),
        PRIMARY((standing, server) -> standing.isMine() && server == Server.PRIMARY),
        MAY_WRITE((standing, server) -> standing.isMine() || standing == Standing.NOT_TOLD_SAFE),
        OTHER_NODES((standing, server) -> !standing.isMine()),
        OTHER_NODES_DOWN((standing, server) -> !standing.isMine() && server == Server.DOWN),
        OTHER_NODES_UNFINISHED((standing, server) -> !standing.isMine() && server == Server.UNFINISHED),
        BESIDE_HOLDER((standing, server) -> standing == Standing.OTHERS),
        /** The fact applies only together with {@link #PRIMARY_RECORDED}. */
        BESIDE_PRIMARY((standing, server) -> standing == Standing.OTHERS),
        STANDBY_BESIDE_PRIMARY((standing, server) -> standing == Standing.OTHERS && server == Server.STANDBY);

        @SuppressWarnings("ImmutableEnumChecker") // The predicate is stateless.
        private final BiPredicate<Standing, Server> covers;

        Scope(BiPredicate<Standing, Server> covers) {
            this.covers = covers;
        }

        boolean covers(Standing standing, Server server) {
            return covers.test(standing, server);
        }
    }
}
