package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.FormatPlan;
import io.quorate.agent.core.decision.MissingVolumes;
import io.quorate.agent.core.decision.Obstacle;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.WrongData;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SwitchoverActivity;
import io.quorate.common.Hint;
import io.quorate.common.LegacyText;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the problems of the cluster as a whole. There is one method per problem, in the order in which the problems are
 * listed. This class has no side effects.
 */
final class ClusterProblems {
    /**
     * A switchover that is pending for longer than this is reported. It normally takes a few seconds, and the
     * coordinator cancels it after 45 s without progress.
     */
    static final Duration LONG_PENDING = Duration.ofSeconds(20);

    private static final List<BiFunction<ClusterView, AnswerSource, Stream<Finding>>> RULES = List.of(
            ClusterProblems::notBootstrapped,
            ClusterProblems::minority,
            ClusterProblems::detached,
            ClusterProblems::source,
            ClusterProblems::noPrimary,
            ClusterProblems::paused,
            ClusterProblems::switchoverPending,
            ScheduleProblems::find,
            ClusterProblems::noStandbyCouldTakeOver,
            (view, source) -> FitnessProblems.find(view),
            (view, source) -> SlotProtection.problems(view),
            (view, source) -> SiteProblems.find(view),
            (view, source) -> DegradedProblems.find(view),
            ClusterProblems::severalSystems,
            ClusterProblems::policyPending,
            ClusterProblems::evenVoters,
            ClusterProblems::oldAgents);

    private ClusterProblems() {}

    static Stream<Finding> find(ClusterView view, AnswerSource source) {
        return RULES.stream().flatMap(rule -> rule.apply(view, source));
    }

    private static Stream<Finding> notBootstrapped(ClusterView view, AnswerSource source) {
        return when(
                ProblemCode.NOT_INITIALIZED,
                !view.state().isBootstrapped(),
                LegacyText.NO_PRIMARY + ": the cluster has not been initialized yet");
    }

    private static Stream<Finding> minority(ClusterView view, AnswerSource source) {

        if (source.leader().isEmpty()) {
            return when(
                    ProblemCode.NO_QUORUM,
                    true,
                    "no coordinator: " + source.node() + " cannot reach a majority of the voters");
        }
        boolean isUnconfirmed = source.isCoordinating() && !source.isConfirmed();
        if (isUnconfirmed && view.state().layout().hasMajority(view::isReachable)) {
            return Stream.of(Finding.ofCluster(
                    ProblemCode.RAFT_LOG_SLOW,
                    "a majority of the voters reports to the coordinator " + source.node()
                            + ", but the Raft log did not confirm this status in time"));
        }
        return when(
                ProblemCode.NO_QUORUM,
                isUnconfirmed,
                "the coordinator " + source.node() + " could not reach a majority of the voters");
    }

    private static Stream<Finding> detached(ClusterView view, AnswerSource source) {
        return view.state().release().stream().map(release -> {
            String what = LegacyText.NO_PRIMARY + ": " + release.describe();
            NodeId holder = release.holder();
            return release.isFinished()
                    ? Finding.ofCluster(ProblemCode.DETACHED, holder, what)
                    : detaching(view, holder, what + because(view, holder));
        });
    }

    /** Reports once what the nodes have found on the source hosts. */
    private static Stream<Finding> source(ClusterView view, AnswerSource source) {
        ProblemCode code = view.state().isFollowing() ? ProblemCode.SOURCE_UNAVAILABLE : ProblemCode.SOURCE_IS_PRIMARY;
        return Stream.concat(
                when(
                        ProblemCode.DEMOTING,
                        view.state().isDemoting(),
                        "the cluster is being demoted"
                                + (view.state().isDemotionReady()
                                        ? ""
                                        : ", and waits for a source host on the primary's timeline")),
                view.state().members().keySet().stream()
                        .flatMap(node -> view.fresh(node).stream())
                        .flatMap(status -> status.remarks().problems().stream()
                                .filter(problem -> problem.code() == code)
                                .map(problem -> Finding.ofCluster(
                                        code, "according to " + status.node() + ", " + problem.text())))
                        .limit(1));
    }

