package io.quorate.agent.decision.operator;

import io.quorate.agent.decision.Wording;
import io.quorate.agent.observation.BackupAlarm;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.HealthCondition;
import io.quorate.agent.observation.HealthCondition.Effect;
import io.quorate.agent.observation.HealthIssue;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.Remarks;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Problems of single members: one method for each. Of a node that does not report nothing else is said. Pure. */
final class MemberProblems {
    private interface Rule {
        Stream<Finding> find(ClusterView view, Member member, NodeStatus status);
    }

    private static final List<Rule> RULES = List.of(
            MemberProblems::primaryWithoutLease,
            MemberProblems::otherSystem,
            MemberProblems::guardIsDown,
            MemberProblems::doesNotStream,
            MemberProblems::lagsTooMuch,
            MemberProblems::replayIsPaused,
            MemberProblems::replayIsDelayed,
            MemberProblems::cannotBeChosen,
            MemberProblems::lastFailure,
            MemberProblems::whatItSaysItself,
            MemberProblems::notes);

    private MemberProblems() {}

    static Stream<Finding> find(ClusterView view) {
        return view.state().members().values().stream().flatMap(member -> of(view, member));
    }

    private static Stream<Finding> of(ClusterView view, Member member) {
        if (member.isMaintenanceAsked()) {
            // What its server does meanwhile is what the operator does.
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
                        "is in maintenance: nobody looks after its PostgreSQL but you",
                        "when you are done: clusterctl member set " + member.id() + " --maintenance off")
                : Finding.of(
                        member.id(),
                        "is to go into maintenance, and writes or the next election still need it",
                        "wait: the primary goes on without it within seconds; do nothing with its PostgreSQL before");
    }

    private static Finding unreachable(ClusterView view, Member member) {
        String what = view.seen(member.id())
                .map(seen -> "has not reported for " + Wording.seconds(seen.age()))
                .orElse("has not reported yet");
        return Finding.of(
                member.id(), what, "check its host, its agent, and the network to its address " + member.apiAddress());
    }

    private static Stream<Finding> primaryWithoutLease(ClusterView view, Member member, NodeStatus status) {
        boolean isHolder = view.holder().filter(member.id()::equals).isPresent();
        return when(
                status.role() == NodeRole.PRIMARY && !isHolder && status.state() == NodeState.RUNNING,
                member,
                "says that it is primary and does not hold the lease",
                "it stops at its deadline by itself; if it does not, stop its PostgreSQL");
    }

    private static Stream<Finding> otherSystem(ClusterView view, Member member, NodeStatus status) {
        Optional<Long> cluster = view.state().systemIdentifier();
        Optional<Long> own = status.systemIdentifier();
        if (own.filter(view.state().formerSystems()::contains).isPresent()) {
            return when(
                    true,
                    member,
                    "has data that the cluster has replaced",
                    "wait: it clones the primary, as soon as there is one");
        }
        return when(
                cluster.isPresent() && own.isPresent() && !own.equals(cluster),
                member,
                "its data belong to another database system: "
                        + own.map(Long::toUnsignedString).orElse("") + ", the cluster's is "
                        + cluster.map(Long::toUnsignedString).orElse(""),
                "move its data directory aside, so that it is cloned from the primary");
    }

    private static Stream<Finding> guardIsDown(ClusterView view, Member member, NodeStatus status) {
        boolean isHolder = view.holder().filter(member.id()::equals).isPresent();
        return when(
                        isHolder
                                && !status.guardAlive()
                                && !view.state().pause().holdsDecisions(),
                        member,
                        "holds the lease and its guard does not run",
                        "it neither renews nor promotes without one; its agent's log says why the guard ended")
                .map(finding -> finding.withHarm(Harm.WRITES_WAIT));
    }

    private static Stream<Finding> doesNotStream(ClusterView view, Member member, NodeStatus status) {
        Optional<NodeId> primary = view.primary();
        if (primary.isEmpty() || !member.isData() || primary.get().equals(member.id())) {
            return Stream.empty();
        }
        if (status.state() != NodeState.STREAMING) {
            Optional<String> cause = status.remarks().cause();
            return when(
                    true,
                    member,
                    cause.map(why -> "does not stream: " + why).orElseGet(() -> doing(status)),
                    cause.map(why -> Remedies.ofStandby(member.id(), status.state(), why))
                            .orElseGet(() -> remedyWhile(status)));
        }
        return when(
                !status.upstream().equals(primary),
                member,
                "streams from " + status.upstream().map(NodeId::name).orElse("a node that it does not name")
                        + ", not from the primary " + primary.get(),
                "wait: it follows the primary by itself; if it does not, read the log of its agent");
    }

    private static String doing(NodeStatus status) {
        return "does not stream: it is " + Wording.word(status.state()).replace('_', ' ')
                + status.operation().map(text -> " (" + text + ")").orElse("");
    }

