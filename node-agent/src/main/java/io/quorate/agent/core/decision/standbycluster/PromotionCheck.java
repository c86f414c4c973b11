package io.quorate.agent.core.decision.standbycluster;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.standbycluster.RoleChange.Verdict;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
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
 * @param ignoresUnknownRoles true if the operator has checked the hosts that answer, but do not show whether a primary runs
 */
public record PromotionCheck(
        SourceSurvey survey,
        NodeId self,
        Optional<WalPosition> checkpoint,
        Optional<NodeId> wanted,
        boolean isConfirmed,
        boolean ignoresUnknownRoles,
        String requestedBy) {
    static final String PAUSED = "the cluster is paused or stopped: run 'clusterctl resume' first";
    private static final String OVERRIDE =
            "if you have made sure that the source has no primary, add --ignore-unknown-role";

    public RoleChange run() {
        ClusterState state = view().state();
        if (!state.isFollowing() && !state.isDemoting()) {
            return state.standby().isPresent()
                    ? result(Verdict.ALREADY_DONE, "the cluster has already been promoted")
                    : result(Verdict.REFUSED, "this is not a standby cluster");
        }
        Optional<Known> primary = survey.primary();
        Optional<NodeId> best = best();
        if (primary.isPresent()) {
            if (state.isFollowing() && !isConfirmed && !isStandby(self) && best.isPresent()) {
                // Only a running standby can compare itself with the source.
                return forwardTo(best.get());
            }
            return result(
                            Verdict.REFUSED,
                            "the source host " + primary.get().server().address()
                                    + " is a primary: demote or stop the source first")
                    .withFindings(state.isFollowing() ? new CutoverOutlook(this).findings() : List.of());
        }
        if (state.isDemoting() && unknownRole().isPresent()) {
            return unknownRole().get();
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
            return result(Verdict.REFUSED, PAUSED);
        }
        if (best.isEmpty()) {
            return result(Verdict.NOT_YET, noCandidate());
        }
        if (!best.get().equals(self)) {
            return forwardTo(best.get());
        }
        return unknownRole()
                .or(this::unseenPrimary)
                .or(() -> delay().map(reason -> result(Verdict.NOT_YET, reason)))
                .orElseGet(this::decide);
    }

    String noCandidate() {
        return wanted.map(node -> node + " is not").orElse("no node is")
                + " a running standby that can be promoted: see 'clusterctl status'";
    }

    Optional<NodeId> best() {
        return candidates()
                .filter(node -> wanted.map(node::equals).orElse(true))
                .max(rank());
    }

    /** Returns true if the hosts that are restarting, or that only a standby can see, are known not to accept writes. */
    private boolean areUnknownRolesHarmless() {
        return ignoresUnknownRoles || isSourceDemoted();
    }

    private Optional<RoleChange> unknownRole() {
        return survey.possiblePrimaries().stream()
                .findFirst()
                .filter(host -> !ignoresUnknownRoles)
                .map(host -> result(
                        isSourceDemoted() ? Verdict.NOT_YET : Verdict.REFUSED,
                        "the source host " + host.address() + " may be a primary: correct its error or stop it; "
                                + OVERRIDE));
    }

    private Optional<RoleChange> unseenPrimary() {
        return survey.live()
                .filter(host -> !areUnknownRolesHarmless())
                .map(host -> result(
                                Verdict.REFUSED,
                                "the source host " + host.server().address()
                                        + " is still connected to a server that may be a primary: stop that server, or repeat this command after wal_receiver_timeout if it is lost; "
                                        + OVERRIDE)
                        .withFindings(new CutoverOutlook(this).findings()));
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
                                .anyMatch(own -> isGivenUpFor(source, own)
                                        && !own.timeline().isAfter(end(node).timeline())))
                        .isPresent();
    }

    /** Returns true if the source continues a timeline that is older than this cluster's own promotion. */
    private static boolean isGivenUpFor(SourceServer source, Promotion own) {
        boolean isOnOlderTimeline = own.timeline().isAfter(source.position().timeline());
        boolean writesBeyondFork = source.isPrimary() || source.position().lsn().isAfter(own.forkLsn());
        return isOnOlderTimeline && writesBeyondFork;
    }

    /** Returns false if the node's timeline is not part of the source's history, although its number suggests so. */
    boolean sharesHistory(NodeId node) {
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
            if (host instanceof SourceHost.Unknown unknown
                    && unknown.cause() == SourceHost.Cause.IN_TRANSITION
                    && !areUnknownRolesHarmless()) {
                return Optional.of(host.describe() + "; " + OVERRIDE);
            }
            if (host instanceof Known known && !end(self).reaches(known.server().position())) {
                return Optional.of(known.server().address() + " has WAL that " + self
                        + (known.server().continues(end(self))
                                ? " has not received; "
                                : " can receive only after a rewind, which needs a primary: promote the source again and repeat the demotion, or ")
                        + "stop that server to give up its WAL");
            }
        }
        Optional<NodeId> formerHost = stoppedInPlace();
        if (formerHost.isPresent() && wanted.isEmpty() && mayLackWal()) {
            return Optional.of("the stopped source server on " + formerHost.get() + " may have WAL that " + self
                    + " lacks: create standby.signal in its data directory, so that its agent adopts it, or add --to "
                    + self + " to give up that WAL");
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

    private boolean mayLackWal() {
        return checkpoint.isEmpty() || missingBytes() > 0;
    }

    /** Returns a member that has the data of a stopped source host. Its agent adopts only a standby before the promotion. */
    private Optional<NodeId> stoppedInPlace() {
        return survey.unknown()
                .filter(host -> host.cause() == SourceHost.Cause.SILENT)
                .flatMap(host -> host.member().flatMap(view()::fresh).stream())
                .filter(status -> status.role() == NodeRole.UNKNOWN
                        && Set.of(NodeState.RUNNING, NodeState.STOPPED, NodeState.STARTING)
                                .contains(status.state()))
                .map(NodeStatus::node)
                .findFirst();
    }

    /**
     * Returns true if the source wrote this position after every point at which this cluster left its history. A checkpoint
     * there cannot have served an earlier promotion, although its timeline can be older than that of a discarded rehearsal.
     */
    boolean isAfterOwnPromotions(WalPosition position) {
        return !isOwn(position.timeline())
                && view().state().history().stream()
                        .filter(own ->
                                !isOwn(own.parentTimeline()) || !own.timeline().isAfter(own.parentTimeline()))
                        .allMatch(own -> position.reaches(new WalPosition(own.parentTimeline(), own.forkLsn())));
    }

    /**
     * Returns true if the source was demoted to follow this cluster, at the checkpoint that ends this node's WAL. Recovery
     * alone proves nothing, because a source in its own switchover looks the same. A Quorate cluster records the checkpoint in
     * its Raft log, so one host speaks for all. Of another source, every host must lead here,
     * because a single one may have missed a promotion.
     */
    private boolean isSourceDemoted() {
        boolean isSourcesCheckpoint =
                checkpoint.filter(this::isAfterOwnPromotions).isPresent();
        if (!isSourcesCheckpoint) {
            return false;
        }
        Stream<Known> followers =
                survey.known().filter(host -> host.follows().stream().anyMatch(this::isStandby));
        boolean isQuorateCluster = survey.known().anyMatch(Known::isManaged);
        if (isQuorateCluster) {
            return followers.anyMatch(host -> host.demotedAt().equals(checkpoint));
        }
        return haveAllAnswered() && followers.count() == survey.hosts().size();
    }

    private boolean haveAllAnswered() {
        return !survey.hosts().isEmpty()
                && !survey.hasUnlistedPrimary()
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
        boolean isSafe =
                isComplete && isSourceDemoted() && survey.possiblePrimaries().isEmpty();
        boolean isLossless = isSafe || (isComplete && haveAllAnswered());
        List<String> findings = new ArrayList<>(survey.descriptions());
        view().promotableExcept(Optional.empty()).stream()
                .filter(member -> !isComplete && view().positionOf(member.id()).isEmpty())
                .forEach(member ->
                        findings.add(member.id() + " has not reported its WAL position, and may have more WAL"));
        view().state().members().keySet().forEach(node -> findings.addAll(warningsOf(node, node.equals(self))));
        String loss = isLossless
                ? "no loss: " + self
                        + " has replayed the source's shutdown checkpoint, and no source host has later WAL"
                : isComplete
                        ? self
                                + " has replayed a shutdown checkpoint; commits are lost only if a source host that did not answer has been a primary since"
                        : "the source's commits after " + end(self) + " are lost"
                                + (missing > 0 ? ", which is at least " + missing + " bytes of WAL" : "");
        if (!isSafe && !isConfirmed) {
            survey.known().forEach(host -> host.flaw().ifPresent(findings::add));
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

    /** Returns the node's problems with the source's rules, and optionally its other differences from the source. */
    List<String> warningsOf(NodeId node, boolean withDifferences) {
        return view().fresh(node).stream()
                .flatMap(status -> status.remarks().all().stream())
                .filter(remark -> remark.code() == ProblemCode.ACCESS_WIDER_THAN_SOURCE
                        || remark.code() == ProblemCode.SOURCE_RULES_MISSING
                        || (remark.code() == ProblemCode.SOURCE_DIFFERS && withDifferences))
                .map(remark -> "warning: " + node + ": " + remark.text())
                .toList();
    }

    private RoleChange result(Verdict verdict, String reason) {
        return RoleChange.of(verdict, reason, survey.descriptions());
    }

    private RoleChange forwardTo(NodeId best) {
        return new RoleChange(
                Verdict.NOT_YET,
                best + " is the best candidate",
                survey.descriptions(),
                Optional.of(best),
                false,
                Optional.empty());
    }
}
