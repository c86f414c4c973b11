package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Determines what prevents a member from becoming the next primary, regardless of its WAL position. {@link Candidacy}
 * compares the WAL positions.
 */
public final class Eligibility {
    static final String NOT_PROMISED = "has not made a promise in this election";

    private static final String REPLAY_PAUSED = "has its WAL replay paused, and promoting it would stop the server";
    private static final String REFUSING = "rejects connections from its agent and cannot be promoted";
    private static final String UNFINISHED = "has an unfinished clone or rewind";
    private static final String FOREIGN = "holds the data of another cluster";
    private static final String REPLACED = "holds data that the cluster has replaced";
    private static final String UNMANAGED = "holds data that does not belong to the cluster";

    private Eligibility() {}

    /**
     * Returns the obstacles to electing this member, most important first and without duplicates. The list is empty if
     * the member is eligible.
     */
    public static List<Obstacle> obstacles(ClusterView view, Member member) {
        NodeId node = member.id();
        if (!member.isData()) {
            return List.of(witness(node));
        }
        if (!member.isVoter()) {
            return List.of(Obstacle.blocking(
                    "is a non-voting replica", node + " is a non-voting replica and is never promoted"));
        }
        if (view.state().isInMaintenance(node)) {
            return List.of(maintenance(node));
        }
        List<Obstacle> found = new ArrayList<>();
        Optional<NodeStatus> status = view.fresh(node);
        if (status.isEmpty()) {
            found.add(unreachable(view, node));
        }
        if (member.priority() == 0 && !wasLastHolder(view, node)) {
            found.add(Obstacle.waivable("has priority 0", node + " has priority 0 and is never elected"));
        }
        status.flatMap(NodeStatus::replayDelay)
                .filter(late -> !wasLastHolder(view, node))
                .ifPresent(late -> found.add(Obstacle.waivable(
                        "has delayed WAL replay", node + " " + LegacyText.replayDelay(late) + ": it is never chosen")));
        status.ifPresent(reported -> found.addAll(statusObstacles(view, reported)));
        replicaAhead(view, node).ifPresent(found::add);
        return List.copyOf(found);
    }

    /** After a quorum recovery, a read replica can have the last copy of acknowledged writes, which an election would rewind. */
    private static Optional<Obstacle> replicaAhead(ClusterView view, NodeId node) {
        if (!view.state().hasJustBeenRecovered()) {
            return Optional.empty();
        }
        WalHistory history = view.state().walHistory();
        return view.state().members().values().stream()
                .filter(replica -> !replica.isVoter())
                .filter(replica -> view.positionOf(replica.id())
                        .flatMap(theirs -> view.positionOf(node).filter(own -> history.compare(own, theirs) >= 0))
                        .isEmpty())
                .findFirst()
                .map(replica -> "may have less WAL than the non-voting replica " + replica.id()
                        + ": run 'clusterctl failover --to " + node
                        + "' to accept the loss, or repeat the quorum recovery with all voting data nodes as lost")
                .map(what -> Obstacle.waivable(what, node + " " + what));
    }

    /**
     * Returns the reason why a node's own server cannot be promoted, if there is one. The node reports this reason in
     * its status.
     */
    public static Optional<Remark> localObstacle(ServerObservation server, ClusterState state) {
        Optional<Long> systemIdentifier = state.systemIdentifier();
        if (server.awaitsVolume()) {
            return Optional.of(MissingVolumes.obstacle(server.volumes()));
        }
        if (server.systemIdentifier()
                .filter(state.previousSystemIdentifiers()::contains)
                .isPresent()) {
            return Optional.of(ProblemCode.DATA_REPLACED.remark(REPLACED));
        }
        if (server.process() == ServerProcess.FOREIGN) {
            return Optional.of(
                    isOther(server.systemIdentifier(), systemIdentifier)
                            ? ProblemCode.DATA_FOREIGN.remark(FOREIGN)
                            : ProblemCode.DATA_UNMANAGED.remark(UNMANAGED));
        }
        if (server.isReplayPaused()) {
            return Optional.of(ProblemCode.REPLAY_PAUSED.remark(REPLAY_PAUSED));
        }
        if (server.process() == ServerProcess.REFUSING) {
            return Optional.of(ProblemCode.AGENT_LOGIN_REFUSED.remark(REFUSING));
        }
        if (server.dataDirectory() == DataDirectory.UNFINISHED && systemIdentifier.isPresent()) {
            return Optional.of(ProblemCode.REJOIN_UNFINISHED.remark(UNFINISHED));
        }
        return isOther(server.systemIdentifier(), systemIdentifier)
                ? Optional.of(ProblemCode.DATA_FOREIGN.remark(FOREIGN))
                : Optional.empty();
    }