    private static Finding detaching(ClusterView view, NodeId holder, String what) {
        Finding finding = Finding.ofCluster(ProblemCode.DETACHING, holder, what);
        String cancelHint = "run 'clusterctl detach --cancel' to keep the cluster under Quorate";
        if (!view.isReachable(holder)) {
            return finding.withHint(Hint.of(
                    "start the agent on " + holder + ", which must stop PostgreSQL there; or " + cancelHint,
                    "clusterctl detach --cancel",
                    Hint.SHOW_AGENT_STATUS));
        }
        return cause(view, holder).isPresent() ? finding.withAdvice(cancelHint) : finding;
    }

    private static Stream<Finding> noPrimary(ClusterView view, AnswerSource source) {
        ClusterState state = view.state();
        if (!state.isBootstrapped()
                || view.primary().isPresent()
                || state.isFollowing()
                || state.release().isPresent()) {
            return Stream.empty();
        }
        if (state.lease().isEmpty()) {
            return noLeaseHolder(view);
        }
        Lease lease = state.lease().get();
        NodeId holder = lease.holder();
        if (source.leader().isEmpty()) {
            // Without a Raft leader, this node will never see the lease expire or a promotion, so waiting does not
            // help.
            return Stream.of(Finding.ofCluster(
                    ProblemCode.PRIMARY_UNKNOWN,
                    source.node(),
                    LegacyText.NO_KNOWN_PRIMARY + ": according to the last state that " + source.node() + " received, "
                            + holder + " holds the lease of epoch " + lease.epoch()));
        }
        if (!view.isReachable(holder)) {
            return Stream.of(Finding.ofCluster(
                            ProblemCode.LEASE_HOLDER_UNREACHABLE,
                            LegacyText.NO_KNOWN_PRIMARY + ": " + holder + " holds the lease of epoch " + lease.epoch()
                                    + " but is not reporting its status")
                    .preferring(PausedLease.ofUnreachableHolder(view)));
        }
        if (state.primary().isPresent()
                && view.fresh(holder)
                        .flatMap(NodeStatus::operation)
                        .filter(operation -> operation.code() == OperationCode.PROMOTE)
                        .isEmpty()) {
            return Stream.of(formerPrimary(view, lease).preferring(PausedLease.ofIdleHolder(view)));
        }
        return Stream.of(withCause(
                        view,
                        holder,
                        ProblemCode.PROMOTION_PENDING,
                        LegacyText.NO_PRIMARY + " yet: " + holder + " holds the lease of epoch " + lease.epoch()
                                + " but has not become primary")
                .preferring(PausedLease.ofIdleHolder(view)));
    }

    /** Describes a lease holder whose server has been fenced or stopped, or has failed, since its promotion. */
    private static Finding formerPrimary(ClusterView view, Lease lease) {
        NodeId holder = lease.holder();
        boolean isFenced =
                view.fresh(holder).filter(status -> !status.holdsLease()).isPresent();
        Finding finding = withCause(
                view,
                holder,
                ProblemCode.PROMOTION_PENDING,
                LegacyText.NO_PRIMARY + ": " + holder + " was the primary of epoch " + lease.epoch()
                        + (isFenced
                                ? ", but is fenced because its lease was not renewed"
                                : ", but its server has stopped or does not respond"));
        return cause(view, holder).isPresent()
                ? finding
                : finding.withAdvice("wait for a restart or a failover; if this persists, see the agent logs on "
                        + holder + " and on the coordinator");
    }

    private static Optional<String> cause(ClusterView view, NodeId node) {
        return view.fresh(node).flatMap(status -> status.remarks().cause()).map(Remark::text);
    }

    private static String because(ClusterView view, NodeId node) {
        return cause(view, node).map(why -> ": " + why).orElse("");
    }

