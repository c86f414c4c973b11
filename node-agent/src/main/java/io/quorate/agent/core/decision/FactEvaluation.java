package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.LoginRepair;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Promises;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/** Evaluates the facts that need more than a simple field access. */
final class FactEvaluation {
    private FactEvaluation() {}

    /** Returns true in a pause, except on the target of a switchover while its lease has a deadline. */
    static boolean isPaused(NodeView view) {
        ClusterState state = view.state();
        boolean isHolder = state.lease().map(Lease::holder).equals(Optional.of(view.self()));
        return (isHolder ? state.leasePause() : state.pause().kind()) == PauseState.Kind.PAUSED;
    }

    /** Returns true if the Raft log records another node as the current primary. */
    static boolean isPrimaryRecorded(NodeView view) {
        return view.state()
                .followed()
                .filter(primary -> !primary.holder().equals(view.self()))
                .isPresent();
    }

    static boolean isPrimaryUp(NodeView view) {
        if (view.state().isFollowing()) {
            return view.state().sourceServer().filter(SourceServer::isLive).isPresent();
        }
        return isPrimaryRecorded(view)
                && view.state()
                        .primary()
                        .map(primary -> view.others().get(primary.holder()))
                        .filter(SeenStatus::isFresh)
                        .filter(seen -> seen.status().role() == NodeRole.PRIMARY)
                        .isPresent();
    }

    static boolean isPromotionRecorded(NodeView view) {
        return view.state()
                .primary()
                .filter(primary -> primary.holder().equals(view.self()))
                .filter(primary -> isOnRecordedTimeline(view, primary))
                .isPresent();
    }

    /**
     * Returns false if the server is primary on a timeline other than the recorded one. A restart in place is a new
     * promotion, and the record of the previous promotion does not cover it.
     */
    private static boolean isOnRecordedTimeline(NodeView view, Promotion primary) {
        return !view.server().process().isPrimary()
                || view.server()
                        .position()
                        .filter(position -> !position.timeline().equals(primary.timeline()))
                        .isEmpty();
    }

    /**
     * Returns true if the stopped server may continue its timeline. Timelines are unique, so a position on the recorded
     * timeline also shows that the server was primary in the current epoch.
     */
    static boolean mayKeepTimeline(NodeView view) {
        Optional<Timeline> served = view.memory().servedPosition().map(WalPosition::timeline);
        boolean isStoppedByAgent =
                view.memory().restartInPlace() || view.memory().loginRepair() == LoginRepair.STOPPED;
        return isStoppedByAgent && served.isPresent() && served.equals(RestartTimeline.of(view.state(), view.self()));
    }

    static boolean hasElectionPosition(NodeView view) {
        return view.memory()
                .promise()
                .filter(cut -> cut.belongsTo(view.state()))
                .isPresent();
    }

    static boolean isPromiseVoid(NodeView view) {
        Optional<Lease> unsuspected = view.state().lease().filter(lease -> !lease.isSuspected());
        return unsuspected.isPresent()
                && view.memory()
                        .promise()
                        .filter(cut -> cut.afterEpoch().equals(unsuspected.get().epoch()))
                        .flatMap(ElectionPromise::renewals)
                        .filter(count -> unsuspected.get().renewals() > count)
                        .isPresent();
    }

    static boolean hasFailed(NodeView view) {
        boolean isHolder = view.state().lease().map(Lease::holder).equals(Optional.of(view.self()));
        return hasOtherIncarnation(view)
                || (isHolder && MissingVolumes.loss(view).isPresent())
                || (isHolder && view.memory().exclusion().fromElection().isPresent())
                || view.memory()
                        .failedEpoch()
                        .filter(epoch -> epoch.equals(view.state().lastEpoch()))
                        .isPresent();
    }

    /**
     * Returns true if this node holds the lease but its data directory has a different incarnation than the one that it
     * was elected with, or that it established its epoch with.
     */
    private static boolean hasOtherIncarnation(NodeView view) {
        Optional<Lease> own =
                view.state().lease().filter(lease -> lease.holder().equals(view.self()));
        Optional<Incarnation> expected =
                view.state().established().map(SyncReplication::incarnation).or(() -> own.flatMap(Lease::incarnation));
        Optional<Incarnation> now = view.server().incarnation();
        return own.isPresent() && expected.isPresent() && now.isPresent() && !now.equals(expected);
    }