    /**
     * Returns true if a promise with WAL on this timeline may count. WAL on a timeline from a manual promotion ranks
     * below all other WAL but may contain data that no other node has, so its promise counts only if an operator has
     * chosen this node.
     */
    public static boolean mayPromise(ClusterState state, NodeId node, Timeline timeline) {
        boolean isChosen = state.switchover()
                .filter(switchover -> switchover.kind() == Switchover.Kind.FAILOVER)
                .filter(asked -> asked.to().equals(node))
                .isPresent();
        boolean isLastReserved = state.lastTimeline()
                .filter(last -> last.timeline().equals(timeline))
                .isPresent();
        Optional<SyncReplication> copies = state.sync()
                .filter(sync -> state.standby().map(StandbyCluster::since).equals(Optional.of(sync.epoch())));
        if (copies.isPresent() && !state.isReliedOn(node)) {
            // A standby cluster has just been promoted, and this node may have another history for the source's
            // timeline.
            return isChosen
                    || state.walHistory()
                                    .epochOf(timeline)
                                    .compareTo(copies.get().epoch())
                            > 0;
        }
        return isChosen || isLastReserved || !state.walHistory().isFromManualPromotion(timeline);
    }

    public static Obstacle witness(NodeId node) {
        return Obstacle.blocking("is a witness", node + " is a witness and does not run PostgreSQL");
    }

    public static Obstacle maintenance(NodeId node) {
        return Obstacle.blocking(
                "is in maintenance mode",
                node + " is in maintenance mode: run 'clusterctl member set " + node + " --maintenance off' to end it");
    }

    /** Returns true if the node held the last lease. That node may have WAL that no other node has. */
    static boolean wasLastHolder(ClusterView view, NodeId node) {
        return view.state()
                .vacancy()
                .filter(vacancy -> vacancy.lastHolder().equals(node))
                .isPresent();
    }

    private static Obstacle unreachable(ClusterView view, NodeId node) {
        return view.seen(node)
                .map(seen -> Obstacle.blocking(
                        "is unreachable", node + " has not reported its status for " + Wording.seconds(seen.age())))
                .orElse(Obstacle.blocking("has never reported its status", node + " has not reported its status yet"));
    }

    private static List<Obstacle> statusObstacles(ClusterView view, NodeStatus status) {
        List<Obstacle> seen = serverObstacles(view, status);
        List<Obstacle> all = new ArrayList<>();
        status.notElectable()
                .filter(reason -> seen.stream()
                        .noneMatch(obstacle -> obstacle.reportedAs().equals(Optional.of(reason.code()))))
                .flatMap(reason -> status.isExcluded()
                        ? WrongData.obstacle(view.state(), status.node(), reason)
                        : Optional.of(reportedObstacle(status, reason)))
                .ifPresent(all::add);
        all.addAll(seen);
        return all;
    }

    private static Obstacle reportedObstacle(NodeStatus status, Remark reason) {
        return (LostWal.isObstacle(reason) || MissingVolumes.isLoss(reason))
                        && status.leaseReport()
                                .flatMap(LeaseReport::notElectable)
                                .isEmpty()
                ? Obstacle.waivable(reason.text(), status.node() + " " + reason.text())
                : Obstacle.blocking(reason.text(), status.node() + " " + LegacyText.CANNOT_TAKE_OVER + reason.text());
    }

    /**
     * Returns the obstacles that follow from the state of the node's server, independently of the reason that the node
     * itself reports.
     */
    static List<Obstacle> serverObstacles(ClusterView view, NodeStatus status) {
        NodeId node = status.node();
        List<Obstacle> found = new ArrayList<>();
        if (status.dataDirectory() != DataDirectory.PRESENT) {
            String reason = node + " does not have a complete data directory: the directory is "
                    + Wording.word(status.dataDirectory());
            found.add(
                    status.dataDirectory() == DataDirectory.UNFINISHED
                            ? Obstacle.blocking(UNFINISHED, reason).alsoReportedAs(ProblemCode.REJOIN_UNFINISHED)
                            : Obstacle.blocking(NOT_PROMISED, reason));
        } else if (isOther(status.systemIdentifier(), view.systemIdentifier())) {
            boolean isFormer = status.systemIdentifier()
                    .filter(view.state().previousSystemIdentifiers()::contains)
                    .isPresent();
            found.add(Obstacle.blocking(
                            isFormer ? REPLACED : FOREIGN,
                            node + " has system identifier " + unsigned(status.systemIdentifier())
                                    + ", but the cluster has " + unsigned(view.systemIdentifier()))
                    .alsoReportedAs(isFormer ? ProblemCode.DATA_REPLACED : ProblemCode.DATA_FOREIGN));
        }
        if (status.replayPaused()) {
            found.add(Obstacle.blocking(
                            REPLAY_PAUSED,
                            "WAL replay is paused on " + node + ": run SELECT pg_wal_replay_resume() on that node")
                    .alsoReportedAs(ProblemCode.REPLAY_PAUSED));
        }
        return found;
    }

    private static boolean isOther(Optional<Long> own, Optional<Long> cluster) {
        return own.isPresent() && cluster.isPresent() && !own.equals(cluster);
    }

    private static String unsigned(Optional<Long> identifier) {
        return identifier.map(Long::toUnsignedString).orElse("(unknown)");
    }
}