    /** Appends the cause that the node reports, if any. The advice for that cause replaces the hint of the code. */
    private static Finding withCause(ClusterView view, NodeId node, ProblemCode code, String what) {
        Finding finding = Finding.ofCluster(code, node, what + because(view, node));
        return cause(view, node)
                .map(why -> finding.withHint(Remedies.of(node, why)))
                .orElse(finding);
    }

    private static Stream<Finding> noLeaseHolder(ClusterView view) {
        ClusterState state = view.state();
        String what = LegacyText.NO_PRIMARY + ": no node holds the lease" + vacancy(state);
        Optional<Obstacle> obstacle =
                state.systemIdentifier().isEmpty() || state.pause().blocksLeaseChanges()
                        ? Optional.empty()
                        : Candidacy.of(view).choice().obstacle();
        Finding finding = Finding.ofCluster(
                ProblemCode.NO_LEASE_HOLDER,
                what + obstacle.map(each -> "; " + each.reason()).orElse(""));
        if (state.pause().blocksLeaseChanges()) {
            return Stream.of(finding.withHint(Hint.forPause(
                    "run 'clusterctl resume': the lease is not granted while the cluster is paused",
                    "run 'clusterctl resume'")));
        }
        if (state.systemIdentifier().isEmpty() && hasServerOutsideQuorate(view)) {
            return Stream.of(Finding.ofCluster(
                            ProblemCode.NO_LEASE_HOLDER,
                            LegacyText.NO_PRIMARY + ": the running server has not been adopted yet")
                    .withHint(Hint.of("this is expected, and that server still serves its clients")));
        }
        Optional<Hint> excluded = obstacle.flatMap(_ -> WrongData.electionHint(view));
        Optional<Hint> ofHosts = obstacle.flatMap(
                        blocked -> MissingVolumes.electionHint(view, excluded.orElse(blocked.hint())))
                .or(() -> excluded);
        if (ofHosts.isPresent()) {
            return Stream.of(finding.withHint(ofHosts.get()));
        }
        if (obstacle.isPresent()
                && Candidacy.of(view).promises().isEmpty()
                && RestorePreflight.possiblePrimary(view, false).isEmpty()) {
            return Stream.of(finding.withHint(RestorePreflight.NO_USABLE_DATA));
        }
        return Stream.of(obstacle.map(Obstacle::hint)
                .flatMap(hint -> hint.equals(Hint.NONE) ? MissingVolumes.lossHint(view) : Optional.of(hint))
                .map(finding::withHint)
                .orElse(finding));
    }

    private static boolean hasServerOutsideQuorate(ClusterView view) {
        return view.state().members().keySet().stream()
                .flatMap(node -> view.fresh(node).stream())
                .anyMatch(status -> status.role() == NodeRole.UNKNOWN && status.state() == NodeState.RUNNING);
    }

    private static String vacancy(ClusterState state) {
        return state.vacancy().map(ClusterProblems::vacancy).orElse("");
    }

    private static String vacancy(Vacancy vacancy) {
        if (vacancy.wasDeclaredDown()) {
            return " since " + vacancy.lastHolder() + " was declared down in epoch " + vacancy.epoch();
        }
        return " since " + vacancy.lastHolder() + (vacancy.released() ? " released" : " stopped renewing")
                + " the lease of epoch "
                + vacancy.epoch()
                + (vacancy.fields().has(Flag.OPERATION_FAILED) ? " (" + vacancy.reason() + ")" : "");
    }

    private static Stream<Finding> paused(ClusterView view, AnswerSource source) {
        String by = view.state().pause().requestedBy();
        return switch (view.state().pause().kind()) {
            case RUNNING -> Stream.empty();
            case PAUSED ->
                when(
                                ProblemCode.PAUSED,
                                true,
                                "the cluster is paused" + (by.isEmpty() ? "" : " by " + by)
                                        + ": automatic actions, including failover, are disabled")
                        .map(finding -> finding.preferring(PausedLease.ofUnreachableHolder(view)));
            case RESUMING ->
                when(
                                ProblemCode.RESUMING,
                                true,
                                "the cluster is resuming: "
                                        + view.holder()
                                                .map(holder -> holder + " has not armed its guard again yet")
                                                .orElse("the resume has not completed yet"))
                        .map(finding -> finding.preferring(PausedLease.ofResume(view)));
        };
    }

