package io.quorate.agent.decision.source;

import io.quorate.agent.decision.Candidacy;
import io.quorate.agent.decision.Eligibility;
import io.quorate.agent.decision.source.RoleChange.Verdict;
import io.quorate.agent.decision.source.SourceHost.Known;
import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether a standby cluster may be promoted with this node as its primary. This class has no side effects.
 *
 * @param checkpoint the start of the shutdown checkpoint, if this node's WAL ends with one at its position in the view
 * @param wanted the node that the operator has chosen
 */
public record PromotionCheck(
        SourceSurvey survey,
        NodeId self,
        Optional<WalPosition> checkpoint,
        Optional<NodeId> wanted,
        boolean isConfirmed,
        String requestedBy) {
    public RoleChange run() {
        ClusterState state = view().state();
        if (!state.isFollowing() && !state.isDemoting()) {
            return state.standby().isPresent()
                    ? result(Verdict.ALREADY_DONE, "the cluster has already been promoted")
                    : result(Verdict.REFUSED, "this is not a standby cluster");
        }
        Optional<Known> primary = survey.primary();
        if (primary.isPresent()) {
            return result(
                    Verdict.REFUSED,
                    "the source host " + primary.get().server().address()
                            + " is a primary: demote or stop the source first");
        }
        if (state.isDemoting()) {
            return RoleChange.accepted(
                            new SourceCommand.Forget(state.lastEpoch()),
                            "the demotion is cancelled, because the primary has not stopped yet",
                            survey.descriptions())
                    .withFindings(state
                            .standby()
                            .map(StandbyCluster::source)
                            .filter(source -> source.requiresTls()
                                    || !source.login().certificate().isEmpty())
                            .map(
                                    source -> "warning: sslmode=" + source.sslMode()
                                            + " and any certificate files for the source are discarded: give them to the next demotion again")
                            .stream()
                            .toList());
        }
        if (state.isLeasePaused()) {
            return result(Verdict.REFUSED, "the cluster is paused or stopped: run 'clusterctl resume' first");
        }
        Optional<NodeId> best = candidates()
                .filter(node -> wanted.map(node::equals).orElse(true))
                .max(rank());
        if (best.isEmpty()) {
            return result(
                    Verdict.NOT_YET,
                    wanted.map(node -> node + " is not").orElse("no node is")
                            + " a running standby that can be promoted: see 'clusterctl status'");
        }
        if (!best.get().equals(self)) {
            return new RoleChange(
                    Verdict.NOT_YET,
                    best.get() + " is the best candidate",
                    survey.descriptions(),
                    best,
                    false,
                    Optional.empty());
        }
        return delay().map(reason -> result(Verdict.NOT_YET, reason)).orElseGet(this::decide);
    }

    private ClusterView view() {
        return survey.view();
    }

    private NodeStatus status(NodeId node) {
        return view().fresh(node).orElseThrow();
    }

    private WalPosition end(NodeId node) {
        return view().positionOf(node).orElseThrow();
    }

    private Stream<NodeId> candidates() {
        return view().promotableExcept(Optional.empty()).stream()
                .filter(member -> Eligibility.obstacles(view(), member).stream()
                        .allMatch(obstacle -> obstacle.isWaivable() && wanted.equals(Optional.of(member.id()))))
                .map(Member::id)
                .filter(this::isStandby);
    }

    private boolean isStandby(NodeId node) {
        return view().positionOf(node).isPresent()
                && status(node).role() == NodeRole.STANDBY
                && status(node).incarnation().isPresent()
                && Set.of(NodeState.STREAMING, NodeState.CATCHING_UP, NodeState.FENCED)
                        .contains(status(node).state());
    }

    private Optional<WalPosition> ownDemotion() {
        return view().state().standby().flatMap(StandbyCluster::demotedAt);
    }

    private boolean isOwn(Timeline timeline) {
        return view().state().history().stream().anyMatch(own -> own.timeline().equals(timeline));
    }

    /** Returns true if the node is still on a timeline that this cluster has given up for an older one of the source. */
    private boolean awaitsRewind(NodeId node) {
        return ownDemotion().isEmpty()
                && view().state()
                        .sourceServer()
                        .filter(source -> !isOwn(source.position().timeline()))
                        .filter(source -> view().state().history().stream()
                                .anyMatch(own -> own.timeline()
                                                .isAfter(source.position().timeline())
                                        && !own.timeline().isAfter(end(node).timeline())
                                        && (source.isPrimary()
                                                || source.position().lsn().isAfter(own.forkLsn()))))
                        .isPresent();
    }

    /** Returns false if the node's timeline is not part of the source's history, although its number suggests so. */
    private boolean sharesHistory(NodeId node) {
        return !awaitsRewind(node)
                && status(node).remarks().problems().stream()
                        .noneMatch(problem -> problem.code() == ProblemCode.WAL_DIVERGED);
    }

    private Comparator<NodeId> rank() {
        ClusterState state = view().state();
        return Comparator.comparing(this::sharesHistory)
                .thenComparing(this::end, SourceSurvey.BY_WAL)
                .thenComparing(node -> !view().isDamaged(node))
                .thenComparing(node -> status(node).bytesToReplay() <= StandbySelection.CAUGHT_UP_LAG_BYTES)
                .thenComparingInt(node -> -Candidacy.siteRank(state, node))
                .thenComparingInt(node -> state.latestMember(node).orElseThrow().priority())
                .thenComparing(Comparator.reverseOrder());
    }

    /** Returns why waiting would keep more of the source's WAL, or would show a primary. */
    private Optional<String> delay() {
        for (SourceHost host : survey.hosts()) {
            if (host instanceof SourceHost.Unknown unknown && unknown.isInTransition() && !isSourceDemoted()) {
                return Optional.of(host.describe());
            }
            if (host instanceof Known known && !end(self).reaches(known.server().position())) {
                return Optional.of(known.server().address() + " has WAL that " + self
                        + (known.server().continues(end(self))
                                ? " has not received; "
                                : " can receive only after a rewind, which needs a primary: promote the source again and repeat the demotion, or ")
                        + "stop that server to give up its WAL");
            }
        }
        if (checkpoint.isPresent()) {
            return status(self).bytesToReplay() > 0
                            && status(self).replayDelay().isEmpty()
                    ? Optional.of(self + " has not replayed the source's shutdown checkpoint yet")
                    : Optional.empty();
        }
        if (survey.streamsFromUnseenHost()) {
            return Optional.of("the cluster still receives WAL from a source host that did not answer " + self);
        }
        return view().promotableExcept(Optional.empty()).stream()
                .flatMap(member -> view().fresh(member.id()).stream())
                .filter(status -> wanted.isEmpty() && status.state() == NodeState.STARTING)
                .findFirst()
                .map(status -> status.node() + " is starting and may have more WAL; add --to " + self
                        + " to continue without it");
    }

    /**
     * Returns true if the source was demoted to follow this cluster, at the checkpoint that ends this node's WAL. Recovery
     * alone proves nothing, because a source in its own switchover looks the same. A Quorate cluster records the checkpoint in
     * its Raft log, so one host speaks for all. Of another source, every host must lead here,
     * because a single one may have missed a promotion.
     */
    private boolean isSourceDemoted() {
        boolean isSourcesCheckpoint = checkpoint
                .filter(at -> view().state().history().stream()
                        .allMatch(own -> at.timeline().isAfter(own.timeline())))
                .isPresent();
        Stream<Known> followers =
                survey.known().filter(host -> host.follows().stream().anyMatch(this::isStandby));
        return isSourcesCheckpoint
                && (survey.known().anyMatch(Known::isManaged)
                        ? followers.anyMatch(host -> host.demotedAt().equals(checkpoint))
                        : haveAllAnswered()
                                && followers.count() == survey.hosts().size());
    }

    private boolean haveAllAnswered() {
        return !survey.hosts().isEmpty()
                && survey.known().count() == survey.hosts().size();
    }

    /** Returns the amount of WAL that the source or another node is known to have had beyond this node's. */
    private long missingBytes() {
        Stream<WalPosition> demotions =
                Stream.concat(ownDemotion().stream(), survey.known().flatMap(host -> host.demotedAt().stream()));
        return Stream.concat(
                        Stream.concat(demotions, view().state().sourceServer().map(SourceServer::position).stream()),
                        view().state().members().keySet().stream()
                                .filter(node -> isStandby(node) && sharesHistory(node))
                                .map(this::end))
                .filter(other -> !end(self).reaches(other))
                .mapToLong(other -> Math.max(1, other.lsn().bytesSince(end(self).lsn())))
                .max()
                .orElse(0);
    }

    private RoleChange decide() {
        long missing = missingBytes();
        // This cluster's own checkpoint says nothing about the commits on a timeline that the source has written.
        boolean coversSource = !isOwn(end(self).timeline())
                || survey.known()
                        .allMatch(host -> isOwn(host.server().position().timeline()));
        boolean isComplete = checkpoint.isPresent() && missing == 0 && sharesHistory(self) && coversSource;
        boolean isSafe = isComplete && isSourceDemoted();
        boolean isLossless = isSafe || (isComplete && haveAllAnswered());
        List<String> findings = new ArrayList<>(survey.descriptions());
        view().promotableExcept(Optional.empty()).stream()
                .filter(member -> !isComplete && view().positionOf(member.id()).isEmpty())
                .forEach(member ->
                        findings.add(member.id() + " has not reported its WAL position, and may have more WAL"));
        findings.addAll(differencesFromSource());
        String loss = isLossless
                ? "no loss: " + self
                        + " has replayed the source's shutdown checkpoint, and no source host has later WAL"
                : isComplete
                        ? self
                                + " has replayed a shutdown checkpoint; commits are lost only if a source host that did not answer has been a primary since"
                        : "the source's commits after " + end(self) + " are lost"
                                + (missing > 0 ? ", which is at least " + missing + " bytes of WAL" : "");
        if (!isSafe && !isConfirmed) {
            findings.add(loss);
            return new RoleChange(
                    Verdict.NEEDS_CONFIRMATION,
                    "nothing shows that the source was demoted to follow this cluster, so it could become writable again",
                    findings,
                    Optional.of(self),
                    isLossless,
                    Optional.empty());
        }
        Epoch last = view().state().lastEpoch();
        List<Promise> copies = candidates()
                .filter(node -> end(node).equals(end(self)) && sharesHistory(node) == sharesHistory(self))
                .sorted(Comparator.comparing(node -> !node.equals(self)))
                .map(node ->
                        new Promise(node, end(node), status(node).incarnation().orElseThrow(), last.next()))
                .toList();
        String reason = isLossless
                ? LegacyText.switchoverReason(Source.NODE.name(), self.name()) + " by " + requestedBy
                : LegacyText.forcedFailoverReason(self.name(), requestedBy);
        return new RoleChange(
                Verdict.ACCEPTED,
                loss,
                findings,
                Optional.of(self),
                isLossless,
                Optional.of(new SourceCommand.Promote(last, copies, !isSafe, missing, reason)));
    }

    /** Returns the problems of all nodes with the source's rules, and the other differences of the new primary. */
    private List<String> differencesFromSource() {
        return view().state().members().keySet().stream()
                .flatMap(node -> view().fresh(node).stream())
                .flatMap(status -> status.remarks().all().stream()
                        .filter(remark -> remark.code() == ProblemCode.ACCESS_WIDER_THAN_SOURCE
                                || remark.code() == ProblemCode.SOURCE_RULES_MISSING
                                || (remark.code() == ProblemCode.SOURCE_DIFFERS
                                        && status.node().equals(self)))
                        .map(remark -> "warning: " + status.node() + ": " + remark.text()))
                .toList();
    }

    private RoleChange result(Verdict verdict, String reason) {
        return RoleChange.of(verdict, reason, survey.descriptions());
    }
}