    /**
     * Returns true if an election would count this node's promise. The holder of the last established epoch also counts
     * until the next epoch is established. In strict mode, establishing that epoch may need this very node as a
     * standby, so its data may then be replaced; the current lease holder has all the writes that its promise covered.
     */
    static boolean isCounted(NodeView view) {
        Optional<SyncReplication> recorded = view.state().sync();
        boolean isMember =
                recorded.filter(sync -> sync.members().containsKey(view.self())).isPresent();
        boolean isLastHolder =
                recorded.filter(sync -> sync.holder().equals(view.self())).isPresent();
        if (view.state().established().isPresent()) {
            return isMember;
        }
        boolean isSurvivor =
                view.state().isSyncRecordLost() && view.state().survivors().contains(view.self());
        boolean hasCountedPromise = isMember || isLastHolder || isSurvivor;
        return hasCountedPromise && view.state().settings().durability() != Durability.STRICT;
    }

    /**
     * Returns true if this node's server is down after this agent saw it serve clients, and the lease would go to a
     * standby that was streaming from it. If the epoch is not established, no client has connected yet, and a restart
     * is preferred. The check simulates a whole election, so it is skipped while the server is running.
     */
    static boolean canHandOver(NodeView view) {
        return view.server().process() == ServerProcess.DOWN && successor(view).isPresent();
    }

    /**
     * Returns the standby that would take over according to {@link #canHandOver}, whether or not the server is down.
     */
    static Optional<NodeId> successor(NodeView view) {
        Optional<Epoch> own = view.state()
                .lease()
                .filter(lease -> lease.holder().equals(view.self()))
                .map(Lease::epoch);
        boolean hasServed = own.isPresent() && view.memory().servedEpoch().equals(own);
        boolean awaitsEstablishment = !view.state().activeSettings().isAsync()
                && view.state().established().isEmpty();
        if (!hasServed || awaitsEstablishment) {
            return Optional.empty();
        }
        ClusterView cluster = new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
        Candidacy candidacy = Candidacy.of(cluster);
        return candidacy
                .choice()
                .chosen()
                .map(Promise::node)
                .filter(next -> isBetterThanARestart(candidacy, next))
                .flatMap(cluster::fresh)
                .filter(status -> hasStreamed(cluster, status, view.self()))
                .map(NodeStatus::node);
    }

    /**
     * Returns true if a standby other than the successor could follow the successor immediately. The old primary does
     * not count, because it may need a rewind first.
     */
    static boolean hasStandbyBesides(NodeView view, NodeId successor) {
        ClusterView cluster = new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
        return Candidacy.of(cluster).promises().stream()
                .map(Promise::node)
                .filter(node -> !node.equals(successor))
                .flatMap(node -> cluster.fresh(node).stream())
                .anyMatch(status -> hasStreamed(cluster, status, view.self()) && !status.leavesSync());
    }

    /**
     * Returns true if a failover to the given node is preferable to a restart in place. It is not for a node of last
     * resort, because a grant would end the maintenance mode that an operator requested. The target of a manual
     * failover gets the lease even if it lacks WAL, so a restart is preferred if acknowledged writes may exist only on
     * this server.
     */
    private static boolean isBetterThanARestart(Candidacy candidacy, NodeId next) {
        if (candidacy.manualFailover().isEmpty()) {
            return !candidacy.isLastResort(next);
        }
        return candidacy.state().activeSettings().isAsync()
                || Promises.coverAllAcknowledgedWrites(candidacy.state(), candidacy.promises());
    }

    private static boolean hasStreamed(ClusterView cluster, NodeStatus status, NodeId from) {
        boolean isConnecting = status.state() == NodeState.STREAMING || status.state() == NodeState.CATCHING_UP;
        boolean isDirect = status.upstream().equals(Optional.of(from));
        return isConnecting && (isDirect || hasStreamedThroughUpstream(cluster, status, from));
    }

    private static boolean hasStreamedThroughUpstream(ClusterView cluster, NodeStatus status, NodeId from) {
        return cluster.cascadesFrom(status.node())
                .flatMap(cluster::fresh)
                .filter(upstream -> hasStreamed(cluster, upstream, from))
                .isPresent();
    }

    static boolean isBeingDetached(NodeView view) {
        return view.state()
                .release()
                .filter(release -> !release.isFinished() && release.holder().equals(view.self()))
                .isPresent();
    }

    static boolean isHandoverRequested(NodeView view) {
        return view.state()
                .switchover()
                .filter(pending -> pending.kind() == Switchover.Kind.SWITCHOVER)
                .filter(pending -> pending.from().equals(Optional.of(view.self())))
                .filter(pending -> pending.id() > view.memory().failedSwitchover())
                .filter(pending -> view.memory().postponedHandOver().isEmpty())
                .isPresent();
    }
}