    /** Nothing has failed, as far as its agent and its PostgreSQL tell. */
    private static String remedyWhile(NodeStatus status) {
        return switch (status.state()) {
            case CLONING, REWINDING -> "wait: it is on its way back";
            case STARTING, CATCHING_UP, FENCED, STREAMING ->
                "wait: it is on its way back; if it stays so, the log of its PostgreSQL says what it waits for";
            case RUNNING, STOPPED -> "wait; if it stays so, read the log of its agent and of its PostgreSQL";
        };
    }

    private static Stream<Finding> lagsTooMuch(ClusterView view, Member member, NodeStatus status) {
        long allowed = view.state().settings().maxLagOnFailoverBytes();
        return view.lagOf(member.id()).filter(lag -> lag > allowed).stream()
                .map(lag -> Finding.of(
                        member.id(),
                        "lags " + lag + " bytes: an automatic failover would give up at most " + allowed,
                        "look for long replication pauses, a slow disk or network on this node"));
    }

    private static Stream<Finding> replayIsPaused(ClusterView view, Member member, NodeStatus status) {
        return when(
                status.replayPaused(),
                member,
                "its replay is paused: it cannot take over",
                "SELECT pg_wal_replay_resume() on it");
    }

    private static Stream<Finding> replayIsDelayed(ClusterView view, Member member, NodeStatus status) {
        return status.replayDelay().stream()
                .map(late -> Finding.of(
                        member.id(),
                        "replays " + late
                                + " late (recovery_min_apply_delay): it is never chosen, and asks for more WAL only"
                                + " when it has replayed what it has",
                        "nothing, if that is meant so; else set it to 0 and 'clusterctl reload " + member.id() + "'"));
    }

    private static Stream<Finding> cannotBeChosen(ClusterView view, Member member, NodeStatus status) {
        return status.notElectable().stream()
                .filter(reason -> isPossibleSuccessor(view, member) && !status.replayPaused())
                .map(reason ->
                        Finding.of(member.id(), "cannot take over: " + reason, "the log of its agent says more"));
    }

    /** Why such a node must not be chosen is told once, with what follows from it. */
    private static boolean isPossibleSuccessor(ClusterView view, Member member) {
        return member.isData() && !view.holder().equals(Optional.of(member.id()));
    }

    private static Stream<Finding> whatItSaysItself(ClusterView view, Member member, NodeStatus status) {
        return status.remarks().problems().stream()
                .filter(text -> !isPossibleSuccessor(view, member)
                        || !status.notElectable().equals(Optional.of(text)))
                .map(text -> status.remarks()
                        .issueOf(text)
                        .map(issue -> ofIssue(member, status, issue))
                        .orElseGet(() -> Finding.of(member.id(), text, Remedies.ofProblem(text))));
    }

    private static Finding ofIssue(Member member, NodeStatus status, HealthIssue issue) {
        HealthCondition condition = issue.condition();
        boolean stopsWrites = status.role() == NodeRole.PRIMARY && condition.effect() == Effect.WRITES_REFUSED;
        return Finding.of(
                        member.id(),
                        issue.text(),
                        condition.remedy().replace("NODE", member.id().name()))
                .withHarm(stopsWrites ? Harm.WRITES_WAIT : Harm.NODE);
    }

    /** Where it does not explain why the node does not stream. */
    private static Stream<Finding> lastFailure(ClusterView view, Member member, NodeStatus status) {
        boolean isHolder = view.holder().filter(member.id()::equals).isPresent();
        boolean isTold = view.primary().isEmpty()
                ? isHolder
                : status.state() != NodeState.STREAMING
                        && doesNotStream(view, member, status).findAny().isPresent();
        return status.remarks().cause().stream()
                .filter(why -> !isTold)
                .map(why -> Finding.of(
                        member.id(),
                        why,
                        status.state() == NodeState.STREAMING && Remedies.isPastClone(why)
                                ? Remedies.ofProblem(why)
                                : Remedies.of(member.id(), why)));
    }

    /** What a node gave up when it rejoined: nobody was told that it was written, unless writes are acknowledged before any standby has them. */
    private static Stream<Finding> notes(ClusterView view, Member member, NodeStatus status) {
        boolean mayMatter = view.state().settings().durability() == Durability.ASYNC
                || view.state().history().stream().anyMatch(promotion -> promotion.lostBytes() > 0);
        return status.remarks().notes().stream()
                .map(text -> Finding.of(member.id(), text, "")
                        .withHarm(mayMatter && !isHarmless(text) ? Harm.NODE : Harm.NOTE));
    }

    private static boolean isHarmless(String note) {
        return note.contains(Remarks.IN_PROGRESS)
                || note.startsWith(Remarks.UNPROTECTED)
                || note.startsWith(Remarks.NOT_DUMPED)
                || note.startsWith(Remarks.EXTERNAL_BACKUPS)
                || note.startsWith(BackupAlarm.PAST_ARCHIVE_GAP.problem(""));
    }

    private static Stream<Finding> when(boolean isSo, Member member, String what, String remedy) {
        return isSo ? Stream.of(Finding.of(member.id(), what, remedy)) : Stream.empty();
    }
}