    private static Stream<Finding> switchoverPending(ClusterView view, AnswerSource source) {
        Optional<Duration> pending =
                source.switchoverPendingFor().filter(duration -> duration.compareTo(LONG_PENDING) > 0);
        return view.state().switchover().stream()
                .filter(switchover -> pending.isPresent() && !SwitchoverActivity.isInLongCheckpoint(view))
                .map(switchover -> withCause(
                        view,
                        switchover.to(),
                        ProblemCode.SWITCHOVER_PENDING,
                        Wording.word(switchover.kind()) + " " + switchover.id() + " to " + switchover.to()
                                + " has been pending for " + Wording.seconds(pending.orElseThrow())));
    }

    private static Stream<Finding> noStandbyCouldTakeOver(ClusterView view, AnswerSource source) {
        Optional<NodeId> primary = view.primary();
        if (primary.isEmpty() || view.state().release().isPresent()) {
            return Stream.empty();
        }
        return when(
                        ProblemCode.NO_FAILOVER_CANDIDATE,
                        Candidacy.of(view).choice().chosen().isEmpty(),
                        "no standby could take over if " + primary.get() + " failed now")
                .map(finding -> finding.withHint(
                        ProblemCode.NO_FAILOVER_CANDIDATE.hint(primary.get().name())));
    }

    private static Stream<Finding> severalSystems(ClusterView view, AnswerSource source) {
        if (view.state().systemIdentifier().isPresent()) {
            return Stream.empty();
        }
        Set<String> systems = view.state().members().keySet().stream()
                .flatMap(node -> view.fresh(node).flatMap(NodeStatus::systemIdentifier).stream())
                .map(Long::toUnsignedString)
                .collect(Collectors.toSet());
        return when(
                ProblemCode.SYSTEM_IDENTIFIERS_DIFFER,
                systems.size() > 1,
                "the nodes have existing data directories with different system identifiers: " + Wording.list(systems));
    }

    private static Stream<Finding> policyPending(ClusterView view, AnswerSource source) {
        return when(
                ProblemCode.POLICY_PENDING,
                view.state().policies().isPending() && !view.state().isFollowing(),
                "version " + view.state().policies().number() + " of the policy is not active yet");
    }

    private static Stream<Finding> evenVoters(ClusterView view, AnswerSource source) {
        int voters = view.state().layout().voters().size();
        return when(
                ProblemCode.EVEN_VOTER_COUNT,
                voters > 0 && voters % 2 == 0,
                "the cluster has an even number of voters: " + voters + " voters tolerate no more failures than "
                        + (voters - 1));
    }

    /** Reports agents that do not support the Raft log format that other agents support. */
    private static Stream<Finding> oldAgents(ClusterView view, AnswerSource source) {
        List<NodeId> old = FormatPlan.blockingMembers(view.state(), view.statuses()).stream()
                .filter(node -> view.seen(node).stream()
                        .flatMap(seen -> seen.status().remarks().notes().stream())
                        .noneMatch(note -> note.code() == ProblemCode.FORMAT_HELD))
                .toList();
        return when(
                ProblemCode.AGENT_OUTDATED,
                !old.isEmpty(),
                "the cluster still uses Raft log format " + view.state().formatVersion() + ", because the agent on "
                        + Wording.list(old) + " is not known to support format "
                        + (view.state().formatVersion() + 1));
    }

    private static Stream<Finding> when(ProblemCode code, boolean isTrue, String what) {
        return isTrue ? Stream.of(Finding.ofCluster(code, what)) : Stream.empty();
    }
}
