package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.LostWal;
import io.quorate.agent.core.decision.MissingVolumes;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Hint;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.common.PromotionCause;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the problems of individual members, with one method per problem. For an unreachable node, no other problem is
 * reported. This class has no side effects.
 */
final class MemberProblems {
    private interface Rule {
        Stream<Finding> find(ClusterView view, Member member, NodeStatus status);
    }

    private static final List<Rule> RULES = List.of(
            MemberProblems::primaryWithoutLease,
            MemberProblems::otherSystem,
            MemberProblems::guardIsDown,
            PortProblems::find,
            MemberProblems::doesNotStream,
            MemberProblems::lagsTooMuch,
            MemberProblems::replayIsPaused,
            MemberProblems::replayIsDelayed,
            MemberProblems::cannotBeChosen,
            MemberProblems::lastFailure,
            MemberProblems::reportedProblems,
            MemberProblems::notes);

    private MemberProblems() {}

    static Stream<Finding> find(ClusterView view) {
        return view.state().members().values().stream()
                .flatMap(member -> Stream.concat(keptWhileAway(view, member), of(view, member)));
    }

    /** Reports the recorded refusal of a rewind while the node cannot report it, or its reports are not shown. */
    private static Stream<Finding> keptWhileAway(ClusterView view, Member member) {
        return when(
                        view.state().acknowledgements().keptBy().contains(member.id())
                                && (view.fresh(member.id()).isEmpty() || member.isMaintenanceRequested()),
                        member,
                        ProblemCode.REWIND_REFUSED,
                        "has acknowledged commits in its data directory that the primary may lack")
                .map(finding -> member.isMaintenanceRequested()
                        ? finding
                        : finding.withHint(Hint.of(
                                "start the agent of " + member.id()
                                        + " to read those rows; if it exits because its Raft log contradicts the leader's,"
                                        + " run 'quorate-agent repair-raft' there first, which keeps the data",
                                "quorate-agent repair-raft")));
    }

    private static Stream<Finding> of(ClusterView view, Member member) {
        if (member.isMaintenanceRequested()) {
            // Report no other problems, because the operator controls the server during maintenance.
            return Stream.of(maintenance(view, member));
        }
        Optional<NodeStatus> status = view.fresh(member.id());
        if (status.isEmpty()) {
            return Stream.of(unreachable(view, member));
        }
        return RULES.stream().flatMap(rule -> rule.find(view, member, status.get()));
    }

    private static Finding maintenance(ClusterView view, Member member) {
        return view.state().isInMaintenance(member.id())
                ? Finding.of(
                        member.id(),
                        ProblemCode.MAINTENANCE,
                        "the node is in maintenance mode: Quorate does not manage its PostgreSQL server")
                : Finding.of(
                        member.id(),
                        ProblemCode.MAINTENANCE_PENDING,
                        "maintenance mode was requested, but writes or the next election still depend on this node");
    }

    private static Finding unreachable(ClusterView view, Member member) {
        String what = view.seen(member.id())
                .map(seen -> "the agent has not reported its status for " + Wording.seconds(seen.age()))
                .orElse("the agent has not reported its status yet");
        return Finding.of(member.id(), ProblemCode.NODE_UNREACHABLE, what)
                .withAdvice("check its host, its agent, and the network connection to " + member.apiAddress());
    }

    private static Stream<Finding> primaryWithoutLease(ClusterView view, Member member, NodeStatus status) {
        boolean isHolder = view.holder().filter(member.id()::equals).isPresent();
        return when(
                status.role() == NodeRole.PRIMARY && !isHolder && status.state() == NodeState.RUNNING,
                member,
                ProblemCode.PRIMARY_WITHOUT_LEASE,
                "the node reports that it is primary, but it does not hold the lease");
    }

    private static Stream<Finding> otherSystem(ClusterView view, Member member, NodeStatus status) {
        Optional<Long> cluster = view.state().systemIdentifier();
        Optional<Long> own = status.systemIdentifier();
        if (own.filter(view.state().previousSystemIdentifiers()::contains).isPresent()) {
            return when(
                    true,
                    member,
                    ProblemCode.DATA_REPLACED,
                    "the data directory is obsolete, because the cluster's data was replaced");
        }
        return when(
                cluster.isPresent() && own.isPresent() && !own.equals(cluster),
                member,
                ProblemCode.DATA_FOREIGN,
                "the data directory belongs to another cluster: its system identifier is "
                        + own.map(Long::toUnsignedString).orElse("") + ", but the cluster's is "
                        + cluster.map(Long::toUnsignedString).orElse(""));
    }

    private static Stream<Finding> guardIsDown(ClusterView view, Member member, NodeStatus status) {
        boolean isHolder = view.holder().filter(member.id()::equals).isPresent();
        return when(
                isHolder && !status.guardAlive() && !view.state().isLeasePaused(),
                member,
                ProblemCode.GUARD_DOWN,
                "the node holds the lease, but its guard is not running");
    }

    private static Stream<Finding> doesNotStream(ClusterView view, Member member, NodeStatus status) {
        Optional<NodeId> primary = view.followed();
        if (primary.isEmpty() || !member.isData() || primary.get().equals(member.id())) {
            return Stream.empty();
        }
        if (status.state() != NodeState.STREAMING) {
            Finding finding = notStreaming(member.id(), status)
                    .preferring(PortProblems.forCutOffStandby(view, member.id())
                            .filter(hint -> status.state() == NodeState.CATCHING_UP));
            if (status.state() == NodeState.STOPPED
                    && status.remarks().cause().isEmpty()
                    && view.state().isLeasePaused()) {
                return Stream.of(finding.withHint(PausedLease.ofStoppedStandby(view, status)));
            }
            return Stream.of(status.isRewindRefused() ? finding.withHint(Hint.NONE) : finding);
        }
        return when(
                !status.upstream().equals(primary)
                        && view.cascadesFrom(member.id()).isEmpty(),
                member,
                ProblemCode.WRONG_UPSTREAM,
                "the standby is streaming from "
                        + status.upstream().map(NodeId::name).orElse("an unknown node") + " instead of the primary "
                        + primary.get());
    }

    private static Finding notStreaming(NodeId node, NodeStatus status) {
        Optional<Remark> cause = status.remarks().cause();
        if (cause.isPresent()) {
            return Finding.of(
                            node,
                            ProblemCode.NOT_STREAMING,
                            LegacyText.NOT_STREAMING + cause.get().text())
                    .withHint(Remedies.forStandby(node, status.state(), cause.get()))
                    .preferring(Remedies.forCloneWithoutSpace(status));
        }
        return Finding.of(node, ProblemCode.NOT_STREAMING, describeState(status))
                .withHint(remedyForState(status));
    }

    private static String describeState(NodeStatus status) {
        return LegacyText.NOT_STREAMING + "its state is "
                + Wording.word(status.state()).replace('_', ' ')
                + status.operation()
                        .map(Operation::text)
                        .map(text -> " (" + text + ")")
                        .orElse("");
    }

    /**
     * Returns the hint for a standby that is not streaming although neither its agent nor PostgreSQL reports a failure.
     */
    private static Hint remedyForState(NodeStatus status) {
        return switch (status.state()) {
            case CLONING, REWINDING -> Hint.toWait("wait: the standby is rejoining the cluster");
            case STARTING, CATCHING_UP, FENCED, STREAMING ->
                Hint.of("the standby is rejoining the cluster; if it makes no progress, the PostgreSQL server log shows"
                        + " why, and 'clusterctl reinit " + status.node() + "' rebuilds it");
            case STOPPED ->
                Hint.of(
                        "the agent starts PostgreSQL as soon as it may; the node's other problems and its agent log show what it waits for",
                        Hint.SHOW_AGENT_LOG);
            case RUNNING -> ProblemCode.NOT_STREAMING.hint(status.node().name());
        };
    }

    private static Stream<Finding> lagsTooMuch(ClusterView view, Member member, NodeStatus status) {
        long allowed = view.state().settings().maxLagOnFailoverBytes();
        return view.lagOf(member.id()).filter(lag -> lag > allowed).stream()
                .map(lag -> Finding.of(
                        member.id(),
                        ProblemCode.REPLICATION_LAG,
                        "the replication lag is " + lag + " bytes, which exceeds max_lag_on_failover (" + allowed
                                + " bytes)"));
    }

    private static Stream<Finding> replayIsPaused(ClusterView view, Member member, NodeStatus status) {
        return when(
                status.replayPaused(),
                member,
                ProblemCode.REPLAY_PAUSED,
                "WAL replay is paused, so this standby cannot take over");
    }

    private static Stream<Finding> replayIsDelayed(ClusterView view, Member member, NodeStatus status) {
        return status.replayDelay().stream()
                .map(late -> Finding.of(
                        member.id(),
                        ProblemCode.REPLAY_DELAYED,
                        LegacyText.replayDelay(late) + ": the standby is never elected, and it requests more WAL only"
                                + " after replaying the WAL that it already has"));
    }

    private static Stream<Finding> cannotBeChosen(ClusterView view, Member member, NodeStatus status) {
        return status.notElectable().stream()
                .filter(reason ->
                        isPossibleSuccessor(view, member) && (!status.replayPaused() || LostWal.isObstacle(reason)))
                .filter(reason -> !MissingVolumes.isShownAsDefect(view, status, reason))
                .map(reason -> status.isExcluded()
                        ? FitnessProblems.ofExcluded(view, member.id(), reason)
                        : notElectable(member.id(), reason));
    }

    private static Finding notElectable(NodeId node, Remark reason) {
        if (reason.code() == ProblemCode.ADOPTION_WAITING
                || reason.code() == ProblemCode.VOLUME_MISSING
                || LostWal.isObstacle(reason)) {
            return Finding.of(node, reason);
        }
        Finding finding = Finding.of(node, ProblemCode.NOT_ELECTABLE, LegacyText.CANNOT_TAKE_OVER + reason.text());
        return reason.code() == ProblemCode.ADOPTION_BLOCKED
                ? finding.withHint(reason.code().hint(node.name()))
                : finding;
    }

    /**
     * Returns true for a data node that does not hold the lease. If such a node cannot be elected, the reason is
     * reported only once, as "cannot take over".
     */
    private static boolean isPossibleSuccessor(ClusterView view, Member member) {
        return member.isPromotable() && !view.holder().equals(Optional.of(member.id()));
    }

    private static Stream<Finding> reportedProblems(ClusterView view, Member member, NodeStatus status) {
        return status.remarks().problems().stream()
                .filter(problem -> problem.code() != ProblemCode.SOURCE_UNAVAILABLE
                        && problem.code() != ProblemCode.SOURCE_IS_PRIMARY)
                .filter(problem -> !isPossibleSuccessor(view, member)
                        || !status.notElectable().equals(Optional.of(problem)))
                .filter(problem -> !MissingVolumes.isShownAsDefect(view, status, problem))
                .filter(problem -> problem.code() != ProblemCode.ARCHIVER_MISSING || status.role() == NodeRole.PRIMARY)
                .map(problem -> Finding.of(member.id(), problem))
                .map(finding -> finding.severity() == ProblemSeverity.WRITES_MISSING
                                || finding.severity() == ProblemSeverity.NO_ARCHIVE
                        ? finding
                        : finding.withSeverity(
                                status.role() == NodeRole.PRIMARY && finding.severity() == ProblemSeverity.WRITES_WAIT
                                        ? ProblemSeverity.WRITES_WAIT
                                        : ProblemSeverity.NODE));
    }

    /** Reports the node's last failure, unless another problem already gives it as the cause. */
    private static Stream<Finding> lastFailure(ClusterView view, Member member, NodeStatus status) {
        boolean isHolder = view.holder().filter(member.id()::equals).isPresent();
        boolean isAlreadyReported = view.followed().isEmpty()
                ? isHolder
                : status.state() != NodeState.STREAMING
                        && doesNotStream(view, member, status).findAny().isPresent();
        return status.remarks().cause().stream()
                .filter(why -> !isAlreadyReported)
                .map(why -> status.state() == NodeState.STREAMING && why.code() == ProblemCode.CLONE_FAILED
                        ? Finding.of(member.id(), why)
                        : Finding.of(member.id(), why).withHint(Remedies.of(member.id(), why.text())));
    }

    /**
     * Reports the node's notes, such as WAL that it discarded when it rejoined. Discarded WAL is normally harmless
     * because it was never acknowledged, so it counts as a problem only if async durability has been used, or after a
     * promotion that lost WAL or may have lost some.
     */
    private static Stream<Finding> notes(ClusterView view, Member member, NodeStatus status) {
        boolean mayMatter = view.state().activeSettings().isAsync()
                || view.state().history().stream().anyMatch(promotion -> promotion.lostBytes() > 0)
                || !view.state().policies().asyncSwitches().isEmpty();
        return status.remarks().notes().stream()
                .map(note -> Finding.of(member.id(), note)
                        .withHint(Hint.NONE)
                        .withSeverity(
                                (mayMatter && !note.code().isAlwaysNote())
                                                || (note.code() == ProblemCode.WAL_DISCARDED && hasAcceptedLoss(view))
                                        ? ProblemSeverity.NODE
                                        : ProblemSeverity.NOTE));
    }

    /** Returns true after a forced failover or a quorum recovery, which can lose commits without a recorded loss. */
    private static boolean hasAcceptedLoss(ClusterView view) {
        return view.state().recovery() > 0
                || view.state().isFollowing()
                || view.state().history().stream()
                        .anyMatch(promotion -> promotion.fields().cause() == PromotionCause.FORCED_FAILOVER);
    }

    private static Stream<Finding> when(boolean isTrue, Member member, ProblemCode code, String what) {
        return isTrue ? Stream.of(Finding.of(member.id(), code, what)) : Stream.empty();
    }
}
